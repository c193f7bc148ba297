//! What the leader concludes from the servers' reports about connections of nodes.

use app::leader::liveness::{Ended, Liveness};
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
    assert_eq!(
        (signs.heard, signs.ended),
        ([node(2)].into(), [(node(1), Ended { at_ms: 200, deaf_ms: 0 })].into())
    );
    assert_eq!((liveness.holder(node(1)), liveness.holder(node(2))), (None, Some(2)));
}

#[test]
fn a_silent_server_ends_the_connections_that_it_held() {
    let liveness = Liveness::new(0);
    liveness.note(1, [node(1)].into_iter(), [].into_iter(), 0);
    liveness.note(2, [node(2)].into_iter(), [].into_iter(), 500);
    assert!(liveness.take(4_999).ended.is_empty());
    assert_eq!(liveness.take(5_000).ended, [(node(1), Ended { at_ms: 5_000, deaf_ms: 4_500 })].into());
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
