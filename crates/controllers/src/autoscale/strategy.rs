//! The four strategies. Each turns the points of one check into a vote.

use std::cmp::Ordering;

use super::block::{Block, PolicyError};

/// Rounding errors are smaller than this, so that 50 · 1.1 stays 55.
const EPSILON: f64 = 1e-9;

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Strategy {
    TargetValue { target: f64, tolerance: f64, steps: Steps },
    PassThrough(Steps),
    Threshold { lower: f64, upper: f64, trigger: usize, change: Change },
    FixedValue(i64),
}

/// The most by which one evaluation raises or lowers the count.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Steps {
    up: i64,
    down: i64,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) enum Change {
    Delta(i64),
    Percentage(f64),
    Value(i64),
}

/// What a check wants, before the policy's limits apply.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Vote {
    /// `Greater` is up, and `Equal` holds. A vote may be up although the count is high enough already.
    pub(super) direction: Ordering,
    pub(super) count: i64,
    pub(super) because: String,
}

/// Why points give no vote.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum PointsError {
    #[error("the query gave no points")]
    Empty,
    #[error("the query gave a value that is not a finite number")]
    NotFinite,
    #[error("within_bounds_trigger is {0}, and the query gave fewer points")]
    TooFew(usize),
}

impl Strategy {
    pub(super) fn read(check: &Block) -> Result<Strategy, PolicyError> {
        let (name, block) = match <[_; 1]>::try_from(check.labelled("strategy")) {
            Ok([one]) => one,
            Err(all) if all.is_empty() => return Err(PolicyError::Missing("strategy")),
            Err(_) => return Err(PolicyError::Invalid { key: "strategy", expected: "given only once" }),
        };
        match name {
            "target-value" => Ok(Strategy::TargetValue {
                target: block.number("target")?.ok_or(PolicyError::Missing("target"))?,
                tolerance: block.number("threshold")?.unwrap_or(0.01),
                steps: Steps::read(&block)?,
            }),
            "pass-through" => Steps::read(&block).map(Strategy::PassThrough),
            "threshold" => Strategy::threshold(&block),
            "fixed-value" => {
                block.count("value")?.map(Strategy::FixedValue).ok_or(PolicyError::Missing("value"))
            }
            _ => Err(PolicyError::Unknown { kind: "strategy", name: name.to_owned() }),
        }
    }

    fn threshold(block: &Block) -> Result<Strategy, PolicyError> {
        let (lower, upper) = (block.number("lower_bound")?, block.number("upper_bound")?);
        lower.or(upper).ok_or(PolicyError::Missing("lower_bound or upper_bound"))?;
        let change = match (block.integer("delta")?, block.number("percentage")?, block.count("value")?) {
            (Some(delta), None, None) => Change::Delta(delta),
            (None, Some(percentage), None) => Change::Percentage(percentage),
            (None, None, Some(value)) => Change::Value(value),
            _ => {
                let key = "exactly one of delta, percentage and value";
                return Err(PolicyError::Invalid { key, expected: "set" });
            }
        };
        Ok(Strategy::Threshold {
            lower: lower.unwrap_or(f64::NEG_INFINITY),
            upper: upper.unwrap_or(f64::INFINITY),
            trigger: usize::try_from(block.count("within_bounds_trigger")?.unwrap_or(5))
                .unwrap_or(usize::MAX),
            change,
        })
    }

    /// `running` allocations caused the points, and the group's `count` may be higher.
    pub(super) fn vote(&self, running: i64, count: i64, points: &[f64]) -> Result<Vote, PointsError> {
        let last = || match points.last() {
            Some(_) if !points.iter().all(|point| point.is_finite()) => Err(PointsError::NotFinite),
            last => last.copied().ok_or(PointsError::Empty),
        };
        let absolute = |wish: i64, because| Vote { direction: wish.cmp(&count), count: wish, because };
        // A call for more than are running never lowers the count, as it would while some are still starting.
        let relative = |wish: i64, because| {
            let direction = wish.max(0).cmp(&running);
            let count = match direction {
                Ordering::Greater => wish.max(count),
                Ordering::Equal => count,
                Ordering::Less => wish.min(count).max(0),
            };
            Vote { direction, count, because }
        };
        Ok(match *self {
            Strategy::FixedValue(value) => absolute(value, format!("fixed value is {value}")),
            Strategy::PassThrough(steps) => {
                let metric = last()?;
                steps.limit(absolute((metric as i64).max(0), format!("metric is {metric}")), count)
            }
            Strategy::TargetValue { target, tolerance, steps } => {
                let factor = if target == 0.0 { last()? } else { last()? / target };
                let holds = running > 0 && (factor - 1.0).abs() <= tolerance + EPSILON;
                let wish = if holds { running } else { round_up(running.max(1) as f64 * factor) };
                steps.limit(relative(wish, format!("factor is {factor:.6}")), count)
            }
            Strategy::Threshold { lower, upper, trigger, change } => {
                last()?;
                if points.len() < trigger {
                    return Err(PointsError::TooFew(trigger));
                }
                let within = points.iter().filter(|point| (lower..upper).contains(*point)).count();
                let because = "metric is within bounds".to_owned();
                match change {
                    _ if within < trigger.max(1) => absolute(count, "metric is out of bounds".to_owned()),
                    Change::Delta(delta) => relative(running.saturating_add(delta), because),
                    Change::Percentage(by) => {
                        relative(round_up(running as f64 * (1.0 + by / 100.0)), because)
                    }
                    Change::Value(value) => absolute(value, because),
                }
            }
        })
    }
}

impl Steps {
    fn read(block: &Block) -> Result<Steps, PolicyError> {
        let step = |key| block.count(key).map(|step| step.unwrap_or(i64::MAX));
        Ok(Steps { up: step("max_scale_up")?, down: step("max_scale_down")? })
    }

    fn limit(self, vote: Vote, count: i64) -> Vote {
        Vote {
            count: vote.count.clamp(count.saturating_sub(self.down), count.saturating_add(self.up)),
            ..vote
        }
    }
}

/// Any value above 0 needs one allocation, however small it is.
fn round_up(value: f64) -> i64 {
    ((value - EPSILON).ceil() as i64).max((value > 0.0).into())
}
