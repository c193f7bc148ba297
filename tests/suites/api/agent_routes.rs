//! Per-agent routes: log, scheduler workers and configuration.

use serde_json::json;
use tests::eventually::eventually;
use tests::job::unplaceable;

use crate::setups::cluster::cluster;
use crate::setups::shell::prints;

#[tokio::test]
async fn workers_process_only_the_configured_scheduler_types() {
    let cluster = cluster(1, 0).await;
    let set = async |count: i64, kind: &str| {
        let body = json!({ "num_schedulers": count, "enabled_schedulers": ["_core", kind] });
        cluster.put(0, "/v1/agent/schedulers/config", &body).await
    };
    let waits = async |job: &str| {
        cluster.get(0, &format!("/v1/evaluations?status=pending&job={job}")).await.unwrap() != json!([])
    };
    assert!(set(-1, "batch").await.is_err() && set(1, "odd").await.is_err());
    assert_eq!(set(1, "system").await.unwrap()["num_schedulers"], 1);
    for kind in ["service", "system"] {
        let mut body = unplaceable(kind);
        body["Job"]["Type"] = json!(kind);
        cluster.put(0, "/v1/jobs", &body).await.unwrap();
    }
    eventually("the later job is scheduled", || async {
        if waits("system").await { Err("waits") } else { Ok(()) }
    })
    .await;
    assert!(waits("service").await);
    set(1, "service").await.unwrap();
    eventually("the first job is scheduled", || async {
        if waits("service").await { Err("waits") } else { Ok(()) }
    })
    .await;
}

#[tokio::test]
async fn every_agent_returns_nomads_keys_and_reports_unsupported_routes() {
    let cluster = cluster(1, 1).await;
    for agent in [0, 1] {
        let config = &cluster.get(agent, "/v1/agent/self").await.unwrap()["config"];
        assert_eq!(config["TLSConfig"]["EnableHTTP"], false);
        assert_eq!(config["Client"]["HostVolumes"], json!([]));
        assert_eq!(config["Client"]["Enabled"], agent == 1);
        assert!(config["Version"]["Version"].as_str().unwrap().starts_with("2."));
        let refusal = cluster.get(agent, "/v1/agent/keyring/list").await.unwrap_err().to_string();
        assert!(refusal.contains("501") && refusal.contains("do not gossip"), "{refusal}");
    }
    prints(&cluster, "monitor export -on-disk", 1, "No nomad log file defined").await;
    prints(&cluster, "monitor export -service-name nomad", 1, "use journalctl").await;
    prints(&cluster, &format!("monitor export -on-disk -address {}", cluster.address(1)), 1, "only servers")
        .await;
}

#[tokio::test]
async fn a_server_exports_its_log_file() {
    let mut cluster = tests::cluster::Cluster::prepare(tests::bin(), &std::env::temp_dir(), 1).unwrap();
    let (config, log) = (cluster.dir().join("server0.hcl"), cluster.dir().join("kept.log"));
    let text = std::fs::read_to_string(&config).unwrap();
    std::fs::write(config, format!("log_file = \"{}\"\n{text}", log.display())).unwrap();
    std::fs::write(log, "an earlier line\n").unwrap();
    cluster.spawn(0).unwrap();
    cluster.leader().await.unwrap();
    prints(&cluster, "monitor export -on-disk -server-id leader", 0, "an earlier line\n").await;
}

#[tokio::test]
async fn a_client_agents_log_is_followed_through_a_server_and_at_the_agent() {
    let cluster = cluster(1, 1).await;
    let node = cluster.get(0, "/v1/nodes").await.unwrap()[0]["ID"].as_str().unwrap().to_owned();
    for (agent, node) in [(0, node.as_str()), (1, "")] {
        let url = format!("{}/v1/agent/monitor?plain=true&node_id={node}", cluster.address(agent));
        let asked = reqwest::Client::new().get(url).timeout(std::time::Duration::from_secs(60));
        let mut log = asked.send().await.unwrap();
        let job = tests::job::raw_exec(&format!("seen{agent}"), "batch", 1, "/bin/true", &[]);
        cluster.put(0, "/v1/jobs", &job).await.unwrap();
        let mut text = String::new();
        while !text.contains("task started") {
            text.push_str(&String::from_utf8_lossy(&log.chunk().await.unwrap().expect(&text)));
        }
    }
}
