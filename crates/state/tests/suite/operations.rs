//! Tests of `Operation` commands.

use model::id::{LockId, NodeId};
use model::node::{DrainStatus, Eligibility};
use model::variable::Lock;
use model::{
    DrainStrategy, EvalId, Job, Namespace, Node, NodePool, SchedulerConfiguration, TaskGroup, Variable,
};
use state::{Answer, Command, Operation, Outcome, Refusal, Seed};
use test_cluster::Cluster;
use uuid::Uuid;

use crate::checked;

const SECOND: i64 = 1_000_000_000;

fn operate(cluster: &mut Cluster, operation: Operation) -> Result<Answer, Refusal> {
    match cluster.apply(Command::Operate { operation }) {
        Outcome::Operated(answer) => Ok(answer),
        Outcome::Refused(refusal) => Err(refusal),
        other => panic!("unexpected outcome of an operation: {other:?}"),
    }
}

fn put(cluster: &mut Cluster, variable: Variable, cas: Option<u64>, acquire: bool) -> Answer {
    operate(cluster, Operation::PutVariable { variable: Box::new(variable), cas, acquire }).unwrap()
}

fn web(namespace: &str, pool: &str) -> Job {
    let group = TaskGroup { name: "g".into(), count: 1, ..TaskGroup::default() };
    Job {
        id: "web".into(),
        namespace: namespace.into(),
        node_pool: pool.into(),
        region: "global".into(),
        task_groups: vec![group].into(),
        ..Job::default()
    }
}

fn variable(data: &[u8]) -> Variable {
    Variable { namespace: "default".into(), path: "a/b".into(), data: data.into(), ..Variable::default() }
}

fn lock(number: u64) -> Option<Lock> {
    let id = LockId(Uuid::from_u64_pair(3, number));
    Some(Lock { id, ttl_ns: 15 * SECOND, delay_ns: 10 * SECOND })
}

#[test]
fn a_new_cluster_has_the_built_in_objects() {
    let cluster = checked();
    let names = |prefix| cluster.state.namespaces(prefix).map(|one| one.name.clone()).collect::<Vec<_>>();
    assert_eq!(names(""), ["default"]);
    let pools: Vec<_> = cluster.state.node_pools("").map(|pool| pool.name.clone()).collect();
    assert_eq!(pools, ["all", "default"]);
    assert!(cluster.state.scheduler_configuration().preemption.system);
}

#[test]
fn only_empty_namespaces_and_pools_can_be_deleted() {
    let mut cluster = checked();
    assert!(matches!(
        cluster.try_submit(web("team", "default"), None),
        Outcome::Refused(Refusal::NoSuchNamespace { .. })
    ));
    let namespace = Box::new(Namespace { name: "team".into(), ..Namespace::default() });
    operate(&mut cluster, Operation::PutNamespace { namespace }).unwrap();
    let pool = Box::new(NodePool { name: "gpu".into(), ..NodePool::default() });
    operate(&mut cluster, Operation::PutNodePool { pool }).unwrap();
    assert!(matches!(cluster.try_submit(web("team", "gpu"), None), Outcome::Job { .. }));
    let leave = |cluster: &mut Cluster| {
        let namespace = operate(cluster, Operation::DeleteNamespace { name: "team".into() });
        (namespace, operate(cluster, Operation::DeleteNodePool { name: "gpu".into() }))
    };
    assert!(matches!(
        leave(&mut cluster),
        (Err(Refusal::NamespaceHasJobs { .. }), Err(Refusal::NodePoolHasJobs { .. }))
    ));
    let eval = cluster.eval(&web("team", "gpu"));
    let job = model::JobKey::new("team", "web");
    cluster.apply(Command::DeregisterJob { job, purge: true, eval: Box::new(eval), origin: None });
    assert_eq!(leave(&mut cluster), (Ok(Answer::Done), Ok(Answer::Done)));
    assert_eq!(leave(&mut cluster).0, Err(Refusal::UnknownNamespace));
}

#[test]
fn a_stale_check_and_set_changes_nothing() {
    let mut cluster = checked();
    let index = cluster.state.scheduler_configuration().modify_index;
    let config = Box::new(SchedulerConfiguration { pause_eval_broker: true, ..Default::default() });
    let set = |cas| Operation::SetSchedulerConfiguration { config: config.clone(), cas };
    assert_eq!(operate(&mut cluster, set(Some(index + 9))), Ok(Answer::Updated(false)));
    assert!(!cluster.state.scheduler_configuration().pause_eval_broker);
    assert_eq!(operate(&mut cluster, set(Some(index))), Ok(Answer::Updated(true)));
    let now = cluster.state.scheduler_configuration();
    assert!(now.pause_eval_broker && !now.preemption.system && now.create_index == index);
}

#[test]
fn a_draining_node_stays_ineligible_until_its_drain_ends() {
    let mut cluster = checked();
    let node_id = NodeId(Uuid::from_u64_pair(1, 1));
    let seed = Seed(Uuid::from_u64_pair(2, 2));
    let node = Node { id: node_id, node_pool: "fresh".into(), ..Node::default() };
    cluster.apply(Command::RegisterNode { node: Box::new(node), seed });
    assert!(cluster.state.node_pool("fresh").is_some(), "a pool comes with its first node");
    let drain = |drain, mark_eligible| Operation::DrainNode {
        node_id,
        drain,
        mark_eligible,
        meta: Default::default(),
        accessor_id: String::new(),
        seed,
    };
    let strategy = DrainStrategy { deadline_ns: 60 * SECOND, ..DrainStrategy::default() };
    operate(&mut cluster, drain(Some(strategy), false)).unwrap();
    let node = cluster.state.node(node_id).unwrap().clone();
    assert!(!node.ready() && node.eligibility == Eligibility::Ineligible);
    assert_eq!(node.drain.as_ref().unwrap().force_deadline_ns, cluster.now_ns + 60 * SECOND);
    let eligible = Command::SetNodeEligibility { node_id, eligibility: Eligibility::Eligible, seed };
    assert_eq!(cluster.apply(eligible), Outcome::Refused(Refusal::NodeIsDraining));
    operate(&mut cluster, drain(None, true)).unwrap();
    let node = cluster.state.node(node_id).unwrap().clone();
    assert!(node.ready());
    assert_eq!(node.last_drain.as_ref().unwrap().status, DrainStatus::Canceled);
    operate(&mut cluster, Operation::PurgeNode { node_id, seed }).unwrap();
    assert!(cluster.state.node(node_id).is_none());
}

#[test]
fn variable_writes_honour_check_and_set() {
    let mut cluster = checked();
    assert!(matches!(put(&mut cluster, variable(b"1"), Some(7), false), Answer::Conflict(_)));
    let Answer::Variable(first) = put(&mut cluster, variable(b"1"), Some(0), false) else {
        panic!("not written")
    };
    let Answer::Conflict(there) = put(&mut cluster, variable(b"2"), Some(0), false) else {
        panic!("written")
    };
    assert_eq!(there.data, b"1");
    let Answer::Variable(second) = put(&mut cluster, variable(b"2"), Some(first.modify_index), false) else {
        panic!("not written")
    };
    assert_eq!((second.create_index, second.data.as_slice()), (first.create_index, &b"2"[..]));
    let delete = |cas| Operation::DeleteVariable { namespace: "default".into(), path: "a/b".into(), cas };
    assert!(matches!(operate(&mut cluster, delete(Some(1))), Ok(Answer::Conflict(_))));
    assert_eq!(operate(&mut cluster, delete(None)), Ok(Answer::Done));
    assert!(cluster.state.variable("default", "a/b").is_none());
}

#[test]
fn only_the_lock_holder_writes_and_an_expired_lock_is_free_after_its_delay() {
    let mut cluster = checked();
    put(&mut cluster, Variable { lock: lock(1), ..variable(b"1") }, None, true);
    assert_eq!(cluster.state.locked_variables().count(), 1);
    let Answer::Conflict(hidden) = put(&mut cluster, variable(b"2"), None, false) else { panic!("written") };
    assert!(hidden.data.is_empty() && hidden.modify_index == 0, "others learn nothing");
    assert!(matches!(
        put(&mut cluster, Variable { lock: lock(2), ..variable(b"") }, None, true),
        Answer::Conflict(_)
    ));
    let held = Variable { lock: lock(1), ..variable(b"3") };
    assert!(matches!(put(&mut cluster, held, None, false), Answer::Variable(_)));
    let expire =
        |id: LockId| Operation::ExpireLock { tenure: 1, namespace: "default".into(), path: "a/b".into(), id };
    assert_eq!(operate(&mut cluster, expire(lock(2).unwrap().id)), Err(Refusal::NotLocked));
    operate(&mut cluster, expire(lock(1).unwrap().id)).unwrap();
    assert_eq!(cluster.state.locked_variables().count(), 0);
    // The delay of ten seconds runs from the end of the lock.
    let again = |cluster: &mut Cluster| put(cluster, Variable { lock: lock(2), ..variable(b"") }, None, true);
    assert!(matches!(again(&mut cluster), Answer::Conflict(_)));
    cluster.now_ns += 11 * SECOND;
    let Answer::Variable(taken) = again(&mut cluster) else { panic!("not taken") };
    assert_eq!(taken.data, b"3", "taking a lock keeps what is there");
    let (namespace, path) = ("default".to_owned(), "a/b".to_owned());
    let release = Operation::ReleaseLock { namespace, path, id: lock(2).unwrap().id };
    assert!(matches!(operate(&mut cluster, release.clone()), Ok(Answer::Variable(_))));
    assert_eq!(operate(&mut cluster, release), Err(Refusal::NotLocked));
}

#[test]
fn evaluations_are_deleted_only_while_the_broker_is_paused() {
    let mut cluster = checked();
    cluster.try_submit(web("default", "default"), None);
    let ids: Vec<EvalId> = cluster.state.evals().map(|eval| eval.id).collect();
    let delete = Operation::DeleteEvals { ids };
    assert_eq!(operate(&mut cluster, delete.clone()), Err(Refusal::EvalBrokerEnabled));
    let config = Box::new(SchedulerConfiguration { pause_eval_broker: true, ..Default::default() });
    operate(&mut cluster, Operation::SetSchedulerConfiguration { config, cas: None }).unwrap();
    assert_eq!(operate(&mut cluster, delete.clone()), Ok(Answer::Deleted(1)));
    assert_eq!(operate(&mut cluster, delete), Err(Refusal::UnknownEval));
}
