//! What the audit log holds and leaves out, and what happens when it cannot be written.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::fault::process::{self, Signal};

use super::{ROOT, drover, holder, restart, send, server, token};
use crate::nodes::node_bad_days::Disk;

const AUDIT: &str = r#"audit {
  enabled = true
  sink "file" { delivery_guarantee = "enforced", rotate_bytes = 4000 }
  filter "health" { type = "HTTPEvent", endpoints = ["/v1/agent/h*"], stages = ["*"], operations = ["*"] }
  filter "reads" { stages = ["OperationReceived"], operations = ["GET"] }
}"#;

/// All of an agent's audit files, oldest first.
fn text(cluster: &Cluster, agent: usize) -> String {
    let files = fs::read_dir(cluster.data_dir(agent).join("audit")).unwrap();
    let mut paths: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    paths.sort();
    paths.iter().map(|path| fs::read_to_string(path).unwrap()).collect()
}

/// The payloads whose endpoint contains `part`.
fn events(cluster: &Cluster, agent: usize, part: &str) -> Vec<Value> {
    let text = text(cluster, agent);
    let payloads = text.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()["payload"].take());
    payloads.filter(|payload| payload["request"]["endpoint"].as_str().unwrap().contains(part)).collect()
}

#[tokio::test]
async fn the_audit_log_names_who_did_what_and_holds_no_secret() {
    let mut cluster = server("", AUDIT).await;
    let client = cluster.add_client("").unwrap();
    restart(&mut cluster, client, |config| config + AUDIT).await;
    let [accessor, secret] = token(&cluster, "deploy").await;
    let job = tests::job::raw_exec("web", "service", 1, "/bin/sleep", &["600"]);
    assert_eq!(send(&cluster, client, &secret, "PUT /v1/jobs?first", job).await.0, 200);
    assert_eq!(send(&cluster, client, "", "DELETE /v1/job/web?second", Value::Null).await.0, 403);
    drover(&cluster, client, &format!("alloc exec -job web /bin/echo a\nb {ROOT}")).await;
    for (line, body) in [
        ("PUT /v1/var/a", json!({ "Items": { "password": "canary" } })),
        ("DELETE /v1/var/a?cas=1", Value::Null),
        ("PUT /v1/jobs/parse", json!({ "JobHCL": "canary = 1" })),
        ("GET /v1/jobs?ott=canary&prefix=eyJa.eyJa.canary", Value::Null),
        (&format!("GET /v1/acl/token/{secret}"), Value::Null),
    ] {
        send(&cluster, client, ROOT, line, body).await;
    }
    for agent in [0, client] {
        let [received, complete] = events(&cluster, agent, "?first").try_into().unwrap();
        assert_eq!([&received["stage"], &complete["stage"]], ["OperationReceived", "OperationComplete"]);
        assert_eq!(received["request"], complete["request"]);
        assert_eq!(received["auth"]["accessor_id"], accessor);
        assert_eq!(received["request"]["job"]["id"], "web");
        assert_eq!(complete["response"], json!({ "status_code": 200 }));
        let refused = &events(&cluster, agent, "?second")[1];
        assert_eq!([&refused["auth"]["accessor_id"], &refused["request"]["job"]["id"]], ["anonymous", "web"]);
        assert_eq!(refused["response"], json!({ "status_code": 403, "error": "Permission denied" }));
        let exec = events(&cluster, agent, "/exec").pop().unwrap();
        assert_eq!(exec["auth"]["name"], "Bootstrap Token");
        assert_eq!(exec["request"]["exec"]["command"], json!(["/bin/echo", "a\nb", "<redacted>"]));
        assert_eq!(events(&cluster, agent, "?ott").len(), 1);
        for absent in [ROOT, &secret, "canary", "/v1/agent/health"] {
            assert!(!text(&cluster, agent).contains(absent), "{absent}: {}", text(&cluster, agent));
        }
    }
    let files = fs::read_dir(cluster.data_dir(0).join("audit")).unwrap();
    let modes: Vec<_> =
        files.map(|file| file.unwrap().metadata().unwrap().permissions().mode() & 0o777).collect();
    assert!(modes.len() > 1 && modes.iter().all(|mode| *mode == 0o600), "{modes:?}");
    a_full_disk_stops_requests_only_if_delivery_is_enforced(cluster).await;
}

async fn a_full_disk_stops_requests_only_if_delivery_is_enforced(mut cluster: Cluster) {
    let path = cluster.data_dir(0).join("audit/audit.log");
    let fill = || fs::remove_file(&path).and_then(|()| symlink("/dev/full", &path)).unwrap();
    fill();
    process::send(cluster.pid(0).unwrap(), Signal::Reload).unwrap();
    crate::setups::servers::logged(&cluster, 0, "configuration reloaded").await;
    let (status, text) = send(&cluster, 0, ROOT, "PUT /v1/namespace", json!({ "Name": "unlogged" })).await;
    assert!(status == 500 && text.contains("audit log cannot be written"), "{text}");
    fs::remove_file(&path).unwrap();
    assert_eq!(send(&cluster, 0, ROOT, "GET /v1/namespace/unlogged", Value::Null).await.0, 404);
    fill();
    restart(&mut cluster, 0, |config| config.replace("enforced", "best-effort")).await;
    drover(&cluster, 0, "namespace apply unlogged").await;
    eventually("a count of lost lines", async || {
        let (_, metrics) = send(&cluster, 0, ROOT, "GET /v1/metrics", Value::Null).await;
        metrics.contains("audit.lost_lines").then_some(()).ok_or("none")
    })
    .await;
}

#[tokio::test]
async fn an_operator_is_served_on_a_full_disk_however_long_others_have_polled() {
    let dir = tempfile::tempdir().unwrap();
    let Some(_disk) = Disk::at(dir.path().to_owned()) else { return };
    let path = dir.path().join("audit.log");
    let audit = format!(
        "audit {{\n enabled = true\n sink \"file\" {{ path = {path:?}, rotate_bytes = 1000000 }}\n}}"
    );
    let cluster = server("", &audit).await;
    let poller = holder(&cluster, "poller", "namespace \"default\" { policy = \"write\" }").await;
    let fill = || {
        let mut hog = fs::File::options().create(true).append(true).open(dir.path().join("hog")).unwrap();
        std::io::copy(&mut std::io::repeat(0), &mut hog).unwrap_err();
    };
    // Long lines use the reserve up sooner.
    let poll = format!("GET /v1/jobs?prefix={}", "x".repeat(4_000));
    let mut polls = 0;
    fill();
    while send(&cluster, 0, &poller, &poll, Value::Null).await.0 == 200 {
        fill();
        polls += 1;
    }
    assert!(polls > 100, "{polls}");
    for _ in 0..20 {
        assert_eq!(send(&cluster, 0, ROOT, "GET /v1/jobs", Value::Null).await.0, 200);
    }
    assert_eq!(send(&cluster, 0, &poller, "DELETE /v1/job/hog", Value::Null).await.0, 200);
    assert!(fs::read_to_string(&path).unwrap().contains("/v1/job/hog"));

    fs::remove_file(dir.path().join("hog")).unwrap();
    assert_eq!(send(&cluster, 0, &poller, &poll, Value::Null).await.0, 200);
    assert!(fs::metadata(&path).unwrap().len() < 1_000_000, "it is rotated once there is space");
}
