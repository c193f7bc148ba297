//! Canaries, their promotion, and the old allocations beside them.

use crate::promises::job_file::{NEVER, NO_RESTART, SOON, service, update};
use crate::promises::site::Site;

#[tokio::test]
async fn a_canary_that_has_died_is_not_promoted() {
    let site = Site::start(1).await;
    let web = service("web").count(2).with(update("canary = 1")).with(NO_RESTART).with(NEVER);
    site.deploy(&web).await;
    site.run(&web.runs(format!("until [ -e {} ]; do sleep 0.1; done; exit 1", site.file("die")))).await;
    site.until("web", "a healthy canary", |web| web.healthy(1).len() == 1).await;
    site.write("die", "");
    let web = site.until("web", "its death", |web| web.count("failed") == 1).await;
    assert!(site.promote("web").await.is_err(), "the promotion was accepted: {web:?}");
}

#[tokio::test]
async fn the_healthy_replacement_of_a_failed_canary_is_promoted_automatically() {
    let site = Site::start(1).await;
    let rules = update(r#"canary = 1, auto_promote = true, min_healthy_time = "1s""#);
    let web = service("web").with(rules).with(NO_RESTART).with(SOON);
    site.deploy(&web).await;
    let web = site.deploy(&web.runs(format!("mkdir {} && exit 1; exec sleep 3600", site.file("once")))).await;
    assert_eq!((web.count("failed"), web.healthy(1).len()), (1, 1), "{web:?}");
}

#[tokio::test]
async fn old_allocations_that_are_lost_beside_a_canary_return_when_there_is_room() {
    let mut site = Site::watchful(1).await;
    let web = service("web").count(2).with(update("canary = 1"));
    site.deploy(&web).await;
    site.run(&web.changed()).await;
    site.until("web", "a healthy canary", |web| web.healthy(1).len() == 1).await;
    site.silence(1).await;
    site.until("web", "the loss", |web| web.count("lost") == 3).await;
    site.await_evaluations().await;
    site.add_node("").await;
    site.until("web", "the old version's return", |web| web.live_of(0).len() == 2).await;
}

#[tokio::test]
async fn an_old_allocation_that_fails_beside_a_canary_is_replaced_under_its_name() {
    let site = Site::start(1).await;
    let web = service("web").count(2).with(update("canary = 1")).with(NO_RESTART).with(SOON);
    let script = format!("until rm {}$NOMAD_ALLOC_INDEX; do sleep 0.3; done; exit 1", site.file("die"));
    site.deploy(&web.runs(script)).await;
    site.run(&web).await;
    site.until("web", "a healthy canary", |web| web.healthy(1).len() == 1).await;
    site.write("die0", "");
    let web = site.until("web", "the replacement", |web| web.allocs.len() == 4).await;
    assert_eq!((web.allocs[3].name.as_str(), web.allocs[3].version), ("web.g[0]", 0), "{web:?}");
}
