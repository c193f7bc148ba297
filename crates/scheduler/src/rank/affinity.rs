//! Scores the `affinity` blocks of a job, group and tasks.

use model::job::Affinity;
use model::{Job, Node, TaskGroup};

use crate::feasible::constraint::Condition;

pub const DEFAULT_WEIGHT: i64 = 50;

/// The affinities of a group, read once.
pub struct Affinities<'a> {
    all: Vec<(Condition<'a>, f64)>,
    weights: f64,
}

impl<'a> Affinities<'a> {
    pub fn of(job: &'a Job, group: &'a TaskGroup) -> Self {
        let read = |affinity: &'a Affinity| {
            let condition = Condition::of(&affinity.l_target, &affinity.operand, &affinity.r_target);
            (condition, affinity.weight.unwrap_or(DEFAULT_WEIGHT) as f64)
        };
        let all: Vec<_> = all_of(job, group).map(read).collect();
        let weights = all.iter().map(|(_, weight)| weight.abs()).sum();
        Affinities { all, weights }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// True when an affinity uses an attribute that can differ within a node class.
    pub fn escape_class(&self) -> bool {
        self.all.iter().any(|(condition, _)| condition.escapes_class())
    }

    /// The matched weights as a share of all weights, from −1 to 1; `None` if that is zero.
    pub fn score(&self, node: &Node) -> Option<f64> {
        let met: f64 =
            self.all.iter().filter(|(condition, _)| condition.holds(node)).map(|(_, weight)| weight).sum();
        (met != 0.0 && self.weights > 0.0).then(|| met / self.weights)
    }
}

/// The largest weight of an affinity, whatever its sign; 0 if there is none.
pub(super) fn strongest(job: &Job, group: &TaskGroup) -> f64 {
    all_of(job, group).map(|affinity| affinity.weight.unwrap_or(DEFAULT_WEIGHT).abs()).max().unwrap_or(0)
        as f64
}

fn all_of<'a>(job: &'a Job, group: &'a TaskGroup) -> impl Iterator<Item = &'a Affinity> {
    let tasks = group.tasks.iter().flat_map(|task| &task.affinities);
    job.affinities.iter().chain(&group.affinities).chain(tasks)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weights_are_in_proportion_and_may_be_negative() {
        let affinity = |r_target: &str, weight| Affinity {
            l_target: "${meta.rack}".into(),
            operand: "=".into(),
            r_target: r_target.into(),
            weight: Some(weight),
        };
        let job = Job { affinities: vec![affinity("r1", 75), affinity("r2", -25)].into(), ..Job::default() };
        let group = TaskGroup::default();
        let affinities = Affinities::of(&job, &group);
        let on = |rack: &str| Node { meta: [("rack".into(), rack.into())].into(), ..Node::default() };
        assert_eq!(affinities.score(&on("r1")), Some(0.75));
        assert_eq!(affinities.score(&on("r2")), Some(-0.25));
        assert_eq!(affinities.score(&on("r3")), None);
    }
}
