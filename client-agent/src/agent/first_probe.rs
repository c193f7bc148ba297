//! Tests the networks of a machine whose agent need not run yet, for `cluster init` and `join`.

use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::sync::Arc;

use drivers::docker::Docker;
use drivers::firewall::active::ActiveFirewall;
use drivers::firewall::advice::Allowance;
use drivers::network::Networks;
use drivers::network::probe::fault::Fault;
use drivers::network::probe::{Probe, Resolver};
use futures::FutureExt;
use ipnet::IpNet;
use model::{Node, NodeId};

use crate::node::fingerprint;
use crate::options::{DockerSettings, Options};

pub struct FirstProbe {
    networks: Networks,
    node: Node,
    /// The address of tasks' ports, with the length of its subnet.
    pub address: IpNet,
    device: String,
    ports: RangeInclusive<u16>,
    resolver: Resolver,
}

impl FirstProbe {
    /// `None` if the machine has no address for tasks.
    pub fn new(options: &Options) -> Option<FirstProbe> {
        let node = fingerprint::addresses_alone(options);
        let network = node.task_network()?.clone();
        // The id differs from that of an agent that runs, so the two do not remove each other's test endpoints.
        let engine = |settings: &DockerSettings| {
            Arc::new(Docker::new(settings.clone(), &options.state_dir, NodeId::default(), 0))
        };
        let (docker, podman) =
            (options.docker.enabled.then(|| engine(&options.docker)), options.podman.as_ref().map(engine));
        Some(FirstProbe {
            networks: Networks::new(docker, podman, options.bridge_network.clone(), &options.cni)
                .for_node(&node),
            node,
            address: network.cidr.parse().ok()?,
            device: network.device,
            ports: options.min_dynamic_port..=options.max_dynamic_port,
            resolver: if options.dns.is_some() { Resolver::Imitated } else { Resolver::Absent },
        })
    }

    /// True if the scheduler will give the node no work for one of its bridges.
    pub async fn lacks_ipv6(&self) -> bool {
        !self.networks.modes_without_ipv6(&self.node).await.is_empty()
    }

    /// What the bridges will need once ufw is turned on.
    pub async fn allowances_in_ufw(&self) -> Vec<Allowance> {
        let [ufw, _] = ActiveFirewall::usual();
        self.networks.allowances(&ufw, self.address).await
    }

    /// No other node calls back, because only an agent has a session through which to ask for that.
    pub async fn run(&self, servers: &[SocketAddr]) -> Vec<Fault> {
        let probe = Probe {
            node: NodeId::default(),
            address: self.address,
            device: self.device.clone(),
            ports: self.ports.clone(),
            is_taken: &|_| false,
            public_ports: Vec::new(),
            resolver: self.resolver,
            servers: servers.to_vec(),
            call_back: &|_| std::future::ready(Vec::new()).boxed(),
        };
        self.networks.probe(&self.networks.bridges(), &probe).await
    }
}
