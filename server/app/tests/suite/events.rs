//! The buffer of the event stream.

use std::sync::Arc;

use app::requests::events::{Events, FURTHER_GROUPS_MAX};
use raft::Batch;
use state::Event;

fn batch(indexes: std::ops::Range<u64>) -> Batch {
    let events = indexes.map(|index| (index, Event::Tenure(index))).collect();
    Batch { events, state: Arc::new(state::State::new()) }
}

#[tokio::test]
async fn a_subscriber_gets_every_event_or_its_stream_ends() {
    let events = Events::new(100);
    events.keep(&batch(1..301));
    assert_eq!(events.number_at(0), 201);
    let first = events.number_at(7);
    // One batch that is larger than the buffer.
    events.keep(&batch(301..3_301));
    assert!(events.next(first).await.is_none());
    assert!(events.has_lost(300) && !events.has_lost(301));
    assert_eq!(events.next(301).await.unwrap().index, 301);
    assert_eq!(events.next(3_300).await.unwrap().index, 3_300);
}

#[test]
fn few_versions_of_an_object_with_many_groups_are_kept() {
    let failed_tg_allocs = (0..2_001).map(|group| (format!("g{group:04}"), Box::default())).collect();
    let eval = Arc::new(model::Evaluation { failed_tg_allocs, ..model::Evaluation::default() });
    let events = Events::new(100);
    for index in 1..=50 {
        events.keep(&Batch { events: vec![(index, Event::Eval(eval.clone()))], ..batch(0..0) });
    }
    assert_eq!(Arc::strong_count(&eval) - 1, FURTHER_GROUPS_MAX / 2_000);
}

/// The index of the oldest buffered command after `commands` batches of one command with `events_each` events.
fn oldest_after(events: &Events, commands: u64, events_each: usize) -> Option<u64> {
    for index in 1..=commands {
        events.keep(&Batch { events: vec![(index, Event::Tenure(index)); events_each], ..batch(0..0) });
    }
    (1..=commands).find(|index| !events.has_lost(*index))
}

#[test]
fn the_buffer_is_limited_by_commands_and_by_events_but_keeps_its_configured_size() {
    assert_eq!(oldest_after(&Events::new(10), 3_000, 1), Some(3_001 - 1_024));
    assert_eq!(oldest_after(&Events::new(2_000), 3_000, 1), Some(3_001 - 2_000));
    assert_eq!(oldest_after(&Events::new(10), 100, 1_024), Some(101 - 32));
    assert_eq!(oldest_after(&Events::new(50), 100, 1_024), Some(101 - 50));
}
