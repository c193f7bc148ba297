//! Turns a posted form into the `/v1` requests that the command line would send. The API decides whether they are
//! allowed.
//!
//! An action runs again after each answer, on the same snapshot. It therefore names the same calls, and none is made
//! twice.

mod client;
mod job;
mod stored;

use std::str::FromStr;

use crate::{Call, Context, Interrupt};

/// What the next page says after each action.
const NOTICES: &[(&str, &str)] = &[
    ("job-run", "The job was submitted."),
    ("job-start", "The job was started."),
    ("job-stop", "The job was stopped."),
    ("job-stop-everywhere", "The job was stopped in all its regions."),
    ("job-purge", "The job was purged."),
    ("job-scale", "The task group was scaled."),
    ("job-revert", "The job was reverted."),
    ("job-launch", "The job was launched."),
    ("job-dispatch", "The job was dispatched."),
    ("job-restart", "The allocations were restarted."),
    ("job-acknowledge", "The failure was acknowledged. It needs attention again if it recurs."),
    ("deployment-promote", "The canaries were promoted."),
    ("deployment-pause", "The deployment was paused."),
    ("deployment-resume", "The deployment was resumed."),
    ("deployment-fail", "The deployment was marked as failed."),
    ("deployment-unblock", "The deployment was unblocked."),
    ("alloc-restart", "The restart was requested."),
    ("alloc-signal", "The signal was sent."),
    ("alloc-stop", "The allocation was stopped."),
    ("node-eligible", "The client was marked eligible."),
    ("node-ineligible", "The client was marked ineligible."),
    ("node-drain", "The drain was started."),
    ("node-undrain", "The drain was stopped."),
    ("variable-save", "The variable was saved."),
    ("variable-delete", "The variable was deleted."),
    ("template-save", "The template was saved."),
    ("intention-save", "The intention was saved."),
    ("intention-delete", "The intention was deleted."),
    ("object-save", "Saved."),
    ("object-delete", "Deleted."),
];

/// Carries out the form's action on the object of the URL, and returns the URL to show next. `None` if the form changes
/// nothing, and its own page answers it.
///
/// # Errors
/// [`Interrupt::Unanswered`] until all calls are made; a refusal if the form is invalid or the API rejects a call.
pub fn act(cx: &Context) -> Result<Option<String>, Interrupt> {
    let action = cx.field("do");
    if matches!(action.as_str(), "" | "plan") || cx.posted("more").is_some() {
        return Ok(None);
    }
    let next = match (action.split_once('-').unwrap_or_default(), cx.url.segments().as_slice()) {
        (("job", "run"), _) => job::run(cx),
        (("job", verb), ["jobs", name, ..]) => job::change(cx, cx.job(name)?, verb),
        (("deployment", verb), ["jobs", name, ..]) => job::deployment(cx, cx.job(name)?, verb),
        (("alloc", verb), ["allocations", id, ..]) => client::allocation(cx, cx.alloc(id)?, verb),
        (("node", verb), ["clients", id]) => client::node(cx, cx.node(id)?, verb),
        (("variable", "save"), _) => stored::save_variable(cx, ""),
        (("template", "save"), _) => stored::save_variable(cx, crate::page::templates::PREFIX)
            .map(|_| "/ui/jobs/run/templates".to_owned()),
        (("variable", "delete"), ["variables", "var", path @ ..]) => {
            stored::delete_variable(cx, &path.join("/"))
        }
        (("intention", verb), ["intentions"]) => stored::intention(cx, verb),
        (("object", verb), ["administration", kind, id]) => stored::administer(cx, kind, id, verb),
        _ => Err(unknown(cx)),
    };
    next.map(Some)
}

pub(crate) fn notice(action: &str) -> Option<&'static str> {
    NOTICES.iter().find(|(name, _)| *name == action).map(|(_, text)| *text)
}

/// Makes a call, and stays on the page.
fn send(cx: &Context, call: Call) -> Result<String, Interrupt> {
    cx.answers.text(call).map(|_| cx.url.with(&[]))
}

fn number<T: FromStr>(cx: &Context, name: &str) -> Result<T, Interrupt> {
    let text = cx.field(name);
    text.trim()
        .parse()
        .map_err(|_| Interrupt::invalid(format!("The {name} must be a whole number from 0, not “{text}”.")))
}

fn require_typed_name(cx: &Context, name: &str) -> Result<(), Interrupt> {
    match cx.field("confirmation").trim() == name.trim() {
        true => Ok(()),
        false => Err(Interrupt::invalid(format!("Nothing was removed, because you did not type “{name}”."))),
    }
}

fn unknown(cx: &Context) -> Interrupt {
    Interrupt::invalid(format!("This page has no action “{}”.", cx.field("do")))
}
