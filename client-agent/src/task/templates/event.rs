//! Task events about templates, in Nomad's wording. Pure.

use std::collections::BTreeSet;

use model::{EventKind, TaskEvent};

use crate::task::event::{event, hook_failed};

/// Names of missing data that one event shows.
const NAMES_SHOWN: usize = 3;

/// Why a task gets a signal.
pub(crate) const SIGNAL: &str = "Template re-rendered";
/// Why a restart was asked for.
pub(crate) const RESTART: &str = "Template with change_mode restart re-rendered";
/// Why a task restarts in its allocation's turn.
pub(crate) const ROLLING: &str = "Template with change_mode rolling re-rendered";
/// Why a task is killed whose script has failed.
pub(super) const SCRIPT_FAILED: &str = "Template script failed, task is being killed";

/// The task waits for this data.
pub(super) fn missing(now_ns: i64, names: &BTreeSet<String>) -> TaskEvent {
    let shown: Vec<&str> = names.iter().take(NAMES_SHOWN).map(String::as_str).collect();
    let more = match names.len().saturating_sub(NAMES_SHOWN) {
        0 => String::new(),
        more => format!(", and {more} more"),
    };
    event(EventKind::Template, now_ns, format!("{}{}{more}", TaskEvent::MISSING, shown.join(", ")))
}

/// The templates of a running task lack this data, or none any more.
pub(crate) fn missing_while_running(now_ns: i64, names: &BTreeSet<String>) -> TaskEvent {
    if names.is_empty() {
        return event(
            EventKind::TemplateDataFound,
            now_ns,
            "The templates have all their data again".to_owned(),
        );
    }
    event(EventKind::TemplateDataMissing, now_ns, missing(now_ns, names).display_message.clone())
}

/// A rolling template has changed.
pub(crate) fn awaits_turn(now_ns: i64) -> TaskEvent {
    event(
        EventKind::Template,
        now_ns,
        "Template re-rendered; the task waits for its turn to restart".to_owned(),
    )
}

/// The allocation's turn in a rolling restart is over. The error says why it is unhealthy.
pub(crate) fn turn_over(now_ns: i64, verdict: &Result<(), String>) -> TaskEvent {
    let text = match verdict {
        Ok(()) => "The allocation is healthy after its rolling restart".to_owned(),
        Err(why) => format!("The allocation is unhealthy after its rolling restart: {why}"),
    };
    event(EventKind::Template, now_ns, text)
}

/// The task ends because of its templates.
pub(crate) fn killing(now_ns: i64, why: &str) -> TaskEvent {
    let mut event = event(EventKind::Killing, now_ns, why.to_owned());
    event.fails_task = true;
    event.details.insert("fails_task".to_owned(), "true".to_owned());
    event
}

/// A script has been run because a template changed. `outcome` is its exit code, or why it did not run.
pub(crate) fn script(
    now_ns: i64,
    command: &str,
    args: &[String],
    outcome: &Result<i64, String>,
) -> TaskEvent {
    let args = args.join(" ");
    match outcome {
        Ok(0) => {
            let text =
                format!("Template successfully ran script {command} with arguments: [{args}]. Exit code: 0");
            event(EventKind::TaskHookMessage, now_ns, text)
        }
        Ok(code) => {
            let script = format!("Template ran script {command} with arguments [{args}] on change");
            hook_failed(now_ns, &format!("{script} but it exited with code: {code}"))
        }
        Err(why) => {
            let script = format!("Template failed to run script {command} with arguments [{args}] on change");
            hook_failed(now_ns, &format!("{script}: {why}. Exit code: 0"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn list_of_missing_data_is_truncated() {
        let names = |count: usize| (0..count).map(|at| at.to_string()).collect();
        assert_eq!(missing(1, &names(3)).display_message, "Missing: 0, 1, 2");
        assert_eq!(missing(1, &names(6)).display_message, "Missing: 0, 1, 2, and 3 more");
    }
}
