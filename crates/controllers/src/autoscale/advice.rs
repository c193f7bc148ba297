//! Combines the votes of a policy's checks.

use std::cmp::Ordering;

use super::Readings;
use super::policy::{Check, Policy};
use super::strategy::{Strategy, Vote};

/// The most characters of a check's failure that a message quotes.
const FAILURE_MAX: usize = 300;

/// The result of one evaluation.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Advice {
    /// The count that the group should have. It is the present one if nothing is to change.
    pub count: i64,
    /// Why the count changes, or what keeps it from changing. It is empty if the count suits the checks.
    pub message: String,
    /// A check has failed, so `count` is not below the present one.
    pub error: bool,
    /// The count that the checks wanted, if it lies outside the policy's limits.
    pub uncapped: Option<i64>,
    /// The winning check's reason for a change, which `message` omits if the count was capped.
    pub reason: String,
}

impl Policy {
    /// Decides for a group of `count` allocations, of which `running` run. A check without a reading has failed.
    pub fn decide(&self, running: i64, count: i64, now_ns: i64, readings: &Readings) -> Advice {
        let (mut votes, mut failure, mut ends) = (Vec::new(), None, false);
        for check in self.checks_at(now_ns) {
            match check.vote(running, count, readings) {
                Ok(vote) => votes.push((check.group.as_str(), vote)),
                Err(why) => {
                    let why: String = why.chars().take(FAILURE_MAX).collect();
                    failure.get_or_insert_with(|| format!("check {:?} failed: {why}", check.name));
                    ends |= check.fails;
                }
            }
        }
        // A failed check might have held or raised the count, in whatever group it is.
        let winner =
            winner(&votes).filter(|vote| !ends && (failure.is_none() || vote.direction == Ordering::Greater));
        let wish = winner.map_or(count, |vote| vote.count);
        let new = wish.clamp(self.min, self.max).max(if failure.is_some() { count } else { 0 });
        let way = if wish > count { "up" } else { "down" };
        let reason =
            winner.filter(|_| wish != count).map(|vote| format!("scaling {way} because {}", vote.because));
        let message = match &failure {
            _ if new != count && new != wish => {
                format!("capped count from {wish} to {new} to stay within limits")
            }
            _ if new != count => reason.clone().unwrap_or_default(),
            Some(failure) => format!("not scaling: {failure}"),
            None if votes.is_empty() => {
                "not scaling: no check's schedule includes the present time".to_owned()
            }
            None if wish > count => {
                format!("not scaling up: the count is at the policy's maximum of {count}")
            }
            None => String::new(),
        };
        Advice {
            count: new,
            message,
            error: failure.is_some(),
            uncapped: (wish != new).then_some(wish),
            reason: reason.unwrap_or_default(),
        }
    }
}

impl Check {
    fn vote(&self, running: i64, count: i64, readings: &Readings) -> Result<Vote, String> {
        let strategy = self.strategy.as_ref().map_err(ToString::to_string)?;
        let points: &[f64] = match (strategy, readings.get(&self.name), &self.query) {
            (Strategy::FixedValue(_), ..) | (_, None, Ok(_)) => &[],
            (_, Some(reading), _) => reading.as_ref().map_err(String::clone)?,
            (_, None, Err(mistake)) => return Err(mistake.to_string()),
        };
        strategy.vote(running, count, points).map_err(|error| error.to_string())
    }
}

/// Up beats hold, hold beats down, and in one direction the higher count wins. Within a named group of checks, holds
/// count only if all hold.
fn winner<'a>(votes: &'a [(&str, Vote)]) -> Option<&'a Vote> {
    let moves = |group: &str| votes.iter().any(|(voter, vote)| *voter == group && vote.direction.is_ne());
    let counted =
        votes.iter().filter(|(group, vote)| vote.direction.is_ne() || group.is_empty() || !moves(group));
    counted.map(|(_, vote)| vote).max_by_key(|vote| (vote.direction, vote.count))
}
