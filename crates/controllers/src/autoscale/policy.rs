//! A group's `scaling` policy, as nomad-autoscaler reads it.

use std::collections::BTreeSet;

use model::job::ScalingPolicy;

use super::block::{Block, PolicyError};
use super::query::Query;
use super::schedule::Schedule;
use super::strategy::Strategy;

const SECOND_NS: i64 = 1_000_000_000;

#[derive(Debug, Clone, PartialEq)]
pub struct Policy {
    pub id: String,
    pub min: i64,
    pub max: i64,
    /// The time between two evaluations, at least a second.
    pub interval_ns: i64,
    /// The pause after the count was lowered.
    pub cooldown_ns: i64,
    /// The pause after the count was raised.
    pub cooldown_up_ns: i64,
    /// The autoscaler only records what it would do.
    pub dry_run: bool,
    pub checks: Vec<Check>,
    pub(super) schedule: Option<Schedule>,
}

/// One `check` block. A mistake in its query or strategy is a failure of this check alone.
#[derive(Debug, Clone, PartialEq)]
pub struct Check {
    pub name: String,
    /// Empty for a check that is in no group.
    pub(super) group: String,
    /// A failure ends the evaluation.
    pub(super) fails: bool,
    pub(super) schedule: Option<Schedule>,
    pub(super) query: Result<Query, PolicyError>,
    pub(super) strategy: Result<Strategy, PolicyError>,
}

impl Policy {
    /// Reads a stored policy. Unknown keys are ignored.
    ///
    /// # Errors
    /// A mistake that concerns the policy as a whole.
    pub fn read(stored: &ScalingPolicy) -> Result<Policy, PolicyError> {
        let block = Block::new(stored.policy.iter());
        let fails = block.fails("on_check_error")?.unwrap_or(false);
        let checks =
            block.labelled("check").into_iter().map(|(name, check)| Check::read(name, &check, fails));
        let checks: Vec<Check> = checks.collect::<Result<_, _>>()?;
        let mut names = BTreeSet::new();
        if let Some(second) = checks.iter().find(|check| !names.insert(check.name.clone())) {
            return Err(PolicyError::SameName(second.name.clone()));
        }
        if checks.is_empty() {
            return Err(PolicyError::Missing("a check with a name"));
        }
        let min = stored.min.unwrap_or(0);
        let interval_ns = block.duration_ns("evaluation_interval")?.filter(|ns| *ns > 0);
        let cooldown_ns = block.duration_ns("cooldown")?.unwrap_or(300 * SECOND_NS);
        Ok(Policy {
            id: stored.id.clone(),
            min,
            max: stored.max.ok_or(PolicyError::Missing("max"))?.max(min),
            interval_ns: interval_ns.unwrap_or(10 * SECOND_NS).max(SECOND_NS),
            cooldown_ns,
            cooldown_up_ns: block.duration_ns("cooldown_on_scale_up")?.unwrap_or(cooldown_ns),
            dry_run: is_dry_run(&block)?,
            checks,
            schedule: Schedule::read(&block)?,
        })
    }

    /// The queries that an evaluation at this time needs, with the names of their checks.
    pub fn queries(&self, now_ns: i64) -> impl Iterator<Item = (&str, &Query)> {
        let needs_points = |check: &&Check| !matches!(check.strategy, Ok(Strategy::FixedValue(_)) | Err(_));
        let checks = self.checks_at(now_ns).filter(needs_points);
        checks.filter_map(|check| Some((check.name.as_str(), check.query.as_ref().ok()?)))
    }

    /// The checks that the schedules allow at this time.
    pub(super) fn checks_at(&self, now_ns: i64) -> impl Iterator<Item = &Check> {
        let is_open = move |schedule: &Option<Schedule>| {
            schedule.as_ref().is_none_or(|schedule| schedule.is_open(now_ns))
        };
        let applies = is_open(&self.schedule);
        self.checks.iter().filter(move |check| applies && is_open(&check.schedule))
    }
}

impl Check {
    fn read(name: &str, block: &Block, policy_fails: bool) -> Result<Check, PolicyError> {
        Ok(Check {
            name: name.to_owned(),
            group: block.text("group").unwrap_or_default(),
            fails: block.fails("on_error")?.unwrap_or(policy_fails),
            schedule: Schedule::read(block)?,
            query: Query::read(block),
            strategy: Strategy::read(block),
        })
    }
}

/// Reads the `target` block, which may have a label.
fn is_dry_run(policy: &Block) -> Result<bool, PolicyError> {
    let mut dry_run = policy.block("target").unwrap_or_default().flag("dry-run")?;
    for (name, target) in policy.labelled("target") {
        if !matches!(name, "nomad-target" | "nomad") {
            return Err(PolicyError::Unknown { kind: "target", name: name.to_owned() });
        }
        dry_run = dry_run.or(target.flag("dry-run")?);
    }
    Ok(dry_run.unwrap_or(false))
}
