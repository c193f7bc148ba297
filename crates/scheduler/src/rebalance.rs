//! Plans the moves of `operator rebalance`. See `docs/internals/pacing.md`.

mod board;
mod group;
mod living;
mod site;

use std::sync::Arc;

use model::alloc::AskedMove;
use model::job::{Data, Store};
use model::{AllocId, Allocation, DeploymentStatus, Job, JobType, NodeId, TaskGroup};
use state::State;

use board::Board;
use group::GroupBalance;
use living::Living;

#[derive(Debug, Clone)]
pub struct Move {
    pub alloc: Arc<Allocation>,
    pub to: NodeId,
    /// What the move mends or betters, in a few words.
    pub reason: String,
}

impl Move {
    /// The move as `Operation::AskMoves` takes it.
    pub fn asked(&self) -> (AllocId, AskedMove) {
        (
            self.alloc.id,
            AskedMove { to: self.to, job_version: self.alloc.job_version, ..AskedMove::default() },
        )
    }
}

#[derive(Debug, Default)]
pub struct Rebalancing {
    /// In an order in which each finds room.
    pub moves: Vec<Move>,
    /// One sentence for each group that should change and cannot.
    pub skipped: Vec<String>,
}

/// The moves for the `wanted` services. Once they are made, no single move betters any of those.
pub fn plan(state: &State, wanted: impl Fn(&Job) -> bool) -> Rebalancing {
    let jobs = state.jobs().map(|(_, job, _)| &**job);
    let jobs = jobs.filter(|job| job.kind == JobType::Service && !job.stop && wanted(job));
    let jobs: Vec<_> = jobs.map(|job| (job, Living::of(state, job))).collect();
    let mut board = Board::new(state);
    // A move may leave room for a group that has had its turn.
    loop {
        let (mut moved, mut skipped) = (false, Vec::new());
        let groups = jobs
            .iter()
            .flat_map(|(job, living)| job.task_groups.iter().map(move |group| (*job, group, living)));
        for (job, group, living) in groups {
            let Some(mut balance) = GroupBalance::new(&board, job, group, living) else { continue };
            let subject = || format!("Group \"{}\" of job \"{}\"", group.name, job.id);
            if let Some(obstacle) = obstacle(state, job, group, living) {
                let could = balance.next(&board).is_some();
                skipped.extend(could.then(|| format!("{} stays as it is, because {obstacle}.", subject())));
                continue;
            }
            while let Some(step) = balance.next(&board) {
                balance.make(&mut board, step);
                moved = true;
            }
            let broken = balance.first_broken();
            skipped.extend(
                broken.map(|rule| format!("{} breaks {rule}, and no other node has room.", subject())),
            );
        }
        if !moved {
            return Rebalancing { moves: board.into_moves(), skipped };
        }
    }
}

/// Why the group's allocations may not be moved now.
fn obstacle(state: &State, job: &Job, group: &TaskGroup, living: &Living<'_>) -> Option<&'static str> {
    let key = job.key();
    let deployment = state
        .latest_deployment(&key)
        .filter(|deployment| deployment.is_of(job))
        .map(|deployment| deployment.status);
    let is_short = living.of_group(group).len() < group.count.unsigned_abs() as usize;
    if let Some(obstacle) = group.data().iter().find_map(data_obstacle) {
        return Some(obstacle);
    }
    let surges = group.asks_for_surge() && group.surge_warning().is_none();
    Some(match () {
        () if group.migrate.as_ref().is_some_and(|migrate| migrate.max_parallel == 0) => {
            "its migrate block allows no move"
        }
        () if deployment == Some(DeploymentStatus::Failed) => "its deployment has failed",
        () if deployment.is_some_and(DeploymentStatus::active) || job.hold.is_some() => {
            "it is being deployed"
        }
        () if living.is_changing => "allocations of the job are moving or being updated",
        // The replacements would change what is best, and an empty place uses up `max_parallel`.
        () if is_short => "some of its allocations are missing",
        () if surges && group.count == 1 && crate::explain::quota_against(state, job, group).is_some() => {
            "its quota has no room for the extra allocation of a surge"
        }
        () => return None,
    })
}

/// The planner does not know who else uses a volume, so it also leaves alone those that another node could mount.
fn data_obstacle(data: &Data<'_>) -> Option<&'static str> {
    match data.store {
        Store::HostVolume { request, .. } if request.read_only && !request.per_alloc => None,
        Store::HostVolume { .. } | Store::CsiVolume { .. } => {
            Some("it has a volume that is writable or of a CSI plugin")
        }
        Store::HostPath { .. } | Store::NamedVolume { .. } => {
            Some("it writes to a host path or a Docker volume")
        }
        Store::Disk { .. } => data.stays_behind().then_some("its disk is sticky"),
    }
}
