//! Canaries and their promotion.

use crate::setups::job_file::{NEVER, NO_RESTART, service, update};
use crate::setups::site::Site;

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
