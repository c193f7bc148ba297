//! Equal events of tasks share their memory.

use model::codec::{decode, encode};
use model::{EventFacts, EventKind, TaskEvent};

#[test]
fn decoded_events_share_their_facts_until_one_changes() {
    let again = |time_ns| {
        let mut event = TaskEvent::new(EventKind::Terminated, time_ns, "Exit Code: 3".into());
        event.exit_code = 3;
        let decoded: TaskEvent = decode(&encode(&event)).unwrap();
        assert_eq!(decoded, event);
        decoded
    };
    let (first, mut second) = (again(1), again(2));
    assert!(std::ptr::eq::<EventFacts>(&*first, &*second));
    second.fails_task = true;
    assert!(!first.fails_task && !again(3).fails_task);
    assert!(decode::<TaskEvent>(&encode(&second)).unwrap().fails_task);
}
