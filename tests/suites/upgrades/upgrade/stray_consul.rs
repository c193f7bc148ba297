//! A Consul that happens to run beside a cluster of the previous release changes nothing when that cluster is upgraded.

use std::fs;

use serde_json::json;
use tests::cluster::{Cluster, Setup};
use tests::eventually::eventually;
use tests::job::raw_exec;

use super::{SERVERS, previous, replicas_are_equal_at, until};
use crate::networking::discovery::{consul, free_port, get, request};
use crate::setups::servers::attempt;

/// What the templates give as long as they read Drover's own keys and services.
const RENDERED: &str = "own 1\n";

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn templates_and_services_stay_where_they_were() {
    let port = free_port();
    let Some(previous) = previous() else { return };
    let Some(_consul) = consul(port) else { return };
    let stray_key =
        async || (request("PUT", port, "/v1/kv/nomad/jobs/word", "stray").status == 200).then_some(());
    eventually("a key in Consul", async || stray_key().await.ok_or("no answer")).await;
    let mut cluster =
        Cluster::start_with(&previous, &std::env::temp_dir(), SERVERS, 1, &Setup::default()).await.unwrap();
    attempt(&cluster, 0, &["var", "put", "nomad/jobs", "word=own"]).unwrap();
    run(&cluster, "before").await;
    let first_starts = starts(&cluster, "before");

    let address = format!("127.0.0.1:{port}");
    for agent in 0..=SERVERS {
        cluster.stop(agent).await.unwrap();
        cluster.set_program(agent, super::bin());
        let name = if agent < SERVERS { format!("server{agent}") } else { format!("client{agent}") };
        let config = cluster.config(&name);
        fs::write(&config, fs::read_to_string(&config).unwrap() + "discovery { find_consul = true }\n")
            .unwrap();
        cluster.spawn_with(agent, &[("CONSUL_HTTP_ADDR", &address)]).unwrap();
        eventually("the advice", async || {
            let info = attempt(&cluster, agent, &["agent-info"])?;
            if info.contains("set consul.address on the servers") { Ok(()) } else { Err(info) }
        })
        .await;
    }
    replicas_are_equal_at(&cluster, model::FeatureLevel::KNOWN).await;

    run(&cluster, "after").await;
    assert_eq!(starts(&cluster, "before"), first_starts, "the older task was started again");
    assert_eq!(get(port, "/v1/agent/services").body, json!({}));
    for id in ["before", "after"] {
        attempt(&cluster, 0, &["job", "stop", "-detach", id]).unwrap();
        until(&cluster, &format!("/v1/job/{id}/allocations"), |all| all[0]["ClientStatus"] == "complete")
            .await;
    }
}

/// Runs a service whose template reads a key and counts the instances of the service `before`.
async fn run(cluster: &Cluster, id: &str) {
    let script = format!("cat local/out >> {}/{id}; exec sleep 900", cluster.dir().display());
    let mut job = raw_exec(id, "service", 1, "/bin/sh", &["-c", &script]);
    let group = &mut job["Job"]["TaskGroups"][0];
    group["Services"] = json!([{ "Name": id }]);
    let text = "{{ key \"nomad/jobs/word\" }} {{ len (service \"before\") }}\n";
    group["Tasks"][0]["Templates"] = json!([{ "EmbeddedTmpl": text, "DestPath": "local/out", "Splay": 0 }]);
    eventually("a registration", || cluster.put(0, "/v1/jobs", &job)).await;
    eventually("the rendered template", async || match starts(cluster, id) {
        found if found.ends_with(RENDERED) => Ok(()),
        found => Err(found),
    })
    .await;
}

/// What the job's task has found at each start.
fn starts(cluster: &Cluster, id: &str) -> String {
    fs::read_to_string(cluster.dir().join(id)).unwrap_or_default()
}
