//! The commands that many tests need. None of them runs the scheduler.

use model::id::{AllocId, EvalId, JobKey, NodeId};
use model::plan::Placement;
use model::{AllocUpdate, Evaluation, Job, Node, Plan, SchedulerConfiguration};
use state::{Command, Operation, Outcome};
use uuid::Uuid;

use crate::Cluster;

impl Cluster {
    /// Registers a node, under a new id unless it has one.
    pub fn add_node(&mut self, node: Node) -> NodeId {
        let id = if node.id.is_nil() { NodeId(self.mint()) } else { node.id };
        let node = Box::new(Node { id, secret_hash: "hash".into(), ..node });
        let seed = self.seed();
        self.apply(Command::RegisterNode { node, seed });
        id
    }

    pub fn configure(&mut self, change: impl FnOnce(&mut SchedulerConfiguration)) {
        let mut config = (*self.state.scheduler_configuration()).clone();
        change(&mut config);
        let operation = Operation::SetSchedulerConfiguration { config: Box::new(config), cas: None };
        self.apply(Command::Operate { operation });
    }

    /// A pending evaluation of a job, which is not stored yet.
    pub fn eval(&mut self, job: &Job) -> Evaluation {
        Evaluation {
            id: EvalId(self.mint()),
            namespace: job.namespace.clone(),
            job_id: job.id.clone(),
            kind: job.kind.clone(),
            priority: job.priority,
            ..Evaluation::default()
        }
    }

    /// Registers a job, and returns the evaluation that came with it. That stays pending.
    pub fn submit(&mut self, job: Job) -> Evaluation {
        let eval = self.eval(&job);
        self.apply(registration(job, eval.clone(), None));
        eval
    }

    /// Like [`Cluster::submit`], but with a check of the job's index, and returns the state's answer.
    pub fn try_submit(&mut self, job: Job, enforce_index: Option<u64>) -> Outcome {
        let eval = self.eval(&job);
        self.apply(registration(job, eval, enforce_index))
    }

    /// A plan that puts one allocation of a job's first group on each of these nodes, whether it fits or not.
    ///
    /// # Panics
    /// The job is not registered.
    pub fn plan_on(&self, key: &JobKey, eval_id: EvalId, nodes: &[NodeId]) -> Plan {
        let job = self.state.job(key).expect("the job is registered");
        let placements = (0..).zip(nodes).map(|(index, &node_id)| Placement {
            alloc_id: AllocId(Uuid::from_u64_pair(9, self.state.index() * 100 + index)),
            node_id,
            task_group: job.task_groups[0].name.clone(),
            index,
            ..Placement::default()
        });
        Plan {
            eval_id,
            job: key.clone(),
            job_create_index: job.create_index,
            job_version: job.version,
            snapshot_index: self.state.index(),
            placements: placements.collect(),
            ..Plan::default()
        }
    }

    pub fn apply_plan(&mut self, plan: Plan, evals: Vec<Evaluation>) -> Outcome {
        self.apply(Command::ApplyPlan { tenure: 1, plan: Box::new(plan), evals })
    }

    /// Applies what the node of an allocation reports about it.
    pub fn update_alloc(&mut self, update: AllocUpdate) -> Outcome {
        let node_id = self.state.alloc(update.id).map(|alloc| alloc.node_id).unwrap_or_default();
        let seed = self.seed();
        self.apply(Command::UpdateAllocs { node_id, updates: vec![update], seed })
    }
}

fn registration(job: Job, eval: Evaluation, enforce_index: Option<u64>) -> Command {
    Command::RegisterJob {
        job: Box::new(job),
        eval: Box::new(eval),
        enforce_index,
        preserve_counts: false,
        submission: None,
    }
}
