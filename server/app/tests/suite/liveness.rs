//! What the leader concludes from the servers' reports about connections of nodes.

use app::leader::liveness::{Ended, Liveness};
use controllers::heartbeat::{HeartbeatTimes, Heartbeats};
use model::NodeId;

fn node(number: u64) -> NodeId {
    NodeId(uuid::Uuid::from_u64_pair(0, number))
}

#[test]
fn the_end_of_a_connection_counts_unless_the_node_has_moved() {
    let liveness = Liveness::new(0);
    liveness.note(1, [node(1), node(2)].into_iter(), [].into_iter(), 0);
    liveness.note(2, [node(2)].into_iter(), [].into_iter(), 100);
    liveness.note(1, [].into_iter(), [node(1), node(2)].into_iter(), 200);
    let signs = liveness.take(200);
    let ended = Ended { at_ms: 200, heard_ms: Some(0), deaf_ms: 0 };
    assert_eq!((signs.heard, signs.ended), ([(node(2), 100)].into(), [(node(1), vec![ended])].into()));
    assert_eq!((liveness.holder(node(1)), liveness.holder(node(2))), (None, Some(2)));
}

#[test]
fn a_silent_server_ends_the_connections_that_it_held() {
    let liveness = Liveness::new(0);
    liveness.note(1, [node(1)].into_iter(), [].into_iter(), 0);
    liveness.note(2, [node(2)].into_iter(), [].into_iter(), 500);
    assert!(liveness.take(4_999).ended.is_empty());
    let ended = Ended { at_ms: 5_000, heard_ms: None, deaf_ms: 4_500 };
    assert_eq!(liveness.take(5_000).ended, [(node(1), vec![ended])].into());
    assert!(liveness.take(5_400).ended.is_empty());
}

#[test]
fn a_pause_of_the_own_reports_excuses_no_node_but_a_later_gap_does() {
    let liveness = Liveness::new(0);
    liveness.note(0, [].into_iter(), [].into_iter(), 0);
    assert_eq!(liveness.take(2_500).deaf_ms, 2_000);
    liveness.pause_own_reports();
    assert_eq!(liveness.take(60_000).deaf_ms, 0);
    liveness.note(0, [].into_iter(), [].into_iter(), 60_000);
    assert_eq!(liveness.take(61_500).deaf_ms, 1_000);
}

#[test]
fn a_node_is_excused_once_for_each_late_report_of_its_server() {
    let liveness = Liveness::new(0);
    liveness.note(1, [node(1)].into_iter(), [].into_iter(), 0);
    liveness.note(1, [].into_iter(), [].into_iter(), 250);
    assert_eq!(liveness.excuse(node(1), 700), 0);
    assert_eq!(liveness.excuse(node(1), 2_750), 2_000);
    liveness.note(1, [].into_iter(), [].into_iter(), 3_750);
    assert_eq!(liveness.excuse(node(1), 4_000), 1_000);
}

/// A node on server 1 sends heartbeats until `heard_until_ms`, and its connections end at `ends_ms`. Returns when the
/// node is overdue, if the leader takes the changes every `take_every_ms`.
fn overdue_at_ms(heard_until_ms: u64, ends_ms: &[u64], take_every_ms: u64) -> Option<u64> {
    let times = HeartbeatTimes { ttl_ms: 3_000, grace_ms: 7_000, failover_ms: 30_000 };
    let mut heartbeats = Heartbeats::new(times, [node(1)].into_iter(), [].into_iter(), 0);
    let liveness = Liveness::new(0);
    for now_ms in (0..=24_000).step_by(250) {
        let heard = (now_ms <= heard_until_ms).then(|| node(1));
        let ended = ends_ms.contains(&now_ms).then(|| node(1));
        liveness.note(1, heard.into_iter(), ended.into_iter(), now_ms);
        if now_ms % take_every_ms == 0 {
            let signs = liveness.take(now_ms);
            signs.apply_ends(&mut heartbeats);
            if signs.heard.contains_key(&node(1)) {
                heartbeats.alive(node(1), now_ms);
            }
        }
    }
    (0..60_000).step_by(250).find(|now_ms| !heartbeats.overdue(*now_ms).is_empty())
}

#[test]
fn a_restarting_agent_gets_the_failover_time_however_busy_the_leader_is() {
    for take_every_ms in [250, 8_000, 24_000] {
        assert_eq!(overdue_at_ms(6_000, &[6_250], take_every_ms), Some(36_250), "{take_every_ms}");
    }
}

#[test]
fn each_attempt_to_connect_renews_the_failover_time_however_busy_the_leader_is() {
    for take_every_ms in [250, 8_000, 24_000] {
        assert_eq!(overdue_at_ms(0, &[250, 7_000], take_every_ms), Some(37_000), "{take_every_ms}");
    }
}

#[test]
fn a_node_that_was_silent_before_its_connection_ended_gets_no_more_time() {
    for take_every_ms in [250, 8_000, 24_000] {
        assert_eq!(overdue_at_ms(1_000, &[7_000], take_every_ms), Some(11_000), "{take_every_ms}");
    }
}
