//! What is known about one stream of a task: where its files end, and when they were that long.

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::sync::Arc;

use model::AllocId;
use parking_lot::Mutex;
use workdir::{AllocDir, Dir};

/// Beyond this every second one goes, so the times of old lines become less exact in a long outage.
const TIMES_MAX: usize = 512;
const EVENTS_MAX: usize = 200;

/// A task whose output is shipped.
pub struct Task {
    pub alloc: AllocId,
    pub name: String,
    pub root: AllocDir,
    pub namespace: String,
    pub job: String,
    pub group: String,
    pub node: String,
    pub node_id: String,
    pub meta: BTreeMap<String, String>,
    /// The size at which a new file begins, in bytes.
    pub file_bytes: u64,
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

/// The number of a file, and an offset in it.
pub(crate) type Place = (u64, u64);

pub(crate) struct Stream {
    pub(crate) task: Arc<Task>,
    pub(crate) kind: Kind,
    /// Its name in a sink's file.
    pub(crate) key: String,
    pub(crate) seen: Mutex<Seen>,
}

#[derive(Default)]
pub(crate) struct Seen {
    /// The size of each file, by its number.
    pub(crate) files: BTreeMap<u64, u64>,
    /// All before a place was written by that time, in nanoseconds since 1970.
    pub(crate) times: BTreeMap<Place, i64>,
    pub(crate) events: VecDeque<(i64, String)>,
    /// No process writes, so a last line without its end is whole.
    pub(crate) has_ended: bool,
    /// Rises with each change.
    pub(crate) version: u64,
}

impl Stream {
    pub(crate) fn new(task: Arc<Task>, kind: Kind) -> Stream {
        Stream {
            key: format!("{}/{}.{}", task.alloc, task.name, kind.name()),
            task,
            kind,
            seen: Mutex::default(),
        }
    }

    pub(crate) fn dir(&self) -> io::Result<Dir> {
        self.task.root.open_fixed("alloc")?.dir("logs")
    }

    pub(crate) fn file_name(&self, number: impl std::fmt::Display) -> String {
        format!("{}.{}.{number}", self.task.name, self.kind.name())
    }

    /// Returns whether anything is new. Each event has its time, its kind and its message.
    pub(crate) fn note(&self, is_running: bool, events: &[(i64, &str, &str)]) -> bool {
        let mut seen = self.seen.lock();
        let (newest, before) = (seen.events.back().map_or(0, |(time, _)| *time), seen.version);
        seen.version += u64::from(std::mem::replace(&mut seen.has_ended, !is_running) == is_running);
        for (time, kind, message) in
            events.iter().filter(|(time, ..)| self.kind == Kind::Events && *time > newest)
        {
            seen.events.push_back((*time, format!("{kind}: {message:.2000}")));
            seen.version += 1;
        }
        let excess = seen.events.len().saturating_sub(EVENTS_MAX);
        seen.events.drain(..excess);
        seen.version != before
    }

    pub(crate) fn look(&self, correction_ns: i64) {
        let Some(Ok(dir)) = (self.kind != Kind::Events).then(|| self.dir()) else { return };
        let (mut seen, mut files, start) = (self.seen.lock(), BTreeMap::new(), self.file_name(""));
        let Ok(names) = dir.names() else { return };
        for number in
            names.filter_map(|name| name.to_str()?.strip_prefix(&start)?.parse::<u32>().ok()).map(u64::from)
        {
            let Some(found) =
                dir.entry(self.file_name(number)).ok().filter(|found| found.metadata().is_file())
            else {
                continue;
            };
            let file = found.metadata();
            if seen.files.get(&number).is_some_and(|known| *known > file.len()) {
                seen.times.retain(|place, _| place.0 != number);
            }
            let time =
                file.mtime().saturating_mul(1_000_000_000).saturating_add(file.mtime_nsec() + correction_ns);
            seen.times.insert((number, file.len()), time);
            files.insert(number, file.len());
        }
        seen.version += u64::from(files != seen.files);
        if seen.times.len() > TIMES_MAX + 2 * files.len() {
            let mut turns = [false, true].into_iter().cycle();
            seen.times.retain(|place, _| turns.next() == Some(true) || files.get(&place.0) == Some(&place.1));
        }
        seen.files = files;
    }
}
