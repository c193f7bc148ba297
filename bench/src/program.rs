//! Starts servers of Drover or of Nomad on loopback, with the same configuration and each program's default timers.
//! Only a silent node gets more time, so that a benchmark need not send heartbeats.

use std::path::Path;

use anyhow::ensure;
use tests::cluster::Cluster;
use tests::eventually::measured;
use tests::reserve::free_ports;

/// With its defaults, Nomad asks other machines for updates and cloud metadata, and looks for a Consul.
const NOMAD_ON_ITS_OWN: &str = r#"
disable_update_check = true
client {
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault"
  }
}
consul {
  auto_advertise   = false
  server_auto_join = false
  client_auto_join = false
}
"#;

/// A program and its binary.
#[derive(Clone, Copy)]
pub(crate) enum Program<'a> {
    Drover(&'a Path),
    Nomad(&'a Path),
}

impl<'a> Program<'a> {
    pub(crate) fn name(self) -> &'static str {
        match self {
            Program::Drover(_) => "Drover",
            Program::Nomad(_) => "Nomad",
        }
    }

    pub(crate) fn bin(self) -> &'a Path {
        let (Program::Drover(bin) | Program::Nomad(bin)) = self;
        bin
    }

    /// Starts empty servers below `dir`, and waits for a leader.
    pub(crate) async fn start(self, dir: &Path, servers: usize) -> anyhow::Result<Cluster> {
        let mut cluster = Cluster::prepare(self.bin(), dir, servers)?;
        let serf = free_ports(servers)?;
        for server in 0..servers {
            let file = cluster.dir().join(format!("server{server}.hcl"));
            ensure!(file.exists(), "the cluster does not read its configuration from {}", file.display());
            std::fs::write(file, self.configuration(&cluster, server, &serf)?)?;
            cluster.spawn(server)?;
        }
        measured("an election", || cluster.leader_now()).await?;
        Ok(cluster)
    }

    fn configuration(self, cluster: &Cluster, server: usize, serf: &[u16]) -> anyhow::Result<String> {
        let rpc = |server: usize| cluster.rpc_listens(server).port();
        // Nomad's servers find each other by gossip, which has a port of its own.
        let (seeds, own): (Vec<_>, _) = match self {
            Program::Drover(_) => ((0..serf.len()).map(rpc).collect(), ""),
            Program::Nomad(_) => (serf.to_vec(), NOMAD_ON_ITS_OWN),
        };
        let seeds: Vec<_> = seeds.iter().map(|port| format!("127.0.0.1:{port}")).collect();
        let http = reqwest::Url::parse(&cluster.address(server))?.port().unwrap_or_default();
        let data = std::path::absolute(cluster.data_dir(server))?;
        let (data, rpc, expect, serf) = (data.display(), rpc(server), serf.len(), serf[server]);
        Ok(format!(
            r#"name      = "server{server}"
data_dir  = "{data}"
bind_addr = "127.0.0.1"
advertise {{
  http = "127.0.0.1"
  rpc  = "127.0.0.1"
  serf = "127.0.0.1"
}}
ports {{
  http = {http}
  rpc  = {rpc}
  serf = {serf}
}}
server {{
  enabled          = true
  bootstrap_expect = {expect}

  min_heartbeat_ttl      = "1h"
  failover_heartbeat_ttl = "1h"

  server_join {{
    retry_join     = {seeds:?}
    retry_interval = "1s"
  }}
}}
limits {{
  http_max_conns_per_client = 0
}}
{own}"#
        ))
    }
}
