//! Nodes that are drained, fall silent or return, and the `disconnect` block.

use model::node::DrainStatus;
use model::{JobStatus, NodeStatus};
use stories::Script;

/// Deploys the job `web` on `n1`, adds `n2`, and silences `n1`.
fn cut_off(job: &str) -> Script {
    let mut story = Script::start(1);
    story.deploy(job);
    story.step("node n2");
    story.step("silence n1");
    story.until("web", "the verdict on the allocation", |web| web.allocs[0].status != "running");
    story
}

#[test]
fn allocations_that_were_found_unhealthy_do_not_hold_a_drain() {
    let mut story = Script::start(1);
    story.run("web count=2 deadline=15 run=deaf");
    story.until("web", "the failure", |web| web.deployment(0) == "failed");
    story.step("node n2");
    story.step("drain n1 3600");
    story.until_node("n1", "the end of the drain", |node| {
        node.last_drain.as_ref().is_some_and(|drain| drain.status == DrainStatus::Complete)
    });
    story.until("web", "the move", |web| web.nodes() == ["n2", "n2"]);
}

#[test]
fn a_disconnected_node_is_down_when_its_last_allocation_is_lost() {
    let mut story = Script::start(1);
    story.deploy("web lost_after=2");
    story.step("silence n1");
    story.until("web", "the loss", |web| web.count("lost") == 1);
    story.until_node("n1", "the status down", |node| node.status == NodeStatus::Down);
}

#[test]
fn an_unknown_allocation_is_not_replaced_with_rescheduling_off() {
    let mut story = cut_off("web lost_after=3600 reschedule=never");
    let web = story.evaluated("web");
    assert_eq!((web.allocs.len(), web.count("unknown")), (1, 1), "{web:?}");
}

#[test]
fn an_outdated_allocation_that_reconnects_gives_way_to_its_updated_replacement() {
    let job = "web lost_after=3600 reconcile=keep_replacement likes=n1";
    let mut story = cut_off(job);
    story.until("web", "a replacement", |web| web.nodes() == ["n2"]);
    story.run(&format!("{job} release=1"));
    let before = story.until("web", "the update", |web| web.healthy(1).len() == 1);
    story.step("back n1");
    story.until("web", "the end of the outdated one", |web| web.allocs[0].status == "complete");
    let web = story.evaluated("web");
    assert_eq!(web.live_ids(), [before.healthy(1)[0].id], "{web:?}");
}

#[test]
fn an_unknown_allocation_that_an_operator_stops_is_replaced() {
    let mut story = cut_off("web lost_after=3600 replace=false");
    let web = story.evaluated("web");
    assert_eq!((web.allocs.len(), web.count("unknown")), (1, 1), "{web:?}");
    story.stop_alloc(&web.allocs[0]);
    story.until("web", "a replacement", |web| web.nodes() == ["n2"]);
}

#[test]
fn an_allocation_that_was_stopped_on_a_silent_node_is_lost_with_the_node() {
    let mut story = Script::start(1);
    story.deploy("web");
    story.step("silence n1");
    story.run("web release=1");
    assert_eq!(story.see("web").allocs[0].desired, "stop");
    story.until_node("n1", "the status down", |node| node.status == NodeStatus::Down);
    story.until("web", "the loss", |web| web.allocs[0].status == "lost");
}

#[test]
fn a_job_ends_with_its_work_although_its_node_was_silent_meanwhile() {
    // The work ends after the node's return, and before it.
    for away in ["wait 0", "wait 10"] {
        let mut story = Script::start(1);
        story.run("work type=batch lost_after=3600 replace=false");
        story.until("work", "its start", |job| job.count("running") == 1);
        story.step("silence n1");
        story.until("work", "the silence", |job| job.count("unknown") == 1);
        story.step(away);
        story.step("back n1");
        story.until("work", "the job's end", |work| work.job.status == JobStatus::Dead);
    }
}

#[test]
fn a_cancelled_drain_leaves_a_protected_allocation_that_has_found_no_room() {
    let mut story = Script::start(1);
    for job in ["a protected", "b protected"] {
        story.deploy(job);
    }
    // The drainer sees room for each, and the scheduler has it for one.
    story.steps("node n2 cpu=100, drain n1 3600, wait 5");
    let left = if story.see("a").nodes() == ["n1"] { "a" } else { "b" };
    let before = story.see(left).live_ids();
    story.steps("undrain n1, wait 5");
    assert_eq!(story.see(left).nodes(), ["n1"]);
    assert_eq!(story.see(left).live_ids(), before);
}

#[test]
fn a_system_job_stops_waiting_for_room_on_a_node_that_takes_no_more_work() {
    let mut story = Script::start(1);
    story.deploy("agent type=system");
    story.steps("node n2 cpu=50, node n3 cpu=50, ineligible n3");
    assert!(story.see("agent").condition.is_some());
    story.step("ineligible n2");
    assert_eq!(story.see("agent").condition, None);
}

#[test]
fn a_purged_node_that_returns_does_not_leave_two_allocations_in_one_rack() {
    let mut story = Script::start(0);
    story.steps("node n0 rack=0, node n1 rack=1");
    story.deploy("db count=2 distinct_racks replace=false");
    story.steps("silence n1, wait 5, purge-node n1, node n2 rack=1, drain n0 -1, wait 5, back n1, wait 5");
    assert_eq!(story.see("db").nodes(), ["n1", "n2"]);
    story.step("node n3");
    story.until("db", "the move", |db| db.nodes() == ["n2", "n3"]);
}
