//! What admission says about the keys that the client agent follows: three in `meta`, and gateways.

use std::num::NonZeroU16;

use model::job::Constraint;
use model::{FeatureLevel, Job, TaskGroup};
use proto::{API_PORT_KEY, GATE_PORTS_KEY, PUBLIC_IPV6_KEY};

fn has_such_a_key(group: &TaskGroup) -> bool {
    group.tasks.iter().any(|task| task.meta.contains_key(API_PORT_KEY))
        || group.meta.contains_key(GATE_PORTS_KEY)
        || group.services.iter().any(|service| service.gateway().is_some())
}

pub(super) fn faults(job: &Job) -> Vec<String> {
    let mut faults = Vec::new();
    for key in [GATE_PORTS_KEY, PUBLIC_IPV6_KEY] {
        let mut tasks = job.task_groups.iter().flat_map(|group| &group.tasks);
        if job.meta.contains_key(key) || tasks.any(|task| task.meta.contains_key(key)) {
            faults.push(format!("meta.{key} belongs in a group"));
        }
        for group in job.task_groups.iter() {
            if group.meta.get(key).is_some_and(|value| value != "true" && value != "false") {
                faults.push(format!("meta.{key} of group {:?} must be true or false", group.name));
            }
        }
    }
    for group in job.task_groups.iter() {
        if group.has_own_network() && group.meta.get(PUBLIC_IPV6_KEY).is_some_and(|value| value == "true") {
            faults.push(format!(
                "meta.{PUBLIC_IPV6_KEY} of group {:?} needs the network mode host",
                group.name
            ));
        }
        for task in &group.tasks {
            let why = match task.meta.get(API_PORT_KEY) {
                Some(port) if port.parse::<NonZeroU16>().is_err() => "must be a number from 1 to 65535",
                Some(_) if !group.has_own_network() => {
                    "needs a network of the group's own, such as mode = \"bridge\""
                }
                _ => continue,
            };
            faults.push(format!("meta.{API_PORT_KEY} of task {:?} {why}", task.name));
        }
    }
    faults
}

/// Every served agent meets this constraint. Without it, an unchanged job file would make a new version.
pub(super) fn constrain(job: &mut Job) {
    for group in job.task_groups.iter_mut().filter(|group| has_such_a_key(group)) {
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
