//! One event in the history of a task.
//!
//! Almost every task reports the same few events, and they differ only in their times. So an event is a time and a
//! pointer, and decoding points equal events at one copy. Otherwise they would take a quarter of a server's memory.

use std::borrow::Cow;
use std::cell::RefCell;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{ByName, EventKind};

/// How many different events a thread remembers.
const REMEMBERED: usize = 256;
/// Longer messages are errors, which seldom repeat. Remembering them would keep their memory.
const SHARED_MESSAGE_BYTES_MAX: usize = 256;
/// For how long a kill for lack of memory needs attention.
const OOM_HOUR_NS: u64 = 3_600_000_000_000;

thread_local! {
    /// The events that this thread decoded last, each in the slot that its hash names.
    static RECENT: RefCell<Vec<Option<Arc<EventFacts>>>> = RefCell::new(vec![None; REMEMBERED]);
}

/// Something that happened to a task. It dereferences to its [`EventFacts`]; changing those copies them first.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TaskEvent {
    /// Nanoseconds since 1970.
    pub time_ns: i64,
    facts: Arc<EventFacts>,
}

/// All of a [`TaskEvent`] but its time.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct EventFacts {
    pub kind: EventKind,
    /// Empty if the type needs no explanation.
    pub message: String,
    /// The text that the CLI shows.
    pub display_message: String,
    /// Additional data, such as `exit_code`.
    pub details: ByName<String>,
    /// This event made the task fail.
    pub fails_task: bool,
    /// Exit code, for `Terminated`.
    pub exit_code: i64,
    /// Signal, for `Terminated`.
    pub signal: i64,
}

impl TaskEvent {
    /// The detail that the event of an exit has if some of the task's output has not reached its log files.
    pub const OUTPUT_LOST: &str = "output_lost";
    /// The detail of the event which says that a task waits for its predecessor's disk.
    pub const AWAITS_DISK: &str = "awaits_disk";
    /// The detail that lists, one to a line, the volumes of its image in which a task has files.
    pub const UNKEPT_PATHS: &str = "unkept_paths";
    /// The detail with the [`crate::ErrorCode`] of an event on which the servers act.
    pub const ERROR_CODE: &str = "error_code";
    /// The detail that is `true` in the event of an exit if the kernel has killed for lack of memory.
    pub const OOM_KILLED: &str = "oom_killed";
    /// The detail that counts such kills since the task's last start, in the event of one that has not ended it.
    pub const OOM_KILLS: &str = "oom_kills";
    /// How the reason of a restart by `alloc restart` or `job restart` begins.
    pub const BY_USER: &str = "User requested";
    /// How the text of an event about the missing data of templates begins.
    pub const MISSING: &str = "Missing: ";

    /// An event with the text that the CLI shows.
    pub fn new(kind: EventKind, time_ns: i64, display_message: String) -> Self {
        let facts = EventFacts { kind, display_message, ..EventFacts::default() };
        TaskEvent { time_ns, facts: Arc::new(facts) }
    }

    /// True if a kill for lack of memory at this event's time still counts at this time, ns since 1970.
    pub fn is_within_oom_hour(&self, now_ns: i64) -> bool {
        now_ns.abs_diff(self.time_ns) < OOM_HOUR_NS
    }
}

impl Deref for TaskEvent {
    type Target = EventFacts;

    fn deref(&self) -> &EventFacts {
        &self.facts
    }
}

impl DerefMut for TaskEvent {
    fn deref_mut(&mut self) -> &mut EventFacts {
        Arc::make_mut(&mut self.facts)
    }
}

/// The encoded form: one flat record with borrowed texts.
#[derive(Serialize, Deserialize, Default)]
#[serde(rename = "TaskEvent", default)]
struct Stored<'a> {
    #[serde(borrow)]
    kind: Cow<'a, str>,
    time_ns: i64,
    #[serde(borrow)]
    message: Cow<'a, str>,
    #[serde(borrow)]
    display_message: Cow<'a, str>,
    details: ByName<String>,
    fails_task: bool,
    exit_code: i64,
    signal: i64,
}

impl Stored<'_> {
    fn has(&self, facts: &EventFacts) -> bool {
        let EventFacts { kind, message, display_message, details, fails_task, exit_code, signal } = facts;
        self.kind == kind.as_str()
            && [&self.message, &self.display_message] == [message, display_message]
            && (&self.details, &self.fails_task, &self.exit_code, &self.signal)
                == (details, fails_task, exit_code, signal)
    }

    fn into_facts(self) -> Arc<EventFacts> {
        let Stored { kind, time_ns: _, message, display_message, details, fails_task, exit_code, signal } =
            self;
        let kind = EventKind::from(&*kind);
        let [message, display_message] = [message, display_message].map(Cow::into_owned);
        Arc::new(EventFacts { kind, message, display_message, details, fails_task, exit_code, signal })
    }
}

impl Serialize for TaskEvent {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let EventFacts { fails_task, exit_code, signal, .. } = *self.facts;
        let [kind, message, display_message] =
            [self.kind.as_str(), self.message.as_str(), self.display_message.as_str()].map(Cow::from);
        let (time_ns, details) = (self.time_ns, self.details.clone());
        Stored { kind, time_ns, message, display_message, details, fails_task, exit_code, signal }
            .serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for TaskEvent {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Stored::deserialize(deserializer)
            .map(|stored| TaskEvent { time_ns: stored.time_ns, facts: shared(stored) })
    }
}

/// The remembered copy of the event's facts, or else a new one that is remembered from now on.
fn shared(event: Stored<'_>) -> Arc<EventFacts> {
    if event.display_message.len() > SHARED_MESSAGE_BYTES_MAX {
        return event.into_facts();
    }
    let mut hasher = DefaultHasher::new();
    (&event.kind, &event.display_message).hash(&mut hasher);
    RECENT.with_borrow_mut(|recent| match &mut recent[hasher.finish() as usize % REMEMBERED] {
        Some(known) if event.has(known) => Arc::clone(known),
        slot => Arc::clone(slot.insert(event.into_facts())),
    })
}
