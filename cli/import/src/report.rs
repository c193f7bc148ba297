//! What an import has done or would do, as it prints it.

use std::fmt;

use super::Name;
use super::decide::Action;
use super::kind::Kind;
use super::record::Entry;
use commands::output::{list, list_with_blanks, visible};

/// The names of the actions, in their order.
const ACTIONS: [&str; 6] = ["New", "Updated", "Unchanged", "Kept", "Refused", "Left out"];

/// What has become of one object.
pub(super) struct Outcome {
    pub(super) action: Action,
    /// What the record is to hold from now on.
    pub(super) entry: Option<Entry>,
    pub(super) notes: Vec<String>,
    /// How a job would move, or why not. A job that is left out without this is not listed.
    pub(super) route: String,
}

impl Outcome {
    pub(super) fn of(action: Action) -> Outcome {
        Outcome { action, entry: None, notes: Vec::new(), route: String::new() }
    }

    pub(super) fn with(mut self, note: impl Into<String>) -> Outcome {
        self.notes.push(note.into());
        self
    }
}

pub(crate) struct Report {
    dry_run: bool,
    /// The number of objects by kind and action.
    counts: [[usize; ACTIONS.len()]; Kind::ALL.len()],
    jobs: Vec<[String; 4]>,
    notes: Vec<String>,
}

impl Report {
    pub(super) fn new(dry_run: bool) -> Report {
        Report { dry_run, counts: Default::default(), jobs: Vec::new(), notes: Vec::new() }
    }

    pub(super) fn add(&mut self, kind: Kind, name: &Name, outcome: Outcome) {
        let Outcome { action, notes, route, .. } = outcome;
        self.counts[kind as usize][action as usize] += 1;
        notes.iter().for_each(|note| self.note(kind, name, note));
        if self.dry_run && kind == Kind::Job && (action != Action::LeftOut || !route.is_empty()) {
            let route = if action == Action::Refused { "it would not run".to_owned() } else { route };
            self.jobs.push([
                name.key.clone(),
                name.namespace.clone(),
                ACTIONS[action as usize].to_lowercase(),
                route,
            ]);
        }
    }

    pub(super) fn note(&mut self, kind: Kind, name: &Name, note: &str) {
        let noun = kind.layout().noun;
        self.warn(&if name.key.is_empty() {
            format!("{noun}: {note}")
        } else {
            format!("{noun} {name}: {note}")
        });
    }

    pub(super) fn warn(&mut self, note: &str) {
        self.notes.push(format!("* {}", visible(note)));
    }

    /// How many objects Drover has not accepted.
    pub(crate) fn refused(&self) -> usize {
        self.counts.iter().map(|counts| counts[Action::Refused as usize]).sum()
    }
}

impl fmt::Display for Report {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rows = vec![Vec::from_iter(["Kind"].iter().chain(&ACTIONS).map(|&head| head.to_owned()))];
        for kind in Kind::ALL.into_iter().filter(|kind| self.counts[*kind as usize] != [0; ACTIONS.len()]) {
            let counts = self.counts[kind as usize].iter().map(usize::to_string);
            rows.push([kind.layout().noun.to_owned()].into_iter().chain(counts).collect());
        }
        write!(f, "{}", list(&rows))?;
        if !self.jobs.is_empty() {
            let head = ["Job", "Namespace", "Import", "Move"].map(str::to_owned);
            write!(f, "\n\n{}", list_with_blanks(&[&[head], self.jobs.as_slice()].concat()))?;
        }
        if !self.notes.is_empty() {
            write!(f, "\n\n{}", self.notes.join("\n"))?;
        }
        if self.dry_run {
            write!(f, "\n\nThis was a dry run. Nothing has changed.")?;
        }
        Ok(())
    }
}
