//! Task events in Nomad's words. Pure; times come in as arguments.

use model::csi::{self, Trouble};
use model::{ByName, EventKind};
use model::{TaskEvent, go_duration};
use supervisor::ExitResult;

pub(crate) fn event(kind: EventKind, now_ns: i64, display: String) -> TaskEvent {
    TaskEvent::new(kind, now_ns, display)
}

fn detail(mut event: TaskEvent, key: &str, value: impl Into<String>) -> TaskEvent {
    event.details.insert(key.to_owned(), value.into());
    event
}

pub(crate) fn received(now_ns: i64) -> TaskEvent {
    event(EventKind::Received, now_ns, "Task received by client".into())
}

pub(crate) fn task_setup(now_ns: i64, message: &str) -> TaskEvent {
    let mut event = detail(event(EventKind::TaskSetup, now_ns, message.into()), "message", message);
    event.message = message.to_owned();
    event
}

/// Something that the node does for the task has failed or will fail, and the task runs on.
pub(crate) fn warning(now_ns: i64, message: String) -> TaskEvent {
    event(EventKind::TaskHookMessage, now_ns, message)
}

/// A key of the job file does nothing.
pub(crate) fn unused_key(now_ns: i64, message: &str) -> TaskEvent {
    let mut event = detail(event(EventKind::UnusedKey, now_ns, message.into()), "message", message);
    event.message = message.to_owned();
    event
}

pub(crate) fn started(now_ns: i64) -> TaskEvent {
    event(EventKind::Started, now_ns, "Task started by client".into())
}

pub(crate) fn terminated(now_ns: i64, exit: &ExitResult) -> TaskEvent {
    let mut parts = vec![format!("Exit Code: {}", exit.exit_code)];
    if exit.signal != 0 {
        parts.push(format!("Signal: {}", exit.signal));
    }
    if !exit.message.is_empty() {
        parts.push(format!("Exit Message: {:?}", exit.message));
    }
    if exit.output_lost {
        parts.push("Output Lost: true".to_owned());
    }
    let mut event = event(EventKind::Terminated, now_ns, parts.join(", "));
    event.exit_code = exit.exit_code;
    event.signal = exit.signal;
    event.details = ByName::from([
        ("exit_code".to_owned(), exit.exit_code.to_string()),
        ("signal".to_owned(), exit.signal.to_string()),
        (TaskEvent::OOM_KILLED.to_owned(), exit.oom_killed.to_string()),
    ]);
    if !exit.message.is_empty() {
        event = detail(event, "exit_message", exit.message.clone());
    }
    if exit.output_lost {
        event = detail(event, TaskEvent::OUTPUT_LOST, "true");
    }
    event
}

pub(crate) fn restarting(now_ns: i64, reason: &str, delay_ns: i64) -> TaskEvent {
    let pause = format!("Task restarting in {}", go_duration::format(delay_ns));
    let plain = reason.is_empty() || reason == super::restart::WITHIN_POLICY;
    let display = if plain { pause } else { format!("{reason} - {pause}") };
    let event = detail(event(EventKind::Restarting, now_ns, display), "restart_reason", reason);
    detail(event, "start_delay", delay_ns.to_string())
}

/// It has no reason, which only a restart after a crash has.
pub(crate) fn runs_again(now_ns: i64, delay_ns: i64) -> TaskEvent {
    let mut event = restarting(now_ns, "", delay_ns);
    event.display_message = format!("The exit was normal - {}", event.display_message);
    event
}

pub(crate) fn not_restarting(now_ns: i64, reason: &str) -> TaskEvent {
    let mut event = detail(event(EventKind::NotRestarting, now_ns, reason.into()), "restart_reason", reason);
    event.fails_task = true;
    detail(event, "fails_task", "true")
}

pub(crate) fn killing(now_ns: i64, timeout_ns: i64) -> TaskEvent {
    let timeout = go_duration::format(timeout_ns);
    let display = format!("Sent interrupt. Waiting {timeout} before force killing");
    detail(event(EventKind::Killing, now_ns, display), "kill_timeout", timeout)
}

/// The event for a `shutdown_delay` that starts or is skipped on request.
pub(crate) fn shutdown_delay(now_ns: i64, delay_ns: i64, skipped: bool) -> TaskEvent {
    let (kind, doing) = match skipped {
        false => (EventKind::WaitingForShutdownDelay, "Waiting for"),
        true => (EventKind::SkippingShutdownDelay, "Skipping"),
    };
    let delay = go_duration::format(delay_ns);
    event(kind, now_ns, format!("{doing} shutdown_delay of {delay} before killing the task."))
}

pub(crate) fn scheduled(now_ns: i64, paused: bool) -> TaskEvent {
    let kind = if paused { EventKind::Pausing } else { EventKind::Running };
    let display = format!("{kind} due to schedule");
    event(kind, now_ns, display)
}

pub(crate) fn killed(now_ns: i64) -> TaskEvent {
    event(EventKind::Killed, now_ns, "Task successfully killed".into())
}

pub(crate) fn sibling_failed(now_ns: i64, sibling: &str) -> TaskEvent {
    let display = format!("Task's sibling {sibling:?} failed");
    detail(event(EventKind::SiblingTaskFailed, now_ns, display), "failed_sibling", sibling)
}

pub(crate) fn leader_dead(now_ns: i64) -> TaskEvent {
    event(EventKind::LeaderTaskDead, now_ns, "Leader Task in Group dead".into())
}

pub(crate) fn main_dead(now_ns: i64) -> TaskEvent {
    event(EventKind::MainTasksDead, now_ns, "Main tasks in the group died".into())
}

pub(crate) fn downloading_artifacts(now_ns: i64) -> TaskEvent {
    event(EventKind::DownloadingArtifacts, now_ns, "Client is downloading artifacts".into())
}

pub(crate) fn artifact_failed(now_ns: i64, error: &str) -> TaskEvent {
    detail(event(EventKind::FailedArtifactDownload, now_ns, error.into()), "download_error", error)
}

/// A step before the start failed; the error begins with the step's name.
pub(crate) fn hook_failed(now_ns: i64, error: &str) -> TaskEvent {
    event(EventKind::TaskHookFailed, now_ns, error.into())
}

pub(crate) fn driver_failure(now_ns: i64, error: &str) -> TaskEvent {
    detail(event(EventKind::DriverFailure, now_ns, error.into()), "driver_error", error)
}

pub(crate) fn failed_validation(now_ns: i64, error: &str) -> TaskEvent {
    let mut event =
        detail(event(EventKind::FailedValidation, now_ns, error.into()), "validation_error", error);
    event.fails_task = true;
    detail(event, "fails_task", "true")
}

pub(crate) fn setup_failure(now_ns: i64, error: &str) -> TaskEvent {
    let mut event = detail(event(EventKind::SetupFailure, now_ns, error.into()), "setup_error", error);
    event.fails_task = true;
    detail(event, "fails_task", "true")
}

/// A signal requested by an operator. As in Nomad, the event does not name the signal.
pub(crate) fn signaling(now_ns: i64) -> TaskEvent {
    event(EventKind::Signaling, now_ns, "Task being sent a signal".into())
}

/// A signal that the agent sends by itself, and why.
pub(crate) fn signaling_because(now_ns: i64, why: &str) -> TaskEvent {
    event(EventKind::Signaling, now_ns, why.into())
}

/// The task made its allocation unhealthy.
pub(crate) fn alloc_unhealthy(now_ns: i64, why: &str) -> TaskEvent {
    let mut event = detail(event(EventKind::AllocUnhealthy, now_ns, why.into()), "message", why);
    event.message = why.to_owned();
    event
}

pub(crate) fn restart_signaled(now_ns: i64, reason: &str) -> TaskEvent {
    detail(event(EventKind::RestartSignaled, now_ns, reason.into()), "restart_reason", reason)
}

/// A message about disk migration or disk usage.
pub(crate) fn disk(now_ns: i64, message: &str) -> TaskEvent {
    told(EventKind::EphemeralDisk, now_ns, message)
}

/// The migration of the predecessor's disk has failed. `has_data` says that an earlier allocation has left its own.
pub(crate) fn disk_not_fetched(now_ns: i64, why: &str, has_data: bool) -> TaskEvent {
    if has_data {
        return disk(
            now_ns,
            &format!("Started with the data of an allocation that never began, although {why}"),
        );
    }
    let event = disk(now_ns, &format!("Started with empty directories: {why}"));
    detail(event, TaskEvent::ERROR_CODE, model::ErrorCode::DiskNotMigrated.as_str())
}

/// The predecessor's disk has files, and they cannot be had now.
pub(crate) fn disk_awaited(now_ns: i64, why: &str) -> TaskEvent {
    detail(
        disk(now_ns, &format!("Waiting for the files of the previous allocation: {why}")),
        TaskEvent::AWAITS_DISK,
        "true",
    )
}

/// An event that is only a message.
pub(crate) fn told(kind: EventKind, now_ns: i64, message: &str) -> TaskEvent {
    let mut event = detail(event(kind, now_ns, message.into()), "message", message);
    event.message = message.to_owned();
    event
}

pub(crate) fn waiting_for_volume(now_ns: i64, volume: &str, trouble: &Trouble) -> TaskEvent {
    let mut event =
        detail(event(EventKind::WaitingForVolume, now_ns, trouble.about(volume)), csi::VOLUME_DETAIL, volume);
    event.message = trouble.about(volume);
    event
}

/// News of a CSI volume for which the task does not wait.
pub(crate) fn volume(now_ns: i64, message: &str) -> TaskEvent {
    event(EventKind::Volume, now_ns, message.into())
}

pub(crate) fn plugin_healthy(now_ns: i64, id: &str) -> TaskEvent {
    event(EventKind::PluginBecameHealthy, now_ns, format!("plugin: {id}"))
}

pub(crate) fn plugin_unhealthy(now_ns: i64, why: &str) -> TaskEvent {
    event(EventKind::PluginBecameUnhealthy, now_ns, format!("Error: {why}"))
}

pub(crate) fn waiting_for_unmounts(now_ns: i64) -> TaskEvent {
    event(
        EventKind::WaitingForUnmounts,
        now_ns,
        "The plugin first unmounts the volumes of stopping allocations".into(),
    )
}

/// A task starts without the token that its identity should have got from Consul.
pub(crate) fn no_consul_token(now_ns: i64, why: &str) -> TaskEvent {
    event(
        EventKind::ConsulLoginFailed,
        now_ns,
        format!("Starting as a task without an identity for Consul: {why}"),
    )
}

/// A restart gets no answer from the servers, Vault or Consul.
pub(crate) fn source_away(now_ns: i64, message: String) -> TaskEvent {
    event(EventKind::SourceUnavailable, now_ns, message)
}
