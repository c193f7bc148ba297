//! Garbage collection, which must not change what runs.

use serde_json::json;

use crate::promises::job_file::{CHECK, NEVER, NO_RESTART, of_type, service, update};
use crate::promises::site::Site;

#[tokio::test]
async fn a_failed_update_stays_stopped_after_a_collection() {
    let site = Site::start(1).await;
    let web = service("web").count(3).with(NEVER);
    site.deploy(&web.with(update(""))).await;
    let rules = update(r#"health_check = "checks", healthy_deadline = "2s", progress_deadline = "5s""#);
    site.run(&web.with(rules).with(CHECK).changed()).await;
    site.until("web", "the failure", |web| web.deployment(1) == "failed").await;
    site.collect().await;
    let web = site.evaluated("web").await;
    assert_eq!(web.live_of(0).len(), 2, "{web:?}");
}

#[tokio::test]
async fn a_finished_batch_job_does_not_run_again_after_its_evaluations_have_aged() {
    let site = Site::start_with(1, "batch_eval_gc_threshold = \"1s\"\njob_gc_interval = \"1s\"\n").await;
    site.run(&of_type("batch", "once").runs("true")).await;
    let first = site.until("once", "the run", |once| once.count("complete") == 1).await;
    // The allocation of a later job's outdated version is garbage by any rule, so its end shows the collection.
    let later = of_type("batch", "later").runs("true");
    site.run(&later).await;
    site.until("later", "the later run", |later| later.count("complete") == 1).await;
    site.run(&later.changed()).await;
    site.until("later", "the collection", |later| later.allocs.iter().all(|alloc| alloc.version > 0)).await;
    let once = site.evaluated("once").await;
    assert!(once.allocs.iter().all(|alloc| alloc.id == first.allocs[0].id), "it ran again: {once:?}");
}

#[tokio::test]
async fn a_service_whose_allocations_have_all_failed_outlasts_a_collection() {
    let site = Site::start(1).await;
    let web = service("web").with(update("")).with(NO_RESTART).with(NEVER);
    site.deploy(&web).await;
    site.run(&web.runs("exit 1")).await;
    site.until("web", "the failure", |web| web.deployment(1) == "failed" && web.count("running") == 0).await;
    site.await_evaluations().await;
    site.collect().await;
    site.put("/v1/job/web/revert", json!({ "JobID": "web", "JobVersion": 0 })).await;
    site.until("web", "the good version's return", |web| web.live_of(2).len() == 1).await;
}
