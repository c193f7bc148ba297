//! A member that has written files returns to them, or waits. No job here has a safeguard.

use stories::Script;

const KINDS: [&str; 3] = ["host", "sticky", "migrates"];

/// The job `db` runs on n1, and n2 has an empty volume of the same name.
fn beside_an_empty_node(words: &str) -> Script {
    let mut story = Script::start(0);
    story.step("node n1 disk");
    story.deploy(&format!("db {words}"));
    story.steps("wait 1, node n2 disk");
    story
}

fn waits(story: &mut Script) -> String {
    story.until("db", "its need for attention", |db| db.condition.is_some());
    story.step("wait 20");
    let db = story.see("db");
    assert!(db.nodes().is_empty(), "{db:?}");
    db.condition.expect("it still needs attention").reason
}

fn runs_on(story: &mut Script, node: &str) {
    story.until("db", node, |db| db.nodes() == [node]);
}

#[test]
fn a_member_waits_for_the_node_with_its_files() {
    for kind in ["host", "sticky"] {
        let mut story = beside_an_empty_node(&format!("{kind} writes=start"));
        story.steps("silence n1, wait 30, gc, purge-node n1");
        let reason = waits(&mut story);
        assert!(
            reason.contains("on n1, which is down") && reason.contains("`drover volume claim delete"),
            "{reason}"
        );
        story.step("back n1");
        runs_on(&mut story, "n1");
    }
}

#[test]
fn a_migrating_disk_is_fetched_when_its_node_returns() {
    let mut story = beside_an_empty_node("migrates writes=start");
    story.steps("silence n1, wait 30, gc");
    waits(&mut story);
    story.step("back n1");
    runs_on(&mut story, "n2");
}

#[test]
fn one_command_ends_the_wait_at_once() {
    for (kind, command) in KINDS.into_iter().flat_map(|kind| [(kind, "release db"), (kind, "force-purge n1")])
    {
        let mut story = beside_an_empty_node(&format!("{kind} writes=start"));
        story.steps("die n1, wait 30");
        waits(&mut story);
        story.steps(&format!("{command}, wait 3"));
        assert_eq!(story.see("db").nodes(), ["n2"], "{kind}: {command}");
    }
}

#[test]
fn a_stand_in_with_files_stays_when_the_released_original_returns() {
    for kind in KINDS {
        let mut story = beside_an_empty_node(&format!("{kind} writes=start lost_after=900 likes=n1"));
        story.steps("silence n1, wait 15, release db");
        runs_on(&mut story, "n2");
        story.steps("wait 10, back n1, wait 10");
        assert_eq!(story.see("db").nodes(), ["n2"], "{kind}");
    }
}

#[test]
fn a_release_ends_when_the_original_returns_and_goes_on() {
    for kind in KINDS {
        let mut story = beside_an_empty_node(&format!("{kind} writes=start lost_after=900"));
        story.steps("ineligible n2, silence n1, wait 15, release db, wait 5, back n1, wait 5, eligible n2");
        runs_on(&mut story, "n1");
        story.steps("stop db, wait 5, die n1, wait 15, start db");
        waits(&mut story);
    }
}

#[test]
fn a_member_without_files_and_a_cache_fail_over() {
    let caches = ["host", "sticky", "migrates", "brings"].map(|kind| format!("{kind} writes=start cache"));
    for words in caches.iter().map(String::as_str).chain(KINDS).chain(["host=read-only writes=start"]) {
        let mut story = beside_an_empty_node(words);
        story.step("die n1");
        runs_on(&mut story, "n2");
    }
}

#[test]
fn a_new_version_that_calls_it_a_cache_ends_the_wait() {
    let mut story = beside_an_empty_node("host writes=start");
    story.steps("die n1, wait 30");
    waits(&mut story);
    story.run("db host writes=start cache");
    runs_on(&mut story, "n2");
}

#[test]
fn a_directory_with_files_takes_the_member_but_its_own_comes_first() {
    let mut story = beside_an_empty_node("host writes=start");
    story.steps("copy n2, wait 2");
    assert_eq!(story.deploy("db host writes=start release=2 likes=n2").nodes(), ["n1"]);
    story.step("die n1");
    runs_on(&mut story, "n2");
}

#[test]
fn a_new_member_does_not_wait() {
    let mut story = beside_an_empty_node("host writes=start distinct_hosts");
    assert_eq!(story.deploy("db host writes=start distinct_hosts count=2").nodes().len(), 2);
}

#[test]
fn files_that_a_task_writes_while_it_stops_count() {
    for kind in ["host", "sticky"] {
        let mut story = beside_an_empty_node(&format!("{kind} writes=end shutdown=3"));
        story.steps("drain n1 60, wait 10");
        waits(&mut story);
        story.step("undrain n1");
        runs_on(&mut story, "n1");
    }
}

#[test]
fn a_stopped_job_and_a_count_of_zero_keep_their_files() {
    for kind in KINDS {
        for (away, back) in [("stop db", "start db"), ("scale db 0", "scale db 1")] {
            let mut story = beside_an_empty_node(&format!("{kind} writes=start"));
            story.steps(&format!("{away}, wait 5"));
            story.collect();
            story.steps(&format!("ineligible n1, {back}, wait 10, eligible n1"));
            runs_on(&mut story, if kind == "migrates" { "n2" } else { "n1" });
        }
    }
}

#[test]
fn new_servers_keep_a_stopped_job_with_files_that_the_backup_lacks() {
    for (kind, restore) in KINDS
        .into_iter()
        .flat_map(|kind| [(kind, "restore new"), (kind, "silence n1, restore new, wait 40, back n1")])
    {
        let mut story = Script::start(0);
        story.steps("node n1 disk, node n2 disk, ineligible n2, save");
        story.deploy(&format!("db {kind} writes=start"));
        let newest = story.deploy(&format!("db {kind} writes=start release=1")).job;
        story.steps(&format!("stop db, wait 5, {restore}, wait 20"));
        story.collect();
        let db = story.see("db");
        assert!(db.job.stop && db.live().is_empty() && db.condition.is_none(), "{db:?}");
        assert!(db.job.same_revision(&newest), "{db:?}");
        story.steps("eligible n2, ineligible n1, start db, eval db, wait 10, eligible n1");
        runs_on(&mut story, if kind == "migrates" { "n2" } else { "n1" });
    }
}

#[test]
fn a_job_that_new_servers_took_for_stopped_goes_on_when_a_late_node_runs_it() {
    let mut story = Script::start(0);
    story.steps("node n1 disk, node n2 disk, ineligible n2, save");
    story.deploy("db migrates writes=start");
    story.steps("wait 1, eligible n2, drain n1 10");
    runs_on(&mut story, "n2");
    let running = story.see("db").live()[0].id;
    story.steps("wait 2, silence n2, restore new, wait 15");
    assert!(story.see("db").job.stop);
    story.steps("back n2, wait 20");
    let db = story.see("db");
    assert!(!db.job.stop && db.live()[0].id == running, "{db:?}");
}

#[test]
fn a_stopped_job_without_files_and_ended_batch_work_are_collected() {
    for (words, end) in [("host sticky", "stop db"), ("host sticky writes=start type=batch", "wait 1")] {
        let mut story = Script::start(0);
        story.step("node n1 disk");
        story.run(&format!("db {words}"));
        story.steps(&format!("wait 10, {end}, wait 5, gc"));
        assert!(!story.has_job("db"), "{words}");
    }
}

#[test]
fn a_canary_is_not_promoted_over_files_that_are_younger_than_it() {
    for kind in ["sticky", "migrates"] {
        let mut story = Script::start(0);
        story.step("node n1 disk");
        story.deploy(&format!("db {kind} writes=late canary=1"));
        let member = story.see("db").live_ids();
        story.run(&format!("db {kind} writes=late canary=1 release=2"));
        story.until("db", "its canary", |db| db.allocs.len() == 2);
        story.steps("wait 6, promote db");
        let db = story.see("db");
        assert_eq!(db.live_ids(), member, "{kind}");
        assert!(db.waits.contains("Remove canary"), "{kind}: {}", db.waits);
    }
}

#[test]
fn a_restore_does_not_take_the_disk_of_a_stopped_canary_for_that_of_its_member() {
    let mut story = beside_an_empty_node("sticky writes=end canary=1");
    story.steps("save, ineligible n1");
    story.run("db sticky writes=end canary=1 release=2");
    story.steps("wait 2, eligible n1, stop db, wait 2, restore, wait 10");
    story.run("db sticky writes=end release=3");
    runs_on(&mut story, "n1");
}

#[test]
fn a_canary_does_not_begin_with_an_empty_disk() {
    let mut story = beside_an_empty_node("sticky writes=start canary=1 auto_promote");
    story.run("db sticky writes=start canary=1 auto_promote release=2");
    let db = story.until("db", "its need for attention", |db| db.condition.is_some());
    assert!(db.live().len() == 1 && db.condition.is_some_and(|one| one.reason.contains("Remove canary")));
}
