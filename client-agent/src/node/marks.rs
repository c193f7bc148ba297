//! The marks that tell this agent from a copy of its data directory. See `docs/internals/node-identity.md`.

#![expect(clippy::disallowed_methods, reason = "no task reaches the state directory")]

use std::os::unix::fs::MetadataExt;
use std::path::Path;

use model::node::holder::{Claim, MARKS_MAX};
use serde::{Deserialize, Serialize};
use supervisor::process::{boot_id, container_life};
use uuid::Uuid;
use workdir::{Loaded, StateFile};

pub(super) const FILE: &str = "marks.json";
/// The marks that stay after an admission. Servers that have lost the end of their log still know one of them.
const ADMITTED_MAX: usize = 16;

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Stored {
    marks: Vec<Uuid>,
    refused: Uuid,
    /// Where the last admitted agent ran.
    home: Home,
}

#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Home {
    boot: String,
    /// The device and the inode of the state directory.
    directory: (u64, u64),
}

pub(crate) struct Marks {
    file: StateFile,
    run: Uuid,
    here: Home,
    stored: Stored,
}

pub(super) fn file(state_dir: &Path) -> StateFile {
    StateFile::new(state_dir, FILE).tracked()
}

impl Marks {
    /// Adds this run's mark before any server hears of it, so that no crash leaves the servers with a mark that the disk
    /// lacks. On a full disk, the last mark stays in force.
    pub(crate) fn renew(state_dir: &Path) -> Marks {
        let (file, run) = (file(state_dir), runtime::Mint::random().uuid());
        let here = Home {
            boot: format!("{} {}", boot_id().unwrap_or_default(), container_life().unwrap_or_default()),
            directory: state_dir.metadata().map(|found| (found.dev(), found.ino())).unwrap_or_default(),
        };
        let stored = match file.load::<Stored>() {
            Loaded::Found(stored) => stored,
            Loaded::Missing => Stored::default(),
            Loaded::Unreadable(damage) => {
                file.note_damage(&damage);
                // The directory counts as moved, because the tasks that it names may be another agent's.
                Stored { home: Home { boot: here.boot.clone(), directory: (0, 0) }, ..Stored::default() }
            }
        };
        let mut marks = Marks { file, run, here, stored: stored.clone() };
        // The servers have the last admitted mark, or one of the newest if the agent has ended before its welcome.
        while marks.stored.marks.len() >= MARKS_MAX {
            marks.stored.marks.remove(MARKS_MAX / 2);
        }
        marks.stored.marks.push(run);
        if !marks.save() {
            marks.stored = stored;
        }
        marks
    }

    /// True if the directory was copied or moved while the machine ran. Its tasks may then be another agent's.
    pub(crate) fn has_moved(&self) -> bool {
        self.stored.home.boot == self.here.boot && self.stored.home != self.here
    }

    pub(crate) fn claim(&self) -> Claim {
        let Stored { marks, refused, home } = self.stored.clone();
        Claim { run: self.run, marks, refused, is_restart: home == self.here }
    }

    pub(crate) fn admitted(&mut self) {
        let marks = self.stored.marks[self.stored.marks.len().saturating_sub(ADMITTED_MAX)..].to_vec();
        let stored = Stored { marks, refused: Uuid::nil(), home: self.here.clone() };
        if std::mem::replace(&mut self.stored, stored) != self.stored {
            self.save();
        }
    }

    pub(crate) fn is_refused(&self) -> bool {
        !self.stored.refused.is_nil()
    }

    pub(crate) fn refused(&mut self) {
        if !self.is_refused() {
            self.stored.refused = self.run;
            self.save();
        }
    }

    fn save(&self) -> bool {
        let warn = |error: &std::io::Error| {
            tracing::warn!(path = %self.file.path().display(), %error, "cannot store the agent's mark");
        };
        self.file.store(&self.stored).inspect_err(warn).is_ok()
    }
}

#[cfg(test)]
mod tests {
    use model::Node;
    use model::node::holder::ClaimVerdict;

    use super::*;

    #[test]
    fn no_number_of_crashes_before_the_welcome_locks_a_node_out() {
        let dir = tempfile::tempdir().unwrap();
        let held_by = |marks: &Marks| Node {
            holder: Some(Box::new(marks.claim().as_holder(None, ""))),
            ..Node::default()
        };
        let mut first = Marks::renew(dir.path());
        first.admitted();
        first.stored.marks.extend((0..MARKS_MAX).map(|_| runtime::Mint::random().uuid()));
        first.save();
        first.stored.marks.truncate(1);
        let unwelcomed = Marks::renew(dir.path());
        let claim = Marks::renew(dir.path()).claim();
        assert!(claim.is_restart && claim.marks.len() == MARKS_MAX);
        for known in [&first, &unwelcomed] {
            assert_eq!(claim.verdict(Some(&held_by(known))), ClaimVerdict::Successor);
        }
        assert_eq!(first.claim().verdict(Some(&held_by(&unwelcomed))), ClaimVerdict::Copy);
    }

    #[test]
    fn a_node_that_has_lost_its_marks_is_told_to_remove_nothing() {
        let dir = tempfile::tempdir().unwrap();
        let holder = Marks::renew(dir.path()).claim().as_holder(None, "10.0.0.1");
        let node = Node { holder: Some(Box::new(holder)), ..Node::default() };
        std::fs::remove_file(dir.path().join("marks.json")).unwrap();
        assert_eq!(Marks::renew(dir.path()).claim().verdict(Some(&node)), ClaimVerdict::Copy);
        assert!(node.copy_advice("10.0.0.1").contains("marks.json is damaged or lost: remove nothing"));
        assert!(!node.copy_advice("10.0.0.2").contains("marks.json"));
    }

    #[test]
    fn a_copy_stays_refused_by_servers_that_have_forgotten_it() {
        let dir = tempfile::tempdir().unwrap();
        Marks::renew(dir.path()).refused();
        assert_eq!(Marks::renew(dir.path()).claim().verdict(Some(&Node::default())), ClaimVerdict::Copy);
    }
}
