//! Rolling updates of services and system jobs.

use stories::{Alloc, Script};

#[test]
fn an_allocation_that_is_replaced_twice_counts_once_towards_success() {
    let mut story = Script::start(1);
    story.deploy("web count=3");
    story.run("web count=3 max_parallel=1 release=1");
    story.until("web", "the first new allocation", |web| web.allocs.len() > 3);
    story.step("pause web");
    let mut web = story.until("web", "its health", |web| !web.healthy(1).is_empty());
    assert_eq!(web.deployment(1), "paused");
    for _ in 0..2 {
        let stopped = web.healthy(1)[0];
        story.stop_alloc(stopped);
        let replaces = |new: &&Alloc| new.name == stopped.name && new.id != stopped.id;
        web = story.until("web", "a healthy replacement", |web| web.healthy(1).iter().any(replaces));
    }
    story.step("resume web");
    let web = story.until("web", "success", |web| web.deployment(1) == "successful");
    assert_eq!(web.healthy(1).len(), 3, "{web:?}");
}

#[test]
fn a_distinct_property_that_an_update_adds_is_enforced() {
    let mut story = Script::start(0);
    story.step("node n1 rack=a");
    story.step("node n2 rack=a");
    story.deploy("web count=2");
    story.step("node n3 rack=b");
    let web = story.deploy("web count=2 distinct_racks");
    assert!(matches!(web.nodes()[..], ["n1" | "n2", "n3"]), "{web:?}");
}

#[test]
fn a_node_that_is_drained_during_the_update_of_a_system_job_does_not_fail_it() {
    let mut story = Script::start(3);
    story.deploy("agent type=system max_parallel=3");
    story.run("agent type=system deadline=15 auto_revert release=1");
    let agent = story.until("agent", "the first new allocation", |agent| agent.allocs.len() > 3);
    story.step(&format!("drain {} -1", agent.live_of(0)[0].node));
    let agent = story.until("agent", "the update's end", |agent| agent.deployment(1) != "running");
    assert_eq!((agent.deployment(1), agent.healthy(1).len()), ("successful", 2), "{agent:?}");
}
