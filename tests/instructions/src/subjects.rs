//! The work that is counted. The large cluster is that of `bench many`, with 100,000 allocations.

use std::hint::black_box;
use std::ops::Range;
use std::path::Path;

use anyhow::ensure;
use model::id::{NodeId, Seed};
use model::{ClientStatus, DrainStrategy, NodeStatus};
use serde_json::json;
use state::{Command, Operation};

use crate::agents::Agent;
use crate::meter::{counted, measure};
use crate::server::{Server, TENURE};

const PLAIN_JOB: &str = include_str!("../../../deploy/example.json");
const DOCKER_JOB: &str = include_str!("../docker.json");
const REGISTRATIONS: usize = 500;

const NODES: usize = 500;
const SERVICES: usize = 100;
const ALLOCS_PER_SERVICE: usize = 1_000;
/// In a step, the controllers tick, some evaluations are processed, and each agent follows its allocations.
const STEP_NS: i64 = 250_000_000;
const EVALS_PER_STEP: usize = 8;
/// The tables are written every two seconds.
const STEPS_PER_BATCH: usize = 8;

pub(crate) fn play_all() -> anyhow::Result<()> {
    let mut server = Server::new(Path::new("small-tables"))?;
    // The first jobs pay for what a process prepares once.
    register(&mut server, DOCKER_JOB, "first")?;
    measure("plain-registration", || register(&mut server, PLAIN_JOB, "plain"))?;
    measure("docker-registration", || register(&mut server, DOCKER_JOB, "docker"))?;
    measure("job-read", || counted(|| read_jobs(&server)))?;

    let mut server = Server::new(Path::new("large-tables"))?;
    let agents = (0..NODES).map(|_| Agent::join(&mut server)).collect::<Result<_, _>>()?;
    let mut cluster = Cluster { server, agents };
    let most = SERVICES * 9 / 10;
    cluster.place(0..most)?;
    measure("placed-allocation", || cluster.place(most..SERVICES))?;
    measure("drained-allocation", || cluster.drain())?;
    measure("lost-allocation", || cluster.lose())
}

fn register(server: &mut Server, body: &str, prefix: &str) -> anyhow::Result<usize> {
    for number in 0..REGISTRATIONS {
        let body = body.replace("example", &format!("{prefix}-{number}"));
        counted(|| server.register(&body))?;
    }
    counted(|| server.write_tables())?;
    Ok(REGISTRATIONS)
}

/// These are first reads. A server answers later ones from its cache.
fn read_jobs(server: &Server) -> anyhow::Result<usize> {
    let cache = ::server::json_cache::JsonCache::new(32 << 20);
    let mut reads = 0;
    for (_, job, _) in server.state.jobs() {
        let read = cache.job(job, &app::requests::answer_memory::Account::UNCOUNTED);
        black_box(read.map_err(|error| anyhow::anyhow!(error.text()))?);
        reads += 1;
    }
    Ok(reads)
}

/// Each of its subjects returns how many allocations it has placed or moved.
struct Cluster {
    server: Server,
    agents: Vec<Agent>,
}

impl Cluster {
    fn place(&mut self, services: Range<usize>) -> anyhow::Result<usize> {
        for body in services.clone().map(service) {
            counted(|| self.server.register(&body))?;
        }
        self.settle()?;
        Ok(services.len() * ALLOCS_PER_SERVICE)
    }

    fn drain(&mut self) -> anyhow::Result<usize> {
        self.empty(&self.every_tenth_node(0), |node_id, seed| Command::Operate {
            operation: Operation::DrainNode {
                node_id,
                drain: Some(DrainStrategy::default()),
                mark_eligible: false,
                meta: Default::default(),
                accessor_id: String::new(),
                seed,
            },
        })
    }

    fn lose(&mut self) -> anyhow::Result<usize> {
        let nodes = self.every_tenth_node(1);
        self.agents.retain(|agent| !nodes.contains(&agent.node_id));
        self.empty(&nodes, |node_id, seed| Command::SetNodeStatus {
            tenure: TENURE,
            node_id,
            status: NodeStatus::Down,
            event: Default::default(),
            seed,
        })
    }

    fn every_tenth_node(&self, first: usize) -> Vec<NodeId> {
        self.agents.iter().skip(first).step_by(10).map(|agent| agent.node_id).collect()
    }

    fn empty(&mut self, nodes: &[NodeId], command: fn(NodeId, Seed) -> Command) -> anyhow::Result<usize> {
        let moved = self.allocs_on(nodes);
        for node_id in nodes {
            let seed = Seed(self.server.mint());
            counted(|| self.server.submit(command(*node_id, seed)))?;
        }
        self.settle()?;
        ensure!(self.allocs_on(nodes) == 0, "some allocations have not left their nodes");
        Ok(moved)
    }

    fn allocs_on(&self, nodes: &[NodeId]) -> usize {
        let allocs = nodes.iter().flat_map(|node_id| self.server.state.allocs_of_node(*node_id));
        allocs.filter(|alloc| alloc.occupies()).count()
    }

    /// Takes steps until one commits nothing. Every service must then run at its count.
    fn settle(&mut self) -> anyhow::Result<()> {
        let server = &mut self.server;
        for step in 1_usize.. {
            let index_before = server.state.index();
            counted(|| server.tick(STEP_NS));
            counted(|| server.schedule(EVALS_PER_STEP));
            self.agents.iter_mut().try_for_each(|agent| agent.follow(server))?;
            if server.state.index() == index_before {
                break;
            }
            if step.is_multiple_of(STEPS_PER_BATCH) {
                counted(|| server.write_tables())?;
            }
        }
        counted(|| server.write_tables())?;
        let running =
            server.state.allocs().filter(|alloc| alloc.client_status == ClientStatus::Running).count();
        ensure!(running == server.state.jobs().count() * ALLOCS_PER_SERVICE, "{running} allocations run");
        Ok(())
    }
}

fn service(number: usize) -> String {
    let task = json!({
        "Name": "main", "Driver": "raw_exec", "Config": { "command": "/bin/true" },
        "Resources": { "CPU": 20, "MemoryMB": 10 },
    });
    let group = json!({
        "Name": "g", "Count": ALLOCS_PER_SERVICE, "Tasks": [task],
        "Update": { "MinHealthyTime": "50ms" },
        "Migrate": { "MaxParallel": ALLOCS_PER_SERVICE, "MinHealthyTime": "50ms" },
    });
    json!({ "Job": { "ID": format!("many-{number}"), "Datacenters": ["dc1"], "TaskGroups": [group] } })
        .to_string()
}
