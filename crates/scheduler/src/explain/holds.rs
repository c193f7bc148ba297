//! Says what a version waits for in other jobs, in its queue and after a restore.

use std::collections::BTreeSet;

use model::job::{Dependency, Hold};
use model::{Job, JobKey};
use state::{State, Unmet};

use super::Notice;
use super::Outlook::{self, Attention, Note, Passing, Stopped};

/// Number of dependencies to explain for one job.
const TOLD_MAX: usize = 8;

/// What keeps a stored version from beginning, and what a revert has not waited for.
pub fn holds(state: &State, job: &Job) -> Vec<Notice> {
    let mut notices: Vec<_> = restore(state, job).into_iter().chain(queue(state, job)).collect();
    notices.extend(job.hold.iter().flat_map(|hold| dependencies(state, job, hold)));
    let has_pending_children = || state.job_summary(&job.key()).is_some_and(|own| own.children.pending > 0);
    // Dependencies come after the queue, but one that has failed already makes the wait pointless.
    if job.is_queued() || has_queue(job) && has_pending_children() {
        let who = if job.is_queued() { "The job" } else { "Each child" };
        notices.extend(
            job.dependencies().map(|own| dependency(state, job, who, own)).find(|own| own.outlook == Stopped),
        );
    }
    if job.is_revert() && !job.stop && !job.launches_children() {
        let skipped = job.dependencies().find(|own| state.unmet(&job.namespace, own).is_some());
        let text = skipped
            .map(|own| format!("Version {} is a revert, so it does not wait until {own}.", job.version));
        notices.extend(text.map(|text| Notice::new("revert", Note, text)));
    }
    notices
}

/// One notice for each of the first dependencies that `hold` waits for, and for a later one that is worse.
pub fn dependencies(state: &State, job: &Job, hold: &Hold) -> Vec<Notice> {
    let explain = |own: &Dependency| {
        let mut held = job.task_groups.iter().filter(|group| hold.groups.binary_search(&group.name).is_ok());
        let group = held.find(|group| group.depends_on.contains(own));
        match group.filter(|_| !job.depends_on.contains(own)) {
            Some(group) => dependency(state, job, &format!("Group \"{}\"", group.name), own),
            None => dependency(state, job, "The job", own),
        }
    };
    let mut all = hold.awaited.iter().map(explain);
    let mut told: Vec<_> = all.by_ref().take(TOLD_MAX).collect();
    let worse =
        all.max_by_key(|own| own.outlook).filter(|worst| told.iter().all(|own| own.outlook < worst.outlook));
    told.extend(worse);
    told
}

/// True for a parameterized job with `max_running`.
pub(super) fn has_queue(job: &Job) -> bool {
    job.awaits_dispatch() && job.max_running().is_some()
}

fn dependency(state: &State, job: &Job, who: &str, own: &Dependency) -> Notice {
    let (outlook, why) = reason(state.unmet(&job.namespace, own));
    let text = format!("{who} waits until {own}.{why}");
    match stopped_behind(state, &job.namespace, own) {
        Some(cause) => Notice::new("dependency", Stopped, format!("{text} {cause}")),
        None => Notice::new("dependency", outlook, text),
    }
}

fn reason(unmet: Option<Unmet>) -> (Outlook, &'static str) {
    match unmet {
        Some(Unmet::Missing) => (Attention, " That job does not exist yet."),
        Some(Unmet::OtherMeta) => (Attention, " That job has not been registered with this meta yet."),
        Some(Unmet::Unhealthy) => (Attention, " That job has an unhealthy allocation."),
        Some(Unmet::Stopped) => (Stopped, " That job is stopped."),
        Some(Unmet::Launcher) => (Stopped, " That job only launches others, so it never will be."),
        Some(Unmet::Endless) => (Stopped, " That job is no batch job, so it never will be."),
        Some(Unmet::Failed) => (Stopped, " That job has failed."),
        Some(Unmet::Empty) => (Stopped, " That job has a count of 0."),
        Some(Unmet::Held) => (Passing, " That job is waiting itself."),
        Some(Unmet::UnderWay) | None => (Passing, ""),
    }
}

/// Follows jobs that wait themselves to a dependency that has stopped.
fn stopped_behind<'a>(state: &'a State, namespace: &str, first: &'a Dependency) -> Option<String> {
    let (mut open, mut seen) = (vec![first], BTreeSet::new());
    while let Some(own) = open.pop() {
        let unmet = state.unmet(namespace, own);
        if unmet == Some(Unmet::Held) && seen.insert(&own.job) {
            open.extend(&state.job(&JobKey::new(namespace, &own.job))?.hold.as_ref()?.awaited);
        } else if let (Stopped, why) = reason(unmet)
            && own != first
        {
            return Some(format!("It cannot go on until {own}.{why}"));
        }
    }
    None
}

fn restore(state: &State, job: &Job) -> Option<Notice> {
    let Some(version) = job.kept_version() else {
        let text = "A backup was restored, and the servers wait for the nodes to say what they run.";
        return (!state.may_schedule(&job.key())).then(|| Notice::new("restore", Passing, text.to_owned()));
    };
    let text = format!(
        "Version {version} is newer than the restored backup, and stays until you decide. `drover job revert {} \
         {version}` keeps it, and any other version that you run or revert to replaces it.",
        job.id
    );
    Some(Notice::new("restore", Stopped, text))
}

fn queue(state: &State, job: &Job) -> Option<Notice> {
    if let Some(place) = state.queue_position(job) {
        let (parent, most) = (&job.parent_id, state.queue_limit(job)?);
        let text = format!(
            "The job is number {place} in the queue of \"{parent}\", which has max_running = {most}."
        );
        return Some(Notice::new("queue", Passing, text));
    }
    let most = job.max_running().filter(|_| job.awaits_dispatch())?;
    let (running, waiting) = state.queue_lengths(&job.key());
    let text = format!("The job's children: {running} of at most {most} running, {waiting} in the queue.");
    Some(Notice::new("queue", if running + waiting > 0 { Passing } else { Note }, text))
}
