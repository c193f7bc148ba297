//! Says what a restore changes, and what the servers have found on the nodes since.

use std::collections::{BTreeMap, BTreeSet};

use api::snapshot::{Change, Kept, RestoreStatus, Stopped, WaitingJob};
use model::machine::MachineRefusal;
use model::{Job, JobKey};
use sorting::Inserted;
use state::State;
use state::command::restore::Kept as KeptOfPresent;

const COMES_BACK: &str = "comes back";
const GOES: &str = "goes";
const STAYS: &str = "stays";

/// The jobs, tokens, variables, volumes and rules of the mesh that differ from a backup's. `knows_since` says that the
/// state has the backup's past, so that a token which it lacks was deleted.
pub(super) fn changes(
    now: &State,
    saved: &State,
    kept: &KeptOfPresent,
    knows_since: bool,
    now_ns: i64,
) -> Vec<Change> {
    let mut changes = Vec::new();
    let jobs =
        [now, saved].map(|state| state.jobs().map(|(key, job, _)| ((key.namespace(), key.id()), &**job)));
    for (change, sides) in differences("job", jobs, Job::same_specification) {
        let version =
            |job: &Job| format!("version {}{}", job.version, if job.stop { " (stopped)" } else { "" });
        let versions = Vec::from_iter(sides.iter().copied().map(version)).join(" -> ");
        let outlook = if change.effect == COMES_BACK { "" } else { taken_over(now, saved, sides[0]) };
        changes.push(match kept.stopped_jobs.contains(&sides[0].key()) {
            true => Change { effect: STAYS.to_owned(), note: versions + "; it has data", ..change },
            false => Change { note: versions + outlook, ..change },
        });
    }
    let with_access = if kept.access { now } else { saved };
    let tokens = [now, with_access].map(|state| {
        let valid = state
            .acl()
            .tokens
            .starting_with("")
            .filter(|token| token.expires_ns == 0 || token.expires_ns > now_ns);
        valid.map(|token| (("", token.accessor_id.as_str()), &**token))
    });
    for (change, sides) in differences("token", tokens, |one, other| one.written == other.written) {
        changes.push(Change {
            note: sides[0].name.clone(),
            revoked: knows_since && change.effect == COMES_BACK,
            ..change
        });
    }
    changes.extend(of_variables([now, saved], kept, knows_since));
    let volumes = [now, saved]
        .map(|state| state.csi_volumes("*", "").map(|volume| ((&*volume.namespace, &*volume.id), &**volume)));
    changes.extend(differences("volume", volumes, |one, other| one == other).map(|(change, _)| change));
    changes.extend(of_mesh([now, with_access]));
    changes.extend(of_membership(now, saved, now_ns));
    changes
}

/// The namespaces with a job whose present allocations the restore leaves running. No rule says which variables such a
/// job needs, because a template can compute their paths.
pub(super) fn namespaces_that_run_on(now: &State, saved: &State) -> BTreeSet<String> {
    let running = now.jobs().filter(|(key, job, _)| {
        now.allocs_of_job(key).any(|alloc| !alloc.terminal()) && !taken_over(now, saved, job).is_empty()
    });
    running.map(|(_, job, _)| job.namespace.clone()).inserted()
}

/// The stopped jobs that the backup lacks, and whose files would be forgotten with them.
pub(super) fn stopped_jobs_with_files(now: &State, saved: &State) -> BTreeSet<JobKey> {
    let stopped = now.jobs_with_files().filter(|job| job.stop && saved.job(&job.key()).is_none());
    stopped.filter(|job| !now.homes(job).needed_allocs().is_empty()).map(Job::key).inserted()
}

fn of_variables(states: [&State; 2], kept: &KeptOfPresent, knows_since: bool) -> Vec<Change> {
    let variables = states.map(|state| {
        state.variables_with_prefix(None, "").into_iter().map(|one| ((&*one.namespace, &*one.path), &**one))
    });
    let all = differences("variable", variables, |one, other| one.modify_index == other.modify_index);
    // On new servers every variable comes back.
    let news = all.map(|(change, _)| change).filter(|change| knows_since || change.effect != COMES_BACK);
    let told =
        news.map(|change| match change.effect == GOES && kept.new_variables_in.contains(&change.namespace) {
            true => {
                Change { effect: STAYS.to_owned(), note: "a job of its namespace stays".to_owned(), ..change }
            }
            false => change,
        });
    told.collect()
}

/// The machines and join tokens that a restore adds. It takes none away.
fn of_membership(now: &State, saved: &State, now_ns: i64) -> Vec<Change> {
    if now.cluster_ca().is_none() || now.foreign_ca_of(saved).is_none() {
        return Vec::new();
    }
    let comes_back = |kind: &str, id, note| Change {
        kind: kind.to_owned(),
        id,
        effect: COMES_BACK.to_owned(),
        note,
        ..Change::default()
    };
    let machines = saved
        .machines()
        .filter(|machine| now.machine(machine.id).is_none() && now.removed_key(machine.id).is_none());
    let machines = machines.map(|machine| {
        comes_back("machine", machine.id.text(), format!("{}, role {}", machine.name, machine.role))
    });
    let seconds = now_ns / 1_000_000_000;
    let is_new = |hash| now.valid_join_token(hash, seconds) == Err(MachineRefusal::UnknownToken);
    let tokens =
        saved.join_tokens().filter(|token| token.check(seconds).is_ok() && is_new(&token.secret_hash));
    machines
        .chain(
            tokens
                .map(|token| comes_back("join token", token.id().to_owned(), format!("role {}", token.role))),
        )
        .collect()
}

fn of_mesh(states: [&State; 2]) -> Vec<Change> {
    let intentions = states
        .map(|state| state.intentions().map(|one| ((&*one.source.name, &*one.destination.name), &**one)));
    let intentions = differences("intention", intentions, |one, other| one.allows == other.allows).map(
        |(change, sides)| Change {
            id: format!("{} => {}", sides[0].source.name, sides[0].destination.name),
            namespace: sides[0].destination.namespace.clone(),
            note: Vec::from_iter(sides.iter().map(|one| one.action())).join(" -> "),
            ..change
        },
    );
    let roots = states.map(|state| {
        let all = state.mesh_authority().into_iter().flat_map(|own| own.former.iter().chain([&own.active]));
        all.map(|root| (("", &*root.id), root))
    });
    intentions.chain(differences("mesh root", roots, |_, _| true).map(|(change, _)| change)).collect()
}

/// What remains of a present job although the backup lacks it or has an older version, because the nodes know it.
fn taken_over(now: &State, saved: &State, job: &Job) -> &'static str {
    let key = job.key();
    let is_child = || job.parent_key().is_some_and(|parent| saved.job(&parent).is_some());
    let is_spared = || now.spares_new_job(job) && now.allocs_of_job(&key).any(|alloc| !alloc.terminal());
    let is_work = job.kind.runs_to_completion();
    match saved.job(&key) {
        None if !is_work && is_spared() => "; it has data, and runs on until you decide",
        _ if !now.allocs_of_job(&key).any(|alloc| alloc.is_of(job)) => "",
        None if is_child() => "; it is taken over from its node, and does not run again",
        None if is_spared() => "; it has data, and runs to its end",
        Some(older) if older.kind != job.kind || older.job_modify_index >= job.job_modify_index => "",
        Some(_) if is_work => "; work that has run keeps its version",
        Some(older) if saved.needs_decision(job, older) => "; the newer one runs on until you decide",
        _ => "",
    }
}

/// Compares the present objects with the saved ones, by namespace and id. Each difference comes with the one or two
/// objects, the present one first.
fn differences<'a, T: 'a>(
    kind: &str,
    sides: [impl Iterator<Item = ((&'a str, &'a str), &'a T)>; 2],
    are_equal: fn(&T, &T) -> bool,
) -> impl Iterator<Item = (Change, Vec<&'a T>)> {
    let mut pairs: BTreeMap<_, [Option<&T>; 2]> = BTreeMap::new();
    for (side, objects) in sides.into_iter().enumerate() {
        objects.for_each(|(name, object)| pairs.entry(name).or_default()[side] = Some(object));
    }
    pairs.into_iter().filter_map(move |((namespace, id), pair)| {
        let effect = match pair {
            [Some(now), Some(saved)] if are_equal(now, saved) => return None,
            [Some(_), Some(_)] => "changes",
            [Some(_), None] => GOES,
            [None, _] => COMES_BACK,
        };
        let [kind, namespace, id, effect] = [kind, namespace, id, effect].map(str::to_owned);
        Some((
            Change { kind, namespace, id, effect, ..Change::default() },
            pair.into_iter().flatten().collect(),
        ))
    })
}

/// The answer of `GET /v1/operator/snapshot/status`.
pub fn status(state: &State) -> RestoreStatus {
    let Some(takeover) = state.takeover() else { return RestoreStatus::default() };
    let missed = state.nodes().filter(|node| node.owes_inventory && node.is_unreachable());
    let kept = state.jobs().filter_map(|(_, job, _)| {
        Some(Kept { version: job.kept_version()?, job_id: job.id.clone(), namespace: job.namespace.clone() })
    });
    let waiting_jobs = state
        .jobs()
        .filter(|(_, job, _)| state.waits_beyond_restore(job))
        .map(|(_, job, _)| WaitingJob { job_id: job.id.clone(), namespace: job.namespace.clone() });
    let stopped = takeover.stopped_list.iter().cloned().map(|alloc| Stopped {
        alloc_id: alloc.id.text(),
        alloc_name: alloc.name,
        job_id: alloc.job_id,
        namespace: alloc.namespace,
        node_name: alloc.node_name,
    });
    RestoreStatus {
        awaited_nodes: Vec::from_iter(state.awaited_nodes().map(|node| node.name.clone())).into(),
        awaited_plugins: Vec::from_iter(takeover.unasked_plugins.clone()).into(),
        kept: Vec::from_iter(kept).into(),
        missed_nodes: Vec::from_iter(missed.map(|node| node.name.clone())).into(),
        restored_at: api::time::rfc3339_or_null(takeover.began_ns),
        stopped: Vec::from_iter(stopped).into(),
        stopped_count: takeover.stopped,
        taken_over: takeover.taken_over,
        waiting: takeover.awaits_nodes,
        waiting_jobs: Vec::from_iter(waiting_jobs).into(),
    }
}
