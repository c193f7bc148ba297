//! In which of its directories an allocation has files. See `docs/internals/data.md`.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::Allocation;
use crate::job::Directory;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, Default)]
#[serde(default)]
pub struct Files {
    /// Where its member had files when it was placed. Its node starts no task while one of these is empty.
    pub expected: BTreeSet<Directory>,
    /// Where its member had none then. It is placed again if a predecessor that it awaits ends with files there.
    pub assumed_empty: BTreeSet<Directory>,
    /// Where its node has found files. `None` until a task has run.
    pub found: Option<BTreeSet<Directory>>,
    /// An operator has let its member go on without these.
    pub given_up: BTreeSet<Directory>,
}

impl Allocation {
    /// True if it has files in the directory or is to get them, and no operator has given them up.
    pub fn has_files_in(&self, directory: &Directory) -> bool {
        let has_files = |files: &Files| files.found.as_ref().unwrap_or(&files.expected).contains(directory);
        self.files.as_deref().is_some_and(has_files) && !self.has_given_up(directory)
    }

    /// See [`Files::given_up`].
    pub fn has_given_up(&self, directory: &Directory) -> bool {
        self.files.as_ref().is_some_and(|files| files.given_up.contains(directory))
    }

    /// True if it, and no longer a predecessor, stands for its member's files. One that has only failed to start knows
    /// nothing of those, unless it was told to expect them.
    pub fn answers_for_files(&self) -> bool {
        let expects = self.files.as_ref().is_some_and(|files| !files.expected.is_empty());
        self.found_files().is_some() || self.has_begun() && (expects || self.may_have_run())
    }

    /// True if it may begin only with the files of a predecessor.
    pub fn expects_files_in(&self, directory: &Directory) -> bool {
        self.files.as_ref().is_some_and(|files| files.expected.contains(directory))
    }

    /// See [`Files::found`].
    pub fn found_files(&self) -> Option<&BTreeSet<Directory>> {
        self.files.as_ref()?.found.as_ref()
    }

    /// The directories that its node watches for files. A system job has none, because it never moves.
    pub fn written_directories(&self) -> impl Iterator<Item = Directory> {
        let group = self.group().filter(|_| !self.job.kind.runs_on_every_node());
        group.into_iter().flat_map(|group| group.written_directories(self.index().unwrap_or(0)))
    }

    /// Those that its own version does not call caches.
    pub fn kept_directories(&self) -> impl Iterator<Item = Directory> {
        let group = self.group().filter(|_| !self.job.kind.runs_on_every_node());
        group.into_iter().flat_map(|group| group.kept_directories(self.index().unwrap_or(0)))
    }

    /// Most allocations have no such directory, and store nothing.
    pub fn change_files(&mut self, change: impl FnOnce(&mut Files)) {
        let mut files = self.files.take().unwrap_or_default();
        change(&mut files);
        self.files = (*files != Files::default()).then_some(files);
    }
}
