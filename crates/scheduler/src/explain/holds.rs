//! Says what a version waits for in other jobs, in its queue and after a restore.

use std::collections::BTreeSet;

use model::job::{Dependency, Hold};
use model::shell::drover;
use model::{Job, JobKey, TaskGroup};
use state::{Readiness, State, Unmet};

use super::Notice;
use super::Outlook::{self, Attention, Note, Passing, Stopped};
use crate::feasible::in_pool;

/// Number of dependencies to explain for one job.
const TOLD_MAX: usize = 8;
/// How many dependencies of other jobs the warnings of a registration follow. A chain may be as long as its namespace.
const FOLLOWED_MAX: usize = 8;

/// What keeps a stored version from beginning, and what a revert has not waited for.
pub fn holds(state: &State, job: &Job) -> Vec<Notice> {
    let mut notices: Vec<_> =
        late_nodes(state, job).into_iter().chain(restore(state, job)).chain(queue(state, job)).collect();
    notices.extend(job.hold.iter().flat_map(|hold| Search::new(state, job, usize::MAX).notices(hold)));
    let has_pending_children =
        || state.job_summary(&job.key()).is_some_and(|summary| summary.children.pending > 0);
    // Dependencies come after the queue, but one that has failed already makes the wait pointless.
    if job.is_queued() || has_queue(job) && has_pending_children() {
        let who = if job.is_queued() { "The job" } else { "Each child" };
        let mut search = Search::new(state, job, usize::MAX);
        notices.extend(
            job.dependencies()
                .map(|dependency| search.notice(who, dependency))
                .find(|notice| notice.outlook == Stopped),
        );
    }
    if job.is_revert() && !job.stop && !job.launches_children() {
        let mut readiness = Readiness::default();
        let skipped = job
            .dependencies()
            .find(|dependency| readiness.unmet(state, &job.namespace, dependency).is_some());
        let text = skipped.map(|dependency| {
            format!("Version {} is a revert, so it does not wait until {dependency}.", job.version)
        });
        notices.extend(text.map(|text| Notice::new("revert", Note, text)));
    }
    notices
}

/// What a version that is being registered would wait for. Unlike [`holds`], it does not follow a long chain to its end.
pub fn dependencies(state: &State, job: &Job, hold: &Hold) -> Vec<Notice> {
    Search::new(state, job, FOLLOWED_MAX).notices(hold)
}

/// True for a parameterized job with `max_running`.
pub(super) fn has_queue(job: &Job) -> bool {
    job.awaits_dispatch() && job.max_running().is_some()
}

/// Explains the dependencies of one job.
struct Search<'a> {
    state: &'a State,
    job: &'a Job,
    readiness: Readiness,
    /// The waiting jobs that have been followed, and are not followed again.
    seen: BTreeSet<&'a str>,
    /// How many more dependencies of other jobs may be read.
    steps_left: usize,
}

impl<'a> Search<'a> {
    fn new(state: &'a State, job: &'a Job, steps_left: usize) -> Self {
        Search { state, job, readiness: Readiness::default(), seen: BTreeSet::new(), steps_left }
    }

    /// One notice for each of the first dependencies that `hold` waits for, and for a later one that is worse.
    fn notices(mut self, hold: &'a Hold) -> Vec<Notice> {
        let (first, later) = hold.awaited.split_at(hold.awaited.len().min(TOLD_MAX));
        let mut told: Vec<_> = first.iter().map(|awaited| self.with_its_group(hold, awaited)).collect();
        let steps_left = self.steps_left;
        let worst = later
            .iter()
            .map(|awaited| (self.notice("", awaited).outlook, awaited))
            .max_by_key(|(outlook, _)| *outlook);
        let worse = worst.filter(|(worst, _)| told.iter().all(|notice| notice.outlook < *worst));
        self.steps_left = steps_left;
        told.extend(worse.map(|(_, awaited)| self.with_its_group(hold, awaited)));
        told
    }

    fn with_its_group(&mut self, hold: &Hold, own: &'a Dependency) -> Notice {
        self.seen.clear();
        let mut held =
            self.job.task_groups.iter().filter(|group| hold.groups.binary_search(&group.name).is_ok());
        match held.find(|group| group.depends_on.contains(own)).filter(|_| !self.job.depends_on.contains(own))
        {
            Some(group) => self.notice(&format!("Group \"{}\"", group.name), own),
            None => self.notice("The job", own),
        }
    }

    fn notice(&mut self, who: &str, own: &'a Dependency) -> Notice {
        let (outlook, why) = reason(self.readiness.unmet(self.state, &self.job.namespace, own));
        let text = format!("{who} waits until {own}.{why}");
        match self.stopped_behind(own) {
            Some(cause) => Notice::new("dependency", Stopped, format!("{text} {cause}")),
            None => Notice::new("dependency", outlook, text),
        }
    }

    /// Follows jobs that wait themselves to a dependency that has stopped.
    fn stopped_behind(&mut self, first: &'a Dependency) -> Option<String> {
        let (mut open, namespace) = (vec![first], &self.job.namespace);
        while let Some(own) = open.pop() {
            let unmet = self.readiness.unmet(self.state, namespace, own);
            if unmet == Some(Unmet::Held) && self.seen.insert(&own.job) {
                let awaited = &self.state.job(&JobKey::new(namespace, &own.job))?.hold.as_ref()?.awaited;
                open.extend(awaited.iter().take(self.steps_left));
                self.steps_left = self.steps_left.saturating_sub(awaited.len());
            } else if let (Stopped, why) = reason(unmet)
                && own != first
            {
                return Some(format!("It cannot go on until {own}.{why}"));
            }
        }
        None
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

fn restore(state: &State, job: &Job) -> Option<Notice> {
    let Some(version) = job.kept_version() else {
        let text = "A backup was restored, and the servers wait for the nodes to say what they run.";
        return (!state.may_schedule(&job.key())).then(|| Notice::new("restore", Passing, text.to_owned()));
    };
    let text = format!(
        "Version {version} is newer than the restored backup, and stays until you decide. `{}` \
         keeps it, and any other version that you run or revert to replaces it. You can also stop the job.",
        drover("job revert").namespace(&job.namespace).argument(&job.id).argument(version)
    );
    Some(Notice::new("restore", Stopped, text))
}

pub(super) fn late_nodes(state: &State, job: &Job) -> Option<Notice> {
    let is_kept_waiting = |group: &TaskGroup| group.count > 0 && state.awaits_late_node(job, group);
    let waits = state.waits_beyond_restore(job) && job.task_groups.iter().any(is_kept_waiting);
    let takeover = state.takeover().filter(|_| waits)?;
    let late = takeover.late_nodes.keys().filter_map(|id| state.node(*id)).filter(|node| in_pool(job, node));
    let names: Vec<_> = late.take(TOLD_MAX).map(|node| node.name.as_str()).collect();
    let names =
        if names.is_empty() { "one that the servers do not know".to_owned() } else { names.join(", ") };
    let text = format!(
        "A newer version than the restored backup's may have written this job's data, on a node that has not \
         reported: {names}. Its groups with data wait for that node. To end this wait, run the job's newest \
         file, or `{}` for the stored version.",
        drover("job eval").namespace(&job.namespace).argument(&job.id)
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
