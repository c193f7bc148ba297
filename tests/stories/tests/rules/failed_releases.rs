//! What follows when a release goes wrong: an early revert, and counts that deploy nothing.

use stories::Script;

#[test]
fn a_release_that_takes_the_only_instance_down_is_reverted_at_once() {
    for run in ["crash", "deaf"] {
        let mut story = Script::with_ports(1);
        story.deploy("web checked auto_revert");
        story.run(&format!("web checked auto_revert release=1 run={run}"));
        story.until("web", "the revert", |web| web.healthy(2).len() == 1);
    }
}

#[test]
fn a_release_keeps_its_deadline_while_others_serve_or_nothing_is_left_to_return_to() {
    let mut story = Script::with_ports(1);
    story.deploy("web count=2 checked auto_revert");
    story.run("web count=2 checked auto_revert release=1 run=crash");
    story.run("new checked auto_revert run=crash");
    story.step("wait 60");
    assert_eq!([story.see("web").deployment(1), story.see("new").deployment(0)], ["running"; 2]);
}

#[test]
fn scaling_after_a_failure_changes_only_the_count() {
    for canary in ["", "canary=1"] {
        let mut story = Script::with_ports(2);
        story.deploy(&format!("web count=2 checked {canary}"));
        story.run(&format!("web count=2 checked {canary} release=1 run=deaf deadline=10"));
        let before = story.until("web", "the failure", |web| web.deployment(1) == "failed").healthy(0).len();
        story.steps("scale web 3, wait 10, gc, scale web 4, wait 10");
        let web = story.see("web");
        assert_eq!((web.live().len(), web.healthy(0).len()), (4, before + 2), "{web:?}");
        assert_eq!((web.deployment(2), web.deployment(3)), ("", ""), "{web:?}");
        story.steps("scale web 1, wait 10");
        let web = story.see("web");
        assert_eq!(
            (web.live().len(), web.healthy(0).len(), web.needs().is_empty()),
            (1, 1, false),
            "{web:?}"
        );
        story.deploy("web count=2 checked release=2");
    }
}

#[test]
fn the_autoscaler_goes_on_after_a_failure_with_the_stable_version() {
    let mut story = Script::with_ports(2);
    story.deploy("web count=2 checked autoscale");
    story.run("web count=2 checked autoscale release=1 run=deaf deadline=10");
    let before = story.until("web", "the failure", |web| web.deployment(1) == "failed").healthy(0).len();
    story.steps("load web 4, wait 20");
    let web = story.see("web");
    assert_eq!((web.live().len(), web.healthy(0).len(), web.deployment(2)), (4, before + 2, ""), "{web:?}");
}

#[test]
fn a_lower_count_mends_a_first_version_that_has_only_lacked_room() {
    let mut story = Script::with_ports(2);
    story.run("web count=3 distinct_hosts deadline=10");
    story.until("web", "the failure", |web| web.deployment(0) == "failed");
    story.step("scale web 2");
    story.until("web", "success", |web| web.deployment(1) == "successful");
}

#[test]
fn a_group_with_data_loses_its_highest_index_also_after_a_failure() {
    let mut story = Script::start(0);
    story.steps("node n1 ports disk=dynamic, node n2 ports disk=dynamic, node n3 ports disk=dynamic");
    story.deploy("db count=2 checked canary=1 host protected");
    story.run("db count=2 checked canary=1 host protected release=1 run=crash");
    story.steps("wait 2, fail db, scale db 3");
    let db = story.until("db", "the third member", |db| db.healthy(0).len() == 3);
    story.hang(db.live().into_iter().find(|alloc| alloc.name.ends_with("[0]")).unwrap());
    story.steps("wait 3, scale db 2, wait 5");
    let mut names = Vec::from_iter(story.see("db").live().iter().map(|alloc| alloc.name.clone()));
    names.sort();
    assert_eq!(names, ["db.g[0]", "db.g[1]"]);
}
