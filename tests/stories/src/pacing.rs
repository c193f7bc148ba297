//! The steps for dependencies, queues, forced runs, rolling restarts, rebalancing, autoscaling and backups.

use std::collections::BTreeMap;

use model::Job;
use scheduler::rebalance::Move;
use state::{Command, Operation, State};

use crate::world::World;

/// What the jobs read from outside of the cluster, by job.
#[derive(Default)]
pub(crate) struct Outside {
    pub(crate) secrets: BTreeMap<String, Secret>,
    /// The count that a job's metric asks for. Without an entry, the metric is missing.
    pub(crate) loads: BTreeMap<String, i64>,
    changes: u64,
}

/// The value in a job's template.
#[derive(Clone, Copy, Default)]
pub(crate) struct Secret {
    /// Rises with each change.
    pub(crate) number: u64,
    /// A task that starts with it fails its check.
    pub(crate) is_wrong: bool,
}

impl World {
    /// `secret JOB 1` writes a wrong value, and `load JOB 0` takes the metric away.
    pub(crate) fn change_paced(&mut self, verb: &str, job: &Job, number: i64) {
        self.outside.changes += 1;
        let id = job.id.clone();
        match verb {
            "force" => self.register(Job {
                stop: false,
                origin: None,
                forced_ns: self.outside.changes as i64,
                ..job.clone()
            }),
            "dispatch" if job.awaits_dispatch() && !job.stop => {
                let child = job.child(format!("{id}/dispatch-{:03}", self.outside.changes));
                self.register(Job { dispatched: true, ..child });
            }
            "secret" => {
                self.outside
                    .secrets
                    .insert(id, Secret { number: self.outside.changes, is_wrong: number == 1 });
            }
            "load" if number > 0 => drop(self.outside.loads.insert(id, number)),
            "load" => drop(self.outside.loads.remove(&id)),
            _ => {}
        }
    }

    /// Returns whether there was anything to move.
    pub(crate) fn rebalance(&mut self) -> bool {
        let plan = scheduler::rebalance::plan(&self.state, |_| true);
        let moves: Vec<_> = plan.moves.iter().map(Move::asked).collect();
        if moves.is_empty() {
            return false;
        }
        self.checker.asked_to_move(moves.iter().map(|(id, _)| *id));
        self.apply(Command::Operate { operation: Operation::AskMoves { moves } });
        true
    }

    /// Goes on with a state that was read back from its rows, as a server does that has loaded a backup.
    pub(crate) fn go_on_from_backup(&mut self) {
        let loaded = State::from_rows(self.state.rows()).map_err(|error| error.to_string());
        match loaded.and_then(|loaded| loaded.check().map(|()| loaded)) {
            Ok(loaded) if loaded.rows().eq(self.state.rows()) => self.state = loaded,
            other => {
                self.checker.broken("BackupsRestore", "a backup differs", other.err().unwrap_or_default())
            }
        }
        self.elect();
    }

    /// Makes wrong secrets right, and takes the metrics away so that the counts stay.
    pub(crate) fn calm_outside(&mut self) {
        self.outside.loads.clear();
        for secret in self.outside.secrets.values_mut().filter(|secret| secret.is_wrong) {
            self.outside.changes += 1;
            *secret = Secret { number: self.outside.changes, is_wrong: false };
        }
    }
}
