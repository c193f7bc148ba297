//! What batches and compactions write, and what a start reads from it.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::id::JobKey;
use sled::IVec;
use state::{Command, Envelope, State};
use tempfile::TempDir;

use super::fixture::{Applied, open, register, register_large};
use crate::{Loaded, writer};

struct Server {
    tables: Loaded<Applied>,
    state: State,
    root: TempDir,
}

impl Server {
    fn new() -> Server {
        let root = tempfile::tempdir().unwrap();
        Server { tables: open(root.path(), eventually::TIMEOUT).unwrap().0, state: State::new(), root }
    }

    fn write(&mut self, commands: impl Iterator<Item = Envelope>) {
        let dirty = commands.flat_map(|command| self.state.apply(command).dirty).collect();
        let applied = Applied { index: self.state.index() };
        self.tables.write(&Arc::new(self.state.clone()), applied, &dirty).unwrap();
    }

    /// Fails unless the tables hold the state.
    fn restart(self) -> Server {
        drop(self.tables);
        let (mut tables, _) = open(self.root.path(), eventually::TIMEOUT).unwrap();
        assert!(tables.found.take().unwrap().1.rows().eq(self.state.rows()));
        Server { tables, ..self }
    }

    fn values(&self) -> BTreeSet<(IVec, IVec)> {
        self.tables.database.iter().map(Result::unwrap).collect()
    }
}

fn purge(number: u64) -> Envelope {
    let job = JobKey::new("default", &format!("job-{number}"));
    let command = Command::DeregisterJob { job, purge: true, eval: Box::default(), origin: None };
    Envelope { trace: String::new(), now_ns: 1, command }
}

#[test]
fn changes_of_scattered_rows_share_a_value() {
    let mut server = Server::new();
    server.write((0..800).map(|number| register(&format!("job-{number}"), "", number)));
    let before = server.values();
    server.write((0..800).step_by(20).map(purge));
    assert_eq!(server.values().difference(&before).count(), 3, "a pack, the position and the checksum");
    server.restart();
}

#[test]
fn outdated_rows_are_dropped_however_often_the_server_starts() {
    let mut server = Server::new();
    for round in 0..10 {
        let numbers = round * 5..(round + 1) * 5;
        server.write(numbers.clone().map(register_large));
        server.write(numbers.map(purge));
        server = server.restart();
        let bytes: usize = server.values().iter().map(|(_, value)| value.len()).sum();
        assert!(bytes < 1_200_000, "{bytes} bytes in round {round}");
    }
}

#[test]
fn a_compaction_may_end_after_any_of_its_batches() {
    for batches in 0.. {
        let mut server = Server::new();
        server.write((0..4).map(register_large));
        server.write((0..2).map(purge));
        let mut asked = 0;
        let Loaded { database, known, .. } = &mut server.tables;
        writer::compact(database, known, &server.state, 0, || {
            asked += 1;
            asked > batches
        })
        .unwrap();
        server = server.restart();
        if asked <= batches {
            assert!(batches > 6 && server.tables.known.packs.outdated_bytes == 0);
            return;
        }
        server.write((2..3).map(purge));
        server.restart();
    }
}
