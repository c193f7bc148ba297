//! What admission says about a task that asks for its API on a TCP port.

use std::num::NonZeroU16;

use model::job::Constraint;
use model::{FeatureLevel, Job, TaskGroup};
use proto::API_PORT_KEY;

pub(crate) fn is_asked(group: &TaskGroup) -> bool {
    group.tasks.iter().any(|task| task.meta.contains_key(API_PORT_KEY))
}

pub(super) fn faults(job: &Job) -> Vec<String> {
    let mut faults = Vec::new();
    for group in job.task_groups.iter() {
        let has_network = group.networks.iter().any(|network| !matches!(network.mode.as_str(), "" | "host"));
        for task in &group.tasks {
            let why = match task.meta.get(API_PORT_KEY) {
                Some(port) if port.parse::<NonZeroU16>().is_err() => "must be a number from 1 to 65535",
                Some(_) if !has_network => "needs a network of the group's own, such as mode = \"bridge\"",
                _ => continue,
            };
            faults.push(format!("meta.{API_PORT_KEY} of task {:?} {why}", task.name));
        }
    }
    faults
}

/// Keeps such a group off the nodes whose agents would ignore the key.
pub(super) fn constrain(job: &mut Job) {
    for group in job.task_groups.iter_mut().filter(|group| is_asked(group)) {
        let constraint = Constraint {
            l_target: "${attr.drover.feature_level}".to_owned(),
            operand: ">=".into(),
            r_target: FeatureLevel::RELEASE_0_5.to_string(),
        };
        if !group.constraints.contains(&constraint) {
            group.constraints.push(constraint);
        }
    }
}
