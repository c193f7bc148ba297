//! Handlers that read scaling policies and a job's scale status.

use std::sync::Arc;

use api::job_actions::{GroupScale, ScaleStatus, ScalingPolicyAnswer, ScalingPolicyStub};
use model::{ClientStatus, Job};
use sorting::{Inserted, SliceOrder};
use state::{State, Table};

use super::jobs::key;
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 2] = [Table::Jobs, Table::Allocs];

pub(crate) async fn status(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &TABLES, |state, options| match state.job(&key(options, id)) {
        Some(job) => Found::new(status_of(state, job)),
        None => Found::missing("job not found"),
    })
    .await
}

fn status_of(state: &State, job: &Job) -> ScaleStatus {
    let key = job.key();
    let events = state.scaling_events(&key);
    let groups = job.task_groups.iter().map(|group| {
        let events = events.and_then(|events| events.groups.get(&group.name)).cloned().unwrap_or_default();
        (group.name.clone(), GroupScale { desired: group.count, events, ..GroupScale::default() })
    });
    let mut task_groups: std::collections::BTreeMap<_, _> = groups.inserted();
    for alloc in state
        .allocs_of_job(&key)
        .filter(|alloc| alloc.job_create_index == job.create_index && !alloc.terminal())
    {
        let Some(scale) = task_groups.get_mut(&alloc.task_group) else { continue };
        scale.placed += 1;
        scale.running += i64::from(alloc.client_status == ClientStatus::Running);
        match alloc.deployment_status.as_ref().and_then(|status| status.healthy) {
            Some(true) => scale.healthy += 1,
            Some(false) => scale.unhealthy += 1,
            None => {}
        }
    }
    ScaleStatus {
        job_id: job.id.clone(),
        namespace: job.namespace.clone(),
        job_create_index: job.create_index,
        job_modify_index: job.modify_index,
        job_stopped: job.stop,
        task_groups,
    }
}

pub(crate) async fn policies(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (job, kind) = (request.param("job"), request.param("type"));
    blocking::read(app, request, &[Table::Jobs], |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let mut found = Vec::new();
        for of in state.scaled_jobs().filter(|job| request.lists(namespace, &job.namespace)) {
            let wanted = of.scaling_policies().filter(|policy| {
                (job.is_empty() || job == of.id)
                    && policy.kind.starts_with(kind)
                    && policy.id.starts_with(&options.prefix)
            });
            found.extend(wanted.map(|policy| ScalingPolicyStub::new(of, policy)));
        }
        found.order_by(|a, b| a.id.cmp(&b.id));
        Found::new(found)
    })
    .await
}

pub(crate) async fn policy(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Jobs], |state, _| {
        let mut all = state
            .scaled_jobs()
            .filter(|job| request.allows(&job.namespace))
            .flat_map(|job| job.scaling_policies().map(move |policy| (job, policy)));
        match all.find(|(_, policy)| policy.id == id && !id.is_empty()) {
            Some((job, policy)) => {
                Found::new(ScalingPolicyAnswer::new(job, policy)).unchanged_since(job.modify_index)
            }
            None => Found::missing("policy not found"),
        }
    })
    .await
}
