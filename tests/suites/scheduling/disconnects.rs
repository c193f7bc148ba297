//! Nodes that fall silent, return or are purged, and the `disconnect` block.

use serde_json::json;

use crate::setups::job_file::{JobFile, NO_RESTART, SOON, block, likes, of_type, only_on, service, update};
use crate::setups::site::Site;

/// A service `web` with these keys in its `disconnect` block.
fn web(keys: &str) -> JobFile {
    service("web").with(update("")).with(block("disconnect", keys))
}

/// Deploys a job on node 1, adds node 2, and silences node 1.
async fn cut_off(job: &JobFile) -> Site {
    let mut site = Site::watchful(1).await;
    site.deploy(job).await;
    site.add_node("").await;
    site.silence(1).await;
    site.until("web", "the verdict on the allocation", |web| web.allocs[0].status != "running").await;
    site
}

#[tokio::test]
async fn best_score_keeps_the_allocation_on_the_node_that_suits_the_job_better() {
    let site =
        cut_off(&web(r#"lost_after = "1h", reconcile = "best_score""#).with(likes(2)).with(SOON)).await;
    site.until("web", "a replacement", |web| web.nodes() == [2]).await;
    site.resume(1).await;
    site.until("web", "the end of one of the two", |web| web.count("complete") > 0).await;
    let web = site.evaluated("web").await;
    assert_eq!(web.nodes(), [2], "{web:?}");
}

#[tokio::test]
async fn replace_false_starts_no_second_copy_also_without_lost_after() {
    let site = cut_off(&web("replace = false")).await;
    let web = site.evaluated("web").await;
    assert_eq!((web.allocs.len(), web.count("unknown")), (1, 1), "{web:?}");
    site.prints("job explain web", 0, "forbids a replacement until an operator stops the allocation").await;
    site.stop_alloc(&web.allocs[0]).await;
    site.until("web", "a replacement", |web| web.nodes() == [2]).await;
}

#[tokio::test]
async fn a_node_that_is_purged_while_its_agent_runs_registers_again_and_takes_work() {
    let site = Site::start(1).await;
    site.deploy(&service("web").with(update(""))).await;
    site.on_node(1, "purge", json!({})).await;
    site.until_node(1, "the return", |node| node["Status"] == "ready").await;
    site.deploy(&service("next").with(update(""))).await;
    site.until("web", "the first job's return", |web| web.nodes() == [1]).await;
}

#[tokio::test]
async fn whatif_looks_beyond_the_wait_of_a_disconnect_block() {
    let mut site = Site::start(1).await;
    site.deploy(&web(r#"lost_after = "1h""#)).await;
    site.deploy(&service("db").with(update("")).with(block("disconnect", "replace = false"))).await;
    let lose = "operator whatif -lost-node client1";
    let later =
        block("reschedule", r#"attempts = 1, interval = "2h", delay = "30m", delay_function = "constant""#);
    site.prints(lose, 0, r#"Job "web", group "g": 1 allocation could not be placed"#).await;
    site.add_node("").await;
    site.run(&of_type("batch", "other").with(only_on(2)).with(NO_RESTART).with(later).runs("false")).await;
    site.until_explained("other", "will be replaced").await;
    let (_, said) = site.command(lose).await;
    assert!(!said.contains("other"), "{said}");
    assert!(said.contains("forbids a replacement") && said.contains(r#"Job "db""#), "{said}");
    assert!(said.contains("web") && !said.contains(r#"Job "web""#), "{said}");
}
