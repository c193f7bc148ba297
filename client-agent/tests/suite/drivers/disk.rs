//! With a full allocation disk, a new task reports the error and starts once space is free. Running tasks continue.

use std::path::{Path, PathBuf};

use model::ClientStatus;
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use require::require_some;

use super::{DOCKER, EXEC, RAW_EXEC, TestDriver, image, isolates, output, until_ready, until_says};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;

/// A small file system, unmounted on drop.
struct Disk(PathBuf);

impl Disk {
    /// `None` where this process may not mount.
    fn at(path: &Path) -> Option<Self> {
        std::fs::create_dir_all(path).unwrap();
        mount(Some("tmpfs"), path, Some("tmpfs"), MsFlags::empty(), Some("size=4m")).ok()?;
        Some(Disk(path.to_owned()))
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        // A test that failed leaves things mounted in it, too.
        client_agent::detach_below(&self.0);
        let _ = umount2(&self.0, MntFlags::MNT_DETACH);
    }
}

async fn waits_for_room(kit: TestDriver) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let Some(_disk) = require_some("the right to mount", Disk::at(&home.allocs())) else {
        return;
    };
    let agent = home.agent(&server).await;
    let ticks = "echo ready; trap 'exit 0' INT TERM; while :; do sleep 0.1; done";
    let neighbour = kit.place(&server, "neighbour", kit.task(ticks)).await;
    until_ready(&home, &server, neighbour).await;
    // Again and again, because the task's own start may still free a block.
    let fill = "while :; do cat /dev/zero >> $NOMAD_ALLOC_DIR/data/all; sleep 0.1; done";
    let greedy = kit.place(&server, "greedy", kit.task(fill)).await;
    until_says(&home, greedy, "stderr", "").await;
    server.until(greedy, ClientStatus::Running).await;
    let full = || nix::sys::statvfs::statvfs(&home.allocs()).unwrap().blocks_free() == 0;
    eventually("the disk is full", || full().then_some(())).await;

    let late = kit.place(&server, "late", kit.task("while :; do echo ready; sleep 0.1; done")).await;
    eventually("it is told why it does not start", || {
        let task = server.task(late, "t")?;
        // A container needs no room, so it starts if the agent has not looked at the disk yet.
        let has_started = kit.driver == DOCKER.driver && task.started_at_ns > 0;
        let is_told = task.events.iter().any(|event| event.display_message.contains("is full"));
        (is_told || has_started).then_some(())
    })
    .await;
    assert_eq!(server.status(neighbour), Some(ClientStatus::Running));
    server.remove(greedy);
    until_ready(&home, &server, late).await;
    assert_eq!([neighbour, late].map(|id| server.task(id, "t").unwrap().restarts), [0, 0]);
    assert_eq!(output(&home, neighbour, "stderr"), "");
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn full_disk_is_reported_and_start_is_retried() {
    if !isolates() {
        return;
    }
    waits_for_room(RAW_EXEC).await;
    waits_for_room(EXEC).await;
    if image::made() {
        waits_for_room(DOCKER).await;
    }
}
