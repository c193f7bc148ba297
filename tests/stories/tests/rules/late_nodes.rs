//! After a restore, a group with data waits for the node that may run a newer version of it.

use stories::Script;

const DB: &str = "db volume=v:single-node-writer";

/// The backup has the database on `n1`, and lacks `n2`. A newer version runs there, and `n2` is silent.
fn updated_on_a_silent_node() -> Script {
    let mut story = Script::start(0);
    story.steps("controller up, volume v single-node-writer, node n1 csi");
    story.deploy(DB);
    story.steps("save, node n2 csi");
    story.deploy(&format!("{DB} release=1 avoid=n1"));
    story.step("silence n2");
    story
}

#[test]
fn the_newer_version_stays_when_its_node_reports_late() {
    for restore in ["restore", "restore new", "wait 5, restore"] {
        let mut story = updated_on_a_silent_node();
        story.steps(&format!("{restore}, wait 40"));
        let db = story.see("db");
        assert!(db.live().is_empty(), "{db:?}");
        assert!(db.condition.is_some_and(|condition| condition.reason.contains("`drover job eval db`")));
        story.steps("back n2, wait 20");
        let db = story.see("db");
        assert_eq!((db.job.kept_version(), db.live_of(1).len()), (Some(1), 1), "{db:?}");
    }
}

#[test]
fn new_servers_wait_also_if_the_backup_has_no_trace_of_the_jobs_data() {
    let mut story = Script::start(0);
    story.steps("controller up, volume v single-node-writer, node n1");
    story.steps(&format!("job {DB}, wait 5, save, node n2 csi"));
    story.deploy(&format!("{DB} release=1"));
    story.steps("silence n2, restore new, node n3 csi, wait 40");
    let db = story.see("db");
    assert!(db.live().is_empty(), "{db:?}");
    story.steps("back n2, wait 20");
    assert_eq!(story.see("db").nodes(), ["n2"]);
}

#[test]
fn only_an_operators_order_for_the_job_ends_the_wait() {
    for order in ["eval db".to_owned(), format!("job {DB} release=1")] {
        let mut story = updated_on_a_silent_node();
        story.steps("die n2, restore, scale db 1, wait 15, scale db 1, leader, gc, purge-node n2, node n3 csi, wait 15");
        assert!(story.see("db").live().is_empty());
        story.step(&order);
        story.until("db", "its start", |db| db.live().len() == 1);
    }
}

#[test]
fn a_late_node_holds_up_neither_a_group_without_data_nor_one_that_runs_elsewhere() {
    let mut story = Script::start(1);
    story.deploy("web");
    story.step("node n2 disk");
    story.deploy("db host");
    story.steps("save, silence n1, restore, wait 15, crash db, wait 15");
    for job in ["web", "db"] {
        assert_eq!(story.see(job).nodes(), ["n2"]);
    }
}

#[test]
fn a_stop_and_a_start_run_the_newer_version_whenever_its_node_reports() {
    for steps in [
        "stop db, back n2, wait 15, start db",
        "wait 15, stop db, back n2, wait 15, start db",
        "wait 15, stop db, start db, wait 15, back n2",
    ] {
        let mut story = updated_on_a_silent_node();
        story.steps(&format!("restore, {steps}, wait 30"));
        assert_eq!(story.see("db").nodes(), ["n2"], "{steps}");
    }
}

#[test]
fn a_job_that_the_backup_has_as_stopped_starts_in_the_version_that_wrote_last() {
    let mut story = Script::start(0);
    story.steps("node n1 disk, node n2, job db host, wait 5, stop db, wait 2, save");
    story.steps(
        "job db host release=1, wait 5, stop db, wait 2, silence n1, restore, wait 15, back n1, wait 5",
    );
    assert!(story.see("db").job.stop);
    story.step("start db");
    let db = story.until("db", "its start", |db| db.live().len() == 1);
    assert_eq!(db.job.task_groups[0].tasks[0].env["release"], "1");
}
