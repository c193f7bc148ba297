//! Blocked evaluations, one rule at a time.

use std::sync::Arc;

use controllers::REDELIVER_AFTER_MS;
use controllers::blocked_evals::{BlockedEvals, CONFLICTS_WAKE_MS};
use model::id::{EvalId, NodeId};
use model::{EvalStatus, Evaluation, JobType, Trigger};

const NODE: NodeId = NodeId(uuid::Uuid::from_u64_pair(1, 1));
const OTHER: NodeId = NodeId(uuid::Uuid::from_u64_pair(1, 2));

fn blocked(snapshot_index: u64, class: Option<(&str, bool)>) -> Arc<Evaluation> {
    let class_eligibility = class.into_iter().map(|(class, fits)| (class.to_owned(), fits)).collect();
    let id = EvalId(uuid::Uuid::from_u64_pair(0, snapshot_index));
    Arc::new(Evaluation {
        id,
        status: EvalStatus::Blocked,
        snapshot_index,
        class_eligibility,
        ..Evaluation::default()
    })
}

fn of_node(snapshot_index: u64) -> Arc<Evaluation> {
    let eval = (*blocked(snapshot_index, None)).clone();
    Arc::new(Evaluation { kind: JobType::System, node_id: NODE, ..eval })
}

fn woken(evals: &mut BlockedEvals) -> usize {
    evals.take_woken(0, 100).len()
}

#[test]
fn only_classes_that_may_fit_wake() {
    let mut evals = BlockedEvals::default();
    evals.note(&blocked(5, Some(("v1:1", false))));
    evals.freed("v1:1", NODE, 6);
    assert_eq!(woken(&mut evals), 0);
    evals.freed("v1:2", NODE, 7);
    assert_eq!(woken(&mut evals), 1);
}

#[test]
fn conflict_blocked_evaluation_wakes_on_a_timer() {
    let mut evals = BlockedEvals::default();
    evals.tick(1_000);
    let conflict = Evaluation { triggered_by: Trigger::MaxPlanAttempts, ..(*blocked(5, None)).clone() };
    evals.note(&Arc::new(conflict));
    evals.note(&blocked(6, None));
    evals.tick(1_000 + CONFLICTS_WAKE_MS - 1);
    assert_eq!(woken(&mut evals), 0);
    evals.tick(1_000 + CONFLICTS_WAKE_MS);
    assert_eq!(woken(&mut evals), 1, "an evaluation that needs capacity stays blocked");
}

#[test]
fn capacity_freed_during_processing_is_not_missed() {
    let mut evals = BlockedEvals::default();
    evals.freed("v1:1", NODE, 10);
    evals.note(&blocked(9, None));
    assert_eq!(woken(&mut evals), 1);
    evals.note(&blocked(10, None));
    assert_eq!(woken(&mut evals), 0);
}

#[test]
fn node_specific_evaluation_is_woken_by_its_node() {
    let mut evals = BlockedEvals::new([("v1:1", 4)].into_iter(), 20);
    evals.note(&of_node(20));
    evals.freed("v1:1", OTHER, 21);
    assert_eq!(woken(&mut evals), 0);
    evals.note(&of_node(20));
    assert_eq!(woken(&mut evals), 0, "capacity on other nodes does not matter");
    evals.freed("v1:1", NODE, 22);
    assert_eq!(woken(&mut evals), 1);
    evals.note(&of_node(22));
    evals.node_removed(NODE);
    assert_eq!(woken(&mut evals), 1);
}

#[test]
fn new_leader_wakes_evaluations_with_old_snapshots() {
    let mut evals = BlockedEvals::new([("v1:1", 15)].into_iter(), 20);
    evals.note(&of_node(14));
    assert_eq!(woken(&mut evals), 1);
    evals.note(&of_node(15));
    assert_eq!(woken(&mut evals), 0);
}

#[test]
fn woken_evaluations_become_pending_in_batches() {
    let mut evals = BlockedEvals::default();
    (1..=100).for_each(|index| evals.note(&blocked(index, None)));
    evals.freed("v1:1", NODE, 101);
    let first = evals.take_woken(0, 10);
    assert_eq!(
        first.iter().map(|eval| eval.snapshot_index).collect::<Vec<_>>(),
        (1..=10).collect::<Vec<_>>()
    );
    assert_eq!(evals.take_woken(0, 10).len(), 0, "they are on their way");
    let now = |eval: &Evaluation, status| Arc::new(Evaluation { status, ..eval.clone() });
    first.iter().for_each(|eval| evals.note(&now(eval, EvalStatus::Pending)));
    assert_eq!(evals.take_woken(0, 10).len(), 0, "no worker has dealt with them");
    first[..4].iter().for_each(|eval| evals.note(&now(eval, EvalStatus::Complete)));
    assert_eq!(evals.take_woken(0, 10).len(), 0);
    evals.note(&Arc::new(Evaluation { snapshot_index: 102, ..(*first[4]).clone() }));
    assert_eq!(evals.take_woken(0, 10).len(), 5);
}

#[test]
fn a_wake_that_got_lost_is_repeated() {
    let mut evals = BlockedEvals::default();
    evals.note(&blocked(5, None));
    evals.freed("v1:1", NODE, 6);
    assert_eq!(woken(&mut evals), 1);
    assert_eq!((woken(&mut evals), evals.count()), (0, 1));
    assert_eq!(evals.take_woken(REDELIVER_AFTER_MS, 100).len(), 1);
    let pending = Evaluation { status: EvalStatus::Pending, ..(*blocked(5, None)).clone() };
    evals.note(&Arc::new(pending));
    assert_eq!(evals.take_woken(9 * REDELIVER_AFTER_MS, 100).len(), 0);
    assert_eq!(evals.count(), 0);
}
