//! The allocations of a job, which are scanned in a large job and searched in a small one.

use model::id::AllocId;
use model::{Job, Node, TaskGroup};
use test_cluster::Cluster;

#[test]
fn the_allocations_of_any_number_of_plans_come_in_the_order_of_their_ids() {
    let mut cluster = Cluster::default();
    let node = cluster.add_node(Node::default());
    let evals = ["one", "other"].map(|id| {
        let task_groups = vec![TaskGroup { name: "g".into(), ..TaskGroup::default() }].into();
        cluster.submit(Job { namespace: "default".into(), id: id.into(), task_groups, ..Job::default() })
    });
    for (count, eval) in (1..=40).zip(evals.iter().cycle()) {
        let key = eval.job_key();
        let seed = cluster.seed();
        let mut plan = cluster.plan_on(&key, eval.id, &vec![node; count]);
        for placement in &mut plan.placements {
            placement.alloc_id = AllocId(seed.uuid(placement.index));
        }
        cluster.apply_plan(plan, Vec::new());
        let mut expected: Vec<_> = cluster.state.allocs().filter(|alloc| alloc.job_key() == key).collect();
        expected.sort_by_key(|alloc| alloc.id);
        assert!(expected.len() >= count && cluster.state.allocs_of_job(&key).eq(expected), "plan {count}");
    }
}
