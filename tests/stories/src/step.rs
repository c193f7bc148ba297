//! The steps of a story. One that finds nothing to act on does nothing, so any line can be left out of a story.

use std::collections::BTreeMap;
use std::sync::Arc;

use controllers::gc::{Ages, Thresholds, candidates};
use model::alloc::DesiredTransition;
use model::id::{JobKey, RolloutId};
use model::job::{Cause, Origin};
use model::node::Eligibility;
use model::{
    Allocation, ClientStatus, DrainStrategy, Evaluation, FeatureLevel, Job, JobType, Namespace, NodeId,
    Quota, Trigger,
};
use state::{Command, DeploymentAction, JobOperation, Operation};

use crate::SECOND_NS;
use crate::job::{job, number};
use crate::machine::Machine;
use crate::process::Illness;
use crate::random::Random;
use crate::world::World;

impl World {
    pub(crate) fn step(&mut self, line: &str) {
        self.say(line);
        let mut words = line.split_whitespace();
        let (verb, name) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        match verb {
            "wait" => return (0..number(name)).for_each(|_| self.tick()),
            "delays" => self.delays = Some(Random::new(number(name).unsigned_abs())),
            "leader" => self.elect(),
            "raise" => {
                self.apply(Command::RaiseFeatureLevel {
                    tenure: self.state.tenure(),
                    level: FeatureLevel::KNOWN,
                });
            }
            "gc" => self.collect(name == "allocs"),
            "volume" | "break" | "mend" | "controller" | "delete" => {
                self.change_storage(verb, name, words.next().unwrap_or_default())
            }
            "job" => {
                // As in the servers' admission, a version that is not forced keeps the time of the last one that was.
                let forced_ns = self.state.job(&JobKey::new("default", name)).map_or(0, |old| old.forced_ns);
                self.register(Job { forced_ns, ..job(name, words) });
            }
            "hang" | "flap" | "loop" | "lose-secret" | "jam" | "fill" | "skew" | "readdress"
            | "driver-off" | "oom" | "unplug" => {
                self.have_accident(verb, name, words.next().map_or(0, number));
            }
            "clone" | "admit" | "restart" | "lose-state" | "reclaim" => {
                self.change_identity(verb, name, words.next().unwrap_or_default())
            }
            "heal" => self.heal(),
            "mend-all" => self.mend_all(),
            "release" => self.release_claims(name),
            "copy" => self.copy_files(name),
            "rebalance" => drop(self.rebalance()),
            "save" => self.backup = Some(self.state.clone()),
            "restore" => self.restore(name == "new"),
            "quota" => self.set_quota(number(name)),
            "backup" => self.go_on_from_backup(),
            "node" => {
                let id = NodeId(self.seed().0);
                self.machines.push(Machine::new(id, name, words));
                self.register_machine(self.machines.len() - 1);
            }
            "drain" | "undrain" | "silence" | "back" | "die" | "eligible" | "ineligible" | "purge-node"
            | "force-purge" => {
                if let Some(at) = self.machines.iter().position(|machine| machine.node.name == name) {
                    if verb == "force-purge" {
                        self.give_up_volumes_on(name);
                    }
                    self.change_node(verb, at, words.next().map_or(0, number));
                }
            }
            _ => {
                if let Some(job) = self.state.job(&JobKey::new("default", name)).cloned() {
                    self.change_job(verb, &job, words.next().map_or(0, number));
                }
            }
        }
        if !self.is_late() {
            self.lead();
        }
    }

    /// Registers a version that only this region has.
    pub(crate) fn register(&mut self, job: Job) {
        self.register_copy(Job { rollout_id: RolloutId::NIL, origin: None, ..job });
    }

    pub(crate) fn register_copy(&mut self, job: Job) {
        self.checker.asked_for_version(&job.id);
        self.submit(job);
    }

    fn submit(&mut self, job: Job) {
        self.checker.asked_to_run(&job.id);
        let key = job.key();
        let eval = Box::new(self.eval(&job, Trigger::JobRegister));
        let (job, enforce_index, submission) = (Box::new(job), None, None);
        self.apply(Command::RegisterJob { job, eval, enforce_index, preserve_counts: false, submission });
        // An unchanged job gets no version, and waits for nothing new.
        if let Some(job) = self.state.job(&key).filter(|job| job.job_modify_index == self.state.index()) {
            self.checker.after_registration(&self.state, job);
        }
    }

    pub(crate) fn eval(&mut self, job: &Job, triggered_by: Trigger) -> Evaluation {
        let (id, namespace, job_id) = (self.seed().eval_id(0), job.namespace.clone(), job.id.clone());
        let (kind, priority) = (job.kind.clone(), job.priority);
        Evaluation { id, namespace, job_id, kind, priority, triggered_by, ..Evaluation::default() }
    }

    /// `volume claim delete` for all claims of a job.
    pub(crate) fn release_claims(&mut self, job: &str) {
        let claims = Vec::from_iter(self.state.claims().filter(|(_, claim)| claim.job_id == job));
        self.checker.asked_to_release(job);
        self.checker.files_are_given_up(|alloc| alloc.job.registered_id() == job || alloc.job_id == job);
        self.give_up_own_volumes(job);
        for (node_id, claim) in claims {
            let seed = self.seed();
            for operation in self.state.release_of_claim(node_id, &claim, seed) {
                self.apply(Command::Operate { operation });
            }
        }
    }

    /// Limits what all jobs together may use, in MHz.
    fn set_quota(&mut self, cpu: i64) {
        let (name, region) = ("q".to_owned(), "global".to_owned());
        let limits = [(model::quota::CPU.to_owned(), cpu)].into();
        let namespace =
            Box::new(Namespace { name: "default".into(), quota: name.clone(), ..Namespace::default() });
        let quota = Box::new(Quota { name, region, limits, ..Quota::default() });
        for operation in [Operation::PutQuota { quota }, Operation::PutNamespace { namespace }] {
            self.apply(Command::Operate { operation });
        }
    }

    /// `system gc`, or with `young_jobs` a collection for which only the jobs are too young.
    fn collect(&mut self, young_jobs: bool) {
        let job_ns = if young_jobs { 3_600 * SECOND_NS } else { 0 };
        for _ in 0..3 {
            let what =
                candidates(&self.state, &Ages::at(self.now_ns), &Thresholds { job_ns, ..Thresholds::now() });
            if !what.is_empty() {
                self.propose(Command::Collect { tenure: self.state.tenure(), what });
            }
        }
    }

    fn change_node(&mut self, verb: &str, at: usize, seconds: i64) {
        let (seed, now_ns, machine) = (self.seed(), self.now_ns, &mut self.machines[at]);
        let node_id = machine.id;
        let drain = |drain: Option<DrainStrategy>| {
            let (mark_eligible, meta, accessor_id) = (true, BTreeMap::new(), String::new());
            Command::Operate {
                operation: Operation::DrainNode { node_id, drain, mark_eligible, meta, accessor_id, seed },
            }
        };
        let command = match verb {
            "drain" => drain(Some(DrainStrategy { deadline_ns: seconds * SECOND_NS, ..Default::default() })),
            "undrain" => drain(None),
            "eligible" => Command::SetNodeEligibility { node_id, eligibility: Eligibility::Eligible, seed },
            "ineligible" => {
                Command::SetNodeEligibility { node_id, eligibility: Eligibility::Ineligible, seed }
            }
            "purge-node"
                if self.state.node(node_id).is_some_and(|node| self.state.awaited_data(node).is_some()) =>
            {
                return;
            }
            "purge-node" | "force-purge" => {
                // The servers cannot reach a node that they have forgotten.
                machine.last_away_ns = now_ns;
                let node = self.state.node(node_id).filter(|_| verb == "force-purge");
                let release = node.and_then(|node| self.state.release_of_files_on(node, None));
                if node.is_some() {
                    self.checker.files_are_given_up(|alloc| alloc.node_id == node_id);
                }
                self.apply(Command::Operate { operation: Operation::PurgeNode { node_id, seed } });
                let Some(operation) = release else { return };
                Command::Operate { operation }
            }
            "back" => {
                machine.silent_since_ns.take_if(|_| !machine.dead);
                return machine.copies.iter_mut().for_each(|copy| copy.silent_since_ns = None);
            }
            _ => {
                machine.silent_since_ns.get_or_insert(now_ns);
                machine.dead |= verb == "die";
                return machine.processes.retain(|_, _| verb != "die");
            }
        };
        self.apply(command);
    }

    fn change_job(&mut self, verb: &str, job: &Job, number: i64) {
        let key = job.key();
        let deployment = self
            .state
            .latest_deployment(&key)
            .filter(|deployment| deployment.status.active())
            .map(|deployment| deployment.id);
        let action = match verb {
            "promote" => DeploymentAction::Promote { all: true, groups: Vec::new() },
            "pause" => DeploymentAction::Pause,
            "resume" => DeploymentAction::Resume,
            "fail" => DeploymentAction::Fail,
            "unblock" => DeploymentAction::Unblock,
            "force" | "dispatch" | "secret" | "load" => return self.change_paced(verb, job, number),
            "proceed" => return self.proceed(job),
            "stop-alloc" | "interrupt" | "crash" | "reschedule" | "hold" => {
                return self.change_allocs(verb, job, number);
            }
            _ => return self.rewrite_job(verb, job, number, deployment.is_some()),
        };
        if let Some(id) = deployment {
            let operation = Operation::ChangeDeployment { id, action, eval_id: self.seed().eval_id(0) };
            self.apply(Command::Operate { operation });
        }
    }

    fn rewrite_job(&mut self, verb: &str, job: &Job, number: i64, deploying: bool) {
        let (key, eval) = (job.key(), Box::new(self.eval(job, Trigger::JobRegister)));
        match verb {
            "stop" | "purge" => {
                self.checker.asked_to_stop(&self.state, &key);
                self.apply(Command::DeregisterJob { job: key, purge: verb == "purge", eval, origin: None });
            }
            "eval" if !job.launches_children() => {
                self.checker.asked_for_version(&job.id);
                self.apply(Command::EvaluateJob { eval });
            }
            "revert" => {
                if let Some(before) = self.state.job_versions(&key).iter().skip(1).find(|before| !before.stop)
                {
                    self.register(Job { origin: Some(Origin::of(Cause::Revert)), ..(**before).clone() });
                }
            }
            "scale" if !deploying => {
                let most = if matches!(job.kind, JobType::System | JobType::Sysbatch) { 1 } else { 4 };
                let (group, count, event) = ("g".to_owned(), Some(number.min(most)), Default::default());
                let operation = JobOperation::Scale {
                    job: key,
                    group,
                    count,
                    event,
                    enforce_index: None,
                    eval,
                    origin: None,
                };
                self.checker.asked_to_run(&job.id);
                self.apply(Command::OperateJob { operation });
                if let Some(scaled) =
                    self.state.job(&job.key()).filter(|scaled| scaled.version > job.version && !job.stop)
                {
                    self.checker.note_scaled(scaled);
                }
            }
            "start" if job.stop => self.submit(Job { stop: false, origin: None, ..job.clone() }),
            "eval" | "scale" | "start" => {}
            other => panic!("no step: {other}"),
        }
    }

    /// `number` counts the job's allocations that have not ended, from the newest.
    fn change_allocs(&mut self, verb: &str, job: &Job, number: i64) {
        let status = |alloc: &&Arc<Allocation>| match verb {
            "reschedule" => alloc.client_status == ClientStatus::Failed && alloc.next_allocation.is_nil(),
            _ => alloc.occupies(),
        };
        let mut allocs: Vec<_> = self.state.allocs_of_job(&job.key()).filter(status).cloned().collect();
        allocs.sort_by_key(|alloc| {
            (std::cmp::Reverse(alloc.create_index), alloc.index(), alloc.node_name.clone())
        });
        let Some(alloc) = allocs.get(number.unsigned_abs() as usize % allocs.len().max(1)) else { return };
        self.change_alloc(verb, job, alloc);
    }

    pub(crate) fn change_alloc(&mut self, verb: &str, job: &Job, alloc: &Allocation) {
        let transition = match verb {
            "hold" => return self.hold(alloc, true),
            "hang" => return self.infect(alloc.id, Illness::Hangs),
            "crash" => {
                let processes =
                    self.machines.iter_mut().filter_map(|machine| machine.processes.get_mut(&alloc.id));
                return processes.for_each(|process| process.crash(self.now_ns));
            }
            "reschedule" => {
                DesiredTransition { force_reschedule: Some(true), ..DesiredTransition::default() }
            }
            _ => {
                let (migrate, reschedule, no_shutdown_delay) =
                    (Some(true), Some(verb == "interrupt"), Some(false));
                DesiredTransition { migrate, reschedule, no_shutdown_delay, ..DesiredTransition::default() }
            }
        };
        self.checker.asked_to_replace(alloc, verb == "interrupt", self.now_ns);
        let evals = vec![self.eval(job, Trigger::AllocStop)];
        self.apply(Command::TransitionAllocs { transitions: vec![(alloc.id, transition)], evals });
    }
}
