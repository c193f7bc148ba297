//! A job that an earlier release has stored is not scheduled beyond today's limits.

use model::job::UpdateStrategy;
use model::job::limits::CANARIES_MAX;

use crate::fixtures::{job, with_one_node};
use crate::request;

#[test]
fn canaries_end_at_their_limit() {
    let mut cluster = with_one_node();
    let version = |cpu| {
        let mut job = job(&request::job(&format!("web cpu={cpu}"))).unwrap();
        job.task_groups[0].update =
            Some(UpdateStrategy { canary: 100_000_000, ..UpdateStrategy::default_group() });
        job
    };
    cluster.register(version(1_000));
    cluster.settle();
    let key = cluster.register(version(2_000));
    let deployment = cluster.state.latest_deployment(&key).unwrap();
    let wanted: Vec<_> = deployment.task_groups.values().map(|group| group.desired_canaries).collect();
    assert_eq!(wanted, [CANARIES_MAX]);
}
