//! Keys of the configuration are in force, or the agent says why they are not.

use std::os::unix::net::UnixDatagram;

use serde_json::json;

use crate::setups::agent::{Agent, FREE_PORTS, drover, eventually, job};

const CONFIG: &str = r#"
enable_syslog        = true
syslog_facility      = "local3"
log_include_location = true
autopilot { cleanup_dead_servers = false  min_quorum = 5  server_stabilization_time = "3s" }
server {
  plan_apply_pipeline = 2
  non_production      = true
  default_scheduler_config { node_limit_for_feasibility_checks = 9 }
}
telemetry { include_alloc_metadata_in_metrics = true  allowed_metadata_keys_in_metrics = ["cost-centre", "task"] }
ui { content_security_policy { frame_ancestors = ["https://portal.test"]  img_src = ["*"] } }
"#;

#[test]
fn keys_have_their_effect_or_give_their_reason() {
    let dir = tempfile::tempdir().unwrap();
    let socket = dir.path().join("log");
    let syslog = UnixDatagram::bind(&socket).unwrap();
    // Nothing reads the socket during the start, which must not hold up the agent.
    let agent = Agent::with_node(&["-dev"], &format!("syslog_socket = {socket:?}{CONFIG}"));
    syslog.set_nonblocking(true).unwrap();
    let mut buffer = [0; 9000];
    let line = eventually("a line in syslog", || {
        agent.run(&["operator", "api", "-X", "PUT", "/v1/agent/reload"]).ok();
        let next = || {
            syslog.recv(&mut buffer).ok().map(|size| String::from_utf8_lossy(&buffer[..size]).into_owned())
        };
        std::iter::from_fn(next).find(|line| line.contains("configuration reloaded"))
    });
    assert!(
        line.starts_with(&format!("<157>drover[{}]: ", agent.pid())) && line.contains("reload.rs:"),
        "{line}"
    );

    for key in ["plan_apply_pipeline", "non_production", "node_limit_for_feasibility_checks", "img_src"] {
        agent.wait_for_log(&format!("{key} has no effect: "));
    }
    eventually("the autopilot block", || {
        let stored = agent.get("/v1/operator/autopilot/configuration");
        json!([stored["CleanupDeadServers"], stored["MinQuorum"], stored["ServerStabilizationTime"]])
            == json!([false, 5, "3s"])
    });
    assert!(agent.get("/v1/agent/host")["HostData"].is_object(), "development mode has enable_debug");
    let browser = ureq::Agent::config_builder().proxy(None).build().new_agent();
    let page = browser.get(format!("{}/ui/", agent.address)).call().unwrap();
    assert!(
        page.headers()["content-security-policy"]
            .to_str()
            .unwrap()
            .ends_with("frame-ancestors https://portal.test")
    );

    let meta = r#""Meta": {"cost-centre": "7", "task": "other", "unlisted": "x"},"#;
    agent.submit(&job("labelled", "service", "exec sleep 600", meta));
    let series = |kind: &str, name: &str| {
        agent.get("/v1/metrics")[kind].as_array()?.iter().find(|metric| metric["Name"] == name).cloned()
    };
    let labels =
        eventually("the task's series", || series("Counters", "nomad.client.allocs.running"))["Labels"]
            .take();
    assert_eq!(json!([labels["cost_centre"], labels["task"], labels["unlisted"]]), json!(["7", "t", null]));
    drop((page, browser));
    eventually("one connection", || {
        series("Gauges", "nomad.agent.http.connections").unwrap()["Value"] == 1.0
    });
}

#[test]
fn a_duration_without_a_unit_stops_an_agent_however_old_its_data_is() {
    let dir = tempfile::tempdir().unwrap();
    let right = format!("data_dir = {:?}\nbind_addr = \"127.0.0.1\"\n", dir.path().join("data"));
    let wrong = format!("{right}server {{ job_gc_threshold = 60 }}\n");
    let (flags, said) =
        (["-server", "-bootstrap-expect=1"], "server.job_gc_threshold: a duration needs a unit");
    let is_refused = || {
        let file = dir.path().join("wrong.hcl");
        std::fs::write(&file, format!("{FREE_PORTS}{wrong}")).unwrap();
        let ended = drover(dir.path()).arg("agent").args(flags).arg("-config").arg(file).output().unwrap();
        !ended.status.success() && String::from_utf8_lossy(&ended.stderr).contains(said)
    };
    assert!(is_refused(), "without data");
    assert_eq!(Agent::start(&flags, &right).end(), Some(0));
    assert!(is_refused(), "with data of this release");
    // Earlier releases leave no such file.
    std::fs::remove_file(dir.path().join("data/server/made-by")).unwrap();
    assert!(is_refused(), "with data of an earlier release");
}
