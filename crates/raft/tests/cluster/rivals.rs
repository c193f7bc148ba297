//! Two servers that each take themselves for the same member, or for the whole cluster.

use raft::StartError;

use crate::server::{Server, eventually, noop, settle, stop_all, three, write};

/// A stopped server's data at a new address.
async fn copy_of(original: &Server, expect: usize, seeds: &[String]) -> Server {
    let copy = Server::new(&original.name, expect).await.seeds(seeds);
    let mut cp = std::process::Command::new("cp");
    assert!(
        cp.arg("-a").arg(original.dir.path().join("data")).arg(copy.dir.path()).status().unwrap().success()
    );
    copy
}

async fn ends_with(server: &mut Server, reason: &str) {
    eventually(reason, || server.fatal.lock().unwrap().iter().any(|told| told.contains(reason))).await;
    server.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn of_two_that_run_with_one_id_the_newcomer_ends() {
    let mut servers = three([0, 1, 2], |_| {}).await;
    write(&servers, noop()).await;
    settle(&servers).await;
    servers[0].stop().await;
    let seeds = [servers[1].addr.clone(), servers[2].addr.clone()];
    let copy = copy_of(&servers[0], 3, &seeds).await;
    let mut original = std::mem::replace(&mut servers[0], copy);
    servers[0].start().await;
    let is_listed = |servers: &[Server]| {
        servers.iter().all(|server| server.raft().members().iter().any(|one| one.rpc_addr == servers[0].addr))
    };
    eventually("the copy has the place", || is_listed(&servers)).await;

    original.reseed(&seeds);
    original.start().await;
    ends_with(&mut original, "is a copy").await;
    write(&servers, noop()).await;
    settle(&servers).await;
    assert!(is_listed(&servers));
    stop_all(&mut servers).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_only_voter_ends_when_the_survivor_of_a_recovery_greets_it() {
    let mut servers = vec![Server::new("one", 1).await];
    servers[0].start().await;
    write(&servers, noop()).await;
    servers[0].stop().await;
    // It is the only voter, as it is beside a standby.
    let mut lost = copy_of(&servers[0], 1, &[]).await;
    servers.push(Server::new("two", 0).await.seeds(&[servers[0].addr.clone()]));
    for server in &mut servers {
        server.start().await;
    }
    eventually("two members", || servers.iter().all(|server| server.raft().members().len() == 2)).await;
    write(&servers, noop()).await;
    settle(&servers).await;
    stop_all(&mut servers).await;

    let mut survivor = servers.split_off(1);
    let peers = format!("[{:?}]", survivor[0].addr);
    std::fs::write(survivor[0].dir.path().join("data/raft/peers.json"), peers).unwrap();
    lost.start().await;
    eventually("the lost server leads", || lost.is_leader()).await;
    survivor[0].reseed(&[lost.addr.clone()]);
    survivor[0].start().await;
    ends_with(&mut lost, "recovered without this server").await;
    write(&survivor, noop()).await;
    stop_all(&mut survivor).await;
    assert!(matches!(lost.try_start().await, Err(StartError::LeftOut { .. })));
}
