//! A backup that cannot restore the variables, and a snapshot key that the operator may lack, need attention.

use std::fs;

use serde_json::{Value, json};
use tests::cluster::{Cluster, Setup};

use super::restore::lose_the_server;
use crate::setups::servers::{attempt, succeeds, succeeds_eventually};
use tests::bin;

/// Waits until the backups need attention for just these kinds. Returns the whole list as text.
async fn listed(cluster: &Cluster, kinds: &[&str]) -> String {
    let has_them = |list: &Value| {
        let items = list["Items"].as_array().into_iter().flatten();
        let of_backups = items.filter(|item| item["Subject"] == "backup");
        of_backups.map(|item| item["Kind"].as_str().unwrap()).eq(kinds.iter().copied())
    };
    cluster.until(0, "/v1/operator/attention", has_them).await.to_string()
}

#[tokio::test]
async fn a_backup_without_root_keys_says_so_and_so_does_its_restore() {
    let mut cluster = Cluster::start(bin(), &std::env::temp_dir(), 1, 0).await.unwrap();
    let url = format!("{}/v1/operator/snapshot", cluster.address(0));
    reqwest::get(&url).await.unwrap().error_for_status().unwrap();
    listed(&cluster, &[]).await;
    let secret = json!({ "Items": { "password": "hunter2" } });
    cluster.put(0, "/v1/var/db", &secret).await.unwrap();
    let saved = reqwest::get(&url).await.unwrap();
    assert_eq!(saved.headers()["x-drover-unreadable-variables"], "1");
    let backup = saved.bytes().await.unwrap();
    cluster.kill(0).unwrap();
    cluster.spawn(0).unwrap();
    assert!(listed(&cluster, &["no root keys"]).await.contains("snapshot_key_file"));
    let file = format!("{}/backup.snap", cluster.dir().display());
    succeeds(&cluster, 0, &["operator", "snapshot", "save", &file]);
    listed(&cluster, &[]).await;

    lose_the_server(&mut cluster).await;
    let refusal = reqwest::Client::new().put(url).body(backup.clone()).send().await.unwrap();
    assert_eq!(refusal.status(), 400);
    assert!(refusal.text().await.unwrap().contains("1 of the snapshot's variables"));
    assert_eq!(cluster.get(0, "/v1/vars").await.unwrap(), json!([]));
    fs::write(&file, backup).unwrap();
    let told = attempt(&cluster, 0, &["operator", "snapshot", "restore", &file]).unwrap_err();
    assert!(told.contains("1 of its variables cannot be read"), "{told}");
    listed(&cluster, &["variables unreadable"]).await;
    succeeds(&cluster, 0, &["var", "put", "-force", "db", "password=new"]);
    listed(&cluster, &[]).await;
}

#[tokio::test]
async fn the_key_of_each_server_is_watched_until_the_operator_confirms_it() {
    let dir = tempfile::tempdir().unwrap();
    let [first, second, own, file] =
        ["first", "second", "own", "backup"].map(|name| format!("{}/{name}", dir.path().display()));
    let give = |path: &str, letter: &str| fs::write(path, letter.repeat(40)).unwrap();
    let setting = |path: &str| format!("snapshot_key_file = {path:?}\n");
    give(&first, "a");
    give(&second, "b");
    let setup = Setup { server_lines: setting(&first), ..Setup::default() };
    let mut cluster = Cluster::start_with(bin(), &std::env::temp_dir(), 1, 0, &setup).await.unwrap();
    let follower = cluster.add_server_with(&setting(&second)).unwrap();
    listed(&cluster, &["keys differ"]).await;
    fs::remove_file(&second).unwrap();
    assert!(listed(&cluster, &["key unreadable"]).await.contains(&second));

    cluster.kill(follower).unwrap();
    give(&first, "c");
    give(&second, "c");
    cluster.spawn(follower).unwrap();
    listed(&cluster, &["key changed"; 2]).await;
    // Only a backup with the new key shows that the operator has it.
    for (letter, kinds) in [("a", &["key changed"; 2][..]), ("c", &[])] {
        give(&own, letter);
        let file = format!("{file}-{letter}");
        succeeds_eventually(&cluster, 0, &["operator", "snapshot", "save", "-key-file", &own, &file]).await;
        listed(&cluster, kinds).await;
    }
}
