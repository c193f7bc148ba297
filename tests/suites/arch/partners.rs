//! Checks that the examples and the scripts fit the current releases of the programs that they use.

use std::fs;
use std::process::Command;

use super::files::root;

#[test]
fn the_shops_prometheus_has_its_security_fixes() {
    let job = fs::read_to_string(root().join("deploy/examples/shop/prometheus.nomad.hcl")).unwrap();
    let image = job.split('"').find(|text| text.starts_with("prom/prometheus:v3.")).unwrap();
    assert!(!api::default_images::is_older(image, "prom/prometheus:v3.5.5"), "{image}");
}

/// Docker 29 gives a container's address only under the name of its network.
#[test]
fn no_script_reads_a_containers_address_from_the_removed_field() {
    let found = Command::new("grep")
        .args(["-rlE", r"NetworkSettings\.(IPAddress|Gateway)", "tests", "deploy", "docs", "bench"])
        .current_dir(root())
        .output()
        .unwrap();
    assert_eq!(found.status.code(), Some(1), "{found:?}");
}
