//! Finds for each member of a group which movers have taken it, from the allocations that exist.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::sync::Arc;

use model::alloc::{Leaving, alloc_name};
use model::injected_faults::{self, Bug};
use model::job::MigrateStrategy;
use model::{Allocation, ClientStatus, Job, JobType, TaskGroup};
use sorting::Inserted;
use state::State;

use super::move_health::health_for_move;
use super::{Mover, serves};
use crate::places::{Course, Place, Role, Wait};

/// What a member means to one mover.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Claim {
    /// The mover has taken it out of service, and waits for it to be healthy again.
    UnderWay,
    /// The mover waits for it too, but the group lacks nothing meanwhile, as in a surge.
    Beside,
    /// The mover has left it unable to serve.
    Broken,
    /// Something else has unsettled it, such as a crash. A move stops nothing that serves before it has settled.
    Unsettled,
}

impl Claim {
    /// True if it uses one of the mover's `max_parallel` even against allocations that do not serve.
    pub(super) fn holds_a_turn(self) -> bool {
        matches!(self, Claim::UnderWay | Claim::Beside)
    }

    /// True if it uses room in the budget that all movers share.
    pub(super) fn takes_room(self) -> bool {
        matches!(self, Claim::UnderWay | Claim::Broken)
    }
}

/// A place of a group, or an allocation that runs beside one.
pub(super) struct Member<'a> {
    pub(super) index: u64,
    /// The allocation that stands for it, or did last.
    pub(super) alloc: Option<&'a Allocation>,
    /// False for a canary and the like, which the group does not rely on.
    pub(super) is_counted: bool,
    /// An operator has said that no stop has to wait for it.
    pub(super) is_excused: bool,
    /// It is about to get a new allocation.
    pub(super) is_replaced: bool,
    /// The allocation that runs on for it during a surge.
    pub(super) surging: Option<&'a Allocation>,
    claims: [Option<Claim>; 3],
    /// Most decisions need this of few members, and it reads their checks.
    serves: OnceCell<bool>,
}

impl Member<'_> {
    pub(super) fn claim(&self, mover: Mover) -> Option<Claim> {
        self.claims[mover as usize]
    }

    /// False too if it has been told to stop or to restart, and has not done so yet.
    pub(super) fn serves(&self, state: &State) -> bool {
        let stays_up =
            |alloc: &Allocation| stays(alloc) && !alloc.restart().has_turn() && serves(state, alloc);
        let own = self.alloc.filter(|_| !self.is_replaced);
        *self.serves.get_or_init(|| own.into_iter().chain(self.surging).any(stays_up))
    }
}

/// A group with its allocations at one moment.
#[derive(Clone, Copy)]
pub(crate) struct Roll<'r, 'a> {
    pub(crate) state: &'a State,
    pub(crate) job: &'a Job,
    pub(crate) group: &'a TaskGroup,
    /// In the order of their ids.
    pub(crate) allocs: &'r [&'a Arc<Allocation>],
    /// Nanoseconds since 1970.
    pub(crate) now_ns: i64,
    /// False for a reader, who does not know which places will find a node.
    pub(crate) is_evaluated: bool,
}

/// What is the same for all members of a group.
struct Reading<'r, 'a> {
    roll: Roll<'r, 'a>,
    migrate: MigrateStrategy,
    /// By their names.
    surging: BTreeMap<&'a str, &'a Allocation>,
    /// The healthy allocations that a drain that still goes on has moved: the latest create index for each name.
    drained: OnceCell<BTreeMap<&'a str, u64>>,
    is_updating: bool,
    advances: bool,
    lacks_room: bool,
}

impl<'a> Roll<'_, 'a> {
    /// `is_updating` says that unproven places are those of an update, and not ordinary replacements.
    pub(super) fn members<'p>(
        self,
        places: impl Iterator<Item = &'p Place>,
        is_updating: bool,
    ) -> Vec<Member<'a>> {
        let Roll { state, job, group, allocs, .. } = self;
        let paced =
            || allocs.iter().map(|alloc| &***alloc).filter(|alloc| alloc.pacing.is_some() && stays(alloc));
        let reading = Reading {
            roll: self,
            migrate: group.migrate.clone().unwrap_or_else(MigrateStrategy::default_service),
            surging: paced()
                .filter(|alloc| alloc.surges())
                .map(|alloc| (alloc.name.as_str(), alloc))
                .inserted(),
            drained: OnceCell::new(),
            is_updating,
            advances: state.gate(job, group, state.open_deployment(job)).advances(),
            lacks_room: !self.is_evaluated && state.has_unplaced(job, &group.name),
        };
        let mut members = Vec::from_iter(places.map(|place| reading.member(place)));
        let in_turn = paced()
            .filter(|alloc| alloc.restart().has_turn() && alloc.client_status != ClientStatus::Unknown);
        let mut placeless: BTreeMap<_, _> = in_turn.map(|alloc| (alloc.id, alloc)).inserted();
        for alloc in members.iter().filter_map(|member| member.alloc) {
            placeless.remove(&alloc.id);
        }
        members.extend(placeless.into_values().map(|alloc| Member {
            index: alloc.index().unwrap_or(0),
            alloc: Some(alloc),
            is_counted: false,
            is_excused: false,
            is_replaced: false,
            surging: None,
            claims: [None, None, Some(Claim::Beside)],
            serves: OnceCell::new(),
        }));
        members
    }
}

impl<'a> Reading<'_, 'a> {
    fn member(&self, place: &Place) -> Member<'a> {
        let Roll { state, job, group, allocs, now_ns, .. } = self.roll;
        let alloc =
            allocs.binary_search_by_key(&place.alloc_id, |alloc| alloc.id).ok().map(|at| &**allocs[at]);
        let lacks_room = place.lacks_room || self.lacks_room && place.request().is_some();
        let is_gated = matches!(place.course, Course::Waits { why: Wait::Gate, .. });
        let mut member = Member {
            index: place.index,
            alloc,
            is_counted: place.role != Role::Canary && !is_gated,
            is_excused: is_excused(state, job, group, place, now_ns),
            is_replaced: place.request().is_some() && !lacks_room && !alloc.is_some_and(Allocation::surges),
            surging: alloc.and_then(|alloc| self.surging_for(alloc)),
            claims: [None; 3],
            serves: OnceCell::new(),
        };
        let is_of_update = self.is_updating && place.is_unproven && !lacks_room;
        let is_movable = job.kind == JobType::Service && place.role != Role::Canary;
        member.claims = [
            is_of_update.then(|| self.claim_of_update(&member)),
            is_movable.then(|| self.claim_of_move(&member, lacks_room)).flatten(),
            alloc
                .filter(|alloc| alloc.pacing.is_some())
                .and_then(|alloc| self.claim_of_restart(&member, alloc)),
        ];
        member
    }

    /// After a lower count, a replacement can have another name than the allocation that it relieves.
    fn surging_for(&self, alloc: &Allocation) -> Option<&'a Allocation> {
        if self.surging.is_empty() {
            return None;
        }
        let relieved = || {
            let previous = self.roll.state.alloc(alloc.previous_allocation)?;
            self.surging.get(previous.name.as_str()).filter(|surging| surging.id == previous.id)
        };
        self.surging.get(alloc.name.as_str()).or_else(relieved).copied()
    }

    fn claim_of_update(&self, member: &Member<'a>) -> Claim {
        let state = self.roll.state;
        // The loss of a node is not the update's doing.
        let is_spared = |alloc: &Allocation| {
            !member.is_replaced && is_away(alloc) || member.serves(state) && self.health(alloc).is_some()
        };
        if !member.is_counted || member.alloc.is_some_and(is_spared) {
            Claim::Beside
        } else {
            Claim::UnderWay
        }
    }

    fn claim_of_move(&self, member: &Member<'a>, lacks_room: bool) -> Option<Claim> {
        let state = self.roll.state;
        // A place that never had an allocation counts only while the version may fill it, or a drain could wait for ever.
        let Some(alloc) = member.alloc else { return self.advances.then_some(Claim::Unsettled) };
        if member.surging.is_some() {
            return Some(Claim::Beside);
        }
        let health =
            (stays(alloc) && alloc.client_status == ClientStatus::Running).then(|| self.health(alloc));
        match health.flatten() {
            Some(true) if injected_faults::is_active(Bug::DrainIgnoresChecks) => None,
            Some(true) => (self.succeeds_healthy(alloc) && !member.serves(state)).then_some(Claim::Broken),
            // No waiting would mend one that was unhealthy before the drain.
            Some(false) if !self.succeeds_healthy(alloc) => None,
            Some(false) => Some(if member.serves(state) { Claim::Unsettled } else { Claim::Broken }),
            None if lacks_room || is_away(alloc) || alloc.is_held() => Some(Claim::Unsettled),
            None if is_moved(alloc) => Some(Claim::UnderWay),
            None if alloc.terminal() || alloc.verdict().is_some() => {
                Some(if self.succeeds_healthy(alloc) { Claim::Broken } else { Claim::Unsettled })
            }
            None if state.alloc(alloc.previous_allocation).is_some_and(|before| is_moved(before))
                || self.succeeds_healthy(alloc) =>
            {
                Some(Claim::UnderWay)
            }
            None => Some(Claim::Unsettled),
        }
    }

    fn claim_of_restart(&self, member: &Member<'a>, alloc: &Allocation) -> Option<Claim> {
        let restart = alloc.restart();
        if restart.has_turn() && !alloc.terminal() {
            let lacks_nothing = !member.is_counted || is_away(alloc);
            return Some(if lacks_nothing { Claim::Beside } else { Claim::UnderWay });
        }
        let Roll { state, job, .. } = self.roll;
        // No other node can take a system job's place, so its group would wait for as long as this node is away.
        let is_stranded = || {
            job.kind == JobType::System && state.node(alloc.node_id).is_none_or(|node| node.is_unreachable())
        };
        let went_wrong = restart.suspect || alloc.left_bad_turn();
        (went_wrong && member.is_counted && !member.serves(state) && !is_stranded()).then_some(Claim::Broken)
    }

    fn health(&self, alloc: &Allocation) -> Option<bool> {
        health_for_move(self.roll.state, alloc, &self.migrate, self.roll.now_ns)
    }

    /// True if the group relies on this allocation because a drain that still goes on has moved a healthy one.
    fn succeeds_healthy(&self, alloc: &Allocation) -> bool {
        replaces_healthy(self.roll.state, alloc) || self.outlasts_healthy(alloc)
    }

    /// True if a drain that still goes on moves the healthy stand-in that this allocation has found when its node came back.
    fn outlasts_healthy(&self, alloc: &Allocation) -> bool {
        !alloc.status_changes.is_empty()
            && self.drained().get(alloc.name.as_str()).is_some_and(|created| *created > alloc.create_index)
    }

    fn drained(&self) -> &BTreeMap<&'a str, u64> {
        let Roll { state, allocs, .. } = self.roll;
        self.drained.get_or_init(|| {
            let mut drained = BTreeMap::new();
            for alloc in allocs {
                if alloc.verdict() == Some(true) && alloc.is_moving() && state.is_on_draining_node(alloc) {
                    let latest = drained.entry(alloc.name.as_str()).or_default();
                    *latest = alloc.create_index.max(*latest);
                }
            }
            drained
        })
    }
}

/// True if an operator has let the job's stops go on without this place, and it has not served since.
pub(crate) fn is_excused(state: &State, job: &Job, group: &TaskGroup, place: &Place, now_ns: i64) -> bool {
    let Some(excused) = job.excused.as_ref().filter(|excused| now_ns < excused.until_ns) else {
        return false;
    };
    let last = state.alloc(place.alloc_id).map(|alloc| &**alloc);
    let is_later = |index: u64| index > excused.seen_index;
    // The servers keep no history of a check, so any change of one that they knew counts.
    let has_served = |alloc: &Allocation| {
        alloc
            .deployment_status
            .is_some_and(|status| status.healthy == Some(true) && is_later(status.modify_index))
            || !is_later(alloc.create_index)
                && state.services_of_alloc(alloc.id).any(|own| is_later(own.changed_index()))
    };
    let before = |alloc: &&Allocation| {
        state.alloc(alloc.previous_allocation).filter(|_| is_later(alloc.create_index)).map(|own| &**own)
    };
    excused.names.contains(&name_of(job, group, place.index, last))
        && !std::iter::successors(last, before).any(has_served)
}

/// The name by which an operator knows a member. An allocation that has outlasted a lower count keeps its own.
pub(crate) fn name_of(job: &Job, group: &TaskGroup, index: u64, alloc: Option<&Allocation>) -> String {
    alloc.map_or_else(|| alloc_name(&job.id, &group.name, index), |alloc| alloc.name.clone())
}

/// True for an allocation that has not been asked to leave its node.
pub fn stays(alloc: &Allocation) -> bool {
    !alloc.terminal() && !alloc.desired_transition.should_migrate()
}

pub(super) fn is_away(alloc: &Allocation) -> bool {
    matches!(alloc.client_status, ClientStatus::Unknown | ClientStatus::Lost)
}

fn is_moved(alloc: &Allocation) -> bool {
    alloc.is_moving() && matches!(alloc.leaving(), Some(Leaving::Drain | Leaving::Rebalance))
}

/// True if the allocation is there because a drain that still goes on has moved a healthy one.
fn replaces_healthy<'a>(state: &'a State, mut alloc: &'a Allocation) -> bool {
    while let Some(previous) =
        Some(alloc.previous_allocation).filter(|id| !id.is_nil()).and_then(|id| state.alloc(id))
    {
        // One that surges may have restarted since, and lost its verdict.
        let was_healthy = previous.surges() || previous.verdict().unwrap_or(previous.deployment_id.is_nil());
        if was_healthy && previous.is_moving() && state.is_on_draining_node(previous) {
            return true;
        }
        if previous.verdict() == Some(true) || previous.job_version != alloc.job_version {
            return false;
        }
        alloc = previous;
    }
    false
}
