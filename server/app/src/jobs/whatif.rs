//! What-if simulation: applies commands to a private copy of the state and runs the real scheduler until it settles.

mod answer;
pub(crate) mod size;

use std::collections::BTreeMap;
use std::sync::Arc;

use api::whatif::{NewNode, WhatIf, WhatIfRequest};
use gotext::budget::Cancel;
use model::id::{AllocId, JobKey, NodeId};
use model::node::NodeEvent;
use model::{AllocUpdate, ClientStatus, DrainStrategy, EvalStatus, Evaluation, Node, NodeStatus, Trigger};
use scheduler::{Context, process};
use sorting::SliceOrder;
use state::{Command, Envelope, Operation, Outcome, State};

use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::team::Team;
use crate::{App, Jobs};

/// Maximum number of evaluations per request, which bounds the load on the server.
const EVALS_MAX: u64 = 10_000;
/// Maximum number of simulated new nodes.
const NODES_MAX: u32 = 1_000;

/// A copy of the cluster state, and what the scheduler has done to it so far.
struct Simulation<'a> {
    app: &'a App,
    /// Set when the caller has left.
    cancel: &'a Cancel,
    state: State,
    now_ns: i64,
    /// The time of the request. Timers that are set for later belong to no simulated change.
    asked_ns: i64,
    evaluations: u64,
    stopped: BTreeMap<AllocId, String>,
    placed: Vec<AllocId>,
    unplaced: BTreeMap<(String, String), Evaluation>,
    /// By job and group, how many allocations on the lost node may not be replaced.
    stranded: BTreeMap<(JobKey, String), i64>,
}

impl Jobs<'_> {
    /// Simulates the requested changes without affecting the cluster.
    pub fn what_if(
        self,
        team: &Team,
        mut request: WhatIfRequest,
        cancel: &Cancel,
    ) -> Result<WhatIf, ApiError> {
        let (snapshot, now_ns) = (self.app.state(), self.app.clock.now_ns());
        let mut simulation = Simulation {
            app: self.app,
            cancel,
            state: (*snapshot).clone(),
            now_ns,
            asked_ns: now_ns,
            evaluations: 0,
            stopped: BTreeMap::new(),
            placed: Vec::new(),
            unplaced: BTreeMap::new(),
            stranded: BTreeMap::new(),
        };
        let nothing = request.drain.is_empty()
            && request.lost_node.is_empty()
            && request.new_node.is_none()
            && request.job.is_none();
        if nothing {
            let text = "nothing to simulate: set Drain, LostNode, NewNode or Job";
            return Err(ApiError::BadRequest(text.to_owned()));
        }
        let job =
            request.job.take().map(|job| self.admit_dry_run(&Caller::UNCHECKED, job, None)).transpose()?;
        let _memory = simulation.reserve(team, &request, job.as_ref())?;
        if let Some(new) = &request.new_node {
            simulation.add_nodes(new)?;
        }
        let lost =
            (!request.lost_node.is_empty()).then(|| simulation.lose(&request.lost_node)).transpose()?;
        if !request.drain.is_empty() {
            simulation.drain(&request.drain)?;
        }
        if let Some(job) = job {
            simulation.register(job)?;
        }
        simulation.settle()?;
        if let Some(node) = lost {
            simulation.wait_in_vain_for(node)?;
        }
        while simulation.free_quota()? {
            simulation.settle()?;
        }
        Ok(simulation.answer(&snapshot))
    }
}

impl Simulation<'_> {
    fn apply(&mut self, command: Command) -> Result<Outcome, ApiError> {
        let envelope = Envelope { trace: String::new(), now_ns: self.now_ns, command };
        match self.state.apply(envelope).outcome {
            Outcome::Refused(refusal) => Err(refusal.into()),
            outcome => Ok(outcome),
        }
    }

    /// A token may simulate without the right to list nodes, so the command line cannot look a name up.
    fn node(&self, given: &str) -> Result<Arc<Node>, ApiError> {
        let mut found =
            self.state.nodes().filter(|node| node.name == given || node.id.text().starts_with(given));
        match (found.next(), found.next()) {
            (Some(node), None) => Ok(node.clone()),
            (None, _) => {
                Err(ApiError::NotFound(format!("no node with the id or prefix \"{given}\", or that name")))
            }
            (Some(one), Some(other)) => Err(ApiError::BadRequest(format!(
                "more than one node has the prefix \"{given}\" or that name, such as {} and {}",
                one.id, other.id
            ))),
        }
    }

    fn add_nodes(&mut self, new: &NewNode) -> Result<(), ApiError> {
        let count = new.count.unwrap_or(1);
        if count == 0 || count > NODES_MAX {
            return Err(ApiError::BadRequest(format!("NewNode.Count has to be from 1 to {NODES_MAX}")));
        }
        let like = self.node(&new.like)?;
        for number in 1..=count {
            let seed = self.app.seed();
            let name = format!("{}-new-{number}", like.name);
            let fresh = Node {
                id: NodeId(seed.uuid(0)),
                name,
                drain: None,
                last_drain: None,
                volume_claims: Vec::new(),
                ..(*like).clone()
            };
            self.apply(Command::RegisterNode { node: Box::new(fresh), seed })?;
        }
        Ok(())
    }

    fn lose(&mut self, prefix: &str) -> Result<NodeId, ApiError> {
        let node_id = self.node(prefix)?.id;
        let (tenure, seed) = (self.state.tenure(), self.app.seed());
        let (status, event) = (NodeStatus::Down, NodeEvent::default());
        self.apply(Command::SetNodeStatus { tenure, node_id, status, event, seed })?;
        Ok(node_id)
    }

    /// Lets the time pass for which `disconnect` blocks wait for a lost node, and notes what is still not replaced then.
    fn wait_in_vain_for(&mut self, node: NodeId) -> Result<(), ApiError> {
        let next_timer = |state: &State| {
            let mut timers = state.allocs_of_node(node).filter_map(|alloc| state.eval(alloc.follow_up_eval));
            timers
                .find(|eval| !eval.terminal() && eval.triggered_by == Trigger::MaxDisconnectTimeout)
                .cloned()
        };
        while let Some(timer) = next_timer(&self.state) {
            self.now_ns = self.now_ns.max(timer.wait_until_ns);
            self.process(&timer)?;
        }
        self.settle()?;
        for alloc in self.state.allocs_of_node(node).filter(|alloc| !alloc.terminal()) {
            self.stopped.insert(alloc.id, "its disconnect block forbids a replacement".to_owned());
            *self.stranded.entry((alloc.job_key(), alloc.task_group.clone())).or_default() += 1;
        }
        Ok(())
    }

    fn drain(&mut self, prefix: &str) -> Result<(), ApiError> {
        let node_id = self.node(prefix)?.id;
        let operation = Operation::DrainNode {
            node_id,
            drain: Some(DrainStrategy { deadline_ns: -1, ..DrainStrategy::default() }),
            mark_eligible: false,
            meta: BTreeMap::new(),
            accessor_id: String::new(),
            seed: self.app.seed(),
        };
        self.apply(Command::Operate { operation })?;
        let allocs = self.state.allocs_of_node(node_id).filter(|alloc| !alloc.terminal());
        let allocs = allocs.map(|alloc| alloc.id).collect();
        let (tenure, seed) = (self.state.tenure(), self.app.seed());
        let operation =
            Operation::AdvanceDrains { tenure, allocs, nodes: Vec::new(), seed, seen_index: None };
        self.apply(Command::Operate { operation }).map(drop)
    }

    fn register(&mut self, mut job: model::Job) -> Result<(), ApiError> {
        // As in a plan, the question is whether the job fits once it no longer waits. But without its dependencies, an unchanged
        // job would be a new version.
        if !self
            .state
            .job(&job.key())
            .is_some_and(|stored| stored.hold.is_none() && stored.same_specification(&job))
        {
            job.depends_on.clear();
            for group in &mut job.task_groups {
                group.depends_on.clear();
                // Nothing becomes healthy here, so a paced update would end after its first step.
                if let Some(update) = group.update.as_mut().filter(|update| update.max_parallel > 0) {
                    update.max_parallel = i32::MAX.into();
                }
            }
        }
        let eval = self.app.jobs().new_eval(&job.key(), job.kind.clone(), job.priority, Trigger::JobRegister);
        self.apply(Command::RegisterJob {
            job: Box::new(job),
            eval: Box::new(eval),
            enforce_index: None,
            preserve_counts: false,
            submission: None,
        })
        .map(drop)
    }

    /// Processes evaluations until none is due. Blocked evaluations are retried once first.
    fn settle(&mut self) -> Result<(), ApiError> {
        let tenure = self.state.tenure();
        let blocked: Vec<Evaluation> = self
            .state
            .evals()
            .filter(|eval| eval.status == EvalStatus::Blocked)
            .map(|eval| Evaluation { status: EvalStatus::Pending, ..(**eval).clone() })
            .collect();
        if !blocked.is_empty() {
            self.apply(Command::UpdateEvals { tenure, evals: blocked })?;
        }
        loop {
            let due = |eval: &&Arc<Evaluation>| {
                eval.status == EvalStatus::Pending && eval.wait_until_ns <= self.asked_ns
            };
            let mut evals: Vec<_> = self.state.evals().filter(due).cloned().collect();
            evals.order_by_key(|eval| (std::cmp::Reverse(eval.priority), eval.create_index, eval.id));
            if evals.is_empty() {
                return Ok(());
            }
            for eval in evals {
                self.process(&eval)?;
            }
        }
    }

    /// If something waits for a quota, ends the stopped allocations, which count until their agents report that. Returns
    /// whether there were any.
    fn free_quota(&mut self) -> Result<bool, ApiError> {
        let mut failures = self.unplaced.values().flat_map(|eval| eval.failed_tg_allocs.values());
        if failures.all(|metric| metric.quota_exhausted.is_empty()) {
            return Ok(false);
        }
        let stopping = self
            .state
            .allocs()
            .filter(|alloc| alloc.is_stopping() && alloc.client_status != ClientStatus::Unknown);
        let stopping: Vec<_> = stopping.cloned().collect();
        for alloc in &stopping {
            // The tasks' states say whether batch work has begun.
            let task_states =
                alloc.task_states.iter().map(|(name, task)| (name.clone(), task.clone())).collect();
            let client_status = ClientStatus::Complete;
            let updates =
                vec![AllocUpdate { id: alloc.id, client_status, task_states, ..AllocUpdate::default() }];
            self.apply(Command::UpdateAllocs { node_id: alloc.node_id, updates, seed: self.app.seed() })?;
        }
        Ok(stopping.iter().any(|old| self.state.alloc(old.id).is_none_or(|alloc| !alloc.occupies())))
    }

    fn process(&mut self, eval: &Evaluation) -> Result<(), ApiError> {
        if self.cancel.is_cancelled() {
            return Err(ApiError::Refused("the caller has left".to_owned()));
        }
        self.evaluations += 1;
        if self.evaluations > EVALS_MAX {
            let text = format!("simulation too large: more than {EVALS_MAX} evaluations");
            return Err(ApiError::Refused(text));
        }
        let context = Context { now_ns: self.now_ns, seed: self.app.seed() };
        let decision = process(&self.state, eval, &context);
        self.check_allocs(self.placed.len() + decision.plan.placements.len())?;
        for stop in &decision.plan.stops {
            self.stopped.insert(stop.alloc_id, stop.description.clone());
        }
        self.placed.extend(decision.plan.placements.iter().map(|placement| placement.alloc_id));
        let key = (eval.namespace.clone(), eval.job_id.clone());
        if decision.eval.queued_allocations.values().any(|&queued| queued > 0) {
            self.unplaced.insert(key, decision.eval.clone());
        } else {
            self.unplaced.remove(&key);
        }
        let mut evals: Vec<Evaluation> = decision.blocked.into_iter().chain(decision.follow_ups).collect();
        evals.push(decision.eval);
        let (tenure, plan) = (self.state.tenure(), Box::new(decision.plan));
        self.apply(Command::ApplyPlan { tenure, plan, evals }).map(drop)
    }
}
