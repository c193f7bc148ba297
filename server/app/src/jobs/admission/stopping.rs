//! What admission says about how a job's tasks stop: who may protect a group, and which timeouts a node would cut.

use acl::{Capability, Right, Scope};
use model::namespace::Protectors;
use model::{Job, go_duration};
use state::State;

use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// Refuses a newly protected group where only operators may make one. A team can go on updating one that they have made.
pub(crate) fn may_protect(state: &State, caller: &Caller, job: &Job) -> Result<(), ApiError> {
    let stored = || state.job(&job.key());
    let was_protected = |name| stored().and_then(|job| job.group(name)).is_some_and(|group| group.protected);
    match job.task_groups.iter().find(|group| group.protected && !was_protected(&group.name)) {
        Some(group)
            if state
                .namespace(&job.namespace)
                .is_some_and(|own| own.protectors() == Protectors::Operators)
                && !caller.rights.has(Right::Cluster(Scope::Node, Capability::Write)) =>
        {
            let (group, namespace) = (&group.name, &job.namespace);
            Err(ApiError::Forbidden(format!(
                "group {group:?} is protected, which needs node:write in namespace {namespace:?}"
            )))
        }
        _ => Ok(()),
    }
}

/// A warning for each timeout that one of the job's possible nodes would cut.
pub(super) fn cut_timeouts(state: &State, job: &Job) -> Vec<String> {
    let mut warnings = Vec::new();
    // Most jobs have the default, and should not pay for a look at every node.
    let mut nodes = None;
    for group in &job.task_groups {
        let mut asked = Vec::new();
        for task in &group.tasks {
            let is_long = task.kill_timeout_ns > model::job::defaults::DEFAULT_KILL_TIMEOUT_NS;
            asked.extend(is_long.then_some((&task.name, "kill_timeout", task.kill_timeout_ns)));
            asked.extend(
                task.pre_stop.as_ref().map(|block| (&task.name, "pre_stop.timeout", block.timeout_ns())),
            );
        }
        let Some(longest_ns) = asked.iter().map(|(.., ns)| *ns).max() else { continue };
        let nodes = nodes.get_or_insert_with(|| limits(state, job));
        let filter = scheduler::feasible::NodeFilter::new(state, job, group);
        let mut cutting = nodes.iter().take_while(|(limit_ns, _)| *limit_ns < longest_ns).take(NODES_MAX);
        let Some((limit_ns, _)) = cutting.find(|(_, node)| filter.node(node)) else { continue };
        for (task, key, ns) in asked.into_iter().filter(|(.., ns)| ns > limit_ns) {
            let (group, asked, limit) =
                (&group.name, go_duration::format(ns), go_duration::format(*limit_ns));
            warnings.push(format!(
                "{key} of task \"{group}.{task}\" is {asked}, but client.max_kill_timeout cuts it to {limit} on a node that may run it"
            ));
        }
    }
    warnings
}

/// The most nodes that are compared with each group.
const NODES_MAX: usize = 256;

/// The job's nodes with their `max_kill_timeout` in ns, the shortest first.
fn limits<'a>(state: &'a State, job: &'a Job) -> Vec<(i64, &'a model::Node)> {
    let nodes = scheduler::kind::system::nodes(state, job);
    let mut limits: Vec<_> = nodes.filter_map(|node| Some((node.max_kill_timeout_ns()?, &**node))).collect();
    sorting::SliceOrder::order_by_key(&mut limits[..], |(limit_ns, _)| *limit_ns);
    limits
}
