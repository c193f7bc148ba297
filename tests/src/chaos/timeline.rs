//! The file that says when each fault began and ended, so that a user can lay it beside a client's log.

use std::fs::File;
use std::io::Write;
use std::sync::Arc;

use super::Kind;

/// Without a file, it notes nothing.
#[derive(Clone, Default)]
pub struct Timeline {
    file: Option<Arc<File>>,
    /// The servers' addresses, as the user's command has them.
    servers: Vec<String>,
}

impl Timeline {
    pub fn new(file: Option<File>, servers: Vec<String>) -> Timeline {
        Timeline { file: file.map(Arc::new), servers }
    }

    /// Each line begins with its time in UTC, so that `sort` merges the file with other logs.
    pub(super) fn note(&self, text: &str) {
        let line = format!("{:.3} chaos: {text}\n", jiff::Timestamp::now());
        if let Some(Err(error)) = self.file.as_deref().map(|mut file| file.write_all(line.as_bytes())) {
            eprintln!("cannot write to the timeline: {error}");
        }
    }

    pub(super) fn begins(&self, kind: Kind, leader: usize, follower: usize) {
        let Some(leading) = self.servers.get(leader) else { return };
        self.note(&match kind.victim(leader, follower) {
            Some(victim) if victim == leader => format!("{kind} begins at the leader {leading}"),
            Some(victim) => format!("{kind} begins at {}, while {leading} leads", self.servers[victim]),
            None => format!("{kind} begins, while {leading} leads"),
        });
    }
}
