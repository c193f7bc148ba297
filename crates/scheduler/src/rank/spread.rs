//! Scores `spread` blocks, which distribute a group's allocations over the values of an attribute.

use std::collections::BTreeMap;

use model::job::Spread;
use model::{Job, TaskGroup};

pub const DEFAULT_WEIGHT: i64 = 50;
/// The target that matches all values without their own.
const REST: &str = "*";
/// The score for a missing attribute or a value with no desired allocations.
const WORST: f64 = -1.0;

/// Margin for floating point rounding.
const ROUNDING: f64 = 1e-9;

/// Counts allocations by the value of an attribute of their node. Values are numbered as they are met.
#[derive(Debug, Clone, Default)]
pub struct Tally {
    numbers: BTreeMap<String, usize>,
    values: Vec<String>,
    counts: Vec<u64>,
    /// Histogram of the non-zero allocation counts per value.
    shape: BTreeMap<u64, u64>,
}

impl Tally {
    /// Returns a value's index, adding it if it is new.
    pub fn number(&mut self, value: &str) -> usize {
        if let Some(&number) = self.numbers.get(value) {
            return number;
        }
        let number = self.counts.len();
        self.numbers.insert(value.to_owned(), number);
        self.values.push(value.to_owned());
        self.counts.push(0);
        number
    }

    /// Counts one more allocation.
    pub fn add(&mut self, number: usize) {
        let count = self.counts[number];
        if let Some(others) = self.shape.get_mut(&count) {
            *others -= 1;
            if *others == 0 {
                self.shape.remove(&count);
            }
        }
        self.counts[number] = count + 1;
        *self.shape.entry(count + 1).or_default() += 1;
    }

    /// Allocations on nodes with that value.
    pub fn count(&self, number: usize) -> u64 {
        self.counts[number]
    }

    pub fn value(&self, number: usize) -> &str {
        &self.values[number]
    }

    /// The fewest and the most allocations of any value that has some.
    fn extremes(&self) -> Option<(f64, f64)> {
        let (fewest, _) = self.shape.first_key_value()?;
        let (most, _) = self.shape.last_key_value()?;
        Some((*fewest as f64, *most as f64))
    }
}

/// One spread of a group.
#[derive(Debug, Clone)]
pub struct Goal<'a> {
    pub attribute: &'a str,
    /// This spread's share of the total weight.
    pub(crate) share: f64,
    /// No affinity outweighs it.
    decides: bool,
    /// Desired counts per value; `None` for an even spread.
    wanted: Option<Wanted<'a>>,
}

#[derive(Debug, Clone)]
struct Wanted<'a> {
    by_value: Vec<(&'a str, f64)>,
    rest: Option<f64>,
}

/// The spreads of job and group.
pub fn goals<'a>(job: &'a Job, group: &'a TaskGroup) -> Vec<Goal<'a>> {
    let all: Vec<&Spread> = job.spreads.iter().chain(&group.spreads).collect();
    let weight = |spread: &Spread| spread.weight.unwrap_or(DEFAULT_WEIGHT) as f64;
    let weights: f64 = all.iter().map(|spread| weight(spread)).sum();
    let number = all.len() as f64;
    let strongest_affinity = if all.is_empty() { 0.0 } else { super::affinity::strongest(job, group) };
    let goal = |spread: &'a Spread| Goal {
        attribute: &spread.attribute,
        decides: weight(spread) >= strongest_affinity,
        share: if weights > 0.0 { weight(spread) / weights } else { 1.0 / number },
        wanted: (!spread.spread_target.is_empty()).then(|| Wanted::of(spread, group.count)),
    };
    all.into_iter().map(goal).collect()
}

impl<'a> Wanted<'a> {
    fn of(spread: &'a Spread, count: i64) -> Self {
        let share = |percent: i64| percent as f64 / 100.0 * count as f64;
        let targets =
            spread.spread_target.iter().map(|target| (target.value.as_str(), share(target.percent)));
        let (rest, by_value): (Vec<_>, Vec<_>) = targets.partition(|(value, _)| *value == REST);
        let named: f64 = by_value.iter().map(|(_, wanted)| wanted).sum();
        let left = count as f64 - named;
        let rest = rest.first().map(|(_, wanted)| *wanted).or((left > 0.0).then_some(left));
        Wanted { by_value, rest }
    }

    fn of_value(&self, value: &str) -> Option<f64> {
        let own = self.by_value.iter().find(|(target, _)| *target == value);
        own.map(|(_, wanted)| *wanted).or(self.rest).filter(|wanted| *wanted > 0.0)
    }
}

impl Goal<'_> {
    /// The target that a value counts for. All values without their own share one. In an even spread each value is a
    /// target.
    pub(crate) fn target<'v>(&self, value: &'v str) -> &'v str {
        let is_named = |wanted: &Wanted<'_>| wanted.by_value.iter().any(|(target, _)| *target == value);
        if self.wanted.as_ref().is_none_or(is_named) { value } else { REST }
    }

    /// That target with the allocations that it should have; `None` if it should have none. In an even spread only the
    /// differences between the targets matter.
    pub(crate) fn target_of<'v>(&self, value: &'v str) -> Option<(&'v str, f64)> {
        Some((self.target(value), self.wanted.as_ref().map_or(Some(0.0), |wanted| wanted.of_value(value))?))
    }

    /// How much a target needs one more allocation. Nodes are compared by this before their scores, because otherwise
    /// fit and anti-affinity would draw a spread away from its targets.
    pub fn need(&self, tally: &Tally, target: Option<usize>) -> f64 {
        let need = match (target, &self.wanted) {
            _ if !self.decides => 0.0,
            (None, None) => -tally.extremes().map_or(0.0, |(_, most)| most) - 1.0,
            (None, Some(_)) => -1.0,
            (Some(number), None) => -(tally.count(number) as f64),
            // Every target gets its whole allocations before any is rounded up.
            (Some(number), Some(wanted)) => match wanted.of_value(tally.value(number)) {
                Some(wanted) => match wanted - tally.count(number) as f64 {
                    lacking if lacking > 1.0 - ROUNDING => 2.0,
                    lacking => f64::from(lacking > ROUNDING),
                },
                None => -1.0,
            },
        };
        need * self.share
    }

    /// The weighted score of one more allocation on a node with this value, roughly −1 to 1. `None` means that the node
    /// lacks the attribute.
    pub fn score(&self, tally: &Tally, value: Option<usize>) -> f64 {
        let worth = match (value, &self.wanted) {
            (None, None) if tally.extremes().is_none() => 0.0,
            (None, _) => WORST,
            (Some(number), None) => even(tally, number),
            (Some(number), Some(wanted)) => match wanted.of_value(tally.value(number)) {
                Some(wanted) => (wanted - (tally.count(number) + 1) as f64) / wanted,
                None => WORST,
            },
        };
        worth * self.share
    }
}

/// Scores an even spread: values with the fewest allocations gain in proportion to their deficit.
fn even(tally: &Tally, number: usize) -> f64 {
    let Some((fewest, most)) = tally.extremes() else {
        return 0.0;
    };
    let own = tally.count(number) as f64;
    if own != fewest {
        (fewest - own) / fewest
    } else if fewest == most {
        WORST
    } else {
        (most - fewest) / fewest
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::job::SpreadTarget;

    fn job(targets: &[(&str, i64)]) -> Job {
        let targets: Vec<_> = targets
            .iter()
            .map(|(value, percent)| SpreadTarget { value: (*value).into(), percent: *percent })
            .collect();
        let spread =
            Spread { attribute: "${meta.rack}".into(), weight: Some(100), spread_target: targets.into() };
        Job { spreads: vec![spread].into(), ..Job::default() }
    }

    fn tally(counts: &[u64]) -> Tally {
        let mut tally = Tally::default();
        for (number, &count) in counts.iter().enumerate() {
            let number = tally.number(&format!("r{number}"));
            (0..count).for_each(|_| tally.add(number));
        }
        tally
    }

    #[test]
    fn even_spreads_favour_those_behind() {
        let (job, group) = (job(&[]), TaskGroup { count: 10, ..TaskGroup::default() });
        let goals = goals(&job, &group);
        let score = |counts: &[u64], number| goals[0].score(&tally(counts), number);
        assert_eq!(score(&[0, 0], Some(0)), 0.0);
        assert_eq!((score(&[0, 1], Some(0)), score(&[0, 1], Some(1))), (1.0, -1.0));
        assert_eq!((score(&[1, 3], Some(0)), score(&[1, 3], Some(1))), (2.0, -2.0));
        assert_eq!(score(&[1, 1], None), -1.0);
    }

    #[test]
    fn targets_and_wildcard_are_scored() {
        let (job, group) = (job(&[("r0", 60), ("r9", 0)]), TaskGroup { count: 10, ..TaskGroup::default() });
        let goals = goals(&job, &group);
        let score = |counts: &[u64], number| goals[0].score(&tally(counts), number);
        assert!((score(&[2, 0], Some(0)) - 0.5).abs() < 1e-9);
        assert!((score(&[2, 0], Some(1)) - 0.75).abs() < 1e-9, "what has no target shares the other 40 %");
        assert!(score(&[7, 0], Some(0)) < 0.0);
    }
}
