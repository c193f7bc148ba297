//! The one function that decides which of a mover's candidates stop now.

use std::cell::LazyCell;
use std::collections::BTreeMap;

use model::injected_faults::{self, Bug};
use model::{AllocId, Allocation, JobType};
use sorting::Inserted;

use super::members::{Claim, Member, Roll, is_away, name_of};
use super::{Candidate, Mover};
use crate::places::Place;
use crate::protected;

/// The members of one group, with what the movers have taken of them.
pub(crate) struct Budget<'r, 'a> {
    roll: Roll<'r, 'a>,
    members: Vec<Member<'a>>,
}

#[derive(Default)]
pub(crate) struct Choice<'a> {
    /// The candidates that stop now, in their order.
    pub(crate) chosen: Vec<&'a Allocation>,
    /// Set if none stops because the rest of the group does not serve.
    pub(crate) wait: Option<StopWait>,
}

/// A stop that waits until other members of its group serve.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StopWait {
    pub mover: Mover,
    /// The allocation that would stop next.
    pub alloc_id: AllocId,
    pub restraint: Restraint,
    pub awaited: Vec<Awaited>,
}

/// The rule that holds a stop back.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Restraint {
    /// Stops have taken as many members as the group allows.
    Budget,
    /// The group is protected, so each member that does not serve counts as a stop.
    Protected,
    /// No other member serves.
    LastOne,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Awaited {
    pub name: String,
    /// Nil if the member has had no allocation.
    pub alloc_id: AllocId,
    /// It is starting, and will get a verdict.
    pub is_on_its_way: bool,
}

/// What members add up to, for one mover.
#[derive(Clone, Copy, Default)]
struct Tally {
    /// Those that use one of its `max_parallel` against an allocation that serves.
    own: usize,
    /// Those that any mover has taken out of service.
    taken: usize,
    /// Those and, in a protected group, all others that do not serve.
    missing: usize,
}

impl Tally {
    fn plus(self, other: Tally) -> Tally {
        Tally {
            own: self.own + other.own,
            taken: self.taken + other.taken,
            missing: self.missing + other.missing,
        }
    }

    fn minus(self, other: Tally) -> Tally {
        Tally {
            own: self.own - other.own,
            taken: self.taken - other.taken,
            missing: self.missing - other.missing,
        }
    }
}

impl<'r, 'a> Budget<'r, 'a> {
    /// `is_updating` says that the unproven `places` are those of an update.
    pub(crate) fn new<'p>(
        roll: Roll<'r, 'a>,
        places: impl Iterator<Item = &'p Place>,
        is_updating: bool,
    ) -> Self {
        Budget { roll, members: roll.members(places, is_updating) }
    }

    /// Takes the candidates in their order. Each needs one of the mover's turns. One that serves also needs room in the
    /// budget, in which its own member never counts against it.
    pub(crate) fn choose(&self, mover: Mover, candidates: &[Candidate<'a>]) -> Choice<'a> {
        let (limit, state) = (self.limit(mover), self.roll.state);
        let mut member_of: BTreeMap<AllocId, Option<&Member<'a>>> =
            candidates.iter().map(|candidate| (candidate.alloc.id, None)).inserted();
        let (mut turns, mut tally) = (0, Tally::default());
        for member in &self.members {
            tally = tally.plus(self.tally(mover, member));
            match member.alloc.and_then(|alloc| member_of.get_mut(&alloc.id)) {
                Some(own) => *own = Some(member),
                None => turns += usize::from(member.claim(mover).is_some_and(Claim::holds_a_turn)),
            }
            // Its restart leaves a gap too, for as long as its replacement is not healthy.
            if let Some(own) = member.surging.and_then(|alloc| member_of.get_mut(&alloc.id)) {
                *own = Some(member);
            }
        }
        let room = self.room(mover);
        let is_larger = self.roll.job.kind == JobType::Service && self.counted().nth(limit).is_some();
        let is_relied_on =
            |member: &Member<'a>| member.is_counted && (member.is_excused || member.serves(state));
        // No choice takes more than `limit`, so one more than that is as good as all.
        let serving = LazyCell::new(|| {
            self.counted().filter(|member| is_relied_on(member)).take(limit.saturating_add(1)).count()
        });
        let (mut choice, mut serving_stopped, mut refusal) = (Choice::default(), 0, None);
        for candidate in candidates {
            if turns + choice.chosen.len() >= limit {
                break;
            }
            let member = member_of[&candidate.alloc.id];
            let others = tally.minus(member.map(|member| self.tally(mover, member)).unwrap_or_default());
            let leaves_gap = !candidate.surges && member.is_some_and(|member| member.is_counted);
            let lost = usize::from(leaves_gap && member.is_some_and(is_relied_on));
            let restraint = match () {
                () if !candidate.reliance.serves() => None,
                () if others.own >= limit => Some(Restraint::Budget),
                () if !leaves_gap || ignores_budget(mover) => None,
                () if others.taken >= room => Some(Restraint::Budget),
                () if others.missing >= room && !candidate.is_unprotected => Some(Restraint::Protected),
                () if (is_larger || candidate.needs_another) && *serving <= serving_stopped + lost => {
                    Some(Restraint::LastOne)
                }
                () => None,
            };
            if let Some(restraint) = restraint {
                refusal.get_or_insert((candidate.alloc.id, restraint));
                continue;
            }
            let gap = usize::from(leaves_gap);
            tally = others.plus(Tally { own: 1, taken: gap, missing: gap });
            serving_stopped += lost;
            choice.chosen.push(candidate.alloc);
        }
        choice.wait = refusal.filter(|_| choice.chosen.is_empty()).map(|(alloc_id, restraint)| StopWait {
            mover,
            alloc_id,
            restraint,
            awaited: self.awaited(mover, restraint, alloc_id),
        });
        choice
    }

    /// To turn this allocation's machine off is a stop too. Returns the members that are too many to do without then: those
    /// that do not serve, and those that stay on the same machine or on one that was drained before it.
    pub(crate) fn awaited_before_shutdown(&self, alloc: &Allocation) -> Vec<Awaited> {
        let Roll { state, job, .. } = self.roll;
        let turn = |alloc: &Allocation| {
            let node = state.node(alloc.node_id).filter(|node| node.is_under_maintenance())?;
            Some((node.last_drain.as_ref()?.started_at_ns, node.id))
        };
        let goes_down = |other: &Allocation| {
            turn(other).is_some_and(|own| Some(own) <= turn(alloc))
                && protected::obstacle(state, job, other).is_some()
        };
        let others = self
            .counted()
            .filter(|member| !member.is_excused && member.alloc.is_none_or(|other| other.id != alloc.id));
        let missing = others.filter_map(|member| match member.serves(state) {
            true => member
                .alloc
                .is_some_and(goes_down)
                .then(|| Awaited { is_on_its_way: false, ..self.as_awaited(member) }),
            false => Some(self.as_awaited(member)),
        });
        Some(missing.collect())
            .filter(|all: &Vec<_>| all.len() >= self.limit(Mover::Move))
            .unwrap_or_default()
    }

    fn counted(&self) -> impl Iterator<Item = &Member<'a>> {
        self.members.iter().filter(|member| member.is_counted)
    }

    /// A mover's `max_parallel`.
    fn limit(&self, mover: Mover) -> usize {
        let group = self.roll.group;
        let number = |max_parallel: i64| usize::try_from(max_parallel).unwrap_or(0);
        match mover {
            Mover::Update => group.rolling_update().map_or(usize::MAX, |update| number(update.max_parallel)),
            Mover::Move => group.migrate.as_ref().map_or(1, |migrate| number(migrate.max_parallel)),
            Mover::Restart => group.restarts_at_once(),
        }
    }

    /// The largest limit of this mover and of those that have taken a member.
    fn room(&self, mover: Mover) -> usize {
        let has_taken = |other: Mover| {
            self.members.iter().any(|member| member.claim(other).is_some_and(Claim::takes_room))
        };
        let at_work = Mover::ALL.into_iter().filter(|other| *other == mover || has_taken(*other));
        at_work.map(|other| self.limit(other)).max().unwrap_or(0)
    }

    fn tally(&self, mover: Mover, member: &Member<'a>) -> Tally {
        let claim = member.claim(mover);
        if member.is_excused {
            return Tally { own: usize::from(claim.is_some_and(Claim::holds_a_turn)), ..Tally::default() };
        }
        let is_taken = Mover::ALL.iter().any(|any| member.claim(*any).is_some_and(Claim::takes_room));
        let is_protected =
            self.roll.group.protected && !injected_faults::is_active(Bug::ProtectedIgnoresIdleMembers);
        let is_missing = is_taken || is_protected && member.is_counted && !member.serves(self.roll.state);
        Tally {
            own: usize::from(claim.is_some()),
            taken: usize::from(is_taken),
            missing: usize::from(is_missing),
        }
    }

    fn awaited(&self, mover: Mover, restraint: Restraint, next: AllocId) -> Vec<Awaited> {
        let state = self.roll.state;
        let is_awaited = |member: &&Member<'a>| {
            let tally = self.tally(mover, member);
            match restraint {
                Restraint::Budget => tally.own + tally.taken > 0,
                Restraint::Protected => tally.missing > 0,
                Restraint::LastOne => member.is_counted && !member.is_excused && !member.serves(state),
            }
        };
        let others = self.members.iter().filter(|member| member.alloc.is_none_or(|alloc| alloc.id != next));
        others.filter(is_awaited).map(|member| self.as_awaited(member)).collect()
    }

    fn as_awaited(&self, member: &Member<'a>) -> Awaited {
        let Roll { state, job, group, .. } = self.roll;
        let is_starting = |alloc: &Allocation| {
            !alloc.terminal() && !is_away(alloc) && (alloc.verdict().is_none() || alloc.restart().has_turn())
        };
        Awaited {
            name: name_of(job, group, member.index, member.alloc),
            alloc_id: member.alloc.map_or(AllocId::NIL, |alloc| alloc.id),
            is_on_its_way: member.is_replaced
                || member.serves(state)
                || member.alloc.is_some_and(is_starting),
        }
    }
}

fn ignores_budget(mover: Mover) -> bool {
    injected_faults::is_active(match mover {
        Mover::Update => Bug::UpdateIgnoresBudget,
        Mover::Move => Bug::MoveIgnoresBudget,
        Mover::Restart => Bug::RestartIgnoresBudget,
    })
}
