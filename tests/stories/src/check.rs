//! Checks the promises. It reads rows and modelled processes, and calls nothing that the scheduler or a controller
//! decides with: each notion, such as "healthy", is defined again here. What it lets pass is an [`Excuse`].

mod availability;
mod budget;
mod convergence;
mod counts;
mod disconnects;
mod doubles;
mod excuse;
pub(crate) mod files;
mod finality;
mod hangs;
mod holds;
mod moves;
mod newer_data;
mod outcomes;
mod pins;
mod protected;
mod restarts;
mod restores;
mod room;
mod silence;
mod starts;
mod stops;
mod success;
mod turn;
mod updates;
mod waits;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;

use model::id::JobKey;
use model::service_registration::Health;
use model::{
    AllocId, Allocation, ClientStatus, Deployment, DeploymentId, DesiredStatus, Job, JobType, Node, NodeId,
    NodeStatus, Plan, TaskGroup,
};
use state::{Event, State};

use crate::SECOND_NS;
use crate::machine::{HOST_VOLUME, Machine};
pub(crate) use budget::Mover;
pub use excuse::Excuse;

/// How long the leader may take to do what is due, with late commands and reports.
const PATIENCE_NS: i64 = 12 * SECOND_NS;

/// A broken promise.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Breach {
    /// The name in `docs/reference/promises.md`.
    pub promise: &'static str,
    /// The way in which it was broken.
    pub rule: &'static str,
    /// The job, allocation or node.
    pub subject: String,
}

impl fmt::Display for Breach {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {} ({})", self.promise, self.rule, self.subject)
    }
}

/// An allocation's name, with its node if the job runs on every node.
type Place = (String, NodeId);
/// A job's id, incarnation and version.
type Version = (String, u64, u64);

/// What has happened so far. It forgets nothing that the state collects.
#[derive(Default)]
pub(crate) struct Checker {
    breach: Option<Breach>,
    silence: silence::Ledger,
    allocs: BTreeMap<AllocId, Arc<Allocation>>,
    pub(crate) deployments: BTreeMap<DeploymentId, Arc<Deployment>>,
    /// When an operator stopped each of these allocations, or forced its replacement, ns.
    given_up: BTreeMap<AllocId, i64>,
    /// When a double from a node's absence was last seen to be stopped on a node without its driver.
    unended: BTreeMap<AllocId, i64>,
    /// The allocations that a clone of their silent node was free to start again.
    cloned: BTreeSet<AllocId>,
    /// Since when each state that may not last has been seen, ns.
    lasting: BTreeMap<(&'static str, String), i64>,
    availability: availability::Ledger,
    budget: budget::Ledger,
    files: files::Ledger,
    finality: finality::Ledger,
    convergence: convergence::Ledger,
    holds: holds::Ledger,
    moves: moves::Ledger,
    newer_data: newer_data::Ledger,
    pins: pins::Ledger,
    restores: restores::Ledger,
    waits: waits::Ledger,
    /// The allocations whose agents last reported an unhealthy restart.
    sick: BTreeSet<AllocId>,
    /// The allocations that were canaries at some time.
    canaries: BTreeSet<AllocId>,
    /// The jobs whose canaries have waited for an operator, if only for a moment, since this was last emptied.
    pub(crate) were_promotable: BTreeSet<String>,
}

impl Checker {
    pub(crate) fn verdict(&self) -> Result<(), Breach> {
        self.breach.clone().map_or(Ok(()), Err)
    }

    pub(crate) fn broken(&mut self, promise: &'static str, rule: &'static str, subject: String) {
        self.breach.get_or_insert(Breach { promise, rule, subject });
    }

    pub(crate) fn asked_to_stop(&mut self, state: &State, job: &JobKey) {
        self.restores.ordered.insert(job.id().to_owned());
        self.silence.note_stop(job.id());
        self.convergence.at_rest = false;
        self.finality.stopped.insert(job.id().to_owned());
        self.finality.abandoned.extend(state.allocs_of_job(job).map(|alloc| alloc.id));
    }

    pub(crate) fn asked_to_replace(&mut self, alloc: &Allocation, by_policy: bool, now_ns: i64) {
        self.finality.interrupted.insert(alloc.id, by_policy && !alloc.terminal());
        self.given_up.entry(alloc.id).or_insert(now_ns);
        self.asked_to_run(&alloc.job_id);
    }

    /// Judges a plan by the state that it was made from. What the nodes report meanwhile is not its fault.
    pub(crate) fn before_plan(&mut self, state: &State, plan: &Plan) {
        self.plan_spares_what_runs(state, plan);
        self.replacements_find_their_data(state, plan);
        self.no_older_version_on_newer_data(state, plan);
        self.stopped_work_stays_stopped(state, plan);
        self.update_stops_few(state, plan);
        self.updates_keep_the_budget(state, plan);
        self.scaling_replaces_nothing(state, plan);
        self.lower_count_is_careful(state, plan);
        self.priority_comes_first(state, plan);
        self.preferences_count(state, plan);
        self.nothing_changes_before_the_turn(state, plan);
        self.reconnection_keeps_the_right_one(state, plan);
    }

    pub(crate) fn after_command(
        &mut self,
        state: &State,
        events: &[Event],
        machines: &[Machine],
        now_ns: i64,
    ) {
        self.note_reverts(state, events);
        self.note_holds(state);
        self.note_told_files(state);
        let mut has_taken = false;
        for event in events {
            match event {
                Event::Alloc { alloc, .. } => {
                    let before = self.allocs.insert(alloc.id, alloc.clone());
                    if is_canary(alloc) {
                        self.canaries.insert(alloc.id);
                    }
                    self.note_availability(state, before.as_deref(), alloc, machines);
                    has_taken |= self.note_taken(state, before.as_deref(), alloc);
                    self.note_finality(state, before.as_deref(), alloc);
                    self.promotion_keeps_disks(state, before.as_deref(), alloc);
                    self.note_convergence(state, before.as_deref(), alloc);
                    self.start_has_waited(state, before.as_deref(), alloc);
                    self.move_was_asked(state, before.as_deref(), alloc, now_ns);
                    self.turn_is_due(state, before.as_deref(), alloc, now_ns);
                    if before.is_none() {
                        self.replacement_follows_policy(alloc, now_ns);
                    }
                }
                Event::Deployment(deployment) => {
                    let before = self.deployments.insert(deployment.id, deployment.clone());
                    if success::waits_for_promotion(state, deployment) {
                        self.were_promotable.insert(deployment.job_id.clone());
                    }
                    self.claims_are_true(state, before.as_deref(), deployment, now_ns);
                }
                Event::Node(node) => self.note_forced_drain(node),
                Event::Job { key, job } => self.note_job(key, Some(job)),
                Event::JobRemoved { key, .. } => self.note_job(key, None),
                _ => {}
            }
        }
        self.count_taken(state, has_taken);
    }

    pub(crate) fn after_second(&mut self, state: &State, machines: &[Machine], now_ns: i64) {
        self.note_absent_nodes(state, machines);
        self.note_writers(state);
        self.no_doubles(machines, now_ns);
        self.no_doubles_of_displaced(machines);

        if !state.awaits_nodes() {
            self.nothing_hangs(state, machines, now_ns);
            self.waits_end_in_time(state, now_ns);
        }
    }

    /// The deployments that this version of a job has had, and the failed one that it has only scaled.
    fn deployments_of<'a>(&'a self, job: &'a Job) -> impl Iterator<Item = &'a Arc<Deployment>> {
        let wanted = (&job.id, job.create_index, job.version);
        self.deployments.values().filter(move |deployment| {
            (&deployment.job_id, deployment.job_create_index, deployment.job_version) == wanted
                || job.kept_failure.as_ref().is_some_and(|kept| kept.deployment_id == deployment.id)
        })
    }
}

fn allocs_of(state: &State, job: JobKey) -> impl Iterator<Item = &Arc<Allocation>> {
    state.allocs().filter(move |alloc| alloc.job_id == job.id())
}

fn place(alloc: &Allocation) -> Place {
    (alloc.name.clone(), if on_every_node(&alloc.job) { alloc.node_id } else { NodeId::NIL })
}

fn version(job: &Job) -> Version {
    (job.id.clone(), job.create_index, job.version)
}

fn on_every_node(job: &Job) -> bool {
    matches!(job.kind, JobType::System | JobType::Sysbatch)
}

fn is_of(job: &Job, alloc: &Allocation) -> bool {
    (alloc.job_create_index, alloc.job_version) == (job.create_index, job.version)
}

fn is_canary(alloc: &Allocation) -> bool {
    alloc.deployment_status.is_some_and(|status| status.canary)
}

fn verdict(alloc: &Allocation) -> Option<bool> {
    alloc.deployment_status.and_then(|status| status.healthy)
}

fn is_wanted(alloc: &Allocation) -> bool {
    let open = [ClientStatus::Pending, ClientStatus::Running, ClientStatus::Unknown];
    alloc.desired_status == DesiredStatus::Run && open.contains(&alloc.client_status)
}

fn runs(state: &State, alloc: &Allocation) -> bool {
    is_wanted(alloc) && alloc.client_status == ClientStatus::Running && in_contact(state, alloc.node_id)
}

fn is_healthy(state: &State, alloc: &Allocation) -> bool {
    runs(state, alloc) && verdict(alloc) == Some(true)
}

/// True if it runs and passes its check, by all that its node has told the servers.
fn serves(state: &State, alloc: &Allocation) -> bool {
    let is_reachable = |node: &Arc<Node>| {
        let has = |address: &String| node.resources.networks.iter().any(|network| network.ip == *address);
        node.driver_healthy("raw_exec") && alloc.resources.ports.iter().all(|port| has(&port.host_ip))
    };
    let is_checked = !alloc.job.task_groups[0].tasks[0].services.is_empty();
    let passes = || {
        let mut own = state.services_of_alloc(alloc.id).peekable();
        own.peek().is_some() && own.all(|service| service.health() == Health::Passing)
    };
    runs(state, alloc)
        && alloc.task_states.values().all(|task| task.state == model::TaskRunState::Running)
        && state.node(alloc.node_id).is_some_and(is_reachable)
        && (!is_checked || passes())
}

fn in_contact(state: &State, node: NodeId) -> bool {
    state.node(node).is_some_and(|node| node.status == NodeStatus::Ready)
}

fn allows(group: &TaskGroup, node: &Node) -> bool {
    let has_volumes = !group.volumes.contains_key(HOST_VOLUME) || node.host_volumes.contains_key(HOST_VOLUME);
    node.datacenter == "dc1"
        && has_volumes
        && !group
            .constraints
            .iter()
            .any(|constraint| constraint.operand == "!=" && constraint.r_target == node.name)
}

/// True if the node may get a new allocation of the group, as far as it has room.
fn takes(group: &TaskGroup, node: &Node) -> bool {
    let needs_admission =
        group.protected || group.disconnect.as_ref().is_some_and(|block| block.replace == Some(false));
    node.ready()
        && node.driver_healthy("raw_exec")
        && allows(group, node)
        && !(needs_admission && node.awaits_admission())
}

fn is_replaceable(alloc: &Allocation) -> bool {
    alloc.job.task_groups[0].disconnect.as_ref().is_none_or(|block| block.replace != Some(false))
}

fn is_protected(alloc: &Allocation) -> bool {
    alloc.job.task_groups[0].protected
}

fn is_surplus(job: &Job, alloc: &Allocation) -> bool {
    job.stop
        || alloc.job_create_index != job.create_index
        || job.group(&alloc.task_group).is_none_or(|group| alloc.index() >= Some(group.count.unsigned_abs()))
}

/// True if its tasks have come to their own end without a failure.
fn has_succeeded(alloc: &Allocation) -> bool {
    let tasks = || alloc.task_states.values();
    let is_through = |task: &model::TaskState| {
        task.state == model::TaskRunState::Dead && !task.failed && task.events.is_empty()
    };
    tasks().next().is_some() && tasks().all(is_through)
}

fn has_failed(alloc: &Allocation) -> bool {
    (alloc.desired_status, alloc.client_status) == (DesiredStatus::Run, ClientStatus::Failed)
}

/// True if it has failed, and its job has not been stopped since. A job begins again with empty places.
fn leaves_failed_place(state: &State, alloc: &Allocation) -> bool {
    let is_later_stop = |job: &Arc<Job>| job.stop && job.job_modify_index > alloc.modify_index;
    has_failed(alloc) && !state.job_versions(&alloc.job_key()).iter().any(is_later_stop)
}

fn is_forced(drain: &model::DrainStrategy, now_ns: i64) -> bool {
    drain.deadline_ns < 0 || (1..=now_ns).contains(&drain.force_deadline_ns)
}

fn is_blocked(state: &State, job: &Job) -> bool {
    state.evals_of_job(&job.key()).any(|eval| eval.status == model::EvalStatus::Blocked)
}

fn describe(alloc: &Allocation) -> String {
    format!("{}@{} v{}", alloc.name, alloc.node_name, alloc.job_version)
}
