//! Client agents whose tasks start and stop at once. Only what the server does for them is counted.

use std::collections::BTreeMap;
use std::hint::black_box;

use model::codec::{decode, encode};
use model::id::{NodeId, Seed};
use model::node::{DriverInfo, NodeResources};
use model::{AllocUpdate, Allocation, ClientStatus, FeatureLevel, Node, TaskEvent, TaskRunState, TaskState};
use state::Command;

use crate::meter::counted;
use crate::server::Server;

pub(crate) struct Agent {
    pub(crate) node_id: NodeId,
    /// The index of the last desired set that it has got.
    seen_index: u64,
}

impl Agent {
    /// Registers a node with 10 GHz.
    pub(crate) fn join(server: &mut Server) -> anyhow::Result<Agent> {
        let node_id = NodeId(server.mint());
        let driver = DriverInfo { detected: true, healthy: true, ..DriverInfo::default() };
        let node = Node {
            id: node_id,
            name: format!("node-{}", server.state.index()),
            datacenter: "dc1".into(),
            node_pool: "default".into(),
            attributes: [("drover.feature_level".into(), FeatureLevel::KNOWN.to_string())].into(),
            drivers: [("raw_exec".into(), driver)].into(),
            resources: NodeResources {
                cpu_shares: 10_000,
                memory_mb: 16_000,
                disk_mb: 1_000_000,
                ..NodeResources::default()
            },
            ..Node::default()
        };
        let seed = Seed(server.mint());
        server.submit(Command::RegisterNode { node: Box::new(node), seed })?;
        Ok(Agent { node_id, seen_index: 0 })
    }

    /// Fetches the allocations that have changed, and reports in one command what it has started and stopped.
    pub(crate) fn follow(&mut self, server: &mut Server) -> anyhow::Result<()> {
        let state = &server.state;
        let seen_index = std::mem::replace(&mut self.seen_index, state.index());
        let changed: Vec<_> = state
            .desired_allocs(self.node_id)
            .filter(|(_, desired)| desired.alloc_modify_index > seen_index)
            .filter_map(|(id, _)| state.alloc(id))
            .collect();
        if changed.is_empty() {
            return Ok(());
        }
        counted(|| {
            black_box(BTreeMap::from_iter(state.desired_allocs(self.node_id)));
            changed.iter().for_each(|alloc| drop(black_box(encode::<Allocation>(alloc))));
        });
        let updates = changed.iter().filter_map(|alloc| update(alloc, server.now.wall_ns));
        let sent: Vec<_> = updates.map(|update| encode(&update)).collect();
        if sent.is_empty() {
            return Ok(());
        }
        counted(|| {
            let updates = sent.iter().map(|bytes| decode(bytes)).collect::<Result<_, _>>()?;
            let seed = Seed(server.mint());
            server.submit(Command::UpdateAllocs { node_id: self.node_id, updates, seed })
        })
    }
}

fn update(alloc: &Allocation, now_ns: i64) -> Option<AllocUpdate> {
    let runs = !alloc.terminal();
    let client_status = if runs { ClientStatus::Running } else { ClientStatus::Complete };
    // No two tasks have the same times, which would compress too well.
    let now_ns = now_ns - i64::from(alloc.id.0.as_fields().0 >> 8);
    let started_at_ns = alloc.task_states.values().next().map_or(now_ns, |task| task.started_at_ns);
    let events = [
        ("Received", "Task received by client"),
        ("Task Setup", "Building Task Directory"),
        ("Started", "Task started by client"),
    ];
    let task = TaskState {
        state: if runs { TaskRunState::Running } else { TaskRunState::Dead },
        started_at_ns,
        finished_at_ns: if runs { 0 } else { now_ns },
        events: events.map(|(kind, text)| TaskEvent::new(kind.into(), started_at_ns, text.into())).into(),
        ..TaskState::default()
    };
    (client_status != alloc.client_status).then(|| AllocUpdate {
        id: alloc.id,
        client_status,
        task_states: alloc.resources.tasks.keys().map(|name| (name.clone(), task.clone())).collect(),
        healthy: runs.then_some(true),
        deployment_id: alloc.deployment_id,
        health_timestamp_ns: now_ns,
        modify_time_ns: now_ns,
        ..AllocUpdate::default()
    })
}
