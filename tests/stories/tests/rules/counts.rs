//! CountIsNoRevision: what a higher or a lower count does to the allocations that run.

use stories::Script;

/// A service that fits once on each node, and whose deployment soon fails without room.
const APART: &str = "web max_parallel=3 deadline=15 distinct_hosts";

#[test]
fn a_lower_count_removes_the_failed_allocation_and_keeps_the_healthy_ones() {
    let mut story = Script::start(1);
    let web = story.deploy("web count=3 max_parallel=3 reschedule=never");
    story.crash(&web.allocs[0]);
    let healthy = story.until("web", "the failure", |web| web.count("failed") == 1).live_ids();
    story.step("scale web 2");
    story.until("web", "the new count", |web| web.deployment(1) == "successful");
    let web = story.evaluated("web");
    assert_eq!((web.live_ids(), web.allocs.len()), (healthy, 3), "{web:?}");
}

#[test]
fn a_count_without_room_is_still_filled_after_a_stop() {
    let mut story = Script::start(1);
    story.deploy(APART);
    story.step("stop web");
    story.until("web", "the stop", |web| web.count("complete") == 1);
    story.run(&format!("{APART} count=2"));
    story.until("web", "the deadline", |web| web.deployment(2) == "failed");
    story.step("node n2");
    story.until("web", "the second", |web| web.live().len() == 2);
}

#[test]
fn a_first_release_that_never_fitted_is_filled_after_a_new_count() {
    let mut story = Script::start(1);
    story.run(&format!("{APART} count=3"));
    story.until("web", "the deadline", |web| web.deployment(0) == "failed");
    story.step("scale web 2");
    story.until("web", "the next deadline", |web| web.deployment(1) == "failed");
    story.step("node n2");
    story.until("web", "the second", |web| web.live().len() == 2);
}

#[test]
fn a_revert_to_a_count_that_never_fitted_is_filled_later() {
    let mut story = Script::start(1);
    let web = format!("{APART} auto_revert reschedule=never");
    story.deploy(&web);
    story.step("scale web 2");
    story.run(&format!("{web} count=2 run=crash"));
    story.until("web", "the revert's deadline", |web| web.deployment(3) == "failed");
    story.step("node n2");
    story.until("web", "the second", |web| web.live_of(3).len() == 2);
}
