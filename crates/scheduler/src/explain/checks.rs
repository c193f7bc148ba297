//! Finds the failing checks of an allocation that count in a deployment. A standby may fail the others by design.

use std::collections::BTreeMap;

use model::injected_faults::{self, Bug};
use model::job::{OnUpdate, Service};
use model::service_registration::{CheckState, Health, registration_id};
use model::{Allocation, ServiceRegistration, TaskRunState};
use sorting::Inserted;
use state::State;

use super::wording::quoted;

pub(crate) enum FailingCheck<'a> {
    Reported(&'a CheckState),
    /// After a restart, an agent registers a group's service again only when its checks pass.
    Unregistered(&'a Service),
}

impl FailingCheck<'_> {
    /// What follows the allocation's name in a sentence.
    pub(super) fn phrase(&self) -> String {
        match self {
            Self::Reported(check) if check.output.trim().is_empty() => {
                format!("has not passed its check “{}”", quoted(&check.name))
            }
            Self::Reported(check) => {
                format!("fails its check “{}”: {}", quoted(&check.name), quoted(&check.output))
            }
            Self::Unregistered(service) => {
                format!(
                    "has not passed the checks of its service “{}”, or its registration was deleted",
                    quoted(&service.name)
                )
            }
        }
    }
}

/// False if the group's deployments look at no check.
pub(super) fn is_judged_by_checks(alloc: &Allocation) -> bool {
    let update = alloc.group().and_then(|group| group.update.as_ref());
    update.is_none_or(|update| !update.health_check.ignores_checks())
}

pub(super) fn failing_checks<'a>(state: &'a State, alloc: &'a Allocation) -> Vec<FailingCheck<'a>> {
    let mut failing = Vec::new();
    let Some(group) = alloc.group() else { return failing };
    let is_trusted = injected_faults::is_active(Bug::ChecksIgnoredAfterDeployment) && alloc.runs_healthy();
    let has_services = group.all_services().next().is_some();
    if alloc.job.kind.runs_to_completion() || is_trusted || !has_services {
        return failing;
    }
    let runs =
        |task: &str| alloc.task_states.get(task).is_some_and(|task| task.state == TaskRunState::Running);
    let tasks = group.tasks.iter().filter(|task| runs(&task.name));
    let of_tasks = tasks.flat_map(|task| task.services.iter().map(|service| (Some(&task.name), service)));
    let services = group.services.iter().map(|service| (None, service)).chain(of_tasks);
    let mut registered: BTreeMap<&str, &ServiceRegistration> =
        state.services_of_alloc(alloc.id).map(|own| (own.id.as_str(), &**own)).inserted();
    for (task, service) in services {
        if service.checks.iter().all(|check| check.on_update == OnUpdate::Ignore) {
            continue;
        }
        let owner = task.cloned().unwrap_or_else(|| format!("group-{}", group.name));
        let id = registration_id(alloc.id, &owner, &service.name, &service.port_label);
        let found = match id.contains("${") {
            false => registered.get(id.as_str()).copied(),
            true => {
                registered.extract_if(.., |_, own| may_be_of(service, &id, own)).next().map(|(_, own)| own)
            }
        };
        let Some(registration) = found else {
            failing.push(FailingCheck::Unregistered(service));
            continue;
        };
        for (written, check) in service.checks.iter().zip(registration.checks()) {
            match (&written.on_update, check.health) {
                (OnUpdate::Ignore, _)
                | (_, Health::Passing)
                | (OnUpdate::IgnoreWarnings, Health::Warning) => {}
                _ => failing.push(FailingCheck::Reported(check)),
            }
        }
    }
    failing
}

/// Only the node knows the values of `${…}`, so a service is recognized by the rest of its id and of its checks' names.
fn may_be_of(service: &Service, written_id: &str, registration: &ServiceRegistration) -> bool {
    let mut checks = service.checks.iter().zip(registration.checks());
    may_become(written_id, &registration.id)
        && service.checks.len() == registration.checks().len()
        && checks.all(|(written, check)| {
            written.name.contains("${") || written.name.is_empty() || written.name == check.name
        })
}

fn may_become(written: &str, text: &str) -> bool {
    let mut pieces = written.split("${");
    let rest = pieces.next().and_then(|first| text.strip_prefix(first));
    let mut literals = pieces.map(|piece| piece.split_once('}').map_or(piece, |(_, literal)| literal));
    rest.and_then(|rest| literals.try_fold(rest, |rest, literal| Some(rest.split_once(literal)?.1))).is_some()
}
