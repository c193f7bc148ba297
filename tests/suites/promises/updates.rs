//! Rolling updates of services.

use crate::promises::job_file::{NO_RESTART, service, update};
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
