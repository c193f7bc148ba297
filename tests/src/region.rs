//! Starts clusters as regions of one federation, if wanted behind links that can be cut and delayed.

use std::fs;
use std::ops::Range;
use std::path::Path;

use serde_json::Value;
use tokio::net::TcpListener;

use crate::cluster::{Cluster, Setup};
use crate::eventually::eventually;
use crate::fault::proxy::{End, Link, Links};

/// How to start one region.
#[derive(Default)]
pub struct Region<'a> {
    pub name: &'a str,
    pub servers: usize,
    pub clients: usize,
    /// Further lines of each server's configuration.
    pub lines: &'a str,
    /// The links that carry all calls to its servers, and the number that its first server has among their ends.
    pub behind: Option<(&'a Links, usize)>,
}

impl Region<'_> {
    /// Starts the agents with their data below `dir`, and waits for a leader.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub async fn start(&self, bin: &Path, dir: &Path) -> anyhow::Result<Cluster> {
        let (mut listeners, mut ports) = (Vec::new(), Vec::new());
        for _ in self.behind.iter().flat_map(|_| 0..self.servers) {
            let listener = TcpListener::bind("127.0.0.1:0").await?;
            ports.push(listener.local_addr()?.port());
            listeners.push(listener);
        }
        let setup = Setup { advertise: self.behind.map(|_| ports), ..Setup::default() };
        let mut cluster = Cluster::prepare_with(bin, dir, self.servers, &setup)?;
        for server in 0..self.servers {
            let path = cluster.dir().join(format!("server{server}.hcl"));
            fs::write(
                &path,
                format!("region = {:?}\n{}{}\n", self.name, fs::read_to_string(&path)?, self.lines),
            )?;
            cluster.spawn(server)?;
        }
        for _ in 0..self.clients {
            cluster.add_client("")?;
        }
        if let Some((links, first)) = self.behind {
            for (server, listener) in listeners.into_iter().enumerate() {
                links.serve(first + server, listener, cluster.rpc_listens(server));
            }
            for agent in 0..self.servers + self.clients {
                let end = if agent < self.servers { End::Server(first + agent) } else { End::Clients };
                cluster.pid(agent).into_iter().for_each(|pid| links.assign(pid, end));
            }
        }
        eventually("a leader", || cluster.get(0, "/v1/status/leader")).await;
        Ok(cluster)
    }
}

/// Joins two regions, and waits until the second reaches the first, which is called `name`.
pub async fn join(first: &Cluster, name: &str, second: &Cluster) {
    let path = format!("/v1/agent/join?address={}", second.reached_at()[0]);
    eventually("the join", async || {
        let answer = first.put(0, &path, &Value::Null).await?;
        anyhow::ensure!(answer["num_joined"] == 1, "{answer}");
        second.get(0, &format!("/v1/status/peers?region={name}")).await
    })
    .await;
}

/// The links between the servers with these numbers and those, in both directions.
pub fn links_between(these: Range<usize>, those: Range<usize>) -> Vec<Link> {
    let pairs = these.flat_map(|one| those.clone().map(move |other| (End::Server(one), End::Server(other))));
    pairs.flat_map(|(one, other)| [(one, other), (other, one)]).collect()
}
