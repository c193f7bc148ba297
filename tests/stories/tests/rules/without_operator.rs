//! What has to come right without an operator: reverts, updates that lack a node, and what a loss or a drain leaves.

use stories::Script;

#[test]
fn an_automatic_revert_waits_for_no_promotion() {
    let mut story = Script::start(1);
    story.deploy("web count=4 canary=1 auto_revert");
    story.run("web count=4 canary=1 auto_revert release=1");
    story.until("web", "the canary", |web| web.healthy(1).len() == 1);
    story.step("promote web");
    story.until("web", "the update", |web| web.healthy(1).len() == 2);
    story.step("fail web");
    let web = story.until("web", "the revert", |web| web.deployment(2) == "successful");
    assert_eq!((web.healthy(2).len(), web.live().len()), (4, 4), "{web:?}");
}

#[test]
fn a_paused_deployment_is_not_promoted() {
    let mut story = Script::start(1);
    story.deploy("web count=2 canary=1");
    story.run("web count=2 canary=1 release=1");
    story.until("web", "the canary", |web| web.healthy(1).len() == 1);
    for step in ["pause web", "promote web", "wait 3"] {
        story.step(step);
    }
    assert_eq!(story.see("web").live_of(0).len(), 2);
}

#[test]
fn a_place_without_a_node_holds_up_no_update() {
    let mut story = Script::start(3);
    story.deploy("web count=3 distinct_hosts");
    story.step("die n3");
    story.until("web", "the loss", |web| web.count("lost") == 1);
    story.run("web count=3 distinct_hosts release=1");
    story.until("web", "the update of those that run", |web| web.healthy(1).len() == 2);
}

#[test]
fn an_update_spares_the_last_copy_and_fails_at_its_deadline() {
    let mut story = Script::start(2);
    story.deploy("web count=2 distinct_hosts");
    story.step("die n2");
    let last = story.until("web", "the loss", |web| web.count("lost") == 1).live_ids();
    story.run("web count=2 distinct_hosts release=1 deadline=20");
    let web = story.until("web", "the failure", |web| web.deployment(1) == "failed");
    assert_eq!(web.live_ids(), last);
}

#[test]
fn a_lower_count_keeps_the_spread() {
    let mut story = Script::start(0);
    story.step("node n1 rack=a");
    story.deploy("web count=2 spread");
    story.step("node n2 rack=b");
    story.deploy("web count=4 spread");
    story.step("scale web 2");
    let web = story.until("web", "the lower count", |web| web.live().len() == 2);
    assert_eq!(web.nodes(), ["n1", "n2"]);
}

#[test]
fn a_forced_drain_is_complete_when_the_tasks_have_ended() {
    let mut story = Script::start(1);
    story.deploy("web count=1 shutdown=8");
    story.step("drain n1 -1");
    story.until_node("n1", "the drain's end", |node| node.drain.is_none());
    let web = story.see("web");
    assert_eq!(web.count("running"), 0, "{web:?}");
}

#[test]
fn the_replacement_of_a_lost_allocation_keeps_the_used_attempts() {
    let mut story = Script::start(1);
    let web = story.deploy("web count=1 reschedule=once");
    story.crash(web.live()[0]);
    story.until("web", "the one attempt", |web| web.allocs.len() == 2 && web.count("running") == 1);
    story.step("node n2");
    story.step("die n1");
    let web = story.until("web", "the replacement", |web| web.allocs.len() == 3 && web.count("running") == 1);
    story.crash(web.live()[0]);
    story.step("wait 15");
    assert_eq!(story.see("web").allocs.len(), 3);
}

#[test]
fn batch_work_that_a_drain_has_ended_does_not_pause_the_autoscaler() {
    let mut story = Script::start(2);
    story.run("work type=batch count=2 distinct_hosts autoscale");
    story.until("work", "the start", |work| work.count("running") == 2);
    story.step("drain n1 -1");
    story.step("load work 3");
    story.until("work", "a higher count", |work| work.job.task_groups[0].count == 3);
}
