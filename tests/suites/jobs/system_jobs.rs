//! System jobs whose nodes change.

use crate::setups::job_file::{block, of_type, only_on, update};
use crate::setups::site::Site;

#[tokio::test]
async fn a_system_job_leaves_the_nodes_that_a_new_constraint_excludes() {
    let site = Site::start(2).await;
    let agent = of_type("system", "agent").with(update(""));
    site.deploy(&agent).await;
    site.deploy(&agent.with(only_on(1))).await;
    let agent = site.evaluated("agent").await;
    assert_eq!(agent.nodes(), [1], "{agent:?}");
}

#[tokio::test]
async fn a_system_allocation_on_a_silent_node_is_unknown_and_then_lost() {
    let site = Site::watchful(1).await;
    let disconnect = block("disconnect", r#"lost_after = "3s""#);
    site.deploy(&of_type("system", "agent").with(update("")).with(disconnect)).await;
    site.suspend(1);
    site.until("agent", "the status unknown", |agent| agent.count("unknown") == 1).await;
    let agent = site.until("agent", "the loss", |agent| agent.count("lost") == 1).await;
    site.prints(&format!("alloc status {}", agent.allocs[0].id), 0, "The servers have given it up").await;
}
