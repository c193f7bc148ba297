//! The state machine of one simulated agent. The session does the I/O.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use model::{
    AllocId, AllocUpdate, Allocation, ClientStatus, DeploymentId, DesiredStatus, Job, Node, NodeId,
    TaskEvent, TaskRunState, TaskState,
};
use proto::desired::Desired;

use super::observations::{Counters, Observations};

/// An agent's memory; it outlives its sessions and its restarts.
pub(super) struct Memory {
    pub(super) node: Node,
    pub(super) secret: String,
    /// Empty before the first session.
    pub(super) cluster_id: String,
    /// The agent sends nothing but keeps its connection.
    pub(super) silent: bool,
    last_index: u64,
    allocs: BTreeMap<AllocId, Known>,
    /// The versions of batch and sysbatch jobs, whose tasks end by themselves.
    batch_jobs: BTreeSet<(String, u64, u64)>,
    task_events: bool,
    /// Reports that no server has acknowledged.
    pub(super) outbox: BTreeMap<AllocId, AllocUpdate>,
}

struct Known {
    alloc_modify_index: u64,
    status: ClientStatus,
    tasks: Vec<String>,
    deployment: DeploymentId,
    is_batch: bool,
    started_ns: i64,
}

/// The key of an allocation's job version.
fn job_of(alloc: &Allocation) -> (String, u64, u64) {
    (alloc.job_id.clone(), alloc.job_create_index, alloc.job_version)
}

fn events_of_start(time_ns: i64) -> Vec<TaskEvent> {
    static EVENTS: LazyLock<[TaskEvent; 3]> = LazyLock::new(|| {
        let event = |kind: &str, text: &str| TaskEvent::new(kind.into(), 0, text.into());
        let text = "Building Task Directory";
        let mut setup = event("Task Setup", text);
        setup.message = text.into();
        setup.details.insert("message".into(), text.into());
        [event("Received", "Task received by client"), setup, event("Started", "Task started by client")]
    });
    let mut events = EVENTS.to_vec();
    events.iter_mut().for_each(|event| event.time_ns = time_ns);
    events
}

impl Memory {
    pub(super) fn new(node: Node, secret: String, task_events: bool) -> Memory {
        Memory {
            node,
            secret,
            cluster_id: String::new(),
            silent: false,
            last_index: 0,
            allocs: BTreeMap::new(),
            batch_jobs: BTreeSet::new(),
            task_events,
            outbox: BTreeMap::new(),
        }
    }

    /// Applies a desired set. Returns the IDs of the allocations to fetch.
    pub(super) fn desired(&mut self, set: &Desired, observations: &Observations, now_ns: i64) -> Vec<String> {
        if set.index < self.last_index {
            Counters::count(&observations.counters.old_sets, 1);
            return Vec::new();
        }
        Counters::count(&observations.counters.sets, 1);
        self.last_index = set.index;
        // Both are in order. A search for each allocation would take processor time from the servers.
        let (mut known, mut gone, mut ending, mut news) =
            (self.allocs.iter().peekable(), vec![], vec![], vec![]);
        for (id, alloc) in &set.allocs {
            gone.extend(std::iter::from_fn(|| known.next_if(|(other, _)| *other < id)).map(|(id, _)| *id));
            let before = known.next_if(|(other, _)| *other == id).map(|(_, before)| before);
            ending.extend(before.filter(|before| !alloc.run && !before.status.terminal()).map(|_| *id));
            if before.is_none_or(|before| before.alloc_modify_index < alloc.alloc_modify_index) {
                news.push(id.to_string());
            }
        }
        gone.extend(known.map(|(id, _)| *id));
        for id in gone {
            self.allocs.remove(&id);
            self.outbox.remove(&id);
            observations.runs(id, false);
        }
        ending.into_iter().for_each(|id| self.end(id, observations, now_ns));
        news
    }

    pub(super) fn job(&mut self, job: &Job) {
        if job.kind.runs_to_completion() {
            self.batch_jobs.insert((job.id.clone(), job.create_index, job.version));
        }
    }

    /// Applies an allocation's body. Returns whether it started a batch task.
    pub(super) fn body(
        &mut self,
        alloc: &Allocation,
        node: NodeId,
        observations: &Observations,
        now_ns: i64,
    ) -> bool {
        if alloc.node_id != node {
            return false;
        }
        observations.seen(alloc.id, &alloc.name, node);
        let runs = alloc.desired_status == DesiredStatus::Run && !alloc.client_status.terminal();
        let is_batch = !self.batch_jobs.is_empty() && self.batch_jobs.contains(&job_of(alloc));
        let known = self.allocs.entry(alloc.id).or_insert_with(|| Known {
            alloc_modify_index: 0,
            status: alloc.client_status,
            tasks: alloc.resources.tasks.keys().cloned().collect(),
            deployment: DeploymentId::default(),
            is_batch,
            started_ns: 0,
        });
        if known.alloc_modify_index >= alloc.alloc_modify_index {
            return false;
        }
        known.alloc_modify_index = alloc.alloc_modify_index;
        let moved = std::mem::replace(&mut known.deployment, alloc.deployment_id) != alloc.deployment_id;
        if !runs {
            self.end(alloc.id, observations, now_ns);
            return false;
        }
        let starts = known.started_ns == 0;
        if starts {
            known.started_ns = now_ns;
            known.status = ClientStatus::Running;
            observations.runs(alloc.id, true);
        }
        if starts || moved {
            self.report(alloc.id, now_ns);
        }
        starts && is_batch
    }

    /// Ends an allocation's tasks.
    pub(super) fn end(&mut self, id: AllocId, observations: &Observations, now_ns: i64) {
        let Some(known) = self.allocs.get_mut(&id) else { return };
        if !known.status.terminal() {
            known.status = ClientStatus::Complete;
            observations.runs(id, false);
            self.report(id, now_ns);
        }
    }

    fn report(&mut self, id: AllocId, now_ns: i64) {
        let Some(known) = self.allocs.get(&id) else { return };
        let running = known.status == ClientStatus::Running;
        let task = TaskState {
            state: if running { TaskRunState::Running } else { TaskRunState::Dead },
            started_at_ns: known.started_ns,
            finished_at_ns: if running { 0 } else { now_ns },
            events: if self.task_events { events_of_start(known.started_ns) } else { Vec::new() },
            ..TaskState::default()
        };
        let update = AllocUpdate {
            id,
            client_status: known.status,
            task_states: known.tasks.iter().map(|name| (name.clone(), task.clone())).collect(),
            healthy: (running && !known.is_batch).then_some(true),
            deployment_id: known.deployment,
            health_timestamp_ns: now_ns,
            modify_time_ns: now_ns,
            ..AllocUpdate::default()
        };
        self.outbox.insert(id, update);
    }

    /// Removes acknowledged updates from the outbox, unless they have changed since.
    pub(super) fn acknowledged(&mut self, updates: &[AllocUpdate]) {
        for update in updates {
            if self.outbox.get(&update.id).is_some_and(|newest| newest == update) {
                self.outbox.remove(&update.id);
            }
        }
    }
}
