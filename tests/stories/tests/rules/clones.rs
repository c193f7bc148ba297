//! Machines that have a node's id. The checker counts the processes of all of them.

use stories::Script;

#[test]
fn a_clone_does_not_win_while_the_server_of_its_node_is_silent() {
    let mut story = Script::start(1);
    story.deploy("db replace=false");
    story.step("clone n1 silent-server");
    story.until_node("n1", "the refusal", |node| node.copies.len() == 1 && !node.awaits_admission());
}

#[test]
fn a_clone_of_a_silent_node_starts_only_what_may_run_twice_until_it_is_admitted() {
    let mut story = Script::start(1);
    for job in ["web", "db protected", "queue replace=false"] {
        story.deploy(job);
    }
    story.steps("silence n1, clone n1, wait 40");
    assert_eq!(["web", "db", "queue"].map(|job| story.see(job).live().len()), [1, 0, 0]);
    assert!(
        story.see("db").condition.is_some_and(|condition| condition.reason.contains("drover node admit"))
    );
    story.steps("mend-all, wait 3");
    assert_eq!(["web", "db", "queue"].map(|job| story.see(job).live().len()), [1, 1, 1]);
}

#[test]
fn a_clone_cannot_free_a_name_for_a_replacement_elsewhere() {
    let mut story = Script::start(1);
    story.deploy("db replace=false");
    story.steps("node n2, silence n1, clone n1, job db replace=false release=1, wait 10");
    assert!(story.see("db").live_of(1).is_empty());
    story.step("mend-all");
    story.until("db", "the replacement", |db| db.live_of(1).len() == 1);
}

#[test]
fn a_drain_moves_no_protected_group_to_a_node_that_would_hold_it_back() {
    let mut story = Script::start(1);
    let before = story.deploy("db protected").live_ids();
    story.steps("node n2, silence n2, clone n2, drain n1 10, wait 20");
    assert_eq!(story.see("db").live_ids(), before);
    story.step("mend-all");
    story.until("db", "the move", |db| db.nodes() == ["n2"]);
}
