//! Applies one command to the state and collects the changes.
//!
//! [`State::apply`] increments the index for every command, even a refused one. Tables are written through the methods
//! of `Tx`, which keep indexes, tallies, summaries, dirty rows and events consistent.

mod alloc;
mod attachment;
mod auto_revert;
mod children;
mod collect;
mod condition;
mod deployment;
mod deployment_view;
mod eval;
mod feature_level;
mod files;
mod first_level;
mod holds;
mod host_volume_events;
mod job;
mod job_operation;
mod node;
mod node_evals;
mod operation;
mod periodic_launch;
mod pins;
mod plan;
mod restarts;
mod restore;
mod root_key;
mod service;
mod succession;
mod takeover;
mod tenure;
mod versions;
mod volume;

use std::sync::Arc;

use model::alloc::Leaving;
use model::id::{AllocId, DeploymentId, EvalId, JobKey, NodeId};
use model::injected_faults::{self, Bug};
use model::{Allocation, ClientStatus, Deployment, Evaluation, Job, JobStatus, Node};

use crate::Rule;
use crate::command::{Command, Envelope};
use crate::event::{Cause, Event};
use crate::outcome::{Outcome, Refusal};
use crate::row::RowKey;
use crate::state::State;
use crate::table::Table;

/// The effects of one command.
#[derive(Debug, Clone)]
pub struct Applied {
    /// The state index of the command, as clients see it.
    pub index: u64,
    /// The result for the proposer.
    pub outcome: Outcome,
    pub events: Vec<Event>,
    /// Keys of the rows that changed, sorted.
    pub dirty: Vec<RowKey>,
    /// A snapshot was restored: any row may have changed, without an event.
    pub replaced: bool,
}

impl State {
    /// Applies a command. Deterministic: the same state and command give the same answer on every server.
    pub fn apply(&mut self, envelope: Envelope) -> Applied {
        let Envelope { trace, now_ns, command } = envelope;
        let mut tx = Tx::begin(self, now_ns, &trace);
        let cause = Cause::of(&command);
        let outcome = tx.run(command);
        let mut applied = tx.finish(outcome);
        if !applied.events.is_empty() {
            applied.events.push(Event::Cause(cause));
        }
        applied
    }

    /// Registers a job on a private copy of the state, for `job plan`. Unlike a real registration, it allows forbidden
    /// changes such as a new type. An unknown namespace is still refused.
    pub fn simulate_registration(
        &mut self,
        job: &Job,
        eval: &Evaluation,
        now_ns: i64,
    ) -> Result<(), Refusal> {
        if !self.has_namespace(&job.namespace) {
            return Err(Refusal::NoSuchNamespace { job: job.id.clone(), namespace: job.namespace.clone() });
        }
        self.check_mesh_names(job)?;
        let existing = self.job(&job.key()).cloned();
        let mut tx = Tx::begin(self, now_ns, "");
        let outcome = tx.apply_registration(job.clone(), eval.clone(), existing.as_deref(), false, None);
        // A plan shows what the version will do once it has waited.
        if let Some(held) = tx.state.job(&job.key()).filter(|job| job.hold.is_some()) {
            tx.put_job(Job { hold: None, ..Job::clone(held) });
        }
        tx.finish(outcome);
        Ok(())
    }

    /// Advances the index past a command whose [`State::apply`] panicked on a copy of this state.
    pub fn apply_poisoned(&mut self, now_ns: i64) -> Applied {
        Tx::begin(self, now_ns, "").finish(Outcome::Internal)
    }
}

/// The transaction of the command being applied.
struct Tx<'a> {
    state: &'a mut State,
    /// Index of this command.
    index: u64,
    now_ns: i64,
    trace: &'a str,
    /// May contain duplicates.
    dirty: Vec<RowKey>,
    events: Vec<Event>,
    /// Jobs whose status must be recomputed at the end of the command. May contain duplicates.
    touched: Vec<JobKey>,
    /// Nodes that may have lost the last allocation that waited for their return. May contain duplicates.
    absent: Vec<NodeId>,
    /// Jobs with an evaluation that an update has ended. May contain duplicates.
    with_ended_evals: Vec<JobKey>,
    /// Allocations that have stopped occupying their nodes.
    freed: Vec<AllocId>,
    /// Deployments whose counters changed in place. May contain duplicates.
    recounted: Vec<DeploymentId>,
    /// Jobs of which a child has changed its status. May contain duplicates.
    parents: Vec<JobKey>,
    /// How many evaluations have got an id that `apply` has derived.
    unforeseen: u64,
    replaced: bool,
}

impl<'a> Tx<'a> {
    fn begin(state: &'a mut State, now_ns: i64, trace: &'a str) -> Self {
        state.index += 1;
        Tx {
            index: state.index,
            now_ns,
            trace,
            state,
            dirty: Vec::with_capacity(16),
            events: Vec::new(),
            touched: Vec::new(),
            absent: Vec::new(),
            with_ended_evals: Vec::new(),
            freed: Vec::new(),
            recounted: Vec::new(),
            parents: Vec::new(),
            unforeseen: 0,
            replaced: false,
        }
    }

    fn run(&mut self, command: Command) -> Outcome {
        match command {
            Command::BeginTenure { tenure } => self.begin_tenure(tenure),
            Command::RegisterJob { job, eval, enforce_index, preserve_counts, submission } => {
                let submission = submission.as_deref();
                self.register_job(*job, *eval, enforce_index, preserve_counts, submission)
            }
            Command::OperateJob { operation } => self.operate_job(&operation),
            Command::DeregisterJob { job, purge, eval, origin } => {
                self.deregister_job(&job, purge, &eval, origin)
            }
            Command::EvaluateJob { eval } => self.evaluate_job(&eval),
            Command::UpdateEvals { tenure, evals } => self.update_evals(tenure, evals),
            Command::ApplyPlan { tenure, plan, evals } => self.apply_plan(tenure, &plan, evals),
            Command::RegisterNode { node, seed } => self.register_node(&node, seed),
            Command::SetNodeStatus { tenure, node_id, status, event, seed } => {
                self.set_node_status(tenure, node_id, status, &event, seed)
            }
            Command::SetNodeEligibility { node_id, eligibility, seed } => {
                self.set_node_eligibility(node_id, eligibility, seed)
            }
            Command::UpdateAllocs { node_id, updates, seed } => self.update_allocs(node_id, &updates, seed),
            Command::TransitionAllocs { transitions, evals } => self.transition_allocs(&transitions, &evals),
            Command::UpdateDeployment { tenure, update, stable } => {
                self.end_deployment(tenure, &update, stable)
            }
            Command::Collect { tenure, what } => self.collect(tenure, &what),
            Command::PutRootKey { key } => self.put_root_key(&key),
            Command::Operate { operation } => self.operate(&operation),
            Command::Restore { step } => self.restore(&step),
            Command::RaiseFeatureLevel { tenure, level } => self.raise_feature_level(tenure, level),
            Command::Noop => Outcome::Done,
        }
    }

    fn finish(mut self, outcome: Outcome) -> Applied {
        self.cap_terminal_evals();
        self.release_withheld();
        self.settle_jobs();
        self.put_recounted();
        self.settle_absent_nodes();
        self.dirty.push(RowKey::meta());
        self.dirty.sort_unstable();
        self.dirty.dedup();
        let Tx { index, events, dirty, replaced, .. } = self;
        Applied { index, outcome, events, dirty, replaced }
    }

    /// Refuses a command from any tenure but the current one.
    fn holds_tenure(&self, tenure: u64) -> Result<(), Outcome> {
        if tenure == self.state.tenure || injected_faults::is_active(Bug::OldTenureAccepted) {
            Ok(())
        } else {
            Err(Outcome::Refused(Refusal::StaleTenure))
        }
    }

    fn has_rule(&self, rule: Rule) -> bool {
        self.state.has_rule(rule)
    }

    /// Notes why an allocation leaves. Call it before the other changes, from which an earlier reason may be read.
    fn note_leaving(&self, alloc: &mut Allocation, why: Leaving) {
        if self.has_rule(Rule::LeavingIsStored) {
            alloc.leaving = Some(why.after(alloc.leaving()));
        }
    }

    fn touch_table(&mut self, table: Table) {
        self.state.table_index[table.number()] = self.index;
    }

    /// Like `touch_table`, for a change that older servers do not count.
    fn touch_table_for_watchers(&mut self, table: Table) {
        if self.has_rule(Rule::EveryChangeRaisesAnIndex) {
            self.touch_table(table);
        }
    }

    // ----- writing rows -----

    /// Writes a job as the current version and to its version row.
    fn put_job(&mut self, job: Job) {
        let key = job.key();
        let job = Arc::new(job);
        let version = (key.clone(), job.create_index, job.version);
        self.dirty.push(RowKey::job(&key));
        self.dirty.push(RowKey::job_version(&version));
        self.state.jobs.put(&key, job.clone());
        self.touch_table(Table::Jobs);
        self.events.push(Event::Job { key, job });
    }

    /// Changes a job's summary; one that stays the same keeps its index.
    fn change_summary(&mut self, key: &JobKey, change: impl FnOnce(&mut crate::JobSummary)) {
        let Some(entry) = self.state.jobs.current(key) else {
            return;
        };
        let mut summary = (*entry.summary).clone();
        change(&mut summary);
        if summary == *entry.summary {
            return;
        }
        summary.modify_index = self.index;
        self.dirty.push(RowKey::summary(key));
        self.state.jobs.put_summary(key, Arc::new(summary));
        self.touch_table(Table::JobSummaries);
    }

    /// Follows an allocation's write in its job's tally and summary. Unlike [`Self::change_summary`], it copies the
    /// summary once for a command.
    fn count_in_job(&mut self, key: &JobKey, old: Option<&Allocation>, alloc: &Allocation) {
        let from = old.map(|old| old.client_status);
        let is_first_change = self.state.jobs.change(key, |record| {
            record.tally.count_alloc(old, Some(alloc));
            let entry = record.entry.as_mut().filter(|entry| {
                from != Some(alloc.client_status) && entry.summary.groups.contains_key(&alloc.task_group)
            })?;
            let summary = Arc::make_mut(&mut entry.summary);
            summary.groups.get_mut(&alloc.task_group)?.shift(from, alloc.client_status);
            Some(std::mem::replace(&mut summary.modify_index, self.index) != self.index)
        });
        if is_first_change == Some(true) {
            self.dirty.push(RowKey::summary(key));
            self.touch_table(Table::JobSummaries);
        }
    }

    /// Writes an evaluation and returns the stored value.
    fn put_eval(&mut self, mut eval: Evaluation) -> Arc<Evaluation> {
        if eval.create_index == 0 {
            eval.create_index = self.index;
            eval.create_time_ns = self.now_ns;
        }
        eval.modify_index = self.index;
        eval.modify_time_ns = self.now_ns;
        let (key, eval) = (eval.job_key(), Arc::new(eval));
        let old = self.state.evals.put(eval.clone());
        self.state.jobs.note_eval(&key, old.as_deref(), Some(&eval));
        if let Some(old) = old.filter(|old| old.create_index != eval.create_index) {
            self.dirty.push(RowKey::eval(&old));
        }
        self.dirty.push(RowKey::eval(&eval));
        self.touch_table(Table::Evals);
        self.touched.push(key);
        self.events.push(Event::Eval(Arc::clone(&eval)));
        eval
    }

    fn remove_eval(&mut self, id: EvalId) {
        let Some(old) = self.state.evals.remove(id) else {
            return;
        };
        self.state.jobs.note_eval(&old.job_key(), Some(&old), None);
        self.dirty.push(RowKey::eval(&old));
        self.touch_table(Table::Evals);
        if self.state.allocs_of_eval(id).next().is_some() {
            self.touch_table_for_watchers(Table::AllocRemovals);
        }
    }

    /// Writes an allocation. `desired_changed` means that its node must be notified.
    fn put_alloc(&mut self, mut alloc: Allocation, desired_changed: bool) {
        let new = alloc.create_index == 0;
        if new {
            alloc.create_index = self.index;
            alloc.create_time_ns = self.now_ns;
        }
        alloc.modify_index = self.index;
        if new || desired_changed {
            alloc.alloc_modify_index = self.index;
        }
        let (key, alloc) = (alloc.job_key(), Arc::new(alloc));
        let old = self.state.store_alloc(alloc.clone());
        self.count_in_job(&key, old.as_deref(), &alloc);
        self.follow_alloc(old.as_deref(), &alloc);
        self.follow_claims(old.as_deref(), &alloc);
        self.settle_tentative_claims(&alloc);
        if matches!(alloc.client_status, ClientStatus::Lost | ClientStatus::Unknown)
            && self.has_rule(Rule::DisconnectedNodesGoDown)
        {
            self.absent.push(alloc.node_id);
        }
        let freed = old.is_some_and(|old| old.occupies()) && !alloc.occupies();
        self.freed.extend(freed.then_some(alloc.id));
        if freed && let Some(class) = self.state.node(alloc.node_id).map(|node| node.computed_class.clone()) {
            self.state.room_freed.insert(class, self.index);
        }
        if alloc.client_status.terminal() {
            self.end_services_of(&alloc);
        }
        self.dirty.push(RowKey::alloc(&alloc));
        self.touch_table(Table::Allocs);
        if self.touched.last() != Some(&key) {
            self.touched.push(key);
        }
        self.events.push(Event::Alloc { alloc, desired_changed: new || desired_changed, freed });
    }

    fn put_deployment(&mut self, mut deployment: Deployment) {
        if deployment.create_index == 0 {
            deployment.create_index = self.index;
            deployment.create_time_ns = self.now_ns;
        } else {
            deployment.modify_time_ns = self.now_ns;
        }
        deployment.modify_index = self.index;
        let deployment = Arc::new(deployment);
        let old = self.state.deployments.put(deployment.clone());
        let key = deployment.job_key();
        self.state.jobs.note_deployment(&key, old.as_deref(), Some(&deployment));
        self.dirty.push(RowKey::deployment(&deployment));
        self.touch_table(Table::Deployments);
        self.touched.push(key);
        self.events.push(Event::Deployment(deployment));
    }

    fn put_node(&mut self, mut node: Node) {
        if node.create_index == 0 {
            node.create_index = self.index;
        }
        node.modify_index = self.index;
        if node.ready() {
            self.state.room_freed.insert(node.computed_class.clone(), self.index);
        }
        let node = Arc::new(node);
        self.ensure_node_pool(&node.node_pool);
        let old = self.state.store_node(node.clone());
        if !node.is_unreachable() && old.as_ref().is_none_or(|old| old.is_unreachable()) {
            self.forget_lost_services_on(node.id);
        }
        self.follow_plugins(old.as_deref(), Some(&node));
        self.tell_of_host_volumes(old.as_deref(), Some(&node));
        self.dirty.push(RowKey::node(node.id));
        self.touch_table(Table::Nodes);
        self.events.push(Event::Node(node));
    }

    // ----- derived state -----

    /// Recomputes the status of the touched jobs, and ends the waits that their changes allow. That touches more jobs.
    fn settle_jobs(&mut self) {
        while !self.touched.is_empty() || !self.parents.is_empty() {
            let mut touched = std::mem::take(&mut self.touched);
            touched.sort_unstable();
            touched.dedup();
            touched.iter().for_each(|key| self.settle_job_status(key));
            touched.append(&mut self.parents);
            // What a backup says of running and healthy work ends no wait.
            touched.retain(|_| !self.state.awaits_nodes());
            for key in touched {
                self.admit_children(&key);
                self.release_dependents(&key);
                self.settle_rounds(&key);
            }
        }
    }

    /// Recomputes a job's status from its allocations, deployments and evaluations.
    fn settle_job_status(&mut self, key: &JobKey) {
        self.queue_again(key);
        let Some(job) = self.state.job(key) else { return };
        let tally = self.state.jobs.tally(key);
        // A child with a place in a queue keeps it until its tasks have ended.
        let is_ending = || {
            self.state.queue_limit(job).is_some()
                && !injected_faults::is_active(Bug::QueuePlaceFreedEarly)
                && self.state.allocs_of_job(key).any(|alloc| alloc.occupies())
        };
        let awaits_evaluation =
            || tally.evals_live > 0 && !self.stays_finished(job) && !self.state.has_only_spent_timers(job);
        let status = if job.launches_children() {
            if job.stop { JobStatus::Dead } else { JobStatus::Running }
        } else if tally.allocs_live > 0 || tally.deployments_active > 0 || is_ending() {
            JobStatus::Running
        } else if (awaits_evaluation() || job.hold.is_some()) && !job.stop {
            JobStatus::Pending
        } else if job.stop || tally.evals > 0 || tally.allocs > 0 {
            JobStatus::Dead
        } else {
            JobStatus::Pending
        };
        if status != job.status {
            let (parent, from) = (job.parent_key(), job.status);
            if let Some(parent) = parent {
                self.count_child(&parent, Some(from), Some(status));
            }
            let Some(job) = self.state.job(key) else { return };
            let job = Job { status, modify_index: self.index, ..(**job).clone() };
            self.put_job(job);
            self.note_end_of_run(key);
        }
    }
}
