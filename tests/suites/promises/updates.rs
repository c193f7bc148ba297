//! Rolling updates of services.

use crate::promises::job_file::{NO_RESTART, block, service, update};
use crate::promises::seen::Alloc;
use crate::promises::site::Site;

#[tokio::test]
async fn a_crashing_update_costs_no_more_than_max_parallel() {
    let site = Site::start(1).await;
    let rules = update(r#"max_parallel = 1, min_healthy_time = "2s", auto_revert = true"#);
    let web = service("web").count(4).with(rules).with(NO_RESTART);
    site.deploy(&web).await;
    site.run(&web.runs("exit 1")).await;
    site.until("web", "the crash", |web| web.count("failed") > 0).await;
    let web = site.evaluated("web").await;
    assert_eq!(web.live_of(0).len(), 3, "{web:?}");
}

#[tokio::test]
async fn an_allocation_that_is_replaced_twice_counts_once_towards_success() {
    let site = Site::start(1).await;
    let web = service("web").count(3);
    site.deploy(&web.with(update(""))).await;
    site.run(&web.with(update(r#"max_parallel = 1, min_healthy_time = "1s""#)).changed()).await;
    site.until("web", "the first new allocation", |web| web.allocs.len() > 3).await;
    site.pause("web", true).await;
    let mut web = site.until("web", "its health", |web| !web.healthy(1).is_empty()).await;
    for _ in 0..2 {
        let stopped = web.healthy(1)[0];
        site.stop_alloc(stopped).await;
        let replaces = |new: &&Alloc| new.name == stopped.name && new.id != stopped.id;
        web = site.until("web", "a healthy replacement", |web| web.healthy(1).iter().any(replaces)).await;
    }
    site.pause("web", false).await;
    let web = site.until("web", "success", |web| web.deployment(1) == "successful").await;
    assert_eq!(web.healthy(1).len(), 3, "{web:?}");
}

#[tokio::test]
async fn a_distinct_property_that_an_update_adds_is_enforced() {
    let mut site = Site::start(0).await;
    site.add_node(r#"meta { rack = "a" }"#).await;
    site.add_node(r#"meta { rack = "a" }"#).await;
    let web = service("web").count(2).with(update(""));
    site.deploy(&web).await;
    site.add_node(r#"meta { rack = "b" }"#).await;
    let apart = block("constraint", r#"attribute = "${meta.rack}", operator = "distinct_property""#);
    let web = site.deploy(&web.with(apart)).await;
    assert!(matches!(web.nodes()[..], [1 | 2, 3]), "{web:?}");
}
