//! NothingFailsInSilence: compares what really runs and answers with what the servers say.

use std::collections::{BTreeMap, BTreeSet};

use model::condition::ConditionKind;
use model::{DeploymentStatus, Job, JobType, TaskGroup};
use scheduler::explain::{Health, job_condition, node_condition};
use state::State;

use super::starts::lacks_only_what_starts;
use super::{Checker, Excuse, allows, is_of};
use crate::SECOND_NS;
use crate::accident::Accidents;
use crate::machine::Machine;
use crate::process::Process;

pub(super) const PROMISE: &str = "NothingFailsInSilence";
const MINUTE_NS: i64 = 60 * SECOND_NS;

#[derive(Default)]
pub(super) struct Ledger {
    /// By the name of a job or node: whether it does its work, and since when that has been so, ns.
    truth: BTreeMap<String, (bool, i64)>,
    /// Those that need attention in their present shortfall, with the leader's tenure in which that began.
    told: BTreeMap<String, u64>,
    /// By the id of a job: its groups that fell short a second ago.
    short_groups: BTreeMap<String, Vec<String>>,
    /// The leader's tenure, and when it began, ns.
    tenure: (u64, i64),
}

impl Checker {
    pub(crate) fn nothing_fails_in_silence(
        &mut self,
        state: &State,
        machines: &[Machine],
        accidents: &Accidents,
        now_ns: i64,
    ) {
        if self.silence.tenure.0 != state.tenure() {
            self.silence.tenure = (state.tenure(), now_ns);
        }
        for (_, job, summary) in
            state.jobs().filter(|(_, job, _)| matches!(job.kind, JobType::Service | JobType::System))
        {
            let groups = job.task_groups.iter().filter(|_| !job.stop);
            // A crash loop counts even while a stand-in or a canary answers beside it.
            let has_loop = machines
                .iter()
                .filter(|machine| machine.connected())
                .flat_map(|machine| machine.processes.values())
                .any(|process| {
                    keeps_crashing(process, now_ns)
                        && process.alloc.job_id == job.id
                        && state.alloc(process.alloc.id).is_some_and(|alloc| super::is_wanted(alloc))
                });
            let short = groups.filter(|group| !is_whole(state, job, group, machines, &[], now_ns));
            let short: Vec<_> = short.map(|group| group.name.clone()).collect();
            let held = held_members(state, job);
            let lacks_held = !short.is_empty() && !held.is_empty();
            let lacks_only_held = lacks_held
                && job.task_groups.iter().all(|group| is_whole(state, job, group, machines, &held, now_ns));
            let works = !has_loop
                && (short.is_empty() || lacks_only_held)
                && (job.stop
                    || !accidents.lost_secrets.contains(&job.id)
                    || !is_wanted_on_connected_node(state, job, machines));
            self.silence.short_groups.insert(job.id.clone(), short);
            let name = format!("job {} {}", job.id, job.create_index);
            self.hold_is_not_silent(state, job, lacks_held, now_ns);
            if works && lacks_held {
                self.silence.forget(&name);
                continue;
            }
            let excuse = match works {
                true if accidents.plugin_fails && job.task_groups[0].csi_claims(0).next().is_some() => {
                    Some(Excuse::FailingPlugin)
                }
                true => self.awaits_operator(state, job, machines, now_ns).then_some(Excuse::AwaitsOperator),
                false => job.hold.is_some().then_some(Excuse::WaitsAsAsked),
            };
            let lasted_ns = self.silence.note(&name, excuse, works, now_ns);
            let is_starting = || !works && !has_loop && lacks_only_what_starts(state, job, machines, now_ns);
            if Excuse::PlannedStart.covers(is_starting()) {
                self.silence.pause(&name);
                continue;
            }
            let Some(lasted_ns) = lasted_ns else { continue };
            // This is the answer under test.
            let condition = job_condition(state, job);
            let health = Health::of(state, job, summary);
            if condition.as_ref().map_or(health.needs_attention(), |own| {
                health != Health::Needs(own.kind) || own.reason.is_empty()
            }) {
                self.broken(PROMISE, "the readers disagree, or give no reason", name);
            } else if works {
                if let Some(condition) = condition {
                    self.broken(
                        PROMISE,
                        "a job that works needs attention",
                        format!("{name}: {}", condition.reason),
                    );
                }
            } else if self.is_silent(&name, condition.is_some(), lasted_ns, now_ns) {
                self.broken(PROMISE, "a job falls short in silence", name);
            }
        }
        for machine in machines {
            self.node_is_not_silent(state, machine, now_ns);
        }
    }

    /// A hold has its own minute. The job does not ask for a held member, so the start after its release has one too.
    fn hold_is_not_silent(&mut self, state: &State, job: &Job, lacks_held: bool, now_ns: i64) {
        let name = format!("job {} {} with a held member", job.id, job.create_index);
        let excuse = (lacks_held && job.hold.is_some()).then_some(Excuse::WaitsAsAsked);
        let Some(lasted_ns) = self.silence.note(&name, excuse, !lacks_held, now_ns) else { return };
        if lacks_held && self.is_silent(&name, job_condition(state, job).is_some(), lasted_ns, now_ns) {
            self.broken(PROMISE, "a job falls short in silence", name);
        }
    }

    fn node_is_not_silent(&mut self, state: &State, machine: &Machine, now_ns: i64) {
        let Some(node) = state.node(machine.id) else { return };
        let is_blind = !machine.node.driver_healthy("raw_exec")
            && state.allocs_of_node(machine.id).any(|alloc| {
                alloc.occupies()
                    && alloc.task_states.values().any(|task| task.state == model::TaskRunState::Running)
            });
        let is_sound = machine.connected()
            && !is_blind
            && machine.node.faults.cannot_write().is_none()
            && machine.node.faults.reason(ConditionKind::LinkDown).is_none()
            && machine.node.faults.clock_skew_seconds == 0
            && state
                .allocs_of_node(machine.id)
                .all(|alloc| !super::is_wanted(alloc) || has_its_address(machine, alloc));
        let is_unique = node.copies.is_empty()
            && machine.copies.iter().all(|copy| !copy.is_refused())
            && !machine.agent.is_on_other_machine();
        let name = format!("node {} {}", node.name, node.create_index);
        let is_told = || node_condition(state, node).is_some();
        let excuse = (is_sound && !(is_unique && node.ready())).then_some(Excuse::AwaitsOperator);
        // A fault has its own minute, however long a copy has waited for an operator before.
        for (name, excuse, works) in
            [(name.clone(), excuse, is_sound), (format!("copies of {name}"), None, is_unique)]
        {
            let Some(lasted_ns) = self.silence.note(&name, excuse, works, now_ns) else { continue };
            if !works && self.is_silent(&name, is_told(), lasted_ns, now_ns) {
                self.broken(PROMISE, "a node falls short in silence", name);
            }
        }
        if self.silence.has_long_worked(&name, now_ns) && is_told() {
            self.broken(PROMISE, "a node that works needs attention", name);
        }
    }

    fn is_silent(&mut self, name: &str, is_told: bool, lasted_ns: i64, now_ns: i64) -> bool {
        let (tenure, elected_ns) = self.silence.tenure;
        if is_told {
            self.silence.told.entry(name.to_owned()).or_insert(tenure);
            return false;
        }
        // An election takes back nothing that was told. In the minute that it begins, a failure may be listed and pass.
        let was_told_before = self.silence.told.remove(name).is_some_and(|told_in| told_in != tenure);
        !Excuse::EarlyElection.covers(now_ns - elected_ns < MINUTE_NS.min(lasted_ns) && !was_told_before)
    }

    /// True if the job works, but not as its owner has asked.
    fn awaits_operator(&self, state: &State, job: &Job, machines: &[Machine], now_ns: i64) -> bool {
        let is_unfinished = |alloc: &model::Allocation| {
            let restart = alloc.restart();
            !is_of(job, alloc)
                || alloc.surges()
                || alloc.asked_move().is_some()
                || state.node(alloc.node_id).is_some_and(|node| node.drain.is_some())
                || restart.suspect
                || restart.wanted > restart.judged
        };
        let is_away = |alloc: &model::Allocation| {
            machines.iter().any(|machine| machine.id == alloc.node_id && !machine.connected())
        };
        let runs_nowhere = !state.allocs_of_job(&job.key()).any(|alloc| super::is_wanted(alloc));
        let mut tasks = state.allocs_of_job(&job.key()).flat_map(|alloc| alloc.task_states.values());
        job.hold.is_some()
            || tasks
                .any(|task| task.last_oom_kill().is_some_and(|kill| now_ns - kill.time_ns < 60 * MINUTE_NS))
            || job.kind == JobType::System && !job.stop && runs_nowhere
            || self.deployments_of(job).any(|deployment| deployment.status != DeploymentStatus::Successful)
            || state.allocs_of_job(&job.key()).any(|alloc| {
                super::is_wanted(alloc)
                    && (is_unfinished(alloc) || job.kind == JobType::System && is_away(alloc))
            })
    }
}

impl Ledger {
    /// A shortfall ends with a version that wants nothing of the groups which fall short.
    pub(super) fn note_version(&mut self, job: &Job) {
        let is_unwanted = |name: &String| job.group(name).is_none_or(|group| group.count == 0);
        let short = self.short_groups.get(&job.id).filter(|short| !short.is_empty());
        if short.is_some_and(|short| short.iter().all(is_unwanted))
            || job.task_groups.iter().all(|group| group.count == 0)
        {
            self.note_stop(&job.id);
        }
    }

    /// A job that is stopped asks for nothing, even if it is started again within the second.
    pub(super) fn note_stop(&mut self, job: &str) {
        self.truth.retain(|name, _| !name.starts_with(&format!("job {job} ")));
    }

    /// Leaves this second out of the time that something has lasted.
    fn pause(&mut self, name: &str) {
        self.truth.entry(name.to_owned()).and_modify(|(_, since_ns)| *since_ns += SECOND_NS);
    }

    fn forget(&mut self, name: &str) {
        self.truth.remove(name);
        self.told.remove(name);
    }

    fn has_long_worked(&self, name: &str, now_ns: i64) -> bool {
        self.truth.get(name).is_some_and(|(works, since_ns)| *works && now_ns - since_ns > 5 * MINUTE_NS)
    }

    /// Returns how long it has been so, once that is long enough for the promise. An excuse begins that time again,
    /// and is counted for each second.
    fn note(&mut self, name: &str, excuse: Option<Excuse>, works: bool, now_ns: i64) -> Option<i64> {
        let known = self.truth.entry(name.to_owned()).or_insert((works, now_ns));
        if excuse.is_some_and(|excuse| excuse.covers(true)) || known.0 != works {
            *known = (works, now_ns);
            self.told.remove(name);
        }
        Some(now_ns - known.1).filter(|lasted_ns| *lasted_ns > if works { 5 * MINUTE_NS } else { MINUTE_NS })
    }
}

/// Only an agent can notice that the secret of a task is gone.
fn is_wanted_on_connected_node(state: &State, job: &Job, machines: &[Machine]) -> bool {
    state.allocs_of_job(&job.key()).any(|alloc| {
        super::is_wanted(alloc)
            && machines.iter().any(|machine| machine.id == alloc.node_id && machine.connected())
    })
}

/// The allocations that an operator keeps stopped, unless a lower count has removed their places.
fn held_members<'a>(state: &'a State, job: &Job) -> Vec<&'a model::Allocation> {
    let all = state.allocs_of_job(&job.key()).map(|alloc| &**alloc);
    let has_place = |held: &model::Allocation| {
        let group = state.allocs_of_job(&job.key()).filter(|alloc| alloc.task_group == held.task_group);
        let others =
            group.filter(|alloc| alloc.id != held.id && super::is_wanted(alloc) && !super::is_canary(alloc));
        let names: BTreeSet<_> = others.map(|alloc| &alloc.name).collect();
        super::on_every_node(job)
            || job.group(&held.task_group).is_some_and(|own| (names.len() as i64) < own.count)
    };
    all.filter(|alloc| alloc.is_held() && has_place(alloc)).collect()
}

/// True if as many processes answer as the group wants. Those of `held` count as if they did.
pub(super) fn is_whole(
    state: &State,
    job: &Job,
    group: &TaskGroup,
    machines: &[Machine],
    held: &[&model::Allocation],
    now_ns: i64,
) -> bool {
    let answering = |machine: &Machine| {
        let own = machine
            .processes
            .values()
            .filter(|process| process.alloc.job_id == job.id && process.alloc.task_group == group.name);

        let flaps = |process: &Process| process.illness == Some(crate::process::Illness::Flaps);
        let working = own.filter(|process| {
            process.answers(&machine.node.name)
                && machine.node.driver_healthy("raw_exec")
                && machine.last_away_ns < now_ns
                && state.alloc(process.alloc.id).is_some_and(|alloc| super::is_wanted(alloc))
                && has_its_address(machine, &process.alloc)
                && !keeps_crashing(process, now_ns)
                && !flaps(process)
        });
        working.map(|process| process.alloc.name.clone()).collect::<Vec<_>>()
    };
    let mut connected = machines.iter().filter(|machine| machine.connected());
    // Before its region's turn, a version asks for no more than the region has.
    let awaits_turn = state
        .deployments_of_job(&job.key())
        .any(|deployment| deployment.is_of(job) && deployment.awaits_turn && deployment.status.active());
    if job.kind == JobType::Service {
        let present = || {
            let own = super::allocs_of(state, job.key()).filter(|alloc| alloc.task_group == group.name);
            own.filter(|alloc| super::is_wanted(alloc) || super::leaves_failed_place(state, alloc))
                .map(|alloc| &alloc.name)
                .collect::<BTreeSet<_>>()
                .len() as i64
        };
        let asked = if awaits_turn { group.count.min(present()) } else { group.count };
        let held = held.iter().filter(|alloc| alloc.task_group == group.name).map(|alloc| alloc.name.clone());
        return connected.flat_map(answering).chain(held).collect::<BTreeSet<_>>().len() as i64 >= asked;
    }
    connected.all(|machine| {
        let has_one = state.allocs_of_node(machine.id).any(|alloc| {
            alloc.job_id == job.id
                && alloc.task_group == group.name
                && (super::is_wanted(alloc)
                    || super::has_failed(alloc)
                        && (is_of(job, alloc)
                            || alloc.job_create_index == job.create_index
                                && alloc.desired_status == model::DesiredStatus::Run
                                && machine.node.driver_healthy("raw_exec")
                                && allows(group, &machine.node))
                        && alloc.next_allocation.is_nil())
        });
        let is_wanted =
            has_one || !awaits_turn && state.node(machine.id).is_some_and(|node| super::takes(group, node));
        let held = held.iter().filter(|alloc| {
            alloc.task_group == group.name && alloc.node_id == machine.id && super::is_wanted(alloc)
        });
        let names = answering(machine).into_iter().chain(held.map(|alloc| alloc.name.clone()));
        !is_wanted || names.collect::<BTreeSet<_>>().len() as i64 >= group.count
    })
}

/// A task whose fault is mended works from its next start on, however recent its last crash is.
fn keeps_crashing(process: &Process, now_ns: i64) -> bool {
    process.illness == Some(crate::process::Illness::Loops)
        && matches!(process.crashes_ns[..], [.., _, at_ns] if now_ns - at_ns < 17 * SECOND_NS)
}

fn has_its_address(machine: &Machine, alloc: &model::Allocation) -> bool {
    alloc
        .resources
        .ports
        .iter()
        .all(|port| machine.node.resources.networks.iter().any(|network| network.ip == port.host_ip))
}
