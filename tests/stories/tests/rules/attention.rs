//! When a job begins and ceases to need attention, and with which reason.

use model::condition::{ConditionKind, Conditions};
use stories::Script;

fn until(story: &mut Script, job: &str, kind: ConditionKind) -> Conditions {
    let has_it = |condition: &Conditions| condition.kind == kind && condition.since_ns > 0;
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
        let now = story.see("api").condition.unwrap();
        assert_eq!((now.kind, now.since_ns, now.well_since_ns), (first.kind, first.since_ns, 0));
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

#[test]
fn a_pinned_group_is_told_to_remove_its_canary_and_not_to_leave_its_data() {
    let mut story = Script::start(0);
    story.steps("node n1 disk, node n2 disk");
    story.deploy("db host protected");
    story.run("db host protected canary=1 release=1");
    let reason = until(&mut story, "db", ConditionKind::Unplaced).reason;
    assert!(reason.contains("Remove canary") && !reason.contains("claim delete"), "{reason}");
}

#[test]
fn a_good_run_ends_the_condition_of_an_earlier_one() {
    let mut story = Script::start(1);
    story.run("dump type=batch yearly run=crash reschedule=never");
    let failed = story.launch("dump");
    until(&mut story, &failed, ConditionKind::Failed);
    story.run("dump type=batch yearly");
    story.launch("dump");
    story.until(&failed, "the end of its condition", |run| run.condition.is_none());
}

fn kinds(conditions: &Conditions) -> Vec<(&'static str, bool)> {
    conditions.each().iter().map(|own| (own.kind.as_str(), own.well_since_ns == 0)).collect()
}

#[test]
fn a_node_with_three_faults_shows_three_and_each_ends_by_itself() {
    let mut story = Script::start(1);
    story.steps("skew n1 7200, fill n1, drain n1 3600, wait 40, leader, wait 5");
    let all = story.node_conditions("n1").unwrap();
    assert_eq!(kinds(&all), [("cannot write", true), ("clock is off", true), ("ineligible", true)]);
    assert!(all.each().iter().all(|own| own.since_ns > 0));
    story.steps("skew n1 0, wait 20");
    let rest = story.node_conditions("n1").unwrap();
    assert_eq!(kinds(&rest), [("cannot write", true), ("ineligible", true), ("clock is off", false)]);
    story.step("wait 60");
    assert_eq!(kinds(&story.node_conditions("n1").unwrap()), [("cannot write", true), ("ineligible", true)]);
}

#[test]
fn a_fault_is_ending_at_once_unless_it_has_come_back_before() {
    let mut story = Script::start(1);
    story.steps("skew n1 7200, wait 40, skew n1 0, wait 10");
    let once = story.node_conditions("n1").unwrap();
    assert!(once.is_ending(once.well_since_ns));
    story.steps("skew n1 7200, wait 10, skew n1 0, wait 10");
    let twice = story.node_conditions("n1").unwrap();
    assert!(!twice.is_ending(twice.well_since_ns + 10_000_000_000));
    assert!(twice.is_ending(twice.well_since_ns + 40_000_000_000));
}

#[test]
fn a_fast_crash_loop_is_over_soon_after_its_last_crash() {
    let mut story = Script::start(1);
    story.deploy("api");
    story.step("loop api 0");
    until(&mut story, "api", ConditionKind::CrashLoop);
    story.steps("mend-all, wait 150");
    assert_eq!(story.see("api").condition, None);
}

#[test]
fn a_silent_node_with_data_names_the_way_back_after_a_reinstallation() {
    let mut story = Script::start(0);
    story.step("node n1 disk");
    story.deploy("db host protected");
    story.steps("die n1, wait 60");
    assert!(story.node_conditions("n1").unwrap().reason.contains("`drover node reclaim n1`"));
}

#[test]
fn a_failed_instance_does_not_hide_that_canaries_wait() {
    let mut story = Script::start(1);
    let web = story.deploy("web count=2 reschedule=never");
    story.run("web count=2 reschedule=never canary=1 release=1");
    until(&mut story, "web", ConditionKind::NeedsPromotion);
    story.crash(&web.allocs[0]);
    story.step("wait 40");
    let all = kinds(&story.see("web").condition.unwrap());
    assert_eq!(all[..2], [("degraded", true), ("needs promotion", true)]);
}

#[test]
fn a_failed_change_of_count_needs_no_attention_once_all_work() {
    let mut story = with_ports();
    story.deploy("web checked count=2 deadline=15");
    story.steps("scale web 3, wait 1, hang web 0");
    story.until("web", "the failure", |web| {
        web.deployment(1) == "failed" && web.allocs.iter().any(|alloc| alloc.healthy == Some(false))
    });
    assert!(kinds(&story.see("web").condition.unwrap()).contains(&("deployment failed", true)));
    story.steps("mend-all, wait 90");
    let web = story.see("web");
    assert_eq!((web.live().len(), &web.condition), (3, &None));
}

#[test]
fn canaries_after_a_failed_deployment_do_not_end_the_shortfall() {
    let mut story = with_ports();
    story.deploy("web count=2 checked");
    story.step("job web count=4 canary=1 run=deaf checked");
    story.step("wait 120");
    story.step("job web count=4 canary=1 run=deaf-on-n1 checked");
    story.step("wait 4");
    let condition = story.see("web").condition.unwrap();
    assert_eq!((condition.kind, condition.well_since_ns), (ConditionKind::NotRunning, 0));
}

#[test]
fn a_kill_for_memory_is_listed_for_an_hour_through_a_new_leader_and_a_replacement() {
    let mut story = Script::start(1);
    let api = story.deploy("api");
    story.step("oom api 0");
    let first = until(&mut story, "api", ConditionKind::OutOfMemory);
    assert!(first.reason.contains("task t of api.g[0] on n1") && first.reason.contains("10 MB"), "{first:?}");
    story.stop_alloc(&api.allocs[0]);
    story.steps("leader, wait 3580");
    assert_eq!(story.see("api").condition, Some(first));
    story.until("api", "the end of the hour", |api| api.condition.is_none());
}

#[test]
fn only_a_version_with_more_memory_ends_a_kill_for_memory() {
    let mut story = Script::start(1);
    story.deploy("api");
    story.step("oom api 0");
    for version in ["api release=1", "api cpu=200", "api memory=5"] {
        story.deploy(version);
        story.step("wait 15");
        until(&mut story, "api", ConditionKind::OutOfMemory);
    }
    story.deploy("api memory=11");
    assert_eq!(story.see("api").condition, None);
}

#[test]
fn further_kills_in_a_crash_loop_are_one_condition_that_does_not_begin_again() {
    let mut story = Script::start(1);
    story.deploy("api");
    story.steps("loop api 0, oom api 0");
    let since_ns = until(&mut story, "api", ConditionKind::OutOfMemory).since_ns;
    for _ in 0..30 {
        story.steps("oom api 0, wait 7");
        let all = story.see("api").condition.unwrap().each();
        let kills = all.iter().filter(|own| own.kind == ConditionKind::OutOfMemory);
        assert_eq!(Vec::from_iter(kills.map(|own| (own.since_ns, own.well_since_ns))), [(since_ns, 0)]);
    }
    assert_eq!(story.see("api").condition.unwrap().kind, ConditionKind::CrashLoop);
}

#[test]
fn short_faults_in_a_row_add_up_unless_they_are_the_churn_of_a_large_job() {
    for (places, seconds, is_recorded) in [(3, 16, true), (11, 3, false)] {
        let mut story = with_ports();
        let web = story.deploy(&format!("web checked count={places}"));
        for alloc in web.live() {
            story.step("heal");
            story.hang(alloc);
            story.step(&format!("wait {seconds}"));
        }
        assert_eq!(story.see("web").condition.is_some(), is_recorded, "{places} places");
    }
}
