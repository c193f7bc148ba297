//! A deployment's progress by group, and what a person can do about it.

use acl::Capability::{FailDeployment, PauseDeployment, PromoteDeployment, SubmitJob, UnblockDeployment};
use maud::{Html, html};
use model::shell::drover;
use model::{Deployment, DeploymentStatus, Job};
use scheduler::explain::awaits_promotion;

use super::form::{self, Confirm};
use super::mark::mark;
use super::table::Table;
use super::text::{Command, card, time};
use super::usage::{bar, percent};
use crate::{Context, url};

/// The status in a word. `running` is reworded, because its green mark would say that all is well.
pub(crate) fn state(deployment: &Deployment) -> &'static str {
    let mut groups = deployment.task_groups.values();
    let unhealthy = groups.any(|group| group.unhealthy_allocs > 0 && group.healthy_allocs == 0);
    match deployment.status {
        DeploymentStatus::Running if unhealthy => "unhealthy",
        DeploymentStatus::Running => "in progress",
        status => status.as_str(),
    }
}

/// The job's newest deployment in one line; nothing if it has none.
pub(crate) fn last(cx: &Context, job: &Job) -> Html {
    let key = job.key();
    html! {
        @if let Some(last) = cx.state.latest_deployment(&key) {
            (mark(state(last))) " · "
            a href={ (url::job(&key)) "/deployments" } title=(last.status_description) { "version " (last.job_version) }
            " · " (time(last.create_time_ns))
        }
    }
}

pub(crate) fn progress(cx: &Context, deployment: &Deployment) -> Html {
    let groups: Vec<_> = deployment.task_groups.iter().collect();
    let table = Table::new("deployed groups", &groups, |(name, _)| (*name).clone())
        .text("Task group", |(name, _)| name)
        .column("Healthy", |(_, group)| html! {
            span.gauge.running {
                (bar(percent(group.healthy_allocs, group.desired_total)))
                span { (group.healthy_allocs) "/" (group.desired_total) }
            }
        })
        .column("Canaries", |(_, group)| html! {
            @if group.promoted { "promoted" }
            @else if group.desired_canaries > 0 { (group.placed_canaries.len()) "/" (group.desired_canaries) }
            @else { "none" }
        })
        .number("Placed", |(_, group)| group.placed_allocs)
        .minor()
        .number("Unhealthy", |(_, group)| group.unhealthy_allocs)
        .minor()
        .time("Progress deadline", |(_, group)| group.require_progress_by_ns)
        .minor();
    card(
        &format!("Deployment of version {}", deployment.job_version),
        html! {
            div.spread {
                p {
                    (mark(state(deployment))) " · " (deployment.status_description) " · " (time(deployment.create_time_ns))
                }
                @if deployment.status.active() { div.actions { (actions(cx, deployment)) } }
            }
            @match deployment.status {
                DeploymentStatus::Pending => p.quiet { "Nothing is placed here until it is this region's turn." },
                DeploymentStatus::Blocked => p.quiet {
                    "This region is done. Its deployment succeeds when all other regions are done too, or when "
                    "an operator unblocks it."
                },
                _ => {},
            }
            (table.short().render(cx))
        },
    )
}

fn actions(cx: &Context, deployment: &Deployment) -> Html {
    let (id, namespace) = (deployment.id.text(), &deployment.namespace);
    let command =
        |verb| Command(drover("deployment").with(verb).namespace(namespace).argument(deployment.id.short()));
    let hidden = [("deployment", id.as_str())];
    let paused = deployment.status == DeploymentStatus::Paused;
    let (label, verb) = if paused { ("Resume deployment", "resume") } else { ("Pause deployment", "pause") };
    let fail = Confirm { label: "Fail deployment", action: "deployment-fail", command: command("fail") };
    // The API refuses to pause or promote a deployment that waits for other regions.
    let waits = matches!(deployment.status, DeploymentStatus::Pending | DeploymentStatus::Blocked);
    html! {
        @if deployment.status == DeploymentStatus::Blocked && cx.may(namespace, &[SubmitJob, UnblockDeployment]) {
            (form::button(cx, "Unblock deployment", "deployment-unblock", &hidden, &command("unblock")))
        }
        @if !waits && awaits_promotion(cx.state, deployment) && cx.may(namespace, &[SubmitJob, PromoteDeployment]) {
            (form::post(cx, "deployment-promote", &hidden, html! {
                button.primary title=(command("promote").line(cx)) { "Promote canaries" }
            }))
        }
        @if !waits && cx.may(namespace, &[SubmitJob, PauseDeployment]) {
            (form::button(cx, label, &format!("deployment-{verb}"), &hidden, &command(verb)))
        }
        @if cx.may(namespace, &[SubmitJob, FailDeployment]) {
            (fail.render(cx, || html! {
                input type="hidden" name="deployment" value=(id);
                p {
                    "No more allocations of version " (deployment.job_version) " are placed."
                    @if deployment.task_groups.values().any(|group| group.auto_revert) {
                        " The job reverts to its last stable version."
                    }
                }
            }))
        }
    }
}
