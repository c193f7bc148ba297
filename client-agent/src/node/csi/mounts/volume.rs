//! What the node knows about one volume, and the steps that follow from it. Pure.

use std::collections::{BTreeMap, BTreeSet};

use model::AllocId;
use model::csi::Trouble;
use model::csi::grant::{Granted, Verdict};
use sorting::SliceOrder;

use super::record::{Record, Target};

/// The step of trouble that no call has caused.
pub(super) const MOUNTING: &str = "waiting to mount";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Step {
    /// An allocation that has ended leaves the rest to the other holders. It makes no call.
    Leave(AllocId),
    Unpublish(Target),
    /// Also removes the record.
    Unstage,
    /// Stages the volume, or publishes it once it is staged.
    Mount(Target),
    /// To these bounds, in bytes.
    Expand(Target, (i64, i64)),
}

/// An allocation that the agent runs or has run. A holder that is none keeps its mounts: its tasks may still run.
#[derive(Debug, Clone, Default)]
pub(super) struct User {
    /// By `read_only`, the label of its first block. Blocks that agree in that share a mount and its verdict.
    pub(super) blocks: BTreeMap<bool, String>,
    /// Its tasks have been told to stop.
    pub(super) stopping: bool,
    /// Its tasks have ended.
    pub(super) ended: bool,
    /// The plugin has refused for good to mount it.
    pub(super) refused: Option<Trouble>,
}

#[derive(Default)]
pub(super) struct Volume {
    pub(super) record: Option<Record>,
    pub(super) users: BTreeMap<AllocId, User>,
    /// By allocation and label.
    pub(super) verdicts: BTreeMap<(AllocId, String), Verdict>,
    /// The attachments that the leader is taking away.
    pub(super) releasing: BTreeSet<u64>,
    /// Why each step that is due has not succeeded yet.
    pub(super) troubles: BTreeMap<Step, Trouble>,
    /// An operator has asked for the unmounts that are due to be forced.
    pub(super) abandoned: bool,
    pub(super) has_worker: bool,
}

/// How far an allocation has got with its volumes. The most urgent comes last.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) enum Standing {
    /// They are mounted, or unmounted after its end.
    #[default]
    Settled,
    /// They are mounted, but the volume of this id cannot be expanded.
    Unexpanded(String, Trouble),
    UnderWay,
    /// It waits for the volume of this id.
    Waiting(String, Trouble),
    /// It has to fail.
    Refused(String, Trouble),
}

impl Standing {
    pub(super) fn urgency(&self) -> u8 {
        match self {
            Standing::Settled => 0,
            Standing::Unexpanded(..) => 1,
            Standing::UnderWay => 2,
            Standing::Waiting(..) => 3,
            Standing::Refused(..) => 4,
        }
    }

    pub(crate) fn is_settled(&self) -> bool {
        matches!(self, Standing::Settled | Standing::Unexpanded(..))
    }
}

impl Step {
    pub(super) fn undoes(self) -> bool {
        matches!(self, Step::Leave(_) | Step::Unpublish(_) | Step::Unstage)
    }
}

impl Volume {
    /// The steps that are due, the most urgent first. `told` is false until the servers have sent their grants.
    pub(super) fn steps(&self, told: bool) -> Vec<Step> {
        let granted = self.wanted().filter(|target| self.grant(*target).is_some());
        let Some(record) = &self.record else { return granted.map(Step::Mount).collect() };
        let is_obsolete = self.is_obsolete();
        let has_ended = |alloc: &AllocId| self.users.get(alloc).is_some_and(|user| user.ended);
        let (mut steps, mut mounts) = (Vec::new(), Vec::new());
        let is_through = |alloc: &&AllocId| has_ended(alloc) && !record.targets.contains_key(alloc);
        steps.extend(
            record
                .holders
                .iter()
                .filter(|_| record.holders.len() > 1)
                .filter(is_through)
                .copied()
                .map(Step::Leave),
        );
        let must_go =
            |target: &Target| has_ended(&target.alloc) || (is_obsolete && !record.is_published(*target));
        steps.extend(record.targets().map(|(target, _)| target).filter(must_go).map(Step::Unpublish));
        for target in granted.filter(|_| !is_obsolete) {
            let larger = self.grant(target).and_then(|grant| grant.volume.expand_to);
            match larger.filter(|bounds| record.expanded_to.is_none_or(|done| done.0 < bounds.0)) {
                _ if !record.is_published(target) => mounts.push(Step::Mount(target)),
                Some(bounds) if !steps.iter().any(|step| matches!(step, Step::Expand(..))) => {
                    steps.push(Step::Expand(target, bounds));
                }
                Some(_) | None => {}
            }
        }
        let may_be_granted = !told && self.wanted().next().is_some();
        if record.targets.is_empty() && mounts.is_empty() && !may_be_granted {
            steps.push(Step::Unstage);
        }
        steps.extend(mounts);
        steps.order();
        steps
    }

    /// The targets of the allocations that have not ended.
    fn wanted(&self) -> impl Iterator<Item = Target> {
        let users = self.users.iter().filter(|(_, user)| !user.ended && user.refused.is_none());
        users.flat_map(|(alloc, user)| targets(*alloc, user))
    }

    fn verdict(&self, target: Target) -> Option<&Verdict> {
        let label = self.users.get(&target.alloc)?.blocks.get(&target.read_only)?;
        self.verdicts.get(&(target.alloc, label.clone()))
    }

    pub(super) fn grant(&self, target: Target) -> Option<&Granted> {
        match self.verdict(target)? {
            Verdict::Mount(grant) if !self.releasing.contains(&grant.volume.attachment) => Some(grant),
            _ => None,
        }
    }

    /// True if the attachment of the record is being taken away, or is gone.
    fn is_obsolete(&self) -> bool {
        self.record.as_ref().is_some_and(|record| {
            // The servers know one attachment of a volume to a node, so any grant stands for all.
            let granted = self.verdicts.values().find_map(|verdict| match verdict {
                Verdict::Mount(grant) => Some(grant.volume.attachment),
                _ => None,
            });
            self.releasing.contains(&record.attachment)
                || granted.is_some_and(|attachment| attachment != record.attachment)
        })
    }

    pub(super) fn is_unused(&self) -> bool {
        self.record.is_none() && self.users.is_empty()
    }

    pub(super) fn is_held_by(&self, alloc: AllocId) -> bool {
        self.record.as_ref().is_some_and(|record| record.holders.contains(&alloc))
    }

    /// The trouble of a step that unmounts or mounts, which delays every allocation.
    pub(super) fn obstacle(&self) -> Option<&Trouble> {
        self.troubles.iter().find(|(step, _)| !matches!(step, Step::Expand(..))).map(|(_, trouble)| trouble)
    }

    /// `id` is this volume's.
    pub(super) fn standing(&self, id: &str, alloc: AllocId) -> Standing {
        let Some(user) = self.users.get(&alloc) else { return Standing::Settled };
        let all = targets(alloc, user);
        match &user.refused {
            _ if user.ended && !self.is_held_by(alloc) => Standing::Settled,
            _ if user.ended => {
                let mut own = all.filter_map(|target| self.troubles.get(&Step::Unpublish(target)));
                waiting(id, own.next().or(self.obstacle()))
            }
            Some(trouble) => Standing::Refused(id.to_owned(), trouble.clone()),
            None => {
                let each = all.map(|target| self.standing_of(id, target, user));
                each.max_by_key(Standing::urgency).unwrap_or_default()
            }
        }
    }

    fn standing_of(&self, id: &str, target: Target, user: &User) -> Standing {
        let (verdict, is_obsolete) = (self.verdict(target), self.is_obsolete());
        if self.record.as_ref().is_some_and(|record| record.is_published(target)) {
            if is_obsolete && verdict.is_some() && !user.stopping {
                let why = "the servers took it from this node, which they could not reach";
                return Standing::Refused(id.to_owned(), Trouble::new("keeping it mounted", why));
            }
            let expanding = self.troubles.iter().find(|(step, _)| matches!(step, Step::Expand(..)));
            return expanding
                .map_or(Standing::Settled, |(_, why)| Standing::Unexpanded(id.to_owned(), why.clone()));
        }
        match (verdict, self.troubles.get(&Step::Mount(target)).or(self.obstacle())) {
            (Some(Verdict::Hindered(trouble)), _) if trouble.permanent => {
                Standing::Refused(id.to_owned(), trouble.clone())
            }
            (Some(Verdict::Hindered(trouble)), None) | (_, Some(trouble)) => waiting(id, Some(trouble)),
            _ if is_obsolete => waiting(id, self.mounted_by_other(MOUNTING, Some(target.alloc)).as_ref()),
            _ => Standing::UnderWay,
        }
    }

    /// Names an allocation, other than `except`, for which the volume is published.
    pub(super) fn mounted_by_other(&self, step: &str, except: Option<AllocId>) -> Option<Trouble> {
        let alloc = self.record.as_ref()?.targets.keys().find(|alloc| Some(**alloc) != except)?;
        Some(Trouble::new(step, format!("allocation {alloc} still has it mounted")))
    }
}

fn targets(alloc: AllocId, user: &User) -> impl Iterator<Item = Target> {
    user.blocks.keys().map(move |&read_only| Target { alloc, read_only })
}

fn waiting(id: &str, trouble: Option<&Trouble>) -> Standing {
    trouble.map_or(Standing::UnderWay, |trouble| Standing::Waiting(id.to_owned(), trouble.clone()))
}

#[cfg(test)]
mod tests;
