//! The kernel kills a task's child at the task's memory limit.

use model::ClientStatus;

use super::{DOCKER, EXEC, exits, image, isolates, told};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_oom_kill_that_the_task_survives_is_an_event_and_not_the_cause_of_its_exit() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut ids = Vec::new();
    for kit in [EXEC].into_iter().chain(image::made().then_some(DOCKER)) {
        let mut task = kit.task(
            "dd if=/dev/zero of=/dev/null bs=200M count=1; until [ -e /alloc/end ]; do sleep 0.1; done; exit 3",
        );
        (task.resources.memory_mb, task.kill_timeout_ns) = (64, 100_000_000);
        ids.push(kit.place(&server, "oom", task).await);
    }
    for id in ids {
        eventually("the event", || told(&server, id, "OOM kill").pop()).await;
        assert!(exits(&server, id).is_empty());
        std::fs::write(home.allocs().join(id.to_string()).join("alloc/end"), "").unwrap();
        server.until(id, ClientStatus::Failed).await;
        assert_eq!((exits(&server, id), told(&server, id, "OOM Killed")), (vec![3], vec![]));
    }
    agent.shutdown().await;
}
