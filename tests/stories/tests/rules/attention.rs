//! When a job begins and ceases to need attention, and with which reason.

use model::condition::{Condition, ConditionKind};
use stories::Script;

fn until(story: &mut Script, job: &str, kind: ConditionKind) -> Condition {
    let has_it = |condition: &Condition| condition.kind == kind && condition.since_ns > 0;
    story
        .until(job, kind.as_str(), |seen| seen.condition.as_ref().is_some_and(has_it))
        .condition
        .unwrap_or_default()
}

fn with_ports() -> Script {
    let mut story = Script::start(0);
    story.step("node n1 ports cpu=4000");
    story
}

#[test]
fn a_condition_outlasts_a_leader_and_clears_a_minute_after_its_cause() {
    let mut story = with_ports();
    story.deploy("db checked");
    story.step("hang db 0");
    let first = until(&mut story, "db", ConditionKind::Unhealthy);
    story.step("leader");
    story.step("wait 10");
    assert_eq!(story.see("db").condition, Some(first));
    for step in ["mend-all", "wait 30", "leader", "wait 20"] {
        story.step(step);
    }
    assert!(story.see("db").condition.is_some_and(|condition| condition.well_since_ns > 0));
    story.step("wait 20");
    assert_eq!(story.see("db").condition, None);
}

#[test]
fn a_crash_loop_needs_attention_between_its_crashes_also_with_a_wrong_clock() {
    let mut story = Script::start(1);
    story.deploy("api");
    story.step("skew n1 7200");
    story.step("loop api 0");
    let first = until(&mut story, "api", ConditionKind::CrashLoop);
    for _ in 0..100 {
        story.step("wait 1");
        assert_eq!(story.see("api").condition.as_ref(), Some(&first));
    }
}

#[test]
fn the_gaps_of_a_long_update_and_of_a_drain_do_not_add_up() {
    let mut story = with_ports();
    story.deploy("web checked count=12 shutdown=3");
    story.step("node n2 ports cpu=4000");
    for step in ["drain n1 3600", "job web checked count=12 shutdown=3 release=1"] {
        story.step(step);
        for _ in 0..120 {
            story.step("wait 1");
            assert_eq!(story.see("web").condition, None);
        }
    }
    assert_eq!(story.see("web").healthy(1).len(), 12);
}

#[test]
fn a_failed_run_needs_attention_through_a_collection_until_one_succeeds() {
    let mut story = Script::start(1);
    story.run("dump type=batch yearly run=crash reschedule=never");
    let child = story.launch("dump");
    until(&mut story, "dump", ConditionKind::RunFailed);
    story.collect();
    story.step("wait 100");
    assert!(until(&mut story, "dump", ConditionKind::RunFailed).reason.contains(&child));
    story.run("dump type=batch yearly");
    story.launch("dump");
    story.until("dump", "the success", |dump| dump.condition.is_none());
}

#[test]
fn an_evicted_job_says_so_first() {
    let mut story = Script::start(1);
    story.deploy("db cpu=600");
    story.run("scanner type=system priority=90 cpu=600");
    let reason = until(&mut story, "db", ConditionKind::Unplaced).reason;
    assert!(reason.starts_with("db.g[0] was evicted from n1 for job scanner"), "{reason}");
}
