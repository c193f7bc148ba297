//! Does what the leader's autoscaler does, and checks ScalingIsCareful on each of its changes.

use controllers::autoscale::{Policy, Readings, Survey, managed, next_event};
use model::job::ScalingPolicy;
use model::{Allocation, ClientStatus, Job, TaskGroup, Trigger};
use serde_json::json;
use state::{Command, JobOperation};

use crate::SECOND_NS;
use crate::world::World;

const MIN: i64 = 1;
const MAX: i64 = 4;
const COOLDOWN_S: i64 = 6;

/// A policy that asks for as many allocations as the job's load says.
pub(crate) fn policy() -> ScalingPolicy {
    let check = json!({ "source": "prometheus", "query": "load", "strategy": [{ "pass-through": [{}] }] });
    let mut policy = ScalingPolicy { min: Some(MIN), max: Some(MAX), ..ScalingPolicy::default() };
    policy.policy.insert("cooldown".into(), format!("{COOLDOWN_S}s").into());
    policy.policy.insert("check".into(), json!([{ "load": [check] }]));
    policy
}

impl World {
    pub(crate) fn autoscale(&mut self) {
        let (state, now_ns) = (self.state.clone(), self.now_ns);
        for (key, job, _) in state.jobs() {
            for (group, stored) in managed(job) {
                let policy = Policy::read(stored).expect("the stories' policy is valid");
                let load = self.outside.loads.get(&job.id).map(|load| vec![*load as f64]);
                let readings =
                    Readings::from([("load".to_owned(), load.ok_or_else(|| "no points".to_owned()))]);
                let survey = Survey::of(&state, job);
                let advice = policy.decide(survey.running(&group.name), group.count, now_ns, &readings);
                let Some(event) = next_event(&survey, &group.name, &policy, &advice, now_ns) else {
                    continue;
                };
                if let Some(count) = event.count {
                    self.judge_scaling(job, group, count);
                }
                let (eval, enforce_index) =
                    (self.eval(job, Trigger::JobScaling).into(), Some(job.job_modify_index));
                let (job, group, count) = (key.clone(), group.name.clone(), event.count);
                let operation =
                    JobOperation::Scale { job, group, count, event, enforce_index, eval, origin: None };
                self.propose(Command::OperateJob { operation });
            }
        }
    }

    fn judge_scaling(&mut self, job: &Job, group: &TaskGroup, to: i64) {
        let (key, from) = (job.key(), group.count);
        let stops_round = |alloc: &Allocation| {
            let is_here = alloc.client_status == ClientStatus::Running && !alloc.terminal();
            let is_own = alloc.task_group == group.name && alloc.job_create_index == job.create_index;
            is_own && is_here && alloc.restart().suspect && group.has_rolling_templates()
        };
        let events =
            self.state.scaling_events(&key).into_iter().flat_map(|events| events.groups.values().flatten());
        let last_ns = events.filter(|event| event.count.is_some()).map(|event| event.time_ns).max();
        let rule = match () {
            () if to < from && !self.outside.loads.contains_key(&job.id) => {
                "a group shrinks without a metric"
            }
            () if !(MIN..=MAX).contains(&to) => "a count leaves the limits",
            () if last_ns > Some(self.now_ns - COOLDOWN_S * SECOND_NS) => "a count changes in the cooldown",
            () if job.stop
                || self.state.deployments_of_job(&key).any(|deployment| deployment.status.active()) =>
            {
                "a job is scaled that is stopped or being deployed"
            }
            () if self.state.allocs_of_job(&key).any(|alloc| stops_round(alloc)) => {
                "a group is scaled whose round of restarts has stopped"
            }
            () => return,
        };
        self.checker.broken("ScalingIsCareful", rule, job.id.clone());
    }
}
