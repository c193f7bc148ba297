//! Actions on jobs and their deployments.

use std::collections::BTreeMap;

use api::attention::Acknowledged;
use api::job_actions::DispatchResponse;
use model::wire::Blob;
use model::{ClientStatus, ErrorCode, Job, JobKey};
use serde_json::{Value, json};
use sorting::Inserted;

use super::{number, require_typed_name, send, unknown};
use crate::call::job_target;
use crate::page::editor::Draft;
use crate::regions::link_in;
use crate::url::{self, encode};
use crate::{Call, Context, Interrupt};

pub(super) fn run(cx: &Context) -> Result<String, Interrupt> {
    register(cx, &Draft::posted(cx)?, number(cx, "index")?)
}

/// Registers a job unless it has changed since `index`.
fn register(cx: &Context, draft: &Draft, index: u64) -> Result<String, Interrupt> {
    // The person has seen the plan against that version, with its warnings.
    let body = json!({
        "Accept": Vec::from_iter(model::job::mistake::Effect::names_of_losses()),
        "Job": draft.job, "Submission": draft.submission, "EnforceIndex": true, "JobModifyIndex": index
    });
    let call = Call::put(format!("/v1/jobs?namespace={}", encode(draft.key.namespace())), &body);
    match send(cx, call.clone()) {
        Err(_) if cx.answers.failed_with(&call, ErrorCode::JobIndexConflict) => Err(Interrupt::Refused(
            409,
            "The job was changed in the meantime, so nothing was submitted.".to_owned(),
        )),
        Ok(_) if draft.region(cx) != cx.region() => Ok(link_in(draft.region(cx), &url::job(&draft.key))),
        sent => sent.map(|_| url::job(&draft.key)),
    }
}

pub(super) fn change(cx: &Context, job: &Job, verb: &str) -> Result<String, Interrupt> {
    let key = job.key();
    let put = |suffix: &str, body: Value| send(cx, Call::put(job_target(&key, suffix), &body));
    match verb {
        "stop" => send(cx, Call::delete(job_target(&key, ""))),
        "stop-everywhere" => send(cx, Call::delete(job_target(&key, "") + "&global=true")),
        "purge" => {
            require_typed_name(cx, &job.id)?;
            send(cx, Call::delete(job_target(&key, "") + "&purge=true")).map(|_| "/ui/jobs".to_owned())
        }
        "start" => {
            // Stopping made a version without a job file, so the file is that of the version before.
            let file = |version| cx.state.job_submission(&key, version);
            let submission = json!(file(job.version).or_else(|| file(job.version.saturating_sub(1))));
            let started = json!(api::job::Job::from(&Job { stop: false, ..job.clone() }));
            register(cx, &Draft { key: key.clone(), job: started, submission }, job.job_modify_index)
        }
        "scale" => {
            let (count, group) = (number::<u32>(cx, "count")?, cx.field("group"));
            put(
                "/scale",
                json!({ "Count": count, "Target": { "Group": group }, "Message": "Scaled in the web interface" }),
            )
        }
        "revert" => revert(cx, &key),
        "launch" => put("/periodic/force", json!({})),
        "dispatch" => dispatch(cx, job),
        "restart" => restart(cx, &key),
        "acknowledge" => acknowledge(cx, &key),
        _ => Err(unknown(cx)),
    }
}

fn revert(cx: &Context, key: &JobKey) -> Result<String, Interrupt> {
    let (version, current): (u64, u64) = (number(cx, "version")?, number(cx, "current")?);
    let body = json!({
        "JobID": key.id(), "JobVersion": version, "EnforcePriorVersion": current,
        "Accept": Vec::from_iter(cx.posted("accept")),
    });
    let call = Call::put(job_target(key, "/revert"), &body);
    match send(cx, call.clone()) {
        Err(refusal) if cx.answers.failed_with(&call, ErrorCode::LosesData) => {
            // The refusal's first line is advice for the command line and the API.
            let warnings = refusal.reason().split_once('\n').unwrap_or_default().1;
            Err(Interrupt::NeedsConsent(format!(
                "Nothing was reverted, because version {version} can start without the job's data:\n{warnings}"
            )))
        }
        sent => sent.map(|_| url::job(key)),
    }
}

fn acknowledge(cx: &Context, key: &JobKey) -> Result<String, Interrupt> {
    let (id, namespace) = (encode(key.id()), encode(key.namespace()));
    let target = format!("/v1/operator/attention/acknowledge/{id}?namespace={namespace}");
    let Acknowledged { kinds } = cx.ask(Call::put(target, &json!({})))?;
    if kinds.is_empty() {
        let reason = "Nothing was acknowledged, because the job has no condition about a past event.";
        return Err(Interrupt::Refused(409, reason.to_owned()));
    }
    Ok(cx.url.with(&[]))
}

fn dispatch(cx: &Context, job: &Job) -> Result<String, Interrupt> {
    let keys = job
        .parameterized_job
        .iter()
        .flat_map(|parameterized| parameterized.meta_required.iter().chain(&parameterized.meta_optional));
    let mut meta: BTreeMap<_, _> = keys.map(|key| (key, cx.field(&format!("meta-{key}")))).inserted();
    meta.retain(|_, value| !value.is_empty());
    let body = json!({ "JobID": job.id, "Meta": meta, "Payload": Blob(cx.field("payload").into_bytes()) });
    let child: DispatchResponse = cx.ask(Call::put(job_target(&job.key(), "/dispatch"), &body))?;
    Ok(url::job(&JobKey::new(&job.namespace, &child.dispatched_job_id)))
}

fn restart(cx: &Context, key: &JobKey) -> Result<String, Interrupt> {
    let running = cx
        .state
        .allocs_of_job(key)
        .filter(|one| one.client_status == ClientStatus::Running && !one.terminal());
    let results: Vec<_> = running.map(|alloc| super::client::allocation(cx, alloc, "restart")).collect();
    let failures: Vec<_> = results.iter().filter_map(|result| result.as_ref().err()).collect();
    match failures.first() {
        None => Ok(cx.url.with(&[])),
        Some(Interrupt::Refused(status, reason)) => {
            let (failed, all) = (failures.len(), results.len());
            Err(Interrupt::Refused(
                *status,
                format!("{failed} of {all} allocations did not restart: {reason}"),
            ))
        }
        Some(other) => Err((*other).clone()),
    }
}

/// The form names the deployment, so that a click never applies to a newer one than the page showed.
pub(super) fn deployment(cx: &Context, job: &Job, verb: &str) -> Result<String, Interrupt> {
    let id = cx.field("deployment");
    let (route, body) = match verb {
        "promote" => (verb, json!({ "DeploymentID": id, "All": true })),
        "fail" | "unblock" => (verb, json!({ "DeploymentID": id })),
        "pause" | "resume" => ("pause", json!({ "DeploymentID": id, "Pause": verb == "pause" })),
        _ => return Err(unknown(cx)),
    };
    send(
        cx,
        Call::put(
            format!("/v1/deployment/{route}/{}?namespace={}", encode(&id), encode(&job.namespace)),
            &body,
        ),
    )
}
