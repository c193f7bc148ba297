//! Takes a job through admission, and then through its life: it runs, is updated twice, fails and is purged.

use std::hint::black_box;

use model::job::validate::JOB_MAX_COUNT;
use model::job::{Dependency, DependencyCondition, Preserved};
use model::{ClientStatus, Job, JobType};
use scheduler::explain;
use serde_json::{Value, json};
use state::Command;

use crate::meter::Meter;
use crate::server::{self, Server};
use crate::site::parsed;
use crate::subject::{Played, decode, refuse};

pub(crate) fn play(input: &str, meter: &mut Meter) -> Played {
    let asked: api::job::Job = decode(input, meter)?;
    // A refusal frees the job, and a success only moves it. With a copy, both take work for each entry.
    let mut job = meter
        .stage("defaults", || asked.clone().in_region("global").into_model())
        .map_err(|error| error.to_string())?;
    refuse(Vec::from_iter(job.incomplete()))?;
    let (faults, of_consul) = meter.stage("validate", || (job.validate(), job.needs_consul()));
    meter.stage("warn", || job.warnings(false));
    faults.map_err(|faults| faults.to_string()).and(refuse(of_consul))?;
    meter.stage("review", || (mistakes::review(&job).mistakes, asked.dropped_keys()));
    if !state::State::default().has_node_pool(&job.node_pool) {
        return Err("nonexistent node pool".to_owned());
    }
    meter.stage("imply", || job.add_implied_constraints());
    let (preserved, mut next) =
        (Preserved { counts: true, resources: true, ..Preserved::default() }, job.clone());
    meter.stage("preserve", || preserved.merge(&job, &mut next, JOB_MAX_COUNT))?;
    meter.stage("show", || api::job::Job::from(&job));
    meter.stage("compare", || api::diff::job(Some(&job), &changed(&job)));
    live(&mut Server::new(meter, server::devices()), job)
}

/// The limit on a sum or a product that the job is past.
pub(crate) fn total_fault(input: &str) -> Option<String> {
    let job: api::job::Job = api::json::from_slice(input.as_bytes()).ok()?;
    job.in_region("global").into_model().ok()?.total_fault(JOB_MAX_COUNT)
}

pub(crate) fn live(server: &mut Server<'_>, mut job: Job) -> Played {
    server.provide_volumes(&job)?;
    server.meter.phase = "run: ";
    register(server, &job)?;
    if let Some(awaited) = job.dependencies().last() {
        server.meter.phase = "release: ";
        let other = Job { meta: awaited.meta.clone().unwrap_or_default(), ..batch(&awaited.job) };
        register(server, &other)?;
        server.report(&other, ClientStatus::Complete)?;
    }
    server.report(&job, ClientStatus::Running)?;
    server.meter.phase = "update in place: ";
    job.priority += 1;
    // A request shares nothing with the stored version.
    job.task_groups = job.task_groups.iter().cloned().collect();
    register(server, &job)?;
    server.meter.phase = "replace: ";
    register(server, &changed(&job))?;
    server.meter.phase = "fail: ";
    server.report(&job, ClientStatus::Failed)?;
    server.meter.phase = "purge: ";
    let eval = Box::new(server.cluster.eval(&job));
    server.submit(Command::DeregisterJob { job: job.key(), purge: true, eval, origin: None })
}

/// Each entry names a job, and the one that it waits for.
pub(crate) fn chain(input: &str, meter: &mut Meter) -> Played {
    let (input, mut server, model) = (parsed(input), Server::new(meter, Vec::new()), batch(""));
    let entries = input.as_object().into_iter().flatten().filter_map(|(_, list)| list.as_array()).flatten();
    for (id, awaited) in entries.filter_map(|entry| entry.as_str()?.split_once(' ')) {
        if awaited.len() > model::job::limits::NAME_MAX {
            return Err("past the limit of a job's ID".to_owned());
        }
        let awaited =
            Dependency { job: awaited.to_owned(), condition: DependencyCondition::Complete, meta: None };
        register(&mut server, &Job { id: id.to_owned(), depends_on: vec![awaited], ..model.clone() })?;
    }
    Ok(())
}

/// The base job, with these resources for its task.
pub(crate) fn plain(resources: Value) -> Job {
    let mut job = parsed(include_str!("../inputs/bases.json"))["job"].take();
    job["TaskGroups"][0]["Tasks"][0]["Resources"] = resources;
    let job: api::job::Job = api::json::from_value(&job).expect("the base is a job");
    job.into_model().expect("the base is small")
}

fn batch(id: &str) -> Job {
    let mut job = Job { id: id.to_owned(), kind: JobType::Batch, ..plain(json!({})) };
    job.task_groups[0].update = None;
    job.task_groups[0].volumes.clear();
    job
}

fn changed(job: &Job) -> Job {
    let mut job = job.clone();
    job.task_groups.iter_mut().flat_map(|group| &mut group.tasks).for_each(|task| task.user.push('u'));
    job
}

fn register(server: &mut Server<'_>, job: &Job) -> Played {
    let state = &server.cluster.state;
    server.meter.stage("admit", || {
        black_box(state.dependency_hold(job, None).map(|hold| explain::dependencies(state, job, &hold)));
    });
    let (eval, job) = (Box::new(server.cluster.eval(job)), Box::new(job.clone()));
    server.submit(Command::RegisterJob {
        job,
        eval,
        enforce_index: None,
        preserve_counts: false,
        submission: None,
    })
}
