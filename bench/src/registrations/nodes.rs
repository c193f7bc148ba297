//! Nodes that register and then fall silent. The servers of both programs place on them, and hear nothing back.

use std::io::{BufReader, Write};
use std::net::{SocketAddr, TcpStream};

use anyhow::ensure;
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::json;
use tests::cluster::Cluster;
use tests::swarm::{Options, Swarm};
use uuid::Uuid;

use crate::program::Program;

const CPU_MHZ: i64 = 9_000;
const MEMORY_MB: i64 = 20_000;
/// The first byte of a connection to Nomad's RPC port that carries calls, one after another.
const NOMAD_CALLS: u8 = 1;

pub(super) async fn register(
    program: Program<'_>,
    cluster: &Cluster,
    leader: usize,
    count: usize,
) -> anyhow::Result<()> {
    let server = cluster.rpc_listens(leader);
    // The sessions end with this function, and the nodes stay ready.
    let _agents = match program {
        Program::Drover(_) => Some(Swarm::begin(Options {
            servers: vec![server.to_string()],
            agents: count,
            cpu: CPU_MHZ,
            memory_mb: MEMORY_MB,
            adjust: |_, node| {
                node.drivers.insert("docker".into(), node.drivers["raw_exec"].clone());
                node.attributes.insert("nomad.service_discovery".into(), "true".into());
            },
            ..Options::default()
        })),
        Program::Nomad(_) => {
            tokio::task::spawn_blocking(move || register_with_nomad(server, count)).await??;
            None
        }
    };
    cluster.await_ready_nodes(count).await
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ResponseHeader {
    error: String,
}

/// Each call and each response is a header and a body in MessagePack.
fn register_with_nomad(server: SocketAddr, count: usize) -> anyhow::Result<()> {
    let mut connection = BufReader::new(TcpStream::connect(server)?);
    connection.get_mut().write_all(&[NOMAD_CALLS])?;
    let driver = json!({ "Detected": true, "Healthy": true });
    for number in 0..count {
        let id = Uuid::from_u128(number as u128 + 1).to_string();
        let node = json!({
            "ID": id, "SecretID": id, "Name": format!("sim-{number}"),
            "Datacenter": "dc1", "NodePool": "default", "Status": "ready",
            "Attributes": { "kernel.name": "linux", "nomad.service_discovery": "true", "nomad.version": "1.11.0" },
            "Drivers": { "raw_exec": driver, "docker": driver },
            "NodeResources": {
                "Cpu": { "CpuShares": CPU_MHZ, "TotalCpuCores": 8 },
                "Memory": { "MemoryMB": MEMORY_MB },
                "Disk": { "DiskMB": 1_000_000 },
                "MinDynamicPort": 20_000, "MaxDynamicPort": 32_000,
                "Networks": [{ "Mode": "host", "Device": "eth0", "IP": "10.0.0.1", "CIDR": "10.0.0.1/32" }],
                "NodeNetworks": [{
                    "Mode": "host", "Device": "eth0",
                    "Addresses": [{ "Alias": "default", "Address": "10.0.0.1", "Family": "ipv4" }],
                }],
            },
        });
        let mut call = rmp_serde::to_vec(&json!({ "ServiceMethod": "Node.Register", "Seq": number }))?;
        call.extend(rmp_serde::to_vec(&json!({ "Region": "global", "Node": node }))?);
        connection.get_mut().write_all(&call)?;
        let ResponseHeader { error } = rmp_serde::from_read(&mut connection)?;
        ensure!(error.is_empty(), "Nomad refuses a node: {error}");
        let IgnoredAny = rmp_serde::from_read(&mut connection)?;
    }
    Ok(())
}
