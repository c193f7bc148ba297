//! Drains of a small cluster, over real commands.

use controllers::drain::{Drainer, Drains};
use model::alloc::task_state::{TaskRunState, TaskState};
use model::id::{AllocId, JobKey, NodeId};
use model::job::MigrateStrategy;
use model::node::{DrainStatus, DriverInfo, Eligibility, NodeResources};
use model::plan::PlannedStop;
use model::{
    AllocUpdate, ClientStatus, DrainStrategy, EvalStatus, Evaluation, Job, JobType, Node, NodeStatus, Plan,
    Task, TaskGroup, Trigger,
};
use state::{Command, Event, Operation};
use test_cluster::{Checks, Cluster, Setup};

const SECOND: i64 = 1_000_000_000;

/// A cluster and its drainer. Only [`Leader::advance`] moves the clock.
struct Leader {
    cluster: Cluster,
    drainer: Drainer,
}

impl Leader {
    fn new() -> Self {
        let setup = Setup { checks: Checks::Invariants, step_ns: 0, ..Setup::default() };
        Leader { cluster: Cluster::new(setup), drainer: Drainer::default() }
    }

    /// Applies a command, and tells the drainer of the nodes that have changed.
    fn apply(&mut self, command: Command) {
        self.cluster.apply(command);
        for event in self.cluster.take_events() {
            if let Event::Node(node) = event {
                self.drainer.note(&node);
            }
        }
    }

    fn node(&mut self) -> NodeId {
        let resources = NodeResources { cpu_shares: 1000, memory_mb: 1000, ..NodeResources::default() };
        let drivers =
            [("mock_driver".into(), DriverInfo { detected: true, healthy: true, ..DriverInfo::default() })]
                .into();
        self.cluster.add_node(Node { resources, drivers, ..Node::default() })
    }

    fn register(&mut self, id: &str, kind: JobType, count: i64, max_parallel: i64) {
        let task = Task { name: "t".into(), driver: "mock_driver".into(), ..Task::default() };
        let migrate =
            MigrateStrategy { max_parallel, min_healthy_time_ns: 10 * SECOND, ..MigrateStrategy::default() };
        let migrate = (kind == JobType::Service).then_some(migrate);
        let group = TaskGroup { name: "g".into(), count, tasks: vec![task], migrate, ..TaskGroup::default() };
        let (namespace, task_groups) = ("default".into(), vec![group]);
        let job = Job { namespace, id: id.into(), kind, task_groups: task_groups.into(), ..Job::default() };
        self.cluster.submit(job);
    }

    /// Stops what was asked to leave, and places an allocation on each of these nodes; they run from now on.
    fn place(&mut self, id: &str, nodes: &[NodeId]) -> Vec<AllocId> {
        let key = JobKey::new("default", id);
        let job = self.cluster.state.job(&key).unwrap().clone();
        let eval = self.cluster.eval(&job);
        let leaving =
            self.cluster.state.allocs_of_job(&key).filter(|alloc| alloc.desired_transition.should_migrate());
        let stop = |alloc: AllocId| PlannedStop { alloc_id: alloc, ..PlannedStop::default() };
        let stops: Vec<_> = leaving.filter(|alloc| !alloc.terminal()).map(|alloc| stop(alloc.id)).collect();
        let plan = Plan { stops: stops.clone(), ..self.cluster.plan_on(&key, eval.id, nodes) };
        let placed: Vec<_> = plan.placements.iter().map(|placement| placement.alloc_id).collect();
        self.apply(Command::EvaluateJob { eval: Box::new(eval.clone()) });
        let done = Evaluation { status: EvalStatus::Complete, ..eval };
        self.cluster.apply_plan(plan, vec![done]);
        for id in &placed {
            self.report(*id, ClientStatus::Running);
        }
        for stop in stops {
            self.report(stop.alloc_id, ClientStatus::Complete);
        }
        placed
    }

    fn report(&mut self, id: AllocId, client_status: ClientStatus) {
        let state =
            if client_status == ClientStatus::Running { TaskRunState::Running } else { TaskRunState::Dead };
        let task = TaskState { state, started_at_ns: self.cluster.now_ns, ..TaskState::default() };
        let task_states = [("t".to_owned(), task)].into();
        let update = AllocUpdate { id, client_status, task_states, ..AllocUpdate::default() };
        self.cluster.update_alloc(update);
    }

    fn drain(&mut self, node_id: NodeId, drain: Option<DrainStrategy>) {
        let seed = self.cluster.seed();
        let (meta, accessor_id) = (std::collections::BTreeMap::new(), String::new());
        let mark_eligible = false;
        let operation = Operation::DrainNode { node_id, drain, mark_eligible, meta, accessor_id, seed };
        self.apply(Command::Operate { operation });
    }

    /// Advances time and applies the decision. Returns the numbers of migrations and completed drains.
    fn advance(&mut self, seconds: i64) -> (usize, usize) {
        self.cluster.now_ns += seconds * SECOND;
        let Drains { allocs, nodes, .. } = self.drainer.decide(&self.cluster.state, self.cluster.now_ns, 100);
        let counts = (allocs.len(), nodes.len());
        let seed = self.cluster.seed();
        self.apply(Command::Operate {
            operation: Operation::AdvanceDrains { tenure: 1, allocs, nodes, seed, seen_index: None },
        });
        counts
    }

    fn status(&self, node: NodeId) -> DrainStatus {
        self.cluster.state.node(node).unwrap().last_drain.as_ref().unwrap().status
    }
}

fn within(seconds: i64) -> Option<DrainStrategy> {
    Some(DrainStrategy { deadline_ns: seconds * SECOND, ..DrainStrategy::default() })
}

#[test]
fn a_jump_of_the_clock_does_not_bring_the_deadline() {
    let mut leader = Leader::new();
    let node = leader.node();
    leader.register("work", JobType::Batch, 1, 0);
    leader.place("work", &[node]);
    leader.drain(node, within(60));
    let mut ticks_ns = 0;
    // The seconds that pass, those by which the clock jumps meanwhile, and the allocations that are then stopped.
    for (passed, jumped, stopped) in [(0, 0, 0), (1, 7_200, 0), (58, 0, 0), (1, 0, 1)] {
        ticks_ns += passed * SECOND;
        leader.cluster.now_ns += (passed + jumped) * SECOND;
        let now = controllers::leader::Now { ticks_ns, wall_ns: leader.cluster.now_ns };
        leader.drainer.note_time(&leader.cluster.state, now);
        assert_eq!(leader.advance(0).0, stopped, "after {ticks_ns} ns");
    }
}

#[test]
fn an_empty_node_is_done_at_once() {
    let mut leader = Leader::new();
    let node = leader.node();
    leader.drain(node, within(0));
    assert_eq!(leader.advance(0), (0, 1));
    assert_eq!((leader.advance(0), leader.drainer.count()), ((0, 0), 0));
    let after = leader.cluster.state.node(node).unwrap();
    assert_eq!((after.drain.is_none(), after.eligibility), (true, Eligibility::Ineligible));
    let last = after.events.last().unwrap();
    assert_eq!((last.message.as_str(), last.subsystem.as_str()), ("Node drain complete", "Drain"));
    assert_eq!(leader.status(node), DrainStatus::Complete);
}

#[test]
fn services_leave_as_their_group_allows() {
    let mut leader = Leader::new();
    let (old, new) = (leader.node(), leader.node());
    leader.register("web", JobType::Service, 3, 1);
    leader.place("web", &[old, old, new]);
    leader.drain(old, within(3_600));
    assert_eq!(leader.advance(5), (0, 0), "nothing has run for long enough to count as healthy");
    assert_eq!(leader.advance(5), (1, 0));
    let eval = leader.cluster.state.evals().find(|eval| eval.triggered_by == Trigger::NodeDrain).unwrap();
    assert_eq!((eval.job_id.as_str(), eval.node_id), ("web", NodeId::default()));
    assert_eq!(leader.advance(60), (0, 0), "one at a time");
    leader.place("web", &[new]);
    assert_eq!(leader.advance(9), (0, 0), "its replacement is not healthy yet");
    assert_eq!(leader.advance(1), (1, 0));
    leader.place("web", &[new]);
    assert_eq!(leader.advance(0), (0, 1));
}

#[test]
fn batch_work_may_finish_until_the_deadline() {
    work_may_finish_until_the_deadline(JobType::Batch);
    work_may_finish_until_the_deadline(JobType::Sysbatch);
}

fn work_may_finish_until_the_deadline(kind: JobType) {
    let mut leader = Leader::new();
    let node = leader.node();
    leader.register("work", kind, 2, 0);
    let placed = leader.place("work", &[node, node]);
    leader.drain(node, within(60));
    assert_eq!(leader.advance(59), (0, 0));
    leader.report(placed[0], ClientStatus::Complete);
    assert_eq!(leader.advance(0), (0, 0));
    assert_eq!(leader.advance(1), (1, 0));
    leader.report(placed[1], ClientStatus::Complete);
    assert_eq!(leader.advance(0), (0, 1));
    let last = leader.cluster.state.node(node).unwrap().events.last().unwrap().clone();
    assert_eq!(last.details["deadline_reached"], "true");
    assert!(leader.cluster.state.alloc(placed[1]).unwrap().desired_transition.should_migrate());
}

#[test]
fn system_jobs_leave_last_or_stay() {
    for ignore_system_jobs in [false, true] {
        let mut leader = Leader::new();
        let node = leader.node();
        leader.register("everywhere", JobType::System, 1, 0);
        leader.register("work", JobType::Batch, 1, 0);
        leader.place("everywhere", &[node]);
        let work = leader.place("work", &[node]);
        leader.drain(node, Some(DrainStrategy { ignore_system_jobs, ..DrainStrategy::default() }));
        assert_eq!(leader.advance(100_000), (0, 0));
        leader.report(work[0], ClientStatus::Complete);
        if !ignore_system_jobs {
            assert_eq!(leader.advance(0), (1, 0));
            leader.place("everywhere", &[]);
        }
        assert_eq!(leader.advance(0), (0, 1));
    }
}

#[test]
fn a_forced_drain_stops_everything_at_once() {
    let mut leader = Leader::new();
    let (node, other) = (leader.node(), leader.node());
    leader.register("web", JobType::Service, 3, 1);
    leader.register("everywhere", JobType::System, 1, 0);
    leader.place("web", &[node, node, other]);
    leader.place("everywhere", &[node]);
    leader.drain(node, within(-1));
    assert_eq!(leader.advance(0), (3, 0));
}

#[test]
fn outdated_drain_decision_has_no_effect() {
    let mut leader = Leader::new();
    let node = leader.node();
    leader.register("web", JobType::Service, 1, 1);
    let placed = leader.place("web", &[node]);
    leader.drain(node, within(-1));
    let Drains { allocs, nodes, .. } =
        leader.drainer.decide(&leader.cluster.state, leader.cluster.now_ns, 100);
    assert_eq!((allocs.len(), nodes.len()), (1, 0));
    leader.drain(node, None);
    let seed = leader.cluster.seed();
    let operation = Operation::AdvanceDrains { tenure: 1, allocs, nodes, seed, seen_index: None };
    leader.apply(Command::Operate { operation });
    assert!(!leader.cluster.state.alloc(placed[0]).unwrap().desired_transition.should_migrate());
    assert_eq!((leader.status(node), leader.drainer.count()), (DrainStatus::Canceled, 0));
}

#[test]
fn a_node_that_goes_down_is_done_when_its_allocations_are_lost() {
    let mut leader = Leader::new();
    let node = leader.node();
    leader.register("work", JobType::Batch, 1, 0);
    let placed = leader.place("work", &[node]);
    leader.drain(node, within(0));
    let (status, event, seed) = (NodeStatus::Down, Default::default(), leader.cluster.seed());
    leader.apply(Command::SetNodeStatus { tenure: 1, node_id: node, status, event, seed });
    assert_eq!(leader.advance(0), (0, 0));
    leader.report(placed[0], ClientStatus::Lost);
    assert_eq!(leader.advance(0), (0, 1));
}
