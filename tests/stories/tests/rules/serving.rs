//! Nothing is stopped by choice unless the rest of its group serves now.

use stories::{Alloc, Script, Seen};

const MEMBERS: &str = "db count=3 checked distinct_hosts";

fn on<'a>(job: &'a Seen, node: &str) -> &'a Alloc {
    job.live().into_iter().find(|alloc| alloc.node == node).expect("the node has an allocation of the job")
}

fn is_stalled(job: &Seen) -> bool {
    job.condition.iter().flat_map(|all| all.each()).any(|one| one.kind.as_str() == "stalled")
}

#[test]
fn an_update_begins_with_the_member_that_fails_its_check_now() {
    for (kind, words) in [("service", "count=3 protected"), ("service", "count=3"), ("system", "")] {
        let mut story = Script::with_ports(3);
        let job = format!("db type={kind} checked {words}");
        let db = story.deploy(&job);
        story.hang(db.live()[1]);
        story.run(&format!("{job} release=1"));
        let stopped = story.see("db").allocs.into_iter().filter(|alloc| alloc.desired == "stop");
        assert_eq!(Vec::from_iter(stopped.map(|alloc| alloc.id)), [db.live()[1].id]);
        story.until("db", "success", |db| db.deployment(1) == "successful");
    }
}

#[test]
fn an_update_waits_while_one_of_its_own_allocations_has_stopped_serving() {
    let mut story = Script::with_ports(3);
    story.deploy(MEMBERS);
    story.run(&format!("{MEMBERS} release=1"));
    let db = story.until("db", "the second member", |db| db.allocs.len() == 5);
    story.hang(db.healthy(1)[0]);
    story.step("wait 20");
    assert_eq!(story.see("db").live_of(0).len(), 1);
    story.step("heal");
    story.until("db", "success", |db| db.deployment(1) == "successful");
}

#[test]
fn a_protected_group_waits_for_a_member_that_is_away_until_an_operator_proceeds() {
    for policy in ["replace=false", "lost_after=900", ""] {
        let mut story = Script::with_ports(3);
        story.deploy(&format!("{MEMBERS} protected {policy}"));
        story.steps("silence n3, wait 10");
        story.run(&format!("{MEMBERS} protected {policy} release=1"));
        story.step("wait 40");
        let db = story.see("db");
        assert!(db.live_of(0).len() == 2 && is_stalled(&db), "{policy}: {db:?}");
        assert!(db.waits.contains("on n3") && db.waits.contains("`drover job proceed db`"), "{db:?}");
        story.step("proceed db");
        story.until("db", "the other members", |db| db.healthy(1).len() == 2);
    }
}

#[test]
fn a_protected_update_goes_on_when_the_member_is_back_and_fails_at_its_deadline_if_not() {
    for (event, end) in [("back n3", "successful"), ("wait 1", "failed")] {
        let mut story = Script::with_ports(3);
        story.deploy(&format!("{MEMBERS} protected replace=false"));
        story.steps("silence n3, wait 10");
        story.run(&format!("{MEMBERS} protected replace=false release=1 deadline=40"));
        story.steps(&format!("wait 10, leader, {event}"));
        story.until("db", end, |db| db.deployment(1) == end);
    }
}

#[test]
fn an_unprotected_group_goes_on_past_a_lost_node() {
    for policy in ["replace=false", "lost_after=900", ""] {
        let mut story = Script::with_ports(3);
        story.deploy(&format!("{MEMBERS} {policy}"));
        story.steps("silence n3, wait 10");
        story.run(&format!("{MEMBERS} {policy} release=1"));
        story.until("db", "the other members", |db| db.healthy(1).len() == 2);
    }
}

#[test]
fn a_drain_and_a_rolling_restart_wait_for_a_protected_member_that_fails_its_check() {
    let mut story = Script::with_ports(3);
    let db = story.deploy(&format!("{MEMBERS} protected"));
    story.step("node n4 ports");
    story.hang(on(&db, "n1"));
    story.steps("drain n2 10, wait 40");
    assert!(story.see("db").stopped().is_empty() && is_stalled(&story.see("db")));
    story.step("heal");
    story.until("db", "the move", |db| db.nodes() == ["n1", "n3", "n4"]);

    let mut story = Script::with_ports(3);
    story.deploy(&format!("{MEMBERS} protected rolling replace=false"));
    story.steps("silence n3, wait 10, secret db 0, wait 20");
    assert!(
        story.see("db").waits.contains("The rolling restart waits before it restarts"),
        "{:?}",
        story.see("db")
    );
    story.step("back n3");
    story.until("db", "the end of the round", |db| db.waits.is_empty());
}

#[test]
fn a_drain_does_not_move_the_last_allocation_that_serves_before_its_deadline() {
    for cause in ["job db count=2 checked distinct_hosts release=1 run=deaf", "hang db 0"] {
        let mut story = Script::with_ports(2);
        let db = story.deploy("db count=2 checked distinct_hosts");
        match cause {
            "hang db 0" => story.hang(db.live()[0]),
            update => story.steps(&format!("{update}, wait 25")),
        }
        let last = story.see("db").live_of(0).last().unwrap().node.clone();
        story.steps(&format!("node n3 ports, drain {last} 50, wait 40"));
        assert!(story.see("db").nodes().contains(&last.as_str()), "{:?}", story.see("db"));
        story.until("db", "the deadline", |db| !db.nodes().contains(&last.as_str()));
    }
}

#[test]
fn an_update_and_a_drain_together_take_no_more_than_the_larger_limit() {
    let mut story = Script::with_ports(4);
    story.deploy("web count=4 checked distinct_hosts");
    story.steps("node n5 ports, node n6 ports, drain n1 3600, drain n2 3600");
    story.run("web count=4 checked distinct_hosts release=1");
    let is_done = |web: &Seen| {
        assert!(web.live().len() >= 3, "{web:?}");
        web.deployment(1) == "successful"
    };
    assert!(!story.until("web", "success", is_done).nodes().contains(&"n1"));
}

#[test]
fn a_surge_without_room_in_its_quota_goes_on_without_the_surge_unless_it_is_the_only_one() {
    let mut story = Script::with_ports(1);
    story.deploy("web count=3 checked surge");
    story.steps("quota 300, node n2 ports, drain n1 3600");
    story.until("web", "the move", |web| {
        assert!(web.live().len() >= 2, "{web:?}");
        web.nodes() == ["n2"; 3]
    });

    let mut story = Script::with_ports(1);
    story.deploy("web checked surge");
    story.steps("quota 100, node n2 ports, drain n1 3600, wait 40");
    assert!(story.see("web").nodes() == ["n1"] && is_stalled(&story.see("web")));
}

#[test]
fn a_lower_count_removes_the_allocation_that_fails_its_check_now() {
    let mut story = Script::with_ports(3);
    let web = story.deploy("web count=3 checked");
    story.hang(web.live()[0]);
    story.step("scale web 2");
    assert_eq!(story.see("web").stopped(), ["web.g[0]"]);
}

#[test]
fn protection_counts_from_the_version_that_sets_it() {
    for threat in ["job hog priority=90 cpu=950", "drain n1 5"] {
        let mut story = Script::with_ports(0);
        story.step("node n1 cpu=1000");
        let old = story.deploy("db canary=1").live_ids();
        story.run("db canary=1 protected release=1");
        story.steps(&format!("wait 10, {threat}, wait 20"));
        assert_eq!(Vec::from_iter(story.see("db").live_of(0).iter().map(|alloc| alloc.id)), old, "{threat}");
    }
}

#[test]
fn newer_stand_ins_that_are_not_healthy_yet_displace_no_allocations_that_serve() {
    let mut story = Script::with_ports(1);
    let job = "web count=3 checked lost_after=900";
    story.deploy(job);
    story.steps("silence n1, wait 6");
    story.run(&format!("{job} run=deaf"));
    story.step("node n2 ports");
    story.until("web", "the stand-ins", |web| web.live_of(1).len() == 3);
    story.steps("back n1, wait 2");
    assert_eq!(story.see("web").live_of(0).len(), 2);
}
