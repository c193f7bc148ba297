//! What can show that a group's checks pass. Pure.

use api::client::CheckStatus;
use api::job::{Job, TaskGroup};
use model::JobType;
use model::job::{HealthCheck, ServiceProvider};
use std::collections::BTreeMap;

use super::cluster::text;
use super::job;

/// Where the state of a group's checks is found outside of a deployment.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The group has no checks.
    Needless,
    /// The node judges a service's allocation by `migrate`, and that includes all checks.
    Verdict,
    /// The node lists all of them.
    List,
    /// Some are known only to Consul, and no verdict on them is certain to come.
    Hidden,
}

/// `cluster` is `Nomad` or `Drover`. Drover's nodes list the checks of every provider.
pub(super) fn evidence(cluster: &str, job: &Job, group: &TaskGroup) -> Evidence {
    let checked = Vec::from_iter(group.all_services().filter(|service| !service.checks.is_empty()));
    if checked.is_empty() {
        Evidence::Needless
    } else if cluster != "Nomad" || checked.iter().all(|service| service.provider == ServiceProvider::Nomad) {
        Evidence::List
    } else if JobType::from(text(&job.kind)) == JobType::Service && is_judged_by_checks(job, group) {
        Evidence::Verdict
    } else {
        Evidence::Hidden
    }
}

/// True if a verdict outside of a deployment includes the checks. Some versions of Nomad judge system jobs too.
pub(super) fn is_judged_by_checks(job: &Job, group: &TaskGroup) -> bool {
    JobType::from(text(&job.kind)) == JobType::System
        || (JobType::from(text(&job.kind)) == JobType::Service
            && group
                .migrate
                .as_ref()
                .is_some_and(|migrate| migrate.health_check == Some(HealthCheck::Checks)))
}

/// True if a node's list has checks and all pass. It is empty before they are set up.
pub(super) fn pass(listed: &BTreeMap<String, CheckStatus>) -> bool {
    !listed.is_empty() && listed.values().all(|one| one.status == "success")
}

/// Says that nothing will show the state of a group's checks, if that is certain before the job starts.
pub(super) fn foreseen(cluster: &str, job: &Job) -> Option<String> {
    let mut groups = job::groups(job).iter().filter(|_| !job::launches_children(job));
    let hidden = groups.find(|group| {
        let may_be_judged = job::has_deployments(group) || is_judged_by_checks(job, group);
        group.count.unwrap_or(0) > 0 && !may_be_judged && evidence(cluster, job, group) == Evidence::Hidden
    });
    hidden.map(|group| hidden_in(cluster, group))
}

pub(super) fn hidden_in(cluster: &str, group: &TaskGroup) -> String {
    format!("{cluster} does not show that the Consul checks of group {:?} pass", text(&group.name))
}

/// Adds to `hidden_in` what the user can do.
pub(super) fn advised(hidden: &str) -> String {
    format!("{hidden}; give -force to go on without them, and watch them in Consul")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::cluster::decode;

    #[test]
    fn checks_need_evidence() {
        for (cluster, kind, provider, migrate, expected) in [
            ("Nomad", "service", "consul", "checks", Evidence::Verdict),
            ("Nomad", "service", "consul", "task_states", Evidence::Hidden),
            ("Nomad", "system", "", "", Evidence::Hidden),
            ("Nomad", "system", "nomad", "", Evidence::List),
            ("Drover", "system", "consul", "", Evidence::List),
        ] {
            let task = json!({"Services": [{"Provider": provider, "Checks": [{}]}]});
            let group = json!({"Count": 1, "Migrate": {"HealthCheck": migrate}, "Tasks": [task]});
            let job = json!({"Type": kind, "TaskGroups": [group]});
            let (job, group): (Job, TaskGroup) = (decode(&job).unwrap(), decode(&group).unwrap());
            assert_eq!(evidence(cluster, &job, &group), expected, "{job:?}");
            assert_eq!(foreseen(cluster, &job).is_some(), migrate == "task_states", "{job:?}");
            assert_eq!(evidence(cluster, &job, &TaskGroup::default()), Evidence::Needless);
        }
        let lists = [json!({}), json!({"a": {"Status": "pending"}}), json!({"a": {"Status": "success"}})];
        assert_eq!(lists.map(|listed| pass(&decode(&listed).unwrap())), [false, false, true]);
    }
}
