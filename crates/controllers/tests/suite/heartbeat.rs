//! Tests of deadlines, excused time and mass silence.

use controllers::heartbeat::{HeartbeatEffect, HeartbeatTimes, Heartbeats};
use model::id::NodeId;

fn node(number: u64) -> NodeId {
    NodeId(uuid::Uuid::from_u64_pair(0, number))
}

fn one_node(times: HeartbeatTimes) -> Heartbeats {
    Heartbeats::new(times, [node(1)].into_iter(), [].into_iter(), 0)
}

#[test]
fn silence_marks_a_node_down_and_a_heartbeat_revives_it() {
    let mut beats = one_node(HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 });
    assert!(beats.tick(29_999, |_| false).is_empty());
    assert_eq!(beats.alive(node(1), 29_999), None);
    assert!(beats.tick(39_998, |_| false).is_empty());
    assert_eq!(beats.tick(39_999, |_| false), [HeartbeatEffect::Down(node(1))]);
    beats.note(node(1), true, 39_999);
    assert!(beats.tick(100_000, |_| false).is_empty());
    assert_eq!(beats.alive(node(1), 100_000), Some(HeartbeatEffect::Back(node(1))));
}

#[test]
fn a_node_whose_connection_ended_has_time_to_come_back() {
    let mut beats = one_node(HeartbeatTimes { ttl_ms: 1_000, grace_ms: 1_000, failover_ms: 30_000 });
    beats.alive(node(1), 1_000);
    beats.ended(node(1), 1_300);
    assert!(beats.tick(31_299, |_| false).is_empty());
    assert_eq!(beats.tick(31_300, |_| false), [HeartbeatEffect::Down(node(1))]);
}

#[test]
fn a_connection_that_ends_because_of_silence_gives_no_time() {
    let mut beats = one_node(HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 });
    beats.alive(node(1), 1_000);
    beats.ended(node(1), 9_000);
    assert_eq!(beats.tick(11_000, |_| false), [HeartbeatEffect::Down(node(1))]);
}

const DEFAULTS: HeartbeatTimes = HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 };

#[test]
fn excused_time_is_no_silence() {
    let mut beats = one_node(DEFAULTS);
    beats.alive(node(1), 1_000);
    beats.excuse(node(1), 4_000);
    assert!(beats.tick(14_999, |_| false).is_empty());
    assert_eq!(beats.tick(15_000, |_| false), [HeartbeatEffect::Down(node(1))]);
}

/// Plays 200 nodes for `seconds`, and returns the second at which each node was marked down.
fn play(seconds: u64, speaks: impl Fn(u64, u64) -> bool) -> Vec<u64> {
    let mut beats = Heartbeats::new(DEFAULTS, (0..200).map(node), [].into_iter(), 0);
    let mut marked = Vec::new();
    for second in 0..seconds {
        for number in (0..200).filter(|number| second == 0 || speaks(*number, second)) {
            beats.alive(node(number), second * 1_000);
        }
        for effect in beats.tick(second * 1_000, |_| false) {
            let HeartbeatEffect::Down(node) = effect else { unreachable!() };
            beats.note(node, true, second * 1_000);
            marked.push(second);
        }
    }
    marked
}

#[test]
fn half_of_the_nodes_are_marked_down_at_once() {
    assert_eq!(play(60, |number, _| number >= 100), [10; 100]);
}

#[test]
fn more_than_half_are_marked_down_at_a_bounded_rate_to_the_last() {
    let two_in_ten_seconds: Vec<u64> = (0..101).map(|count| 20 + count / 2 * 10).collect();
    assert_eq!(play(1_000, |number, _| number >= 101), two_in_ten_seconds);
}

#[test]
fn nodes_that_return_one_by_one_after_a_mass_silence_stay_up() {
    assert_eq!(play(100, |number, second| second >= 12 + number * number / 2_000), [0; 0]);
}

#[test]
fn a_mass_silence_does_not_protect_a_node_that_was_given_up() {
    let times = HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 };
    let mut beats = Heartbeats::new(times, (0..100).map(node), [].into_iter(), 0);
    assert!(beats.tick(30_000, |_| false).is_empty() && beats.doubts_itself());
    assert_eq!(beats.tick(30_100, |id| id == node(77)), [HeartbeatEffect::Down(node(77))]);
}

#[test]
fn postponing_shortens_no_deadline() {
    let mut beats = one_node(HeartbeatTimes { ttl_ms: 3_000, grace_ms: 97_000, failover_ms: 30_000 });
    beats.alive(node(1), 0);
    beats.postpone(1_000);
    assert!(beats.tick(99_999, |_| false).is_empty());
}

#[test]
fn a_new_leader_goes_on_with_a_mass_silence() {
    let times = HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 };
    // Of 100 nodes, 20 are down already and 40 more are silent.
    let mut beats = Heartbeats::new(times, (20..100).map(node), (0..20).map(node), 0);
    beats.inherit((0..20).map(node).collect(), 0);
    (60..100).for_each(|number| assert_eq!(beats.alive(node(number), 29_000), None));
    assert!(beats.tick(30_000, |_| false).is_empty() && beats.doubts_itself());
}

#[test]
fn a_new_leader_waits_for_a_slow_heartbeat() {
    let mut beats = one_node(HeartbeatTimes { ttl_ms: 120_000, grace_ms: 7_000, failover_ms: 10_000 });
    assert!(beats.tick(126_999, |_| false).is_empty());
}
