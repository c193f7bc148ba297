//! The jobs and the node that the tests of decisions begin with.

use model::node::{DriverInfo, HostVolume, NodeNetwork, NodeResources, ReservedResources};
use model::{Job, Node};
use serde_json::Value;
use test_cluster::Cluster;

/// A job as a client sends it, made canonical; `None` for one that is refused.
pub(crate) fn job(request: &Value) -> Option<Job> {
    let job: api::job::Job = api::json::from_value(request).ok()?;
    let mut job = job.into_model().ok()?;
    job.add_implied_constraints();
    Some(job)
}

fn volume(name: &str, path: &str, read_only: bool) -> (String, HostVolume) {
    (name.to_owned(), HostVolume { path: path.into(), read_only, ..HostVolume::default() })
}

fn network(device: &str, ip: &str, alias: &str) -> NodeNetwork {
    NodeNetwork {
        mode: "host".into(),
        device: device.into(),
        cidr: format!("{ip}/32"),
        ip: ip.into(),
        mbits: 1_000,
        aliases: vec![alias.into()],
    }
}

/// A node like the one that the recordings were made on.
pub(crate) fn one_node() -> Node {
    let pairs = |pairs: &[(&str, &str)]| {
        pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect()
    };
    let driver = DriverInfo { detected: true, healthy: true, ..DriverInfo::default() };
    Node {
        name: "one".into(),
        datacenter: "dc1".into(),
        node_class: "big".into(),
        node_pool: "default".into(),
        attributes: pairs(&[
            ("kernel.name", "linux"),
            ("driver.raw_exec", "1"),
            ("nomad.service_discovery", "true"),
            ("nomad.version", "1.11.0"),
            ("os.signals", "SIGINT,SIGTERM,SIGKILL,SIGHUP,SIGUSR1,SIGUSR2,SIGQUIT"),
        ]),
        meta: pairs(&[("rack", "r1"), ("ssd", "true"), ("gen", "7"), ("ver", "1.4.2")]),
        drivers: [("raw_exec".to_owned(), driver)].into(),
        host_volumes: [volume("data", "/tmp", false), volume("fixed", "/usr", true)].into(),
        resources: NodeResources {
            cpu_shares: 8_000,
            memory_mb: 8_192,
            disk_mb: 20_000,
            networks: vec![network("eth0", "10.0.2.15", "default"), network("lan0", "10.213.0.1", "lan")],
            min_dynamic_port: 20_000,
            max_dynamic_port: 32_000,
            ..NodeResources::default()
        },
        reserved: ReservedResources {
            cpu_shares: 500,
            memory_mb: 512,
            disk_mb: 1_000,
            ..ReservedResources::default()
        },
        ..Node::default()
    }
}

/// A cluster that has only [`one_node`].
pub(crate) fn with_one_node() -> Cluster {
    let mut cluster = Cluster::default();
    cluster.add_node(one_node());
    cluster
}
