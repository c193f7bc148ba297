//! The recent events of a task, as lines. They have no file, so they wait for the sinks in memory.

use std::collections::VecDeque;

use model::alloc::task_state::TASK_EVENTS_MAX;
use model::{EventKind, TaskEvent};

use crate::batch::{Mark, TIME_STEP_NS};

const EVENTS_MAX: usize = 200;
/// The time of an event can differ by a few steps between two agents, which have known other events before it.
const SAME_EVENT_NS: u64 = 20 * TIME_STEP_NS as u64;

pub(crate) struct Event {
    /// Later than that of the event before, also if the clock was set back.
    pub(crate) time_ns: i64,
    pub(crate) text: String,
    pub(crate) mark: Option<Mark>,
}

#[derive(Default)]
pub(crate) struct Events {
    kept: VecDeque<Event>,
    /// What the task's state listed last time.
    listed: Vec<(i64, String)>,
    has_dropped_some: bool,
}

impl Events {
    pub(crate) fn only(event: Event) -> Events {
        Events { kept: [event].into(), ..Events::default() }
    }

    /// Takes the events of a task's state, and returns whether any is new.
    pub(crate) fn note(&mut self, events: &[TaskEvent]) -> bool {
        if self.kept.is_empty() && events.len() >= TASK_EVENTS_MAX {
            self.has_dropped_some = events[0].kind != EventKind::Received;
        }
        let listed = Vec::from_iter(events.iter().map(|event| {
            (event.time_ns, format!("{}: {:.2000}", event.kind.as_str(), event.display_message))
        }));
        let count_before = self.kept.len();
        for (time_ns, text) in listed.iter().filter(|event| !self.listed.contains(event)) {
            let earliest = self.kept.back().map_or(0, |last| last.time_ns).saturating_add(TIME_STEP_NS);
            self.kept.push_back(Event { time_ns: earliest.max(*time_ns), text: text.clone(), mark: None });
        }
        let has_new = self.kept.len() > count_before;
        self.listed = listed;
        while self.kept.len() > EVENTS_MAX {
            self.kept.pop_front();
            self.has_dropped_some = true;
        }
        has_new
    }

    pub(crate) fn after(&self, time_ns: i64) -> impl Iterator<Item = &Event> {
        self.kept.iter().filter(move |event| event.time_ns > time_ns)
    }

    /// True if the event of this time has been dropped, and so may those that followed it.
    pub(crate) fn has_gap_after(&self, time_ns: i64) -> bool {
        self.has_dropped_some && self.kept.iter().all(|event| event.time_ns.abs_diff(time_ns) > SAME_EVENT_NS)
    }
}
