//! PreferencesCount on small generated clusters, judged only by where the allocations land.

use model::job::{Affinity, Resources, Spread, SpreadTarget};
use model::node::NodeResources;
use model::{Job, Node, Task, TaskGroup};
use scheduler::stack::PlacementHints;
use test_cluster::Cluster;

use super::oracle::Dice;
use super::planning::{checked, choose, driver};

const RACK: &str = "${meta.rack}";

fn node(rack: u64, size: i64) -> Node {
    let resources =
        NodeResources { cpu_shares: size, memory_mb: size, disk_mb: size, ..NodeResources::default() };
    let (meta, drivers) =
        ([("rack".into(), rack.to_string())].into(), [("mock_driver".into(), driver())].into());
    Node {
        datacenter: "dc1".into(),
        node_pool: "default".into(),
        meta,
        drivers,
        resources,
        ..Node::default()
    }
}

fn job(count: u64, size: i64) -> Job {
    let resources = Resources { cpu: size, memory_mb: size, ..Resources::default() };
    let task = Task { name: "t".into(), driver: "mock_driver".into(), resources, ..Task::default() };
    let task_groups =
        vec![TaskGroup { name: "g".into(), count: count as i64, tasks: vec![task], ..TaskGroup::default() }];
    let (namespace, datacenters, node_pool) = ("default".into(), vec!["*".into()], "default".into());
    Job {
        id: "job".into(),
        namespace,
        datacenters,
        node_pool,
        task_groups: task_groups.into(),
        ..Job::default()
    }
}

/// The rack of each allocation.
fn racks(cluster: &Cluster, job: &Job) -> Vec<u64> {
    let (found, _) = choose(cluster, job, job.task_groups[0].count as usize, &PlacementHints::default());
    found
        .into_iter()
        .map(|placement| {
            cluster.state.node(placement.unwrap().node_id).unwrap().meta["rack"].parse().unwrap()
        })
        .collect()
}

#[test]
fn of_equal_nodes_the_one_with_the_best_sum_of_affinities_wins() {
    let mut dice = Dice(1);
    for round in 0..500 {
        let (mut cluster, mut job, mut sums) = (checked(), job(1, 10 + dice.below(990) as i64), [0; 4]);
        for rack in 0..3 {
            cluster.add_node(node(rack, 1_000));
        }
        let mut affinities = Vec::new();
        for _ in 0..=dice.below(4) {
            // No node is in rack 3.
            let (rack, weight) = (dice.below(4), [100, 50, 5, 1, -1, -100][dice.below(6) as usize]);
            sums[rack as usize] += weight;
            affinities.push(Affinity {
                l_target: RACK.into(),
                operand: "=".into(),
                r_target: rack.to_string(),
                weight: Some(weight),
            });
        }
        job.affinities = affinities.into();
        assert_eq!(
            Some(&sums[racks(&cluster, &job)[0] as usize]),
            sums[..3].iter().max(),
            "round {round}: {sums:?}"
        );
    }
}

#[test]
fn a_spread_reaches_its_targets_to_within_one_allocation() {
    let mut dice = Dice(2);
    for round in 0..500 {
        let (mut cluster, all, count) = (checked(), 2 + dice.below(5), 1 + dice.below(30));
        for rack in 0..all {
            for _ in 0..=dice.below(3) {
                cluster.add_node(node(rack, 3_000 + 3_000 * dice.below(9) as i64));
            }
        }
        // The first racks have targets, and the others share the rest. Without a target the spread is even.
        let (named, mut left, mut targets) = (dice.below(all), 100, Vec::new());
        for rack in 0..named {
            targets.push(SpreadTarget { value: rack.to_string(), percent: dice.below(left + 1) as i64 });
            left -= targets[rack as usize].percent as u64;
        }
        let percents: Vec<_> =
            targets.iter().map(|target| target.percent as f64).chain([left as f64]).collect();
        if named > 0 && dice.below(2) == 0 {
            targets.push(SpreadTarget { value: "*".into(), percent: left as i64 });
        }
        let spreads = vec![Spread {
            attribute: RACK.into(),
            weight: Some(1 + dice.below(100) as i64),
            spread_target: targets.into(),
        }];
        let racks = racks(&cluster, &Job { spreads: spreads.into(), ..job(count, 100) });
        let (part, wanted) = match named {
            0 => (all, vec![100.0 / all as f64; all as usize]),
            _ => (named, percents),
        };
        for (at, percent) in (0..).zip(&wanted) {
            let got = racks.iter().filter(|rack| part.min(**rack) == at).count() as f64;
            assert!(
                (got - percent * count as f64 / 100.0).abs() < 1.0,
                "round {round}: {racks:?} for {wanted:?}"
            );
        }
    }
}
