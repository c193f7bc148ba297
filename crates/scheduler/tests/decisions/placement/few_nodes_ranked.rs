//! A search that ranks few nodes chooses and reports exactly what a ranking of all nodes does, while the cluster changes.

use model::id::{AllocId, NodeId, Seed};
use model::node::Eligibility;
use model::operator::SchedulerAlgorithm;
use model::{AllocMetric, AllocUpdate, ClientStatus, Job, Node};
use scheduler::stack::{Choice, PlacementHints, Refused, Stack};
use state::{Command, State};
use test_cluster::Cluster;

use super::oracle::{Dice, random_job, random_node};
use super::planning::{run, unchecked};

type Found = (Vec<Result<Choice, Refused>>, [Option<AllocMetric>; 2]);

fn seed(dice: &mut Dice) -> Seed {
    Seed(Seed(uuid::Uuid::nil()).uuid(dice.below(u64::MAX)))
}

/// Some clusters have only equal nodes, so that the tie break decides.
fn add_node(cluster: &mut Cluster, dice: &mut Dice, sizes: u64) -> NodeId {
    let resources = random_node(&mut Dice(dice.below(sizes))).resources;
    cluster.add_node(Node { id: NodeId(seed(dice).0), resources, ..random_node(dice) })
}

fn change(cluster: &mut Cluster, dice: &mut Dice, nodes: &mut Vec<NodeId>, sizes: u64) {
    let node_id = nodes[dice.below(nodes.len() as u64) as usize];
    match dice.below(6) {
        0 => nodes.push(add_node(cluster, dice, sizes)),
        1 => {
            let eligibility = if dice.once_in(2) { Eligibility::Eligible } else { Eligibility::Ineligible };
            cluster.apply(Command::SetNodeEligibility { node_id, eligibility, seed: seed(dice) });
        }
        2 => {
            let end = |id| AllocUpdate { id, client_status: ClientStatus::Complete, ..Default::default() };
            let updates = cluster.state.allocs_of_node(node_id).map(|alloc| end(alloc.id)).collect();
            cluster.apply(Command::UpdateAllocs { node_id, updates, seed: seed(dice) });
        }
        _ => {
            let mut job = random_job(&format!("job-{}", cluster.state.index()), dice);
            job.task_groups[0].count *= if dice.once_in(4) { 40 } else { 1 };
            run(cluster, &job);
        }
    }
}

fn search(
    state: &State,
    job: &Job,
    stopped: &[AllocId],
    hints: &[PlacementHints],
    seed: Seed,
    expected: usize,
) -> Found {
    let (mut stack, group) = (Stack::new(state, job, stopped, seed), &job.task_groups[0]);
    stack.enter_group(group, expected);
    let choices = hints.iter().map(|hints| stack.select(group, hints)).collect();
    (choices, [stack.placed(), stack.leave_group()])
}

/// Searches for a new job or for more of one that runs. Returns how many placements succeeded and failed.
fn compare(state: &State, dice: &mut Dice, nodes: &[NodeId]) -> (usize, usize) {
    let running = state.jobs().nth(dice.below(2 * state.job_count() as u64 + 1) as usize);
    let mut job = running.map_or_else(|| random_job("new", dice), |(_, job, _)| Job::clone(job));
    job.priority += 20 * dice.below(2) as i64;
    job.task_groups[0].tasks[0].resources.memory_mb *= if dice.once_in(4) { 6 } else { 1 };
    let stopped: Vec<_> = state.allocs().filter(|_| dice.once_in(100)).map(|alloc| alloc.id).collect();
    let (seed, count) = (seed(dice), if dice.once_in(8) { 150 } else { 1 + dice.below(6) });
    // The nodes to avoid matter only if they would have won.
    let winners = search(state, &job, &stopped, &vec![PlacementHints::default(); 3], seed, usize::MAX).0;
    let hints = |_| PlacementHints {
        avoid: winners.iter().flatten().filter(|_| dice.once_in(4)).map(|choice| choice.node_id).collect(),
        prefer: dice.once_in(6).then(|| nodes[dice.below(nodes.len() as u64) as usize]),
        only: dice.once_in(20).then(|| nodes[dice.below(nodes.len() as u64) as usize]),
        ..PlacementHints::default()
    };
    let hints: Vec<_> = (0..count).map(hints).collect();
    let [few, all] = [0, usize::MAX].map(|expected| search(state, &job, &stopped, &hints, seed, expected));
    assert_eq!(few, all, "at index {}", state.index());
    let placed = all.0.iter().flatten().count();
    (placed, all.0.len() - placed)
}

#[test]
fn ranking_few_nodes_gives_the_result_of_ranking_all() {
    let (mut placed, mut refused) = (0, 0);
    for round in 0..12 {
        let (mut dice, mut cluster) = (Dice(round), unchecked());
        let sizes = [1, 3, 1_000][round as usize % 3];
        let mut nodes: Vec<_> =
            (0..250 + 40 * round).map(|_| add_node(&mut cluster, &mut dice, sizes)).collect();
        cluster.configure(|config| {
            config.algorithm =
                if round % 4 == 3 { SchedulerAlgorithm::Spread } else { SchedulerAlgorithm::Binpack };
            config.preemption.service = round % 2 == 0;
        });
        let mut earlier = cluster.state.clone();
        for _ in 0..60 {
            change(&mut cluster, &mut dice, &mut nodes, sizes);
            // A dry run or a slow worker asks about an older snapshot in between.
            if dice.once_in(5) {
                compare(&std::mem::replace(&mut earlier, cluster.state.clone()), &mut dice, &nodes);
            }
            let found = compare(&cluster.state, &mut dice, &nodes);
            (placed, refused) = (placed + found.0, refused + found.1);
        }
        cluster.state.check().unwrap();
    }
    assert!(placed > 5_000 && refused > 1_000, "{placed} placed, {refused} refused: too much alike");
}
