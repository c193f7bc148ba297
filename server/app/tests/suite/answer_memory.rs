//! Answers under way share one budget.

use std::io::Write;

use app::access::{Caller, Team};
use app::answer_memory::{AnswerMemory, CountedBuffer, keeping};
use bytes::Bytes;
use futures::FutureExt;

fn team(name: &str) -> Team {
    Team::Namespaces(vec![name.to_owned()])
}

#[test]
fn a_team_gets_a_part_and_all_teams_leave_one_to_management() {
    let memory = AnswerMemory::new(800, true);
    let first = memory.reserve(&team("a"), 100).unwrap();
    let refusal = memory.reserve(&team("a"), 1).err().unwrap().into_response();
    assert!(refusal.status == 429 && refusal.headers.contains_key("retry-after"));
    let others = ["b", "c"].map(|name| memory.reserve(&team(name), 100).unwrap());
    assert!(memory.reserve(&Team::Management, 100).is_ok());
    let last = team("d");
    let mut waiting = Box::pin(memory.room_for(&last, 1));
    assert!((&mut waiting).now_or_never().is_none());
    drop((first, others));
    assert!(waiting.now_or_never().is_some() && memory.used() == 0);
}

#[test]
fn a_shared_body_counts_once_until_its_last_byte_is_gone() {
    let (memory, body) = (AnswerMemory::new(800, true), Bytes::from(vec![0; 90]));
    let sent = ["a", "a", "b"].map(|name| keeping(body.clone(), memory.hold(&team(name), &body).unwrap()));
    let rest = sent[2].slice(89..);
    drop(sent);
    assert_eq!(memory.used(), 90);
    drop(rest);
    assert_eq!(memory.used(), 0);
}

#[test]
fn an_answer_above_a_part_runs_alone_and_streams_leave_room() {
    let memory = AnswerMemory::new(800, true);
    let _huge = memory.reserve(&team("a"), 1_000).unwrap();
    assert!(memory.reserve(&team("b"), 101).is_err());
    let _stream = memory.reserve_for_stream(&team("a"), 75).unwrap();
    assert!(memory.reserve_for_stream(&team("a"), 1).is_err() && memory.reserve(&team("a"), 25).is_ok());
}

#[test]
fn a_buffer_counts_while_it_grows_and_stops_without_room() {
    let memory = AnswerMemory::new(8 << 20, false);
    let caller = Caller::UNCHECKED;
    let write = |kibibytes| {
        let mut buffer = CountedBuffer::new(&memory, &caller);
        let written = (0..kibibytes).try_for_each(|_| buffer.write_all(&[0; 1 << 10]));
        let checked = buffer.check();
        assert_eq!(written.is_ok(), checked.is_ok());
        checked.map_or_else(|refusal| refusal.into_response(), |()| buffer.into_json_response())
    };
    assert_eq!(write(5_000).status, 400);
    let first = write(3_000);
    assert!(first.status == 200 && memory.used() >= 3_000 << 10);
    assert_eq!(write(2_000).status, 429);
    assert_eq!(write(64).status, 200);
    drop(first);
    assert_eq!(memory.used(), 0);
}
