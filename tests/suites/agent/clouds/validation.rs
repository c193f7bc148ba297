//! `config validate` runs in a pipeline, which has neither the interfaces nor the names of the machine in the cloud.

use super::isolated;
use crate::setups::agent::{Done, drover};

/// In `lines`, `ABSENT` stands for a template that selects nothing here.
fn validate(lines: &str) -> Done {
    let dir = tempfile::tempdir().unwrap();
    let usual =
        "data_dir = \"/d\"\nserver { enabled = true  bootstrap_expect = 1 }\nclient { enabled = true }";
    std::fs::write(dir.path().join("a.hcl"), usual).unwrap();
    std::fs::write(dir.path().join("b.hcl"), lines.replace("ABSENT", "\"{{ GetInterfaceIP `wg7` }}\""))
        .unwrap();
    Done(
        drover(dir.path()).current_dir(&dir).args(["config", "validate", "a.hcl", "b.hcl"]).output().unwrap(),
    )
}

#[test]
fn what_only_this_machine_lacks_is_a_warning() {
    isolated(|| {
        for (lines, part) in [
            ("bind_addr = ABSENT", "bind_addr"),
            ("bind_addr = \"{{ GetInterfaceIP `lo` }} {{ GetInterfaceIP `lo` }}\"", "bind_addr"),
            ("addresses { rpc = \"node-7.invalid\" }", "addresses.rpc"),
            ("advertise { serf = ABSENT }", "advertise.serf"),
            ("server { bootstrap_expect = 3 }", "no address to advertise"),
            ("client { network_interface = ABSENT }", "client.network_interface"),
            ("client { host_network \"vpn\" { cidr = ABSENT } }", "client.host_network.cidr"),
        ] {
            let done = validate(lines);
            assert!(done.errors().contains(&format!("on this machine: {part}")), "{}", done.errors());
            done.ok();
        }
    });
}

#[test]
fn what_no_machine_can_use_is_an_error_that_no_warning_hides() {
    isolated(|| {
        for (lines, part) in [
            ("addresses { rpc = \"300.1.1.1\" }", "addresses.rpc"),
            ("advertise { rpc = \"{{ Nothing }}\" }", "advertise.rpc"),
            ("server { retry_join = [\"{{ Nothing }}\"] }", "server.server_join"),
            ("client { network_interface = \"{{ Nothing }}\" }", "client.network_interface"),
            ("client { cloud { provider = \"other\" } }", "client.cloud.provider"),
            ("client { cloud { provider = \"aws\"  endpoint = \"127.0.0.1\" } }", "client.cloud.endpoint"),
        ] {
            let error = validate(&format!("bind_addr = ABSENT\n{lines}")).failed(1);
            assert!(error.matches(part).count() == 1 && !error.contains("bind_addr"), "{error}");
        }
    });
}
