//! The queue of a parameterized job's children.

use model::Job;
use model::id::JobKey;
use model::job::Hold;
use state::table::job_links::JobLinks;

#[test]
fn a_long_queue_keeps_its_order_when_children_leave_anywhere() {
    let child = |number: u64| Job {
        id: format!("p/{number}"),
        parent_id: "p".into(),
        dispatched: true,
        hold: Some(Hold { queued_index: number, ..Hold::default() }.into()),
        ..Job::default()
    };
    let mut links = JobLinks::default();
    let mut note = |number, present| links.note(&child(number).key(), &child(number), present);
    // 7,919 is prime, so its multiples visit every number once.
    let shuffled = || (0..2_000).map(|number| number * 7_919 % 2_000 + 1);
    shuffled().for_each(|number| note(number, true));
    shuffled().filter(|number| number % 3 != 0).for_each(|number| note(number, false));
    let left = links.queues[&JobKey::new("", "p")].waiting.iter().map(|(index, _)| *index);
    assert!(left.eq((3..=2_000).step_by(3)));
}
