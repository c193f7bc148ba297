//! Warns of what a version takes away from the running one, and of what it takes that another job has. Pure.
//!
//! Only a change gets a warning, so an overlap that was accepted once does not stop each later release.

use std::collections::{BTreeMap, BTreeSet};

use api::footprint::{DataUse, Footprint, Use, called_names};
use api::ingress;
use model::job::mistake::{Effect, MISTAKES_MAX, Mistake};
use model::job::{Directory, Store};
use model::{ErrorCode, Job, TaskGroup};
use sorting::Inserted;
use state::State;

use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::reader::Source;

/// The most overlaps of one kind that are told.
const EACH_MAX: usize = 5;

/// What the stored version has in use and this one lacks, and the restrictions that it opens a way around.
pub(crate) fn losses(state: &State, caller: &Caller, job: &Job) -> Vec<Mistake> {
    let mut found = losses_in_use(state, caller, job);
    found.extend(super::hosts::bypassed_restrictions(state, job));
    found
}

/// Refuses a version that loses data without the request's consent. `accepted` is `None` for a client that knows nothing
/// of that, such as Nomad's. It only gets warnings, unless the job's own volume is at stake, which Nomad does not have.
pub(crate) fn require_consent(
    state: &State,
    job: &Job,
    mistakes: &[Mistake],
    accepted: Option<&[String]>,
) -> Result<(), ApiError> {
    let is_refused = |mistake: &&Mistake| match (Effect::named(&mistake.name), accepted) {
        (Some(effect), Some(names)) => effect.loses_data() && !names.contains(&mistake.name),
        (Some(Effect::DropsData), None) => drops_own_volume(state, job),
        _ => false,
    };
    let refused = Vec::from_iter(mistakes.iter().filter(is_refused));
    if refused.is_empty() {
        return Ok(());
    }
    let names: BTreeSet<&str> = refused.iter().map(|mistake| mistake.name.as_str()).inserted();
    let (names, texts) =
        (Vec::from_iter(names), refused.iter().map(|mistake| format!("\n* {}", mistake.text)));
    let text = format!(
        "this version can start without its data, so nothing was changed. If that is meant, add -accept={}, or \
         \"Accept\": {names:?} to a request of the API. Its warnings:{}",
        names.join(","),
        String::from_iter(texts)
    );
    Err(ApiError::BadRequest(text).with_code(ErrorCode::LosesData))
}

fn drops_own_volume(state: &State, job: &Job) -> bool {
    let Some(old) = replaced_by(state, job) else { return false };
    let after = Footprint::of(job);
    Footprint::of(old).data.iter().any(|(words, used)| {
        matches!(used.data.store, Store::HostVolume { request, .. } if request.create)
            && !is_cache(old, used)
            && !after.data.contains_key(words)
    })
}

fn is_cache(job: &Job, used: &DataUse<'_>) -> bool {
    job.group(used.group).is_some_and(|group| group.is_cache(used.data.store))
}

/// The stored version, if this one can take something away from it.
fn replaced_by<'a>(state: &'a State, job: &Job) -> Option<&'a Job> {
    let old = state.job(&job.key()).filter(|old| !job.stop && has_run(state, old))?;
    // Many pipelines submit a job that has not changed.
    (old.task_groups != job.task_groups).then_some(old)
}

fn losses_in_use(state: &State, caller: &Caller, job: &Job) -> Vec<Mistake> {
    let Some(old) = replaced_by(state, job) else { return Vec::new() };
    let mut found = losses_of(state, old, job);
    if !caller.may_read(&[Source::Jobs(job.namespace.clone())]) {
        // Without these, `-strict` would pass for a token that may not read what it takes away.
        found.dedup_by(|one, next| one.name == next.name);
        let group = job.task_groups.iter().next().map_or("", |group| group.name.as_str());
        let brief = "this version takes away something that the running one has in use; read-job shows what";
        found = found
            .iter()
            .filter_map(|one| Effect::named(&one.name))
            .map(|effect| effect.mistake(group, brief))
            .collect();
    }
    found
}

fn losses_of(state: &State, old: &Job, job: &Job) -> Vec<Mistake> {
    let key = job.key();
    let (before, after, mut found) = (Footprint::of(old), Footprint::of(job), Vec::new());
    for (words, used) in before.data.iter().filter(|(_, used)| !is_cache(old, used)) {
        found.extend(
            lost_data(words, used, after.data.get(words))
                .map(|why| Effect::DropsData.mistake(used.group, &why)),
        );
    }
    found.extend(lost_disks(old, job));
    let live = Vec::from_iter(state.allocs_of_job(&key).filter(|alloc| !alloc.terminal()));
    let groups: BTreeSet<&str> = live.iter().map(|alloc| alloc.task_group.as_str()).inserted();
    // Only a node knows which host a tag with a variable asks for.
    let mut tags =
        ingress::services(job).flat_map(|service| &service.tags).filter_map(|tag| ingress::asked_host(tag));
    let knows_hosts = tags.all(|host| !host.contains("${"));
    for (host, group) in before
        .hosts
        .iter()
        .filter(|(host, group)| knows_hosts && groups.contains(*group) && !after.hosts.contains_key(*host))
    {
        let why = format!("the running version serves the host {host:?}, and this one does not");
        found.push(Effect::DropsHost.mistake(group, &why));
    }
    if !live.is_empty() {
        found.extend(super::hosts::lost_restrictions(old, job));
    }
    for (name, group) in before
        .services
        .iter()
        .filter(|(name, group)| groups.contains(*group) && !after.services.contains_key(*name))
    {
        // A sidecar goes with its service.
        if !name.ends_with(model::mesh::SIDECAR_SUFFIX) {
            let is_shared =
                state.services_named(&job.namespace, name).any(|service| service.job_id != job.id);
            let outcome = if is_shared { "reach another job's" } else { "fail" };
            let why = format!(
                "the running version has the service {name:?}, and this one does not, so calls to it will {outcome}"
            );
            found.push(Effect::DropsService.mistake(group, &why));
        }
    }
    for ((port, network), group) in before
        .ports
        .iter()
        .filter(|(port, group)| groups.contains(*group) && !after.ports.contains_key(*port))
    {
        let why = if after.ports.keys().any(|(other, _)| other == port) {
            let network = if network.is_empty() { "default" } else { network };
            format!(
                "the static port {port} leaves the host network {network:?}, so calls to its address there will fail"
            )
        } else {
            format!(
                "the running version has the static port {port}, and this one does not, so calls to it will fail"
            )
        };
        found.push(Effect::DropsPort.mistake(group, &why));
    }
    found.truncate(MISTAKES_MAX);
    found
}

/// A sticky disk passes only to an allocation of the same group, and a directory `local` only to the task of its name.
fn lost_disks<'a>(old: &'a Job, job: &'a Job) -> impl Iterator<Item = Mistake> {
    let lasts = |group: &&TaskGroup| group.data().iter().any(|data| matches!(data.store, Store::Disk { .. }));
    // Each run of batch work begins with an empty disk anyway.
    let is_kept = |group: &&TaskGroup| group.kept_directories(0).any(|kept| kept == Directory::Disk);
    let groups = old.task_groups.iter().filter(is_kept).filter(|_| !old.kind.runs_to_completion());
    groups.filter_map(move |before| {
        let why = match job.group(&before.name).filter(lasts) {
            Some(after) => {
                // A task that is merely removed is meant to go with its files.
                let (former, new) = (task_only_in(before, after)?, task_only_in(after, before)?);
                format!("task {new:?} does not get the sticky directory local of task {former:?}, so its files are deleted")
            }
            None => "the present version keeps the group's ephemeral_disk, and this one does not, so its files are deleted"
                .to_owned(),
        };
        Some(Effect::DropsData.mistake(&before.name, &why))
    })
}

fn task_only_in<'a>(group: &'a TaskGroup, other: &TaskGroup) -> Option<&'a str> {
    let mut own = group.tasks.iter().filter(|task| task.proxy_for().is_none()).map(|task| task.name.as_str());
    own.find(|name| other.tasks.iter().all(|task| task.name != *name))
}

/// The allocations of a stopped job may have been collected.
fn has_run(state: &State, job: &Job) -> bool {
    job.stop || job.launches_children() || state.allocs_of_job(&job.key()).next().is_some()
}

fn lost_data(words: &str, before: &DataUse<'_>, after: Option<&DataUse<'_>>) -> Option<String> {
    let Some(after) = after else {
        return Some(format!(
            "the present version writes to {words}, and this one does not. That data stays where it is"
        ));
    };
    let path = before.mounts.difference(&after.mounts).next()?;
    Some(format!(
        "this version no longer mounts {words} at {path}, so what a task writes there is lost at the next update"
    ))
}

/// Compares a version with every other job, so only a plan asks for this. `unplaced` names the groups without a node.
pub(crate) fn overlaps(
    state: &State,
    caller: &Caller,
    job: &Job,
    old: Option<&Job>,
    unplaced: &[&str],
) -> Vec<Mistake> {
    let (own, before) =
        (Footprint::of(job), old.filter(|old| !old.stop).map(Footprint::of).unwrap_or_default());
    let mut comparison =
        Comparison { state, caller, job, own: &own, before: &before, unplaced, found: Vec::new() };
    let mut called = BTreeMap::new();
    for group in &job.task_groups {
        // A short name of the job's own service means no other's.
        let open = called_names(group)
            .into_iter()
            .filter(|(name, how)| *how == Use::Lookup || !own.services.contains_key(name));
        for (name, _) in open {
            let jobs = Vec::from_iter(own.services.contains_key(&name).then_some(job));
            called.insert(name, (group.name.as_str(), jobs));
        }
    }
    let others =
        state.jobs().map(|(_, other, _)| other).filter(|other| other.parent_id.is_empty() && !job.stop);
    for other in others.filter(|other| (&other.namespace, &other.id) != (&job.namespace, &job.id)) {
        let theirs = Footprint::of(other);
        comparison.compare(other, &theirs);
        for name in theirs.services.keys().filter(|_| other.namespace == job.namespace && !other.stop) {
            called.get_mut(name).into_iter().for_each(|(_, jobs)| jobs.push(&**other));
        }
    }
    for (name, (group, jobs)) in called {
        if let [first, second, ..] = jobs[..] {
            let (first, second, count) = (comparison.name(first), comparison.name(second), jobs.len());
            comparison.add(Effect::AmbiguousName, group, || {
                format!("it calls {name:?}, which is a service of {count} jobs, such as {first} and {second}, and may reach any")
            });
        }
    }
    comparison.found
}

struct Comparison<'a> {
    state: &'a State,
    caller: &'a Caller,
    job: &'a Job,
    own: &'a Footprint<'a>,
    before: &'a Footprint<'a>,
    unplaced: &'a [&'a str],
    found: Vec<Mistake>,
}

impl Comparison<'_> {
    fn compare(&mut self, other: &Job, theirs: &Footprint<'_>) {
        let (own, before, is_neighbour) = (self.own, self.before, other.namespace == self.job.namespace);
        for (words, their_use) in &theirs.data {
            let Some(used) = own.data.get(words).filter(|_| !before.data.contains_key(words)) else {
                continue;
            };
            if is_for_one_writer(used)
                && is_for_one_writer(their_use)
                && (is_neighbour || self.spans_namespaces(used))
            {
                let other = self.name(other);
                self.add(Effect::SharesData, used.group, || {
                    format!(
                        "{other} writes to {words} too, so this job may get its files. For a volume of its own, give the \
                         group a volume block with create = true"
                    )
                });
            }
        }
        if other.stop {
            return;
        }
        for host in theirs.hosts.keys().filter(|host| !before.hosts.contains_key(*host)) {
            if let Some(group) = own.hosts.get(host) {
                let other = self.name(other);
                self.add(Effect::SharesHost, group, || {
                    format!("{other} asks for the host {host:?} too, and only one job gets it")
                });
            }
        }
        for name in theirs.services.keys().filter(|name| is_neighbour && !before.services.contains_key(*name))
        {
            if let Some(group) =
                own.services.get(name).filter(|_| !name.ends_with(model::mesh::SIDECAR_SUFFIX))
            {
                let other = self.name(other);
                self.add(Effect::SharesService, group, || {
                    format!(
                        "{other} has a service {name:?} too. Each job's short name means its own, but templates, DNS, the \
                         mesh and other jobs get the instances of both"
                    )
                });
            }
        }
        // On a cluster with enough nodes, two jobs may well have one port.
        for port in theirs.ports.keys() {
            if let Some(group) = own.ports.get(port).filter(|group| self.unplaced.contains(group)) {
                let (other, (port, _)) = (self.name(other), port);
                self.add(Effect::SharesPort, group, || {
                    format!(
                        "{other} has the static port {port}, which only one allocation on a node can have"
                    )
                });
            }
        }
    }

    /// A dynamic volume belongs to one namespace.
    fn spans_namespaces(&self, used: &DataUse<'_>) -> bool {
        let Store::HostVolume { request, .. } = used.data.store else { return true };
        let name = request.source_of(0);
        self.state
            .nodes()
            .any(|node| node.host_volumes.contains_key(&name) && !node.dynamic_volumes.contains_key(&name))
    }

    fn name(&self, other: &Job) -> String {
        match () {
            () if !self.caller.may_read(&[Source::Jobs(other.namespace.clone())]) => "another job".to_owned(),
            () if other.namespace == self.job.namespace => format!("the job {:?}", other.id),
            () => format!("the job {:?} in the namespace {:?}", other.id, other.namespace),
        }
    }

    fn add(&mut self, effect: Effect, group: &str, problem: impl FnOnce() -> String) {
        // No number of harmless warnings may hide one that asks for consent.
        let is_alike = |mistake: &&Mistake| Effect::named(&mistake.name) == Some(effect);
        if self.found.iter().filter(is_alike).count() < EACH_MAX {
            self.found.push(effect.mistake(group, &problem()));
        }
    }
}

/// The access mode of a CSI volume is enforced, and `shared` or a mode for several writers says that sharing is meant.
fn is_for_one_writer(used: &DataUse<'_>) -> bool {
    match used.data.store {
        Store::HostVolume { request, .. } => !request.shared && !request.allows_many_writers(),
        Store::HostPath { path } => !path.contains("${"),
        Store::NamedVolume { name, .. } => !name.contains("${"),
        Store::CsiVolume { .. } | Store::Disk { .. } => false,
    }
}
