//! Tests of the state machine through commands. The invariants are checked after each one.

use model::id::{JobKey, NodeId};
use model::job::{EphemeralDisk, Resources};
use model::node::NodeResources;
use model::{
    AllocId, AllocUpdate, ClientStatus, EvalStatus, Evaluation, Job, JobStatus, Node, Task, TaskGroup,
};
use state::{Command, Envelope, Outcome, Refusal, RowError, State, Table};
use test_cluster::Cluster;

use crate::checked;

fn add_node(cluster: &mut Cluster) -> NodeId {
    let resources =
        NodeResources { cpu_shares: 1000, memory_mb: 1000, disk_mb: 10_000, ..NodeResources::default() };
    cluster.add_node(Node { resources, ..Node::default() })
}

/// Ends the job's open evaluation with a plan that has one allocation for each of these nodes.
fn place(cluster: &mut Cluster, key: &JobKey, nodes: &[NodeId]) -> Outcome {
    let eval = cluster.state.evals_of_job(key).find(|eval| !eval.terminal()).unwrap();
    let done = Evaluation { status: EvalStatus::Complete, ..Evaluation::clone(eval) };
    let plan = cluster.plan_on(key, done.id, nodes);
    cluster.apply_plan(plan, vec![done])
}

fn job(id: &str) -> Job {
    let resources = Resources { cpu: 400, memory_mb: 100, ..Resources::default() };
    let task = Task { name: "t".into(), driver: "mock_driver".into(), resources, ..Task::default() };
    let ephemeral_disk = EphemeralDisk { size_mb: 300, ..EphemeralDisk::default() };
    let group =
        TaskGroup { name: "g".into(), count: 2, tasks: vec![task], ephemeral_disk, ..TaskGroup::default() };
    Job {
        namespace: "default".into(),
        id: id.into(),
        name: id.into(),
        priority: 50,
        task_groups: vec![group].into(),
        ..Job::default()
    }
}

fn key(id: &str) -> JobKey {
    JobKey::new("default", id)
}

#[test]
fn check_and_set_is_decided_command_by_command() {
    let mut cluster = checked();
    assert_eq!(cluster.try_submit(job("a"), Some(42)), Outcome::Refused(Refusal::JobMissing { wanted: 42 }));
    let Outcome::Job { job_modify_index, .. } = cluster.try_submit(job("a"), Some(0)) else {
        panic!("not registered")
    };
    assert_eq!(job_modify_index, cluster.state.index());
    assert_eq!(cluster.try_submit(job("a"), Some(0)), Outcome::Refused(Refusal::JobExists));
    let changed = Job { priority: 51, ..job("a") };
    let Outcome::Job { job_modify_index: second, .. } =
        cluster.try_submit(changed.clone(), Some(job_modify_index))
    else {
        panic!("not changed")
    };
    // Two commands of one log entry: the second sees what the first has done.
    let refused = Refusal::JobChanged { wanted: job_modify_index, actual: second };
    assert_eq!(
        cluster.try_submit(Job { priority: 52, ..changed }, Some(job_modify_index)),
        Outcome::Refused(refused)
    );
}

#[test]
fn an_unchanged_job_makes_no_new_version() {
    let mut cluster = checked();
    cluster.try_submit(job("a"), None);
    let first = cluster.state.job(&key("a")).unwrap().clone();
    cluster.try_submit(job("a"), None);
    let again = cluster.state.job(&key("a")).unwrap();
    assert_eq!((again.version, again.job_modify_index), (0, first.job_modify_index));
    assert_eq!(cluster.state.evals_of_job(&key("a")).count(), 2, "the job is still re-evaluated");
}

#[test]
fn old_versions_are_removed_unless_they_have_allocations() {
    let mut cluster = checked();
    let node = add_node(&mut cluster);
    cluster.try_submit(job("a"), None);
    place(&mut cluster, &key("a"), &[node]);
    for priority in 1..=9 {
        cluster.try_submit(Job { priority, ..job("a") }, None);
    }
    let shown: Vec<_> = cluster.state.job_versions(&key("a")).iter().map(|job| job.version).collect();
    assert_eq!(shown, [9, 8, 7, 6, 5, 4]);
    let created = cluster.state.job(&key("a")).unwrap().create_index;
    assert!(cluster.state.job_version(&key("a"), created, 0).is_some(), "an allocation still runs version 0");
    assert!(cluster.state.job_version(&key("a"), created, 1).is_none());
}

#[test]
fn a_plan_is_trimmed_node_by_node() {
    let mut cluster = checked();
    let (full, free) = (add_node(&mut cluster), add_node(&mut cluster));
    cluster.try_submit(job("a"), None);
    // Three placements of 400 MHz exceed a 1000 MHz node, so all of them are dropped. The other node is kept.
    let Outcome::Plan(result) = place(&mut cluster, &key("a"), &[full, full, full, free]) else {
        panic!("no plan")
    };
    assert_eq!((result.trimmed, result.placed, result.stale), (vec![full], 1, false));
    assert_eq!(cluster.state.allocs_of_node(free).count(), 1);
    let eval = cluster.state.evals_of_job(&key("a")).next().unwrap();
    assert_eq!(eval.status, EvalStatus::Pending, "the evaluation is not done with a trimmed plan");
}

#[test]
fn commands_of_another_tenure_are_refused() {
    let mut cluster = checked();
    cluster.apply(Command::BeginTenure { tenure: 5 });
    let outcome = cluster.apply(Command::UpdateEvals { tenure: 4, evals: Vec::new() });
    assert_eq!(outcome, Outcome::Refused(Refusal::StaleTenure));
    assert_eq!(cluster.apply(Command::BeginTenure { tenure: 5 }), Outcome::Refused(Refusal::StaleTenure));
}

#[test]
fn status_and_summary_follow_the_allocations() {
    let mut cluster = checked();
    let node = add_node(&mut cluster);
    cluster.try_submit(job("a"), None);
    assert_eq!(cluster.state.job(&key("a")).unwrap().status, JobStatus::Pending);
    place(&mut cluster, &key("a"), &[node, node]);
    assert_eq!(cluster.state.job(&key("a")).unwrap().status, JobStatus::Running);
    let ids: Vec<_> = cluster.state.allocs_of_job(&key("a")).map(|alloc| alloc.id).collect();
    for status in [ClientStatus::Running, ClientStatus::Complete] {
        let update = |&id: &AllocId| AllocUpdate { id, client_status: status, ..AllocUpdate::default() };
        let updates = ids.iter().map(update).collect();
        let seed = cluster.seed();
        cluster.apply(Command::UpdateAllocs { node_id: node, updates, seed });
    }
    assert_eq!(cluster.state.job(&key("a")).unwrap().status, JobStatus::Dead);
    let summary = *cluster.state.job_summary(&key("a")).unwrap().groups.get("g").unwrap();
    assert_eq!((summary.complete, summary.running, summary.starting), (2, 0, 0));
}

#[test]
fn services_are_removed_when_their_allocation_ends() {
    let mut cluster = checked();
    let node = add_node(&mut cluster);
    cluster.try_submit(job("a"), None);
    place(&mut cluster, &key("a"), &[node, node]);
    let ids: Vec<AllocId> = cluster.state.allocs().map(|alloc| alloc.id).collect();
    let names = |cluster: &Cluster| -> Vec<(String, AllocId)> {
        let found = cluster.state.services_named("default", "web");
        found.map(|service| (service.id.clone(), service.alloc_id)).collect()
    };
    let report = |cluster: &mut Cluster, id, client_status, services: Option<&[&str]>| {
        let service = |id: &&str| model::ServiceRegistration {
            id: (*id).to_owned(),
            service_name: "web".into(),
            // The namespace that the agent reports is ignored.
            namespace: "other".into(),
            ..model::ServiceRegistration::default()
        };
        let services = services.map(|ids| ids.iter().map(service).collect());
        let update = AllocUpdate { id, client_status, services, ..AllocUpdate::default() };
        let seed = cluster.seed();
        cluster.apply(Command::UpdateAllocs { node_id: node, updates: vec![update], seed });
    };
    report(&mut cluster, ids[0], ClientStatus::Running, Some(&["x", "y"]));
    report(&mut cluster, ids[1], ClientStatus::Running, Some(&["z"]));
    assert_eq!(names(&cluster), [("x".into(), ids[0]), ("y".into(), ids[0]), ("z".into(), ids[1])]);
    let index = cluster.state.table_index(Table::Services);
    report(&mut cluster, ids[0], ClientStatus::Running, None);
    assert_eq!(cluster.state.table_index(Table::Services), index, "an update without services keeps them");
    report(&mut cluster, ids[0], ClientStatus::Running, Some(&["y"]));
    report(&mut cluster, ids[1], ClientStatus::Failed, Some(&["z"]));
    assert_eq!(names(&cluster), [("y".into(), ids[0])]);
    let copy = State::from_rows(cluster.state.rows()).unwrap();
    assert_eq!(copy.services_of_alloc(ids[0]).count(), 1);
}

#[test]
fn a_state_is_rebuilt_from_its_rows() {
    let mut cluster = checked();
    let node = add_node(&mut cluster);
    for id in ["a", "b/with/slashes", "字"] {
        cluster.try_submit(job(id), None);
        place(&mut cluster, &key(id), &[node]);
    }
    let rows: Vec<_> = cluster.state.rows().collect();
    let back = State::from_rows(rows.clone().into_iter()).unwrap();
    back.check().unwrap();
    assert_eq!(back.rows().collect::<Vec<_>>(), rows);
    assert_eq!(back.index(), cluster.state.index());
    assert_eq!(back.table_index(Table::Jobs), cluster.state.table_index(Table::Jobs));
    assert_eq!(back.job(&key("字")), cluster.state.job(&key("字")));
}

#[test]
fn rows_in_any_order_rebuild_identical_indexes() {
    let mut cluster = checked();
    let nodes = [add_node(&mut cluster), add_node(&mut cluster)];
    for number in 0..40 {
        let id = format!("job-{}", number * 7 % 40);
        cluster.try_submit(job(&id), None);
        place(&mut cluster, &key(&id), &nodes[..number % 3]);
        if number % 4 == 0 {
            // A second version, with allocations of the first one.
            cluster.try_submit(Job { priority: 70, ..job(&id) }, None);
        }
        if number % 5 == 0 {
            // Leave evaluations and allocations of a purged job.
            let eval = Box::new(cluster.eval(&job(&id)));
            cluster.apply(Command::DeregisterJob { job: key(&id), purge: true, eval, origin: None });
        }
    }
    // Exclude the allocations themselves: until a restart, they hold the job as it was at placement.
    let indexes = |state: &State| {
        let all = format!("{state:?}");
        let (before, rest) = all.split_once("allocs: Allocs { rows: ByCreation { rows: ").unwrap();
        format!("{before}{}", rest.split_once(", by_id: {AllocId").unwrap().1)
    };
    let mut rows: Vec<_> = cluster.state.rows().collect();
    let back = State::from_rows(rows.clone().into_iter()).unwrap();
    assert!(indexes(&back) == indexes(&cluster.state), "an index differs");
    assert!(back.rows().eq(rows.clone()), "a row differs");
    rows.reverse();
    let reversed = State::from_rows(rows.into_iter()).unwrap();
    assert!(format!("{reversed:?}") == format!("{back:?}"), "the order of rows makes a difference");
    back.check().unwrap();
}

#[test]
fn snapshots_differ_in_the_jobs_and_nodes_that_were_written() {
    let mut cluster = checked();
    let nodes: Vec<_> = (0..40).map(|_| add_node(&mut cluster)).collect();
    for number in 0..40 {
        cluster.try_submit(job(&format!("job-{number}")), None);
    }
    let (changed, node_id) = (key("job-7"), nodes[21]);
    let mut differs_after = |change: &dyn Fn(&mut Cluster) -> Outcome, nodes: &[&NodeId]| {
        let before = cluster.state.clone();
        change(&mut cluster);
        for (one, other) in [(&before, &cluster.state), (&cluster.state, &before)] {
            assert_eq!(one.jobs_that_differ(other), [&changed]);
            assert_eq!(one.nodes_that_differ(other), nodes);
        }
    };
    differs_after(&|cluster| place(cluster, &changed, &[node_id]), &[&node_id]);
    // This changes no count and no summary of the job.
    let describe = |cluster: &mut Cluster| {
        let (seed, id) = (cluster.seed(), cluster.state.allocs().next().unwrap().id);
        let update = AllocUpdate { id, client_description: "waiting".into(), ..AllocUpdate::default() };
        cluster.apply(Command::UpdateAllocs { node_id, updates: vec![update], seed })
    };
    differs_after(&describe, &[]);
    let purge = |cluster: &mut Cluster| {
        let eval = Box::new(cluster.eval(&job("job-7")));
        cluster.apply(Command::DeregisterJob { job: changed.clone(), purge: true, eval, origin: None })
    };
    differs_after(&purge, &[]);
}

#[test]
fn a_dangling_row_is_refused() {
    let mut cluster = checked();
    let node = add_node(&mut cluster);
    cluster.try_submit(job("a"), None);
    place(&mut cluster, &key("a"), &[node]);
    let rows: Vec<_> = cluster.state.rows().collect();
    // Tags 1, 2 and 7: versions, jobs, allocations.
    let without = |tag| State::from_rows(rows.clone().into_iter().filter(move |(key, _)| key.tag() != tag));
    assert!(matches!(without(1), Err(RowError::Dangling(key)) if key.tag() == 2));
    assert!(matches!(without(2), Err(RowError::Dangling(key)) if key.tag() == 3));
    assert!(without(7).is_ok());
    let allocs_only = rows.iter().filter(|(key, _)| key.tag() == 7).cloned();
    assert!(matches!(State::from_rows(allocs_only), Err(RowError::Dangling(key)) if key.tag() == 7));
}

#[test]
fn dirty_rows_are_all_that_changed() {
    let mut cluster = checked();
    let node = add_node(&mut cluster);
    let before: std::collections::BTreeMap<_, _> = cluster.state.rows().collect();
    let mut state = cluster.state.clone();
    let eval = Box::new(cluster.eval(&job("a")));
    let job = Box::new(job("a"));
    let command =
        Command::RegisterJob { job, eval, enforce_index: None, preserve_counts: false, submission: None };
    let applied = state.apply(Envelope { trace: String::new(), now_ns: 5, command });
    let mut patched = before;
    for key in applied.dirty {
        match state.row(&key) {
            Some(value) => patched.insert(key, value),
            None => patched.remove(&key),
        };
    }
    assert_eq!(patched, state.rows().collect());
    assert!(state.node(node).is_some());
}

#[test]
fn a_wrong_node_secret_is_refused() {
    let mut cluster = checked();
    let id = add_node(&mut cluster);
    let node = Node { id, secret_hash: "another".into(), ..Node::default() };
    let seed = cluster.seed();
    let outcome = cluster.apply(Command::RegisterNode { node: Box::new(node), seed });
    assert_eq!(outcome, Outcome::Refused(Refusal::WrongNodeSecret));
}

#[test]
fn versions_share_the_groups_that_they_have_not_changed() {
    let (mut cluster, mut job) = (checked(), job("a"));
    job.task_groups.push(TaskGroup { name: "other".into(), ..job.task_groups[0].clone() });
    for count in [2, 3] {
        job.task_groups[1].count = count;
        // A job that comes from the log shares nothing.
        cluster.try_submit(model::codec::decode(&model::codec::encode(&job)).unwrap(), None);
    }
    for state in [State::from_rows(cluster.state.rows()).unwrap(), cluster.state] {
        let versions = state.job_versions(&key("a"));
        let is_shared = |at: usize| std::ptr::eq(&versions[0].task_groups[at], &versions[1].task_groups[at]);
        assert_eq!([is_shared(0), is_shared(1)], [true, false]);
    }
}
