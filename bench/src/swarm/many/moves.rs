//! The time to move the allocations of a tenth of the nodes: by a drain, and after the nodes are lost.

use std::collections::BTreeSet;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use futures::{StreamExt, TryStreamExt};
use model::NodeId;
use serde_json::json;

use super::work::Work;
use crate::report::Figure;
use crate::swarm::fleet::{Fleet, until};

/// Requests that start drains at the same time.
const AT_ONCE: usize = 16;

/// Every tenth agent, from the one with the number `first`.
fn tenth(fleet: &Fleet, first: usize) -> impl Iterator<Item = usize> {
    (first..fleet.swarm.len()).step_by(10)
}

/// Drains a tenth of the nodes.
pub(super) async fn drain(fleet: &Fleet, work: &mut Work) -> anyhow::Result<Vec<Figure>> {
    let nodes: BTreeSet<NodeId> = tenth(fleet, 0).map(|number| fleet.swarm.node(number)).collect();
    let moves = Moves::from(fleet, &nodes);
    let leader = fleet.cluster.leader().await?;
    let body = json!({ "DrainSpec": { "Deadline": Duration::from_secs(3_600).as_secs() * 1_000_000_000 } });
    let start = Instant::now();
    let begin =
        async |node: &NodeId| fleet.cluster.put(leader, &format!("/v1/node/{node}/drain"), &body).await;
    futures::stream::iter(&nodes).map(begin).buffer_unordered(AT_ONCE).try_collect::<Vec<_>>().await?;
    until("every drained allocation running elsewhere", || moves.done() >= moves.wanted).await?;
    let what = format!("drain of {} nodes with {} allocations", nodes.len(), moves.wanted);
    let time = Figure::cost(what, start.elapsed().as_secs_f64(), "s")
        .beside(format!("{} living nodes marked down so far", fleet.cluster.nodes_marked_down()));
    Ok([vec![time], work.for_each(fleet, moves.wanted, "drained").await?].concat())
}

/// Silences another tenth of the nodes. The time counts from the first that is marked down.
pub(super) async fn lose(fleet: &Fleet, work: &mut Work) -> anyhow::Result<Vec<Figure>> {
    let nodes: BTreeSet<NodeId> = tenth(fleet, 1).map(|number| fleet.swarm.node(number)).collect();
    let (moves, down) = (Moves::from(fleet, &nodes), fleet.cluster.nodes_marked_down());
    tenth(fleet, 1).for_each(|number| fleet.swarm.set_silent(number, true));
    until("a node marked down", || fleet.cluster.nodes_marked_down() > down).await?;
    let start = Instant::now();
    until("every lost allocation running elsewhere", || moves.done() >= moves.wanted).await?;
    let what = format!("loss of {} nodes with {} allocations", nodes.len(), moves.wanted);
    let time = Figure::cost(what, start.elapsed().as_secs_f64(), "s")
        .beside(format!("{} nodes marked down", fleet.cluster.nodes_marked_down() - down));
    Ok([vec![time], work.for_each(fleet, moves.wanted, "lost").await?].concat())
}

/// Counts the allocations that start from now on.
struct Moves<'a> {
    fleet: &'a Fleet,
    wanted: u64,
    before: u64,
}

impl<'a> Moves<'a> {
    fn from(fleet: &'a Fleet, nodes: &BTreeSet<NodeId>) -> Self {
        let mut moves =
            Moves { fleet, wanted: fleet.swarm.observations().running_on(nodes) as u64, before: 0 };
        moves.before = moves.done();
        moves
    }

    fn done(&self) -> u64 {
        self.fleet.swarm.observations().counters.started.load(Ordering::Relaxed) - self.before
    }
}
