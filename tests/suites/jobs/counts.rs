//! CountIsNoRevision: what a higher or a lower count does to the allocations that run.

use serde_json::json;

use crate::setups::job_file::{NEVER, NO_RESTART, block, only_on, service, update};
use crate::setups::seen::{Alloc, Seen};
use crate::setups::site::Site;

fn ids(allocs: Vec<&Alloc>) -> Vec<String> {
    allocs.into_iter().map(|alloc| alloc.id.clone()).collect()
}

pub(super) async fn scale(site: &Site, job: &str, count: u64) {
    site.put(&format!("/v1/job/{job}/scale"), json!({ "Count": count, "Target": { "Group": "g" } })).await;
}

#[tokio::test]
async fn a_lower_count_that_comes_with_canaries_waits_for_their_promotion() {
    let site = Site::start(1).await;
    let web =
        service("web").count(3).with(update("canary = 1, max_parallel = 3")).with(NO_RESTART).with(NEVER);
    let before = ids(site.deploy(&web).await.live());
    site.run(&web.count(1).runs("exit 1")).await;
    site.until("web", "the failure", |web| web.deployment(1) == "failed").await;
    assert_eq!(ids(site.evaluated("web").await.live()), before);
    site.prints(&format!("alloc stop -detach {}", before[0]), 0, "").await;
    let is_replaced = |web: &Seen| web.live_of(0).len() == 3 && ids(web.live_of(0)) != before;
    let before = ids(site.until("web", "a replacement", is_replaced).await.live_of(0));

    site.run(&web.count(1).changed()).await;
    let seen = site.until("web", "a healthy canary", |web| web.healthy(2).len() == 1).await;
    assert_eq!(ids(seen.live_of(0)), before);
    site.promote("web").await.unwrap();
    site.until("web", "the lower count", |web| web.live().len() == 1 && web.deployment(2) == "successful")
        .await;
}

#[tokio::test]
async fn a_count_that_finds_no_room_is_not_reverted_and_is_filled_later() {
    let mut site = Site::start(2).await;
    let rules =
        update(r#"auto_revert = true, max_parallel = 3, healthy_deadline = "4s", progress_deadline = "5s""#);
    site.deploy(&service("web").with(rules).with(block("constraint", "distinct_hosts = true"))).await;
    scale(&site, "web", 3).await;
    let has_failed = |web: &Seen| web.deployment(1) == "failed" && web.live().len() == 2;
    site.until("web", "the deadline", has_failed).await;
    assert_eq!(site.get("/v1/job/web").await["Version"], 1);
    site.prints("job explain web", 0, "the missing allocations still start when there is room").await;
    site.add_node("").await;
    site.prints("job wait web", 0, "").await;
    let seen = site.until("web", "the third", |web| web.live().len() == 3).await;
    assert_eq!(seen.allocs.len(), 3, "{seen:?}");
}

#[tokio::test]
async fn a_release_that_began_without_allocations_is_scaled_like_any_other() {
    let mut site = Site::start(1).await;
    let rules =
        update(r#"auto_revert = true, max_parallel = 3, healthy_deadline = "4s", progress_deadline = "5s""#);
    let web = service("web").with(rules).with(block("constraint", "distinct_hosts = true"));
    site.deploy(&web).await;
    site.run(&web.count(0).changed()).await;
    site.until("web", "no allocation", |web| web.live().is_empty()).await;
    scale(&site, "web", 2).await;
    site.until("web", "the deadline", |web| web.deployment(2) == "failed" && web.live().len() == 1).await;
    assert_eq!(site.get("/v1/job/web").await["Version"], 2);
    site.add_node("").await;
    site.until("web", "the second", |web| web.live_of(2).len() == 2).await;

    site.deploy(&web.count(2).changed().changed()).await;
    site.prints("job revert -detach web", 0, "").await;
    assert_eq!(site.get("/v1/job/web").await["TaskGroups"][0]["Tasks"][0]["Env"]["RELEASE"], "1");
}

#[tokio::test]
async fn a_revert_passes_over_a_superseded_release_that_crashed_and_keeps_the_count_in_force() {
    let site = Site::start(1).await;
    let web = service("web").count(3).with(update("canary = 1, max_parallel = 3"));
    let before = ids(site.deploy(&web).await.live());
    site.run(&web.runs("exit 1")).await;
    site.until("web", "the canary", |web| web.allocs.len() == 4).await;
    site.run(&web.count(1).changed()).await;
    site.until("web", "the next canary", |web| web.live_of(2).len() == 1).await;
    site.prints("job revert -detach web", 0, "").await;
    let seen = site
        .until("web", "the revert", |web| web.deployment(3) == "successful" && web.live().len() == 3)
        .await;
    assert_eq!(ids(seen.live()), before);
}

#[tokio::test]
async fn a_revert_passes_over_releases_that_never_ran_and_over_their_counts() {
    let site = Site::start(1).await;
    let web = service("web").count(3).with(update("canary = 1, max_parallel = 3"));
    let before = ids(site.deploy(&web).await.live());
    let waiting = web.count(1).with_on_job("depends_on \"never\" {}");
    for never_runs in [web.changed().with(only_on(9)), waiting.changed().changed(), waiting.runs("true")] {
        site.run(&never_runs).await;
        site.await_evaluations().await;
    }
    site.prints("job revert -detach web", 0, "").await;
    let seen = site.until("web", "the revert", |web| web.deployment(4) == "successful").await;
    assert_eq!(ids(seen.live()), before);
    site.prints("job revert -detach web 0", 0, "The present version 4 is the same as version 0").await;
}

#[tokio::test]
async fn a_revert_finds_a_release_that_only_a_count_made_stable_and_passes_over_one_without_allocations() {
    let site = Site::start(1).await;
    let web = service("web").count(0).with(update("max_parallel = 3"));
    site.run(&web).await;
    site.deploy(&web.count(1)).await;
    site.run(&web.changed()).await;
    site.deploy(&web.changed().changed().count(1)).await;
    for count in [2, 1, 2, 1, 2, 1, 2] {
        site.deploy(&web.changed().changed().count(count)).await;
    }
    site.prints("job revert -detach web", 0, "").await;
    assert_eq!(site.get("/v1/job/web").await["TaskGroups"][0]["Tasks"][0]["Env"]["RELEASE"], "0");
}

#[tokio::test]
async fn a_raise_that_waits_for_room_can_be_taken_back() {
    let site = Site::start(1).await;
    let db =
        service("db").with(update("max_parallel = 1")).with(block("constraint", "distinct_hosts = true"));
    let before = ids(site.deploy(&db).await.live());
    scale(&site, "db", 3).await;
    site.until("db", "the deployment", |db| db.deployment(1) == "running").await;
    for count in [0, 3, 4] {
        site.prints(&format!("job scale -detach db {count}"), 1, "active deployment").await;
    }
    scale(&site, "db", 2).await;
    site.until("db", "the next deployment", |db| db.deployment(2) == "running").await;
    site.prints("job scale db 1", 0, "").await;
    assert_eq!(ids(site.evaluated("db").await.live()), before);
}
