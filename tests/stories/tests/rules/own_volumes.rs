//! A job that brings its volumes returns to them, or waits.

use stories::{Script, Seen};

fn nodes(job: &Seen) -> Vec<&str> {
    job.live().iter().map(|alloc| alloc.node.as_str()).collect()
}

fn waits_with(story: &mut Script, words: &str) {
    story.until("db", words, |db| {
        db.live().is_empty() && db.condition.as_ref().is_some_and(|one| one.reason.contains(words))
    });
}

#[test]
fn a_purged_job_waits_for_the_node_of_its_volumes_until_they_are_released() {
    let mut story = Script::start(1);
    story.deploy("db brings");
    story.steps("node n2, purge db, wait 3, gc, silence n1, wait 30, gc, purge-node n1");
    story.run("db brings");
    waits_with(
        &mut story,
        "is on n1, which is down. It goes on when that node can take it. `drover volume claim delete",
    );
    story.step("back n1");
    story.until("db", "its return", |db| nodes(db) == ["n1"]);
    story.steps("drain n1 1, wait 10");
    waits_with(&mut story, "is on n1");
    story.step("release db");
    story.until("db", "its move", |db| nodes(db) == ["n2"]);
}

#[test]
fn two_jobs_with_equal_names_run_on_one_node() {
    let mut story = Script::start(1);
    for job in ["a", "b"] {
        assert_eq!(nodes(&story.deploy(&format!("{job} brings=each count=2"))), ["n1", "n1"]);
    }
}

#[test]
fn after_a_restore_no_volume_is_made_while_a_node_may_have_it() {
    for (restore, words) in [
        ("restore, wait 40, gc", "is on n1"),
        ("restore new, wait 40", "n1 has not reported since the restore"),
    ] {
        let mut story = Script::start(1);
        story.step("save");
        story.deploy("db brings");
        story.steps(&format!("node n2, silence n1, wait 30, {restore}"));
        story.run("db brings");
        story.step("gc");
        waits_with(&mut story, words);
        story.step("back n1");
        story.until("db", "its return", |db| nodes(db) == ["n1"]);
    }
}

#[test]
fn after_a_restore_a_job_stays_with_the_volume_that_it_has_used_last() {
    let mut story = Script::start(1);
    story.deploy("db brings");
    story.steps("node n2, drain n1 1, wait 10, release db");
    story.until("db", "its move", |db| nodes(db) == ["n2"]);
    story.steps("wait 5, undrain n1, save, drain n2 1, wait 10, release db");
    story.until("db", "its return", |db| nodes(db) == ["n1"]);
    story.steps("wait 5, undrain n2, restore new, wait 40, stop db, wait 10");
    story.run("db brings");
    story.until("db", "its start on the newer data", |db| nodes(db) == ["n1"]);
}

#[test]
fn a_job_goes_on_at_once_when_the_node_of_its_volume_is_given_up() {
    let mut story = Script::start(1);
    story.deploy("db brings");
    story.steps("node n2, die n1, wait 100");
    waits_with(&mut story, "is on n1, which is down");
    story.steps("force-purge n1, wait 2");
    assert_eq!(nodes(&story.see("db")), ["n2"]);
}

#[test]
fn new_servers_wait_for_a_node_that_joined_after_the_backup() {
    for (end, node) in [("back n2", "n2"), ("proceed db", "n1"), ("wait 3600", "n1")] {
        let mut story = Script::start(1);
        story.steps("save, ineligible n1, node n2");
        story.deploy("db brings");
        story.steps("silence n2, wait 30, restore new, wait 40");
        story.run("db brings");
        waits_with(&mut story, "`drover job proceed db` makes an empty one");
        story.step(end);
        story.until("db", "its start", |db| nodes(db) == [node]);
    }
}

#[test]
fn a_volume_that_the_backup_has_as_given_up_may_be_in_use_again() {
    let mut story = Script::start(1);
    story.deploy("db brings");
    story.steps("purge db, wait 5, release db, save");
    story.deploy("db brings");
    story.steps("purge db, wait 5, gc, wait 2, node n2, restore new, wait 3700, ineligible n1");
    story.run("db brings");
    waits_with(&mut story, "on n1 since the restored backup");
    story.step("eligible n1");
    story.until("db", "its start", |db| nodes(db) == ["n1"]);
}
