//! Simulated client agents, thousands per process, over real gRPC. They register a node, send heartbeats and report
//! every allocation as running without running anything.
//!
//! An agent's memory stands in for a real agent's disk and survives [`Swarm::stop`] and [`Swarm::start`]. [`Observations`]
//! records what all agents have seen.

mod memory;
mod observations;
mod session;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use model::node::{DriverInfo, NodeNetwork, NodeResources};
use model::{Job, Node, NodeId};
use parking_lot::Mutex;
use runtime::{Clock, Mint};
use tokio_util::task::AbortOnDropHandle;
use tonic::transport::Channel;

use memory::Memory;
pub use observations::{Counters, Observations, ObservedAlloc};
pub use session::hello;

#[derive(Debug, Clone)]
pub struct Options {
    /// `ip:port` of the servers' RPC.
    pub servers: Vec<String>,
    pub agents: usize,
    /// Prefix of the node names.
    pub prefix: String,
    /// CPU of each node, MHz.
    pub cpu: i64,
    /// Memory of each node, MiB.
    pub memory_mb: i64,
    /// How long a task of a batch job takes, ms.
    pub batch_ms: u64,
    /// Sessions that share a connection; 1 is what real agents do.
    pub per_connection: usize,
    pub seed: u64,
    /// Report the three events that a real agent records for a task's start.
    pub task_events: bool,
    /// Changes the node with this number before it registers.
    pub adjust: fn(usize, &mut Node),
}

impl Default for Options {
    fn default() -> Options {
        Options {
            servers: Vec::new(),
            agents: 10,
            prefix: "sim-".into(),
            cpu: 4_000,
            memory_mb: 8_192,
            batch_ms: 100,
            per_connection: 1,
            seed: 1,
            task_events: false,
            adjust: |_, _| (),
        }
    }
}

/// State shared by all agents.
struct Shared {
    options: Options,
    mint: Mint,
    clock: Clock,
    observations: Arc<Observations>,
    /// Shared connections, by agent group and server.
    channels: Mutex<BTreeMap<(usize, String), Channel>>,
    /// Job versions by their encoding, so that the swarm decodes and keeps each once.
    jobs: Mutex<HashMap<Vec<u8>, Arc<Job>>>,
}

struct Agent {
    memory: Arc<Mutex<Memory>>,
    running: Option<AbortOnDropHandle<()>>,
}

/// Simulated client agents, stopped on drop.
pub struct Swarm {
    shared: Arc<Shared>,
    agents: Vec<Agent>,
}

impl Swarm {
    /// Starts all agents. They register as soon as a server accepts them.
    pub fn begin(options: Options) -> Swarm {
        let mint = Mint::seeded(options.seed);
        let agent = |number: usize| {
            let mut node = node(&options, &mint, number);
            (options.adjust)(number, &mut node);
            let memory = Memory::new(node, mint.secret(), options.task_events);
            Agent { memory: Arc::new(Mutex::new(memory)), running: None }
        };
        let agents = (0..options.agents).map(agent).collect();
        let shared = Shared {
            mint,
            clock: Clock::system(),
            observations: Arc::default(),
            channels: Mutex::default(),
            jobs: Mutex::default(),
            options,
        };
        let mut swarm = Swarm { shared: Arc::new(shared), agents };
        (0..swarm.agents.len()).for_each(|number| swarm.start(number));
        swarm
    }

    /// Restarts a stopped agent with its previous state.
    pub fn start(&mut self, number: usize) {
        let agent = &mut self.agents[number];
        if agent.running.is_none() {
            let session = session::run(self.shared.clone(), agent.memory.clone(), number);
            agent.running = Some(AbortOnDropHandle::new(tokio::spawn(session)));
        }
    }

    /// Stops an agent as if it were killed. Its allocations keep running.
    pub fn stop(&mut self, number: usize) {
        self.agents[number].running = None;
    }

    /// Sets whether an agent sends nothing but keeps its connection, as if its host had vanished.
    pub fn set_silent(&self, number: usize, silent: bool) {
        self.agents[number].memory.lock().silent = silent;
    }

    /// How many agents there are, running or not.
    pub fn len(&self) -> usize {
        self.agents.len()
    }

    pub fn is_empty(&self) -> bool {
        self.agents.is_empty()
    }

    /// The node of an agent.
    pub fn node(&self, number: usize) -> NodeId {
        self.agents[number].memory.lock().node.id
    }

    /// The record of what all agents have seen.
    pub fn observations(&self) -> Arc<Observations> {
        self.shared.observations.clone()
    }
}

fn node(options: &Options, mint: &Mint, number: usize) -> Node {
    let network = NodeNetwork {
        mode: "host".into(),
        ip: "10.0.0.1".into(),
        aliases: vec!["default".into()],
        ..NodeNetwork::default()
    };
    let driver = DriverInfo { detected: true, healthy: true, ..DriverInfo::default() };
    Node {
        id: NodeId(mint.uuid()),
        name: format!("{}{number}", options.prefix),
        datacenter: "dc1".into(),
        node_pool: "default".into(),
        attributes: [("kernel.name".into(), "linux".into()), ("driver.raw_exec".into(), "1".into())].into(),
        resources: NodeResources {
            cpu_shares: options.cpu,
            cpu_cores: 8,
            memory_mb: options.memory_mb,
            disk_mb: 1_000_000,
            networks: vec![network],
            min_dynamic_port: 20_000,
            max_dynamic_port: 32_000,
            ..NodeResources::default()
        },
        drivers: [("raw_exec".into(), driver)].into(),
        ..Node::default()
    }
}
