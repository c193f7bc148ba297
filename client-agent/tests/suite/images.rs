//! Images that agents download for tasks and remove when no task needs them, and those that they load from archives.

pub(crate) mod registry;

use std::process::{Command, Stdio};

use client_agent::{DockerSettings, start};
use model::ClientStatus;
use model::job::Artifact;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::agent::Home;
use crate::drivers::image;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, task};

fn docker(words: &[&str]) -> bool {
    let status = Command::new("docker").args(words).stdout(Stdio::null()).stderr(Stdio::null()).status();
    status.is_ok_and(|status| status.success())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn unused_images_are_removed() {
    if !image::made() {
        return;
    }
    let registry = registry::serve().await;
    let (fetched, own) = (format!("{registry}/drover-fetched:1"), format!("{registry}/drover-own:1"));
    assert!(docker(&["tag", image::NAME, &own]));
    let there = |name: &str| docker(&["image", "inspect", name]);

    let (home, server) = (Home::new(), FakeServer::start().await);
    let config = json!({"gc": {"image_delay": "1s"}});
    let settings = DockerSettings::read(&serde_json::from_value(config).unwrap()).unwrap();
    let agent = async || {
        let options = client_agent::Options { docker: settings.clone(), dev: false, ..home.options(&server) };
        start(options, CancellationToken::new()).await.unwrap()
    };
    let first = agent().await;
    let run = |image: &str, seconds: &str| {
        let config = json!({"image": image, "command": "/busybox", "args": ["sleep", seconds]});
        batch(&format!("sleeps-{seconds}"), vec![task("t", "docker", config)])
    };
    let id = server.place(&run(&fetched, "600")).await;
    server.until(id, ClientStatus::Running).await;
    let alias = format!("{registry}/drover-alias:2");
    let under_alias = server.place(&run(&alias, "0.1")).await;
    server.until(under_alias, ClientStatus::Complete).await;
    let brief = server.place(&run(&own, "0")).await;
    server.until(brief, ClientStatus::Failed).await;
    first.shutdown().await;
    drop(first);

    let second = agent().await;
    let ended = server.place(&run(&fetched, "1.5")).await;
    server.until(ended, ClientStatus::Complete).await;
    assert!(there(&fetched), "the first task still runs");
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    eventually("both names are removed", || (!there(&fetched) && !there(&alias)).then_some(())).await;
    assert!(there(&own), "this agent has not downloaded it");
    docker(&["image", "rm", &own]);
    second.shutdown().await;
}

/// Writes archives whose image has the name `$1` and a file `/mark`, into the current directory.
const ARCHIVES: &str = r#"mkdir root blobs blobs/sha256; cp "$(command -v busybox)" root; echo "$1" >root/mark
    blob() { sum=$(sha256sum <"$1" | cut -c-64); cp "$1" "blobs/sha256/$sum"; echo "sha256:$sum"; }
    tar -C root -cf layer.tar .; gzip -k layer.tar
    cpu=$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')
    printf '{"architecture":"%s","os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":["%s"]}}' \
        "$cpu" "$(blob layer.tar)" >config.json
    printf '[{"Config":"config.json","RepoTags":["%s"],"Layers":["layer.tar"]}]' "$1" >manifest.json
    printf '{"config":{"digest":"%s"},"layers":[{"digest":"%s"}]}' "$(blob config.json)" "$(blob layer.tar.gz)" >image.json
    printf '{"manifests":[{"digest":"%s","annotations":{"io.containerd.image.name":"%s"}}]}' \
        "$(blob image.json)" "$1" >index.json
    tar -cf docker.tar manifest.json config.json layer.tar; tar -cf oci.tar index.json blobs; gzip -k docker.tar oci.tar
    chmod -R a+rX .; blob config.json"#;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_loaded_image_runs_and_takes_no_other_images_name() {
    if !image::made() {
        return;
    }
    let (shared, archives) =
        (format!("drover-shared:{}", std::process::id()), tempfile::tempdir_in("/tmp").unwrap());
    assert!(docker(&["tag", image::NAME, &shared]));
    let made =
        Command::new("sh").args(["-ec", ARCHIVES, "sh", &shared]).current_dir(&archives).output().unwrap();
    assert!(made.status.success(), "{made:?}");
    let (home, server) = (Home::new(), FakeServer::start().await);
    let mut options = home.options(&server);
    // With `DOCKER_HOST`, this is the engine that the commands above have called.
    options.docker = DockerSettings::read(&Default::default()).unwrap();
    options.artifact_isolation.file_source_dirs = vec![archives.path().to_owned()];
    let agent = start(options, CancellationToken::new()).await.unwrap();
    for archive in ["docker.tar", "docker.tar.gz", "oci.tar", "oci.tar.gz"] {
        let config =
            json!({"image": shared, "load": archive, "command": "/busybox", "args": ["test", "-e", "/mark"]});
        let mut loads = task("t", "docker", config);
        let getter_source = format!("{}/{archive}?archive=false", archives.path().display());
        loads.artifacts = vec![Artifact { getter_source, ..Artifact::default() }].into();
        let id = server.place(&batch(archive, vec![loads])).await;
        server.until(id, ClientStatus::Complete).await;
    }
    let config = json!({"image": shared, "command": "/bin/busybox", "args": ["test", "!", "-e", "/mark"]});
    let id = server.place(&batch("other-team", vec![task("t", "docker", config)])).await;
    server.until(id, ClientStatus::Complete).await;
    agent.shutdown().await;
    docker(&["image", "rm", &shared, String::from_utf8_lossy(&made.stdout).trim()]);
}
