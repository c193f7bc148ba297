//! A task, and its three streams of lines.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use model::{AllocId, EventKind, TaskRunState, TaskState};
use parking_lot::Mutex;
use workdir::{AllocDir, Dir};

use crate::Machine;
use crate::batch::{Mark, loss_in_words};
use crate::events::{Event, Events};
use crate::files::Files;

/// A task whose output is shipped.
pub struct Task {
    pub alloc: AllocId,
    pub name: String,
    pub root: AllocDir,
    pub namespace: String,
    /// The job that a user has registered. Sinks index this, so it must not change with each dispatch.
    pub job: String,
    /// The id of the dispatch or the periodic launch, if the allocation belongs to one.
    pub child_job: Option<String>,
    pub group: String,
    pub node: String,
    pub node_id: String,
    pub meta: BTreeMap<String, String>,
    /// The size at which a new file begins, in bytes.
    pub file_bytes: u64,
    pub keeps_one_file: bool,
}

impl Task {
    /// Under OpenTelemetry's names, where it has some.
    pub(crate) fn labels(&self, meta_keys: &[String]) -> Vec<(String, String)> {
        let own = [
            ("service.namespace", &self.namespace),
            ("service.name", &self.job),
            ("service.instance.id", &self.alloc.text()),
            ("host.name", &self.node),
            ("nomad.node.id", &self.node_id),
            ("nomad.group", &self.group),
            ("nomad.task", &self.name),
        ];
        let meta = meta_keys.iter().filter_map(|key| Some((format!("meta.{key}"), self.meta.get(key)?)));
        own.into_iter()
            .chain(self.child_job.iter().map(|id| ("nomad.job.id", id)))
            .map(|(name, value)| (name.to_owned(), value))
            .chain(meta)
            .map(|(name, value)| (name, format!("{value:.256}")))
            .collect()
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Stdout,
    Stderr,
    Events,
}

impl Kind {
    pub(crate) const ALL: [Kind; 3] = [Kind::Stdout, Kind::Stderr, Kind::Events];

    pub(crate) fn name(self) -> &'static str {
        ["stdout", "stderr", "events"][self as usize]
    }
}

pub(crate) struct Stream {
    pub(crate) task: Arc<Task>,
    pub(crate) kind: Kind,
    /// Its name in a sink's file, which begins with the allocation's id.
    pub(crate) key: String,
    /// See [`Stream::notice`].
    pub(crate) is_notice: bool,
    pub(crate) seen: Mutex<Seen>,
    machine: Machine,
}

#[derive(Default)]
pub(crate) struct Seen {
    pub(crate) files: Files,
    pub(crate) events: Events,
    /// Since then no process writes, so a last line without its end is whole.
    pub(crate) ended_ns: Option<i64>,
    /// Rises with each change.
    pub(crate) version: u64,
}

impl Stream {
    pub(crate) fn new(task: Arc<Task>, kind: Kind, machine: Machine) -> Stream {
        let key = format!("{}/{}.{}", task.alloc, task.name, kind.name());
        Stream { key, task, kind, is_notice: false, seen: Mutex::default(), machine }
    }

    /// A stream with the labels of this one and a single line, which tells one sink of a loss.
    pub(crate) fn notice(&self, number: u64, bytes: u64, why: &str) -> Stream {
        let time_ns = runtime::Clock::system().now_ns();
        let mark = Some(Mark::Lost { bytes, why: why.to_owned() });
        let event = Event { time_ns, text: loss_in_words(bytes, why), mark };
        Stream {
            task: Arc::clone(&self.task),
            kind: self.kind,
            key: format!("{}/notice-{number}", self.key),
            is_notice: true,
            machine: self.machine,
            seen: Mutex::new(Seen { events: Events::only(event), ..Seen::default() }),
        }
    }

    pub(crate) fn dir(&self) -> io::Result<Dir> {
        self.task.root.open_fixed("alloc")?.dir("logs")
    }

    pub(crate) fn file_name(&self, number: impl std::fmt::Display) -> String {
        format!("{}.{}.{number}", self.task.name, self.kind.name())
    }

    /// Returns whether anything is new.
    pub(crate) fn note(&self, state: &TaskState) -> bool {
        let last = state.events.last();
        // A task that starts may write before it counts as running.
        let has_ended = state.state == TaskRunState::Dead
            || last.is_some_and(|event| event.kind == EventKind::Restarting);
        let has_changed = has_ended != self.seen.lock().ended_ns.is_some();
        if has_changed {
            // First, or a sink would take the start of the last line for all of it.
            self.look();
        }
        let mut seen = self.seen.lock();
        seen.ended_ns = has_ended.then(|| last.map_or(0, |event| event.time_ns));
        let is_new = (self.kind == Kind::Events && seen.events.note(&state.events)) || has_changed;
        seen.version += u64::from(is_new);
        is_new
    }

    pub(crate) fn look(&self) {
        let correction_ns = (self.machine.clock_correction)();
        let mut seen = self.seen.lock();
        if self.kind != Kind::Events && seen.files.look(self, correction_ns).unwrap_or(false) {
            seen.version += 1;
        }
    }
}
