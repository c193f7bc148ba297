//! The feature level may rise only while every member knows it, and keeps older servers out afterwards.

use model::FeatureLevel;
use raft::{LevelError, Options};
use state::{Command, Envelope};

use crate::server::{Server, eventually, leader, noop, settle, stop_all, three, write};

const LEVEL: FeatureLevel = FeatureLevel::KNOWN;

fn older(options: &mut Options) {
    options.feature_level = FeatureLevel::OLDEST_SERVED;
}

async fn restart(server: &mut Server, edit: fn(&mut Options)) {
    server.stop().await;
    server.reconfigure(edit);
    server.start().await;
}

/// Asks the leader until its answer is `wanted`.
async fn agreement_becomes(servers: &[Server], wanted: Result<(), LevelError>) {
    let agrees = || async { servers[leader(servers).await].raft().agree_on_level(LEVEL).await == wanted };
    ::eventually::eventually(&format!("{wanted:?}"), agrees).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_level_waits_for_older_and_for_silent_members() {
    let mut servers = three([0, 1, 2], older).await;
    write(&servers, noop()).await;
    for server in &mut servers[..2] {
        restart(server, |_| {}).await;
    }
    agreement_becomes(&servers, Err(LevelError::Older(vec!["three".into()]))).await;
    restart(&mut servers[2], |_| {}).await;
    eventually("the upgrade is known", || {
        servers.iter().all(|one| one.raft().members_below(LEVEL).is_empty())
    })
    .await;
    // The membership now says that the stopped server knows the level, but it comes back with the older program.
    servers[2].stop().await;
    agreement_becomes(&servers, Err(LevelError::Silent(vec!["three".into()]))).await;
    restart(&mut servers[2], older).await;
    agreement_becomes(&servers, Err(LevelError::Older(vec!["three".into()]))).await;
    restart(&mut servers[2], |_| {}).await;
    agreement_becomes(&servers, Ok(())).await;
    stop_all(&mut servers).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_older_server_cannot_join_once_the_members_have_agreed() {
    let mut servers = vec![Server::new("first", 1).await];
    servers[0].start().await;
    agreement_becomes(&servers, Ok(())).await;
    let seeds = [servers[0].addr.clone()];
    let mut old = Server::new("old", 0).await.seeds(&seeds).with(older);
    old.start().await;
    eventually("the older server finds the cluster", || old.raft().cluster_id().is_some()).await;
    // The newer server starts later, so the older one has asked by the time that this one votes.
    servers.push(Server::new("new", 0).await.seeds(&seeds));
    servers[1].start().await;
    let voters = |servers: &[Server]| servers[0].raft().members().iter().filter(|one| one.voter).count();
    eventually("the newer server votes", || voters(&servers) == 2).await;
    assert_eq!(servers[0].raft().members().len(), 2);

    write(&servers, Envelope { command: Command::BeginTenure { tenure: 1 }, ..noop() }).await;
    write(&servers, Envelope { command: Command::RaiseFeatureLevel { tenure: 1, level: LEVEL }, ..noop() })
        .await;
    settle(&servers).await;
    assert_eq!(servers[1].raft().state().feature_level(), LEVEL);
    assert_eq!((servers[0].raft().members().len(), old.index()), (2, 0));
    restart(&mut old, |_| {}).await;
    servers.push(old);
    eventually("the upgraded server votes", || voters(&servers) == 3).await;
    stop_all(&mut servers).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn servers_that_are_more_than_one_release_apart_do_not_join_each_other() {
    let too_old: fn(&mut Options) =
        |options| options.feature_level = FeatureLevel(FeatureLevel::OLDEST_SERVED.0 - 1);
    let present: fn(&mut Options) = |_| {};
    for (of_leader, of_newcomer) in [(present, too_old), (too_old, present)] {
        let mut servers = vec![Server::new("first", 1).await.with(of_leader)];
        servers[0].start().await;
        write(&servers, noop()).await;
        let mut newcomer =
            Server::new("newcomer", 0).await.seeds(&[servers[0].addr.clone()]).with(of_newcomer);
        newcomer.start().await;
        eventually("the newcomer finds the cluster", || newcomer.raft().cluster_id().is_some()).await;
        // It asks several times a second.
        tokio::time::sleep(std::time::Duration::from_secs(1)).await;
        assert_eq!((servers[0].raft().members().len(), newcomer.index()), (1, 0));

        restart(&mut servers[0], older).await;
        restart(&mut newcomer, older).await;
        servers.push(newcomer);
        eventually("the newcomer is a member", || servers[0].raft().members().len() == 2).await;
        stop_all(&mut servers).await;
    }
}
