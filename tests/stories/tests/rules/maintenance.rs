//! Patching a machine with a protected member, and holding a member stopped.

use model::condition::{Conditions, Urgency};
use stories::Script;

const MEMBERS: &str = "db count=3 checked distinct_hosts protected brings=each";

fn is_alarm(conditions: Option<Conditions>) -> bool {
    conditions.iter().flat_map(Conditions::each).any(|one| one.kind.policy().urgency == Urgency::Critical)
}

fn stays_quiet(story: &mut Script, steps: &str, seconds: usize) {
    story.steps(steps);
    for _ in 0..seconds {
        let db = story.see("db");
        assert!(!is_alarm(db.condition.clone()) && !is_alarm(story.node_conditions("n1")), "{steps}: {db:?}");
        story.step("wait 1");
    }
}

#[test]
fn a_drained_machine_may_be_off_without_an_alarm_and_its_member_returns() {
    for policy in ["", "replace=false", "lost_after=900"] {
        let mut story = Script::with_ports(3);
        story.deploy(&format!("{MEMBERS} {policy}"));
        stays_quiet(&mut story, "drain n1 3600", 60);
        assert_eq!(story.see("db").needs(), "maintenance");
        stays_quiet(&mut story, "silence n1", 300);
        assert_eq!(story.see("db").needs(), "maintenance");
        stays_quiet(&mut story, "back n1", 40);
        stays_quiet(&mut story, "undrain n1", 70);
        let db = story.see("db");
        assert_eq!((db.nodes(), db.needs()), (vec!["n1", "n2", "n3"], ""), "{db:?}");
    }
}

#[test]
fn a_maintenance_that_lasts_an_hour_or_meets_a_fault_is_an_alarm() {
    let mut story = Script::with_ports(3);
    story.deploy(MEMBERS);
    story.steps("drain n1 3600, wait 5, silence n1, wait 3700");
    assert!(is_alarm(story.see("db").condition) && is_alarm(story.node_conditions("n1")));

    let mut story = Script::with_ports(3);
    story.deploy(MEMBERS);
    story.steps("drain n1 3600, wait 5, silence n1, wait 20");
    story.hang(story.see("db").live()[0]);
    story.until("db", "an alarm", |db| is_alarm(db.condition.clone()));
}

#[test]
fn a_drain_says_that_the_machine_has_to_stay_on_while_another_member_does_not_serve() {
    let mut story = Script::with_ports(3);
    let db = story.deploy(MEMBERS);
    story.hang(db.live().into_iter().find(|alloc| alloc.node == "n2").unwrap());
    story.step("drain n1 3600");
    assert!(story.see("db").waits.contains("Do not turn that machine off yet"));
}

#[test]
fn a_member_that_is_held_stays_stopped_through_an_update_and_returns_to_its_node() {
    for job in [MEMBERS, "db count=3 checked"] {
        let mut story = Script::with_ports(3);
        let db = story.deploy(job);
        let member = db.live()[1];
        story.hold(member);
        stays_quiet(&mut story, "wait 1, gc, leader, eval db", 90);
        assert_eq!((story.see("db").live().len(), story.see("db").needs()), (2, "maintenance"));
        story.run(&format!("{job} release=1"));
        story.step("wait 30");
        assert!(story.see("db").live().iter().all(|alloc| alloc.name != member.name));
        story.step("heal");
        story.until("db", "success", |db| db.deployment(1) == "successful");
        story.until("db", "the member on its node", |db| {
            db.live().iter().any(|alloc| (&alloc.name, &alloc.node) == (&member.name, &member.node))
        });
    }
}

#[test]
fn of_two_drained_machines_with_members_only_the_first_may_be_turned_off() {
    let mut story = Script::with_ports(3);
    story.deploy(MEMBERS);
    story.steps("drain n2 3600, wait 1, drain n1 3600");
    let waits = story.see("db").waits;
    assert!(
        waits.matches("Do not turn").count() == 1 && waits.contains("stays on n2, which is drained"),
        "{waits}"
    );
    story.step("undrain n2");
    assert!(!story.see("db").waits.contains("Do not turn"));
}

#[test]
fn a_good_update_does_not_fail_for_a_member_that_is_held() {
    let mut story = Script::with_ports(1);
    let web = story.deploy("web count=3 checked auto_revert");
    story.hold(web.live()[1]);
    story.deploy("web count=3 checked auto_revert release=1 deadline=15");
    story.step("heal");
    story.until("web", "the third", |web| web.healthy(1).len() == 3);
}

#[test]
fn an_override_ends_when_its_member_has_served_again() {
    let mut story = Script::with_ports(3);
    let db = story.deploy(MEMBERS);
    let on_n2 = |db: &stories::Seen| db.live().into_iter().position(|alloc| alloc.node == "n2").unwrap();
    story.hold(db.live()[on_n2(&db)]);
    story.steps("wait 3, drain n1 3600, proceed db");
    assert!(story.see("db").waits.contains("After `job proceed`, stops do not wait for"));
    story.steps("heal, wait 10");
    let db = story.see("db");
    story.hang(db.live()[on_n2(&db)]);
    let waits = story.see("db").waits;
    assert!(waits.contains("Do not turn") && !waits.contains("After `job proceed`"), "{waits}");
}
