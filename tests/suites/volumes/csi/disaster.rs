//! All three servers are lost under a service behind Traefik, a database on a volume and a queue. The backup is from
//! before a drain.

use std::fs;
use std::process::Stdio;
use std::time::Duration;

use require::{require, require_some};
use serde_json::{Value, json};
use tests::cluster::Times;
use tests::eventually::eventually;
use tests::job::raw_exec;
use tokio::process::{Child, Command};
use tokio::sync::oneshot;

use super::site::{Site, agent_of, group};

const SERVERS: usize = 3;

#[tokio::test(flavor = "multi_thread")]
async fn no_request_fails_no_process_ends_and_no_work_runs_twice() {
    if !super::may_mount() || !require("busybox", Command::new("busybox").output().await.is_ok()) {
        return;
    }
    let site = &mut Site::start("", SERVERS, 2, Times::PATIENT).await;
    // Without ACLs, the empty servers would tell Traefik that there are no services.
    for server in 0..SERVERS {
        site.cluster.restart_with(server, "acl { enabled = true }").await.unwrap();
    }
    let token = site.cluster.bootstrap_acls().await.unwrap();
    let Some((_traefik, url)) = require_some("traefik", traefik(site, &token)) else { return };
    site.create_and_use("db").await;
    let first = site.signed("db", "db", 1).await;
    start_web_and_queue(site, &first["NodeName"]).await;
    let snapshot = format!("{}/v1/operator/snapshot", site.cluster.address(0));
    let backup = site.cluster.client().get(&snapshot).send().await.unwrap().bytes().await.unwrap();

    fs::write(site.cluster.dir().join("go"), "").unwrap();
    let all_done = |summary: &Value| summary["Children"]["Dead"] == 3;
    site.until("/v1/job/bill/summary", all_done).await;
    let drain = json!({ "DrainSpec": { "Deadline": -1, "IgnoreSystemJobs": true } });
    site.cluster
        .put(0, &format!("/v1/node/{}/drain", first["NodeID"].as_str().unwrap()), &drain)
        .await
        .unwrap();
    site.alloc_in("db", "complete").await;
    site.alloc_in("web", "complete").await;
    let moved = site.signed("db", "db", 1).await;
    assert_ne!(agent_of(&moved), agent_of(&first));
    eventually("an answer through Traefik", || fetch(&url)).await;
    let (enough, told) = oneshot::channel();
    let requests = tokio::spawn(keep_fetching(url, told));

    lose_the_servers(site).await;
    let temporary = eventually("a temporary token", async || {
        let answer = reqwest::Client::new().put(site.cluster.address(0) + "/v1/acl/bootstrap").send().await?;
        answer.error_for_status()?.json::<Value>().await
    });
    let secret = temporary.await["SecretID"].as_str().unwrap().to_owned();
    let restore = reqwest::Client::new().put(snapshot).header("x-nomad-token", secret).body(backup);
    restore.send().await.unwrap().error_for_status().unwrap();

    let status = site
        .until("/v1/operator/snapshot/status", |status| {
            status["RestoredAt"].is_string() && status["Waiting"] == false
        })
        .await;
    assert_eq!((&status["TakenOver"], &status["StoppedCount"]), (&json!(2), &json!(0)), "{status}");
    site.until("/v1/job/bill/summary", all_done).await;
    // The leader detaches what the backup had, and has the present attachment confirmed.
    site.called("db", "Attach", "ok", 3).await;
    assert_eq!(site.signed("db", "db", 1).await["ID"], moved["ID"]);
    assert_eq!(fs::read_to_string(site.cluster.dir().join("runs")).unwrap(), "a\nb\nc\n");
    drop(enough);
    assert!(requests.await.unwrap() > 10);
    site.stop("db").await;
    site.released("db").await;
}

async fn start_web_and_queue(site: &Site, node: &Value) {
    let dir = site.cluster.dir().display();
    let serve = "echo hello >index.html; exec busybox httpd -f -p 127.0.0.1:$NOMAD_PORT_http";
    let mut web = raw_exec("web", "service", 1, "/bin/sh", &["-c", serve]);
    let tags = ["traefik.http.routers.web.rule=PathPrefix(`/`)"];
    group(&mut web)["Affinities"] =
        json!([{ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": node, "Weight": 100 }]);
    group(&mut web)["Networks"] = json!([{ "DynamicPorts": [{ "Label": "http" }] }]);
    group(&mut web)["Services"] = json!([{ "Name": "web", "Provider": "nomad", "PortLabel": "http", "Address": "127.0.0.1", "Tags": tags }]);
    site.submit(&web).await;
    site.until("/v1/job/web/deployment", |found| found["Status"] == "successful").await;

    let work = format!("echo $NOMAD_META_n >>{dir}/runs; until [ -e {dir}/go ]; do sleep 0.1; done");
    let mut bill = raw_exec("bill", "batch", 1, "/bin/sh", &["-c", &work]);
    bill["Job"]["ParameterizedJob"] = json!({ "MaxRunning": 1, "MetaRequired": ["n"] });
    site.submit(&bill).await;
    for name in ["a", "b", "c"] {
        site.cluster.put(0, "/v1/job/bill/dispatch", &json!({ "Meta": { "n": name } })).await.unwrap();
    }
}

async fn lose_the_servers(site: &mut Site) {
    for server in 0..SERVERS {
        site.cluster.kill(server).unwrap();
        site.cluster.wipe(server).unwrap();
    }
    (0..SERVERS).for_each(|server| site.cluster.spawn(server).unwrap());
}

/// The process and its URL.
fn traefik(site: &Site, token: &str) -> Option<(Child, String)> {
    let address = format!("127.0.0.1:{}", tests::reserve::free_ports(1).unwrap()[0]);
    let provider = [
        format!("endpoint.address={}", site.cluster.address(1)),
        format!("endpoint.token={token}"),
        "refreshInterval=300ms".to_owned(),
    ];
    let child = Command::new("traefik")
        .args([
            "--global.checkNewVersion=false",
            "--global.sendAnonymousUsage=false",
            "--providers.providersThrottleDuration=100ms",
        ])
        .arg(format!("--entrypoints.web.address={address}"))
        .args(provider.map(|option| format!("--providers.nomad.{option}")))
        .stdout(Stdio::null())
        .kill_on_drop(true)
        .spawn();
    Some((child.ok()?, format!("http://{address}/")))
}

async fn fetch(url: &str) -> reqwest::Result<String> {
    reqwest::get(url).await?.error_for_status()?.text().await
}

/// Returns how many requests were sent, and panics at the first that fails.
async fn keep_fetching(url: String, mut enough: oneshot::Receiver<()>) -> usize {
    let mut sent = 0;
    while tokio::time::timeout(Duration::from_millis(100), &mut enough).await.is_err() {
        assert_eq!(fetch(&url).await.unwrap(), "hello\n");
        sent += 1;
    }
    sent
}
