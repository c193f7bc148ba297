//! The leader writes backups by the clock, keeps the newest, and reports a failure on every server.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use serde_json::json;
use tests::cluster::{Cluster, Setup};
use tests::eventually::eventually;

use crate::setups::servers::{succeeds, succeeds_eventually};
use crate::setups::tasks::until;
use tests::bin;

async fn start(servers: usize, dir: &Path, interval: &str) -> Cluster {
    let (key, path) = (dir.join("key"), dir.join("backups"));
    fs::write(&key, "k".repeat(40)).unwrap();
    let server_lines = format!(
        "snapshot_key_file = {key:?}\nsnapshot_schedule {{\ninterval = {interval:?}\nretain = 2\nretain_days = 0\npath = {path:?}\n}}\n"
    );
    let setup = Setup { server_lines, ..Setup::default() };
    Cluster::start_with(bin(), &std::env::temp_dir(), servers, 0, &setup).await.unwrap()
}

/// The backups, oldest first.
fn backups(dir: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(dir.join("backups")).into_iter().flatten().map(|entry| entry.unwrap().path());
    let mut paths: Vec<_> =
        paths.filter(|path| path.extension().is_some_and(|extension| extension == "snap")).collect();
    paths.sort();
    paths
}

/// Waits until the start page of each running server does or does not show a failed backup.
async fn pages_show_a_failure(cluster: &Cluster, shown: bool) {
    for server in cluster.running_servers() {
        eventually("the page", async || {
            let page = reqwest::get(format!("{}/ui/jobs", cluster.address(server))).await?.text().await?;
            let has = page.contains("Needs attention") && page.contains("backup failed: cannot write to");
            anyhow::ensure!(has == shown, "{page}");
            Ok(())
        })
        .await;
    }
}

#[tokio::test]
async fn backups_outlast_a_failure_and_a_leader_and_restore_a_new_cluster() {
    let dir = tempfile::tempdir().unwrap();
    fs::write(dir.path().join("backups"), "not a directory").unwrap();
    let mut cluster = start(3, dir.path(), "1s").await;
    succeeds_eventually(&cluster, 0, &["var", "put", "-force", "db", "password=hunter2"]).await;
    pages_show_a_failure(&cluster, true).await;
    let leader = cluster.leader().await.unwrap();
    let metrics = cluster.get(leader, "/v1/metrics").await.unwrap();
    let mut gauges = metrics["Gauges"].as_array().unwrap().iter();
    assert!(gauges.any(|gauge| gauge["Name"] == "nomad.snapshot_schedule.failing" && gauge["Value"] == 1.0));

    cluster.kill(leader).unwrap();
    fs::remove_file(dir.path().join("backups")).unwrap();
    let first = eventually("a backup", async || backups(dir.path()).pop().ok_or("none")).await;
    pages_show_a_failure(&cluster, false).await;
    eventually("the first to go", async || if first.exists() { Err("it is there") } else { Ok(()) }).await;
    drop(cluster);
    let kept = backups(dir.path());
    assert!((2..=3).contains(&kept.len()), "{kept:?}");
    assert_eq!(fs::metadata(&kept[0]).unwrap().permissions().mode() & 0o777, 0o600);

    let fresh = start(1, dir.path(), "1h").await;
    succeeds(&fresh, 0, &["operator", "snapshot", "restore", &kept[0].display().to_string()]);
    assert_eq!(fresh.get(0, "/v1/var/db").await.unwrap()["Items"], json!({ "password": "hunter2" }));
    assert!(kept.iter().all(|path| path.exists()), "a new cluster has deleted the old one's backups");
}

#[tokio::test]
async fn a_restart_does_not_start_the_clock_again() {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = start(1, dir.path(), "1h").await;
    let first = eventually("a backup", async || backups(dir.path()).pop().ok_or("none")).await;
    cluster.stop(0).await.unwrap();
    cluster.spawn(0).unwrap();
    until(&cluster, "/v1/metrics", |all| all.to_string().contains("snapshot_schedule.last_success")).await;
    assert_eq!(backups(dir.path()), std::slice::from_ref(&first));

    cluster.stop(0).await.unwrap();
    let name = first.file_name().unwrap().to_string_lossy();
    let long_ago = format!("drover-20010101T{}", name.split_once('T').unwrap().1);
    fs::rename(&first, first.with_file_name(long_ago)).unwrap();
    cluster.spawn(0).unwrap();
    eventually("an overdue backup", async || backups(dir.path()).get(1).cloned().ok_or("none")).await;
}

#[tokio::test]
async fn backups_without_a_damaged_root_key_say_so_and_replace_none_that_has_it() {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = start(1, dir.path(), "1s").await;
    succeeds_eventually(&cluster, 0, &["var", "put", "-force", "db", "password=hunter2"]).await;
    eventually("a backup", async || backups(dir.path()).pop().ok_or("none")).await;
    cluster.kill(0).unwrap();
    let good = backups(dir.path());
    for entry in fs::read_dir(cluster.data_dir(0).join("server/keystore")).unwrap() {
        fs::write(entry.unwrap().path(), "").unwrap();
    }
    cluster.spawn(0).unwrap();
    eventually("more backups than stay", async || backups(dir.path()).get(5).cloned().ok_or("too few")).await;
    assert!(good.iter().all(|path| path.exists()), "a backup with the key has been deleted");

    let [key, file] = ["key", "manual.snap"].map(|name| dir.path().join(name).display().to_string());
    let saved = crate::setups::servers::drover(
        &cluster,
        0,
        &["operator", "snapshot", "save", "-key-file", &key, &file],
    );
    let said = String::from_utf8_lossy(&saved.stderr);
    assert!(saved.status.success() && said.contains("lacks the root keys for 1 of its variables"), "{said}");
}
