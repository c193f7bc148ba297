//! A backup taken under load contains every write acknowledged before it began.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::time::Duration;

use crate::setups::load;
use crate::setups::load::Load;
use crate::setups::servers::{servers, succeeds_eventually};

const BACKUPS: usize = 6;
const WRITERS: usize = 4;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_backup_taken_while_writing_restores() {
    let cluster = servers(3).await;
    let dir = tempfile::tempdir().unwrap();
    let load = Load::start(&cluster, WRITERS);
    load.progress(50).await;
    let mut backups: Vec<(PathBuf, BTreeSet<String>)> = Vec::new();
    let mut clock = tokio::time::interval(Duration::from_secs(1));
    for number in 0..BACKUPS {
        clock.tick().await;
        let before = load.acknowledged();
        let file = dir.path().join(format!("{number}.snap"));
        let save = ["operator", "snapshot", "save", &file.display().to_string()];
        let printed = succeeds_eventually(&cluster, number % 3, &save).await;
        assert!(printed.contains("State file written to"), "{printed}");
        load.progress(5).await;
        backups.push((file, before));
    }
    let all = load.end().await;
    assert!(backups.windows(2).all(|two| two[0].1.len() < two[1].1.len()), "nothing was written meanwhile");
    drop(cluster);
    for (number, (file, before)) in backups.iter().enumerate() {
        // Only the last backup is restored to three servers, to save time.
        let fresh = servers(if number + 1 == BACKUPS { 3 } else { 1 }).await;
        let restore = ["operator", "snapshot", "restore", &file.display().to_string()];
        succeeds_eventually(&fresh, 0, &restore).await;
        load::nothing_lost(&fresh, before).await;
        let stored = load::stored(&fresh).await;
        let unknown: Vec<_> = stored.difference(&all).collect();
        // Each writer may have had one write in flight when it stopped.
        assert!(unknown.len() <= WRITERS, "no writer wrote {unknown:?}");
    }
}
