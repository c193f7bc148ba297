//! Rolling updates of services.

use crate::setups::job_file::{NO_RESTART, service, update};
use crate::setups::site::Site;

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
async fn a_revert_that_lacked_a_node_ends_by_itself_and_the_broken_version_stays_away() {
    let mut site = Site::start(2).await;
    let rules = r#"max_parallel = 2, auto_revert = true, health_check = "manual""#;
    let web = service("web").count(2).with("constraint { distinct_hosts = true }\n");
    site.deploy(&web.with(update(r#"max_parallel = 2"#))).await;
    site.run(&web.changed().with(update(rules))).await;
    site.until("web", "the update", |web| web.live_of(1).len() == 2).await;
    site.on_node(2, "drain", serde_json::json!({ "DrainSpec": { "Deadline": -1 } })).await;
    site.until("web", "the drain", |web| web.live().len() == 1).await;
    let fail = async || {
        let deployment = site.get("/v1/job/web/deployment").await;
        site.prints(&format!("deployment fail -detach {}", deployment["ID"].as_str().unwrap()), 0, "").await;
    };
    fail().await;
    site.until("web", "the revert", |web| web.healthy(2).len() == 1).await;
    fail().await;
    site.add_node("").await;
    site.prints("job wait -timeout=30s web", 0, "has reached").await;
    assert_eq!(site.see("web").await.live_of(2).len(), 2);
}
