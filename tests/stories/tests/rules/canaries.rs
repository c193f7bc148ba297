//! Canaries, their promotion, and the old allocations beside them.

use stories::Script;

#[test]
fn the_healthy_replacement_of_a_failed_canary_is_promoted_automatically() {
    let mut story = Script::start(1);
    story.deploy("web canary=1 auto_promote");
    let web = story.deploy("web canary=1 auto_promote run=flaky");
    assert_eq!((web.count("failed"), web.healthy(1).len()), (1, 1), "{web:?}");
}

#[test]
fn old_allocations_that_are_lost_beside_a_canary_return_when_there_is_room() {
    let mut story = Script::start(1);
    story.deploy("web count=2 canary=1");
    story.run("web count=2 canary=1 release=1");
    story.until("web", "a healthy canary", |web| web.healthy(1).len() == 1);
    story.step("silence n1");
    story.until("web", "the loss", |web| web.count("lost") == 3);
    story.step("node n2");
    story.until("web", "the old version's return", |web| web.live_of(0).len() == 2);
}

#[test]
fn an_old_allocation_that_fails_beside_a_canary_is_replaced_under_its_name() {
    let mut story = Script::start(1);
    story.deploy("web count=2 canary=1");
    story.run("web count=2 canary=1 release=1");
    let web = story.until("web", "a healthy canary", |web| web.healthy(1).len() == 1);
    story.crash(&web.allocs[0]);
    let web = story.until("web", "the replacement", |web| web.allocs.len() == 4);
    assert_eq!((web.allocs[3].name.as_str(), web.allocs[3].version), ("web.g[0]", 0), "{web:?}");
}

#[test]
fn a_canary_beyond_the_count_does_not_count_against_its_node_at_a_reconnection() {
    let mut story = Script::start(1);
    let job = "web likes=n2 canary=2 lost_after=900";
    story.deploy(job);
    story.steps("node n2, silence n1");
    story.until("web", "the replacement", |web| web.nodes() == ["n2"]);
    story.step("wait 5");
    story.run(&format!("{job} release=1"));
    story.until("web", "healthy canaries", |web| web.healthy(1).len() == 2);
    story.step("back n1");
    let web = story.until("web", "the choice", |web| web.count("complete") == 1);
    assert_eq!(web.live_of(0)[0].node, "n2", "{web:?}");
}
