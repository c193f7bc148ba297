//! What has failed or ended stays so, and a collection does not change what runs.

use model::JobStatus;
use stories::Script;

#[test]
fn a_failed_update_stays_stopped_after_a_collection() {
    let mut story = Script::start(1);
    story.deploy("web count=3 reschedule=never");
    story.run("web count=3 reschedule=never deadline=15 run=deaf");
    story.until("web", "the failure", |web| web.deployment(1) == "failed");
    story.collect();
    let web = story.evaluated("web");
    assert_eq!(web.live_of(0).len(), 2, "{web:?}");
}

#[test]
fn a_service_whose_allocations_have_all_failed_outlasts_a_collection() {
    let mut story = Script::start(1);
    story.deploy("web reschedule=never");
    story.run("web reschedule=never run=crash");
    story.until("web", "the failure", |web| web.deployment(1) == "failed" && web.count("running") == 0);
    story.collect();
    story.step("revert web");
    story.until("web", "the good version's return", |web| web.live_of(2).len() == 1);
}

#[test]
fn a_finished_sysbatch_launch_does_not_run_on_a_node_that_joins_later() {
    let mut story = Script::start(1);
    story.run("tidy type=sysbatch yearly");
    let child = story.launch("tidy");
    story.until(&child, "the launch's end", |tidy| tidy.job.status == JobStatus::Dead);
    // A system job that reaches the new node shows that the node's evaluations exist.
    story.deploy("agent type=system");
    story.step("node n2");
    story.until("agent", "the new node's allocation", |agent| agent.nodes() == ["n1", "n2"]);
    let tidy = story.see(&child);
    assert!(matches!(&tidy.allocs[..], [only] if only.node == "n1"), "{tidy:?}");
}

#[test]
fn finished_work_does_not_run_again_if_its_node_dies_before_the_unmount() {
    let mut story = Script::start(0);
    story.steps("controller up, volume v single-node-writer, node n1 csi, break unmount");
    story.run("dump type=batch volume=v:single-node-writer");
    story.steps("wait 10, node n2 csi, die n1, wait 20");
    let dump = story.evaluated("dump");
    assert_eq!((dump.allocs.len(), dump.condition), (1, None));
}
