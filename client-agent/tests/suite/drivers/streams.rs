//! A task that does not run as root can open its standard streams by name.

use std::os::unix::fs::{MetadataExt, PermissionsExt};

use model::ClientStatus;
use serde_json::json;

use super::{EXEC, RAW_EXEC, beside, isolates, until_ready, until_says};
use crate::agent::Home;
use crate::fake_server::FakeServer;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_user_opens_its_streams_by_name() {
    if !isolates() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    std::fs::set_permissions(home.0.path(), std::fs::Permissions::from_mode(0o755)).unwrap();
    let agent = home.agent(&server).await;
    let script = "echo wrong > /dev/stderr; echo ready > /dev/stdout; exec sleep 600";
    // An isolated task's usual capabilities would let it open any pipe.
    let mut isolated = EXEC.task(script);
    isolated.config.insert("cap_drop".into(), json!(["all"]));
    for (kit, mut task) in [(RAW_EXEC, RAW_EXEC.task(script)), (EXEC, isolated)] {
        (task.user, task.kill_timeout_ns) = ("nobody".into(), 200_000_000);
        let id = kit.place(&server, "streams", task).await;
        until_ready(&home, &server, id).await;
        until_says(&home, id, "stderr", "wrong\n").await;
        let inside = ["sh", "-c", "echo beside > /dev/stdout"];
        assert_eq!(beside(&agent, id, &inside).await, ("beside\n".to_owned(), Some(0)), "{}", kit.driver);
        server.stop(id);
        server.until(id, ClientStatus::Complete).await;
    }
    assert_eq!(std::fs::metadata("/dev/null").unwrap().uid(), 0);
    agent.shutdown().await;
}
