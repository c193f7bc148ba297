//! Makes a report fit a message and a command of the log. The states of its tasks and its health always stay.

use model::AllocUpdate;
use model::codec::encode;

/// What is left of a long text, in bytes.
const TEXT_BYTES: usize = 256;

/// A report of more bytes than the number takes the step.
type Step = (usize, fn(&mut AllocUpdate));
const STEPS: [Step; 3] = [(256 << 10, cut_texts), (1 << 20, keep_last_events), (4 << 20, drop_services)];

pub(super) fn shorten(update: &mut AllocUpdate) {
    for (bytes, step) in STEPS {
        if encode(update).len() <= bytes {
            return;
        }
        step(update);
    }
}

fn cut_texts(update: &mut AllocUpdate) {
    for event in update.task_states.values_mut().flat_map(|task| &mut task.events) {
        cut(&mut event.message);
        cut(&mut event.display_message);
        event.details.iter_mut().for_each(|(_, text)| cut(text));
    }
    let details = update.services.iter_mut().flatten().filter_map(|service| service.details.as_mut());
    details.flat_map(|details| &mut details.checks).for_each(|check| cut(&mut check.output));
}

fn cut(text: &mut String) {
    if text.len() > TEXT_BYTES {
        *text = format!("{}…", &text[..text.floor_char_boundary(TEXT_BYTES)]);
    }
}

fn keep_last_events(update: &mut AllocUpdate) {
    for task in update.task_states.values_mut() {
        task.events.drain(..task.events.len().saturating_sub(1));
    }
}

fn drop_services(update: &mut AllocUpdate) {
    update.services = Some(Vec::new());
    update.client_description +=
        "; its services are not registered, because they have more than the limit of 4 MiB";
}

#[cfg(test)]
mod tests {
    use model::ServiceRegistration;
    use model::alloc::{TaskEvent, TaskState};

    use super::*;

    fn shortened(tasks: usize, event_chars: usize, tag_bytes: usize) -> AllocUpdate {
        let events = vec![TaskEvent::new(model::EventKind::Killing, 1, "€".repeat(event_chars)); 10];
        let task = TaskState { failed: true, events, ..TaskState::default() };
        let mut update = AllocUpdate {
            task_states: (0..tasks).map(|number| (number.to_string(), task.clone())).collect(),
            services: Some(vec![ServiceRegistration {
                tags: vec!["x".repeat(tag_bytes)],
                ..Default::default()
            }]),
            ..AllocUpdate::default()
        };
        shorten(&mut update);
        assert!(encode(&update).len() <= 4 << 20);
        assert_eq!(update.task_states.values().filter(|task| task.failed).count(), tasks);
        update
    }

    #[test]
    fn a_report_loses_only_what_it_must() {
        let left = |update: AllocUpdate| {
            let events = &update.task_states["0"].events;
            (events[0].display_message.chars().count(), events.len(), update.services.unwrap().len())
        };
        assert_eq!(left(shortened(2, 1_000, 10)), (1_000, 10, 1));
        assert_eq!(left(shortened(2, 1 << 20, 10)), (86, 10, 1));
        assert_eq!(left(shortened(1_000, 1_000, 10)), (86, 1, 1));
        assert!(shortened(1, 1, 20 << 20).client_description.contains("limit of 4 MiB"));
    }
}
