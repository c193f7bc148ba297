//! A job that uses containers, templates, an artifact, a volume, a bridge network and a checked service. It is updated
//! with a canary, survives an agent outage, and is discovered by a reverse proxy.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use require::require_some;
use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::image;
use tests::reserve::free_ports;

use crate::setups::cluster::allocs;
use tests::bin;

const CLIENT: usize = 1;
/// Default duration of the agent outage.
const ABSENCE_SECONDS: u64 = 7;

/// The job file with this version of its page.
fn write_job(cluster: &Cluster, artifacts: &str, version: &str) -> PathBuf {
    let file = cluster.dir().join("shop.nomad.hcl");
    let text = include_str!("shop.nomad.hcl").replace("IMAGE", image::NAME);
    fs::write(&file, text.replace("ARTIFACTS", artifacts).replace("VERSION", version)).unwrap();
    file
}

fn drover(cluster: &Cluster, words: &[&str]) {
    let output = Command::new(bin()).args(words).env("NOMAD_ADDR", cluster.address(0)).output().unwrap();
    assert!(output.status.success(), "{words:?}: {}", String::from_utf8_lossy(&output.stderr));
}

/// Serves a directory until it is dropped.
struct Served(Child);

impl Drop for Served {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn serve(dir: &Path, port: u16) -> Served {
    fs::create_dir_all(dir.join("a")).unwrap();
    fs::write(dir.join("a/apple"), "round").unwrap();
    let mut pack = Command::new("tar");
    pack.arg("-C").arg(dir).arg("-czf").arg(dir.join("pictures.tar.gz")).arg("a");
    assert!(pack.status().unwrap().success());
    let mut command = Command::new("busybox");
    command.args(["httpd", "-f", "-p", &format!("127.0.0.1:{port}"), "-h"]).arg(dir);
    Served(command.spawn().unwrap())
}

/// A reverse proxy that asks Drover for services; `None` where it is not installed.
fn proxy(cluster: &Cluster, port: u16) -> Option<Served> {
    let mut command = Command::new("traefik");
    command.args([
        "--global.checknewversion=false",
        "--global.sendanonymoususage=false",
        // Idle connections to a removed container would hang.
        "--serverstransport.maxidleconnsperhost=-1",
        "--serverstransport.forwardingtimeouts.dialtimeout=1s",
        "--serverstransport.forwardingtimeouts.responseheadertimeout=1s",
        "--providers.nomad=true",
        "--providers.nomad.exposedbydefault=false",
        "--providers.nomad.refreshinterval=500ms",
        &format!("--providers.nomad.endpoint.address={}", cluster.address(0)),
        &format!("--entrypoints.web.address=127.0.0.1:{port}"),
    ]);
    command.current_dir(cluster.dir()).stdin(Stdio::null()).stdout(Stdio::null()).spawn().ok().map(Served)
}

async fn page(address: &str, path: &str) -> Result<String, String> {
    // Removing a container drops its connections without a reset.
    let client = reqwest::Client::builder().timeout(Duration::from_secs(2)).build().unwrap();
    let asked = client.get(format!("{address}/{path}")).send();
    let answer = asked.await.map_err(|error| error.to_string())?;
    let (status, text) = (answer.status(), answer.text().await.map_err(|error| error.to_string())?);
    if status.is_success() { Ok(text) } else { Err(format!("{status}: {text}")) }
}

/// Where the job's instances are reached.
async fn instances(cluster: &Cluster, count: usize) -> Vec<String> {
    eventually(&format!("{count} services"), || async {
        let found = cluster.get(0, "/v1/service/shop").await.map_err(|error| vec![error.to_string()])?;
        let address = |one: &Value| format!("http://{}:{}", one["Address"].as_str().unwrap(), one["Port"]);
        let mut found: Vec<String> = found.as_array().unwrap().iter().map(address).collect();
        found.sort();
        if found.len() == count { Ok(found) } else { Err(found) }
    })
    .await
}

#[tokio::test]
async fn a_full_featured_job_survives_an_update_and_an_agent_outage() {
    if !image::made() {
        return;
    }
    // The absence of the agent outlasts the time for which a node may be silent.
    let times = Times { silent_ms: 6_000, ..Times::PATIENT };
    let setup = Setup { times, ..Setup::default() };
    let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
    let goods = cluster.dir().join("goods");
    fs::create_dir(&goods).unwrap();
    fs::write(goods.join("apples"), "12").unwrap();
    let volume = format!("  host_volume \"goods\" {{\n    path = \"{}\"\n  }}\n", goods.display());
    let lines = volume + "  bind_wildcard_default_host_network = false\n";
    assert_eq!(cluster.add_client(&lines).unwrap(), CLIENT);
    cluster.await_ready_nodes(1).await.unwrap();
    let [files, entry] = free_ports(2).unwrap()[..] else { panic!("two ports were asked for") };
    let artifacts = format!("http://127.0.0.1:{files}");
    let _files = serve(&cluster.dir().join("artifacts"), files);
    let body = json!({"Path": "nomad/jobs/shop", "Items": {"greeting": "welcome"}});
    cluster.put(0, "/v1/var/nomad/jobs/shop", &body).await.unwrap();

    let file = write_job(&cluster, &artifacts, "first");
    drover(&cluster, &["job", "run", file.to_str().unwrap()]);
    for instance in instances(&cluster, 2).await {
        let at = instance.strip_prefix("http://").unwrap();
        assert_eq!(page(&instance, "version").await.unwrap(), format!("first at {at}"));
        assert_eq!(page(&instance, "greeting").await.unwrap(), "welcome");
        assert_eq!(page(&instance, "pictures/a/apple").await.unwrap(), "round");
    }
    let running = allocs(&cluster, "shop", "running", 2).await;
    let path = format!("/v1/client/fs/cat/{}?path=alloc/data/apples", running[0]["ID"].as_str().unwrap());
    assert_eq!(cluster.get(0, &path).await.unwrap(), 12);

    let through = format!("http://127.0.0.1:{entry}");
    let proxy = require_some("traefik", proxy(&cluster, entry));
    let finds = async |version: &str| {
        if proxy.is_some() {
            eventually(&format!("the proxy finds the {version} version"), || async {
                page(&through, "version")
                    .await
                    .and_then(|text| if text.starts_with(version) { Ok(()) } else { Err(text) })
            })
            .await;
        }
    };
    finds("first").await;

    // The canary runs next to both old allocations until it is promoted.
    drover(&cluster, &["job", "run", "-detach", write_job(&cluster, &artifacts, "second").to_str().unwrap()]);
    instances(&cluster, 3).await;
    finds("second").await;
    eventually("the canary is healthy and can be promoted", || async {
        let latest = cluster.get(0, "/v1/job/shop/deployment").await.map_err(|error| error.to_string())?;
        let id = latest["ID"].as_str().unwrap_or_default().to_owned();
        cluster
            .put(0, &format!("/v1/deployment/promote/{id}"), &json!({"DeploymentID": id, "All": true}))
            .await
            .map_err(|error| error.to_string())
    })
    .await;
    eventually("only the new version runs", || async {
        let mut versions = Vec::new();
        for instance in instances(&cluster, 2).await {
            versions.push(page(&instance, "version").await);
        }
        if versions.iter().flatten().filter(|text| text.starts_with("second")).count() == 2 {
            Ok(())
        } else {
            Err(versions)
        }
    })
    .await;

    let before = instances(&cluster, 2).await;
    cluster.kill(CLIENT).unwrap();
    let seconds = std::env::var("DROVER_ABSENCE_SECONDS").ok().and_then(|text| text.parse().ok());
    let end = Instant::now() + Duration::from_secs(seconds.unwrap_or(ABSENCE_SECONDS));
    while Instant::now() < end {
        for instance in &before {
            assert!(page(instance, "version").await.unwrap().starts_with("second"));
        }
        finds("second").await;
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
    cluster.spawn(CLIENT).unwrap();
    cluster.await_ready_nodes(1).await.unwrap();
    assert_eq!(instances(&cluster, 2).await, before, "the same instances as before");
    let running = allocs(&cluster, "shop", "running", 2).await;
    drover(&cluster, &["job", "stop", "-purge", "shop"]);
    instances(&cluster, 0).await;
    eventually("the containers are gone", || async {
        let mut left = Vec::new();
        for alloc in &running {
            let label = format!("label=com.hashicorp.nomad.alloc_id={}", alloc["ID"].as_str().unwrap());
            left.extend(
                Command::new("docker").args(["ps", "-aq", "--filter", &label]).output().unwrap().stdout,
            );
        }
        if left.is_empty() { Ok(()) } else { Err(String::from_utf8(left)) }
    })
    .await;
}
