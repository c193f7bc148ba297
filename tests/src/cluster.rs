//! A test cluster: servers and client agents as processes on loopback, killed on drop.

mod acl;
mod machine;
mod proxied;
mod requests;
mod setup;
mod waits;

use std::fs;
use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};
use std::time::Duration;

use anyhow::{Context, bail, ensure};
use eventually::within;
use tempfile::TempDir;

use crate::agent_process::{self, AgentProcess, tail};
use crate::fault::process::{self, Signal};
use crate::reserve::free_ports;
use machine::kill_below;
use setup::server_block;
pub use setup::{Setup, Times};

/// A server answers within this time, if only to say that it has no leader or no key yet.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);
/// Timeout of a graceful shutdown.
const STOP_TIMEOUT: Duration = Duration::from_secs(60);

/// Processes of one cluster.
pub struct Cluster {
    /// The default binary of all agents.
    bin: PathBuf,
    dir: TempDir,
    agents: Vec<Agent>,
    http: reqwest::Client,
}

struct Agent {
    name: String,
    http_port: u16,
    rpc_port: u16,
    /// The advertised RPC address.
    reached_at: SocketAddr,
    server: bool,
    child: Option<AgentProcess>,
    /// Overrides the cluster's binary.
    bin: Option<PathBuf>,
}

fn loopback(port: u16) -> SocketAddr {
    (Ipv4Addr::LOCALHOST, port).into()
}

impl Cluster {
    /// Writes the configuration of `servers` servers and starts none of them.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn prepare(bin: &Path, dir: &Path, servers: usize) -> anyhow::Result<Cluster> {
        Cluster::prepare_with(bin, dir, servers, &Setup::default())
    }

    /// Like `prepare`, with additional settings.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn prepare_with(bin: &Path, dir: &Path, servers: usize, setup: &Setup) -> anyhow::Result<Cluster> {
        let dir = tempfile::Builder::new().prefix("drover-cluster-").tempdir_in(dir)?;
        let http = reqwest::Client::builder().timeout(REQUEST_TIMEOUT).build()?;
        let mut cluster = Cluster { bin: bin.to_owned(), dir, agents: Vec::new(), http };
        let ports = free_ports(servers * 3)?;
        let own = || (0..servers).map(|server| ports[server * 3 + 1]).collect();
        let reached = setup.advertise.clone().unwrap_or_else(own);
        ensure!(reached.len() == servers, "as many advertised ports as servers");
        let reached: Vec<_> = reached.into_iter().map(loopback).collect();
        let peers: Vec<_> = reached.iter().map(|address| format!("\"{address}\"")).collect();
        for server in 0..servers {
            let [http_port, rpc_port, serf] =
                [ports[server * 3], ports[server * 3 + 1], ports[server * 3 + 2]];
            let block = server_block(servers, reached[server], &peers, setup);
            cluster.agents.push(Agent {
                name: format!("server{server}"),
                http_port,
                rpc_port,
                reached_at: reached[server],
                server: true,
                child: None,
                bin: None,
            });
            cluster.write_config(server, serf, &block)?;
        }
        Ok(cluster)
    }

    /// Starts `servers` servers and `clients` client agents, and waits for a leader and ready nodes.
    ///
    /// # Errors
    /// If the cluster is not ready in time. The error names the log directory.
    pub async fn start(bin: &Path, dir: &Path, servers: usize, clients: usize) -> anyhow::Result<Cluster> {
        Cluster::start_with(bin, dir, servers, clients, &Setup::default()).await
    }

    /// Like `start`, with additional settings.
    ///
    /// # Errors
    /// If the cluster is not ready in time. The error names the log directory.
    pub async fn start_with(
        bin: &Path,
        dir: &Path,
        servers: usize,
        clients: usize,
        setup: &Setup,
    ) -> anyhow::Result<Cluster> {
        let mut cluster = Cluster::prepare_with(bin, dir, servers, setup)?;
        for server in 0..servers {
            cluster.spawn(server)?;
        }
        for _ in 0..clients {
            cluster.add_client("")?;
        }
        cluster.leader().await?;
        cluster.await_ready_nodes(clients).await?;
        Ok(cluster)
    }

    /// Starts a new client agent with extra lines in its `client` block. Returns its number.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn add_client(&mut self, lines: &str) -> anyhow::Result<usize> {
        self.add_client_with(lines, &[])
    }

    /// Like `add_client`, with extra environment variables.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn add_client_with(&mut self, lines: &str, env: &[(&str, String)]) -> anyhow::Result<usize> {
        let number = self.agents.len();
        let ports = free_ports(3)?;
        let servers = self.server_addresses();
        let block = format!(
            "client {{\n  enabled = true\n  servers = [{}]\n{lines}}}\nplugin \"raw_exec\" {{\n  config {{\n    enabled = true\n  }}\n}}\n",
            servers.join(", "),
        );
        let name = format!("client{number}");
        self.agents.push(Agent {
            name,
            http_port: ports[0],
            rpc_port: ports[1],
            reached_at: loopback(ports[1]),
            server: false,
            child: None,
            bin: None,
        });
        self.write_config(number, ports[2], &block)?;
        let env: Vec<(&str, &str)> = env.iter().map(|(name, value)| (*name, value.as_str())).collect();
        self.spawn_with(number, &env)?;
        Ok(number)
    }

    /// Starts a new server that joins the existing ones. Returns its number.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn add_server(&mut self) -> anyhow::Result<usize> {
        self.add_server_with("")
    }

    /// Like `add_server`, with further lines of the block `server`.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn add_server_with(&mut self, lines: &str) -> anyhow::Result<usize> {
        let number = self.agents.len();
        let ports = free_ports(3)?;
        let name = format!("server{number}");
        let peers = self.server_addresses();
        let (http_port, rpc_port) = (ports[0], ports[1]);
        let reached_at = loopback(rpc_port);
        let (child, bin) = (None, None);
        self.agents.push(Agent { name, http_port, rpc_port, reached_at, server: true, child, bin });
        let setup = Setup { server_lines: lines.to_owned(), ..Setup::default() };
        self.write_config(number, ports[2], &server_block(peers.len(), reached_at, &peers, &setup))?;
        self.spawn(number)?;
        Ok(number)
    }

    /// Changes an agent's binary, effective at its next start.
    pub fn set_program(&mut self, number: usize, bin: &Path) {
        self.agents[number].bin = Some(bin.to_owned());
    }

    /// Addresses of all servers' RPC ports, in quotation marks.
    fn server_addresses(&self) -> Vec<String> {
        let servers = self.agents.iter().filter(|agent| agent.server);
        servers.map(|agent| format!("\"{}\"", agent.reached_at)).collect()
    }

    fn write_config(&self, number: usize, serf: u16, block: &str) -> anyhow::Result<()> {
        let Agent { name, http_port, rpc_port, .. } = &self.agents[number];
        let data = self.dir.path().canonicalize()?.join(name);
        let config = format!(
            "name = \"{name}\"\ndata_dir = \"{}\"\nbind_addr = \"127.0.0.1\"\nlog_level = \"INFO\"\n\
             ports {{\n  http = {http_port}\n  rpc = {rpc_port}\n  serf = {serf}\n}}\n{block}limits {{\n  http_max_conns_per_client = 0\n}}\n",
            data.display(),
        );
        fs::write(self.config(name), config).with_context(|| format!("writing the configuration of {name}"))
    }

    /// The configuration file of the agent with this name.
    pub fn config(&self, name: &str) -> PathBuf {
        self.dir.path().join(format!("{name}.hcl"))
    }

    /// The directory with configuration, data and logs.
    pub fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// Starts an agent that is not running.
    ///
    /// # Errors
    /// When the program cannot be started.
    pub fn spawn(&mut self, number: usize) -> anyhow::Result<()> {
        self.spawn_with(number, &[])
    }

    /// Like `spawn`, with extra environment variables.
    ///
    /// # Errors
    /// When the program cannot be started.
    pub fn spawn_with(&mut self, number: usize, env: &[(&str, &str)]) -> anyhow::Result<()> {
        let name = self.agents[number].name.clone();
        let log = self.dir.path().join(format!("{name}.log"));
        let bin = self.agents[number].bin.as_ref().unwrap_or(&self.bin);
        let (mut program, dir) = (Command::new(bin), self.dir.path());
        let flags = [agent_process::find_no_consul(bin, dir)?, agent_process::write_no_rules(bin, dir)?];
        let child = AgentProcess::start(
            program.envs(env.iter().copied()),
            &Vec::from_iter(flags.iter().flatten().map(String::as_str)),
            &self.config(&name),
            log,
        )
        .with_context(|| format!("starting {program:?}"))?;
        self.agents[number].child = Some(child);
        Ok(())
    }

    /// Kills an agent as `kill -9` does.
    ///
    /// # Errors
    /// When the process cannot be signalled.
    pub fn kill(&mut self, number: usize) -> anyhow::Result<()> {
        if let Some(mut child) = self.agents[number].child.take() {
            child.kill()?;
        }
        Ok(())
    }

    /// Sends SIGTERM to an agent and waits for it to exit.
    ///
    /// # Errors
    /// When it cannot be signalled, or does not end in time: it is killed then.
    pub async fn stop(&mut self, number: usize) -> anyhow::Result<()> {
        let Some(child) = &mut self.agents[number].child else { return Ok(()) };
        process::send(child.pid(), Signal::Terminate)?;
        let what = format!("the end of agent {number}");
        if let Err(late) = within(STOP_TIMEOUT, &what, || std::future::ready(child.ended())).await {
            self.kill(number)?;
            bail!(late);
        }
        self.agents[number].child = None;
        Ok(())
    }

    /// The exit status of an agent that exited on its own. Marks the agent as not running.
    pub fn ended(&mut self, number: usize) -> Option<ExitStatus> {
        let status = self.agents[number].child.as_mut()?.ended()?;
        self.agents[number].child = None;
        Some(status)
    }

    /// The process of an agent that runs.
    pub fn pid(&self, number: usize) -> Option<u32> {
        self.agents[number].child.as_ref().map(AgentProcess::pid)
    }

    /// The servers' advertised RPC addresses.
    pub fn reached_at(&self) -> Vec<String> {
        let servers = self.agents.iter().filter(|agent| agent.server);
        servers.map(|agent| agent.reached_at.to_string()).collect()
    }

    /// The address to which a server's RPC listener is bound.
    pub fn rpc_listens(&self, number: usize) -> SocketAddr {
        loopback(self.agents[number].rpc_port)
    }

    /// Where an agent keeps its data.
    pub fn data_dir(&self, number: usize) -> PathBuf {
        self.dir.path().join(&self.agents[number].name)
    }

    /// Deletes an agent's data but keeps its name.
    ///
    /// # Errors
    /// Fails on I/O errors.
    pub fn wipe(&self, number: usize) -> anyhow::Result<()> {
        for entry in fs::read_dir(self.data_dir(number))? {
            let path = entry?.path();
            if path.is_dir() { fs::remove_dir_all(path)? } else { fs::remove_file(path)? }
        }
        Ok(())
    }

    /// An agent's log so far.
    pub fn log(&self, number: usize) -> String {
        fs::read_to_string(self.dir.path().join(format!("{}.log", self.agents[number].name)))
            .unwrap_or_default()
    }

    /// How often a leader has marked a node down, by the servers' logs.
    pub fn nodes_marked_down(&self) -> usize {
        (0..self.agents.len()).map(|number| self.log(number).matches("Node heartbeat missed").count()).sum()
    }

    /// Numbers of the servers that run.
    pub fn running_servers(&self) -> Vec<usize> {
        let agents = self.agents.iter().enumerate();
        agents.filter(|(_, agent)| agent.server && agent.child.is_some()).map(|(number, _)| number).collect()
    }

    /// URL of an agent's HTTP API.
    pub fn address(&self, number: usize) -> String {
        format!("http://{}", loopback(self.agents[number].http_port))
    }

    /// URLs of all servers.
    pub fn addresses(&self) -> Vec<String> {
        let servers = (0..self.agents.len()).filter(|number| self.agents[*number].server);
        servers.map(|server| self.address(server)).collect()
    }

    /// Resident memory of the largest server, MiB.
    pub fn largest_memory_mib(&self) -> f64 {
        let resident = |child: &AgentProcess| {
            let statm = fs::read_to_string(format!("/proc/{}/statm", child.pid())).unwrap_or_default();
            statm.split(' ').nth(1).and_then(|pages| pages.parse::<f64>().ok()).unwrap_or(0.0) * 4096.0
        };
        let servers =
            self.agents.iter().filter(|agent| agent.server).filter_map(|agent| agent.child.as_ref());
        servers.map(resident).fold(0.0, f64::max) / f64::from(1 << 20)
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            for number in 0..self.agents.len() {
                eprintln!(
                    "--- the end of what {} logged\n{}",
                    self.agents[number].name,
                    tail(&self.log(number))
                );
            }
        }
        // Client agents leave their tasks running, so kill every process under the cluster's directory too.
        self.agents.clear();
        kill_below(self.dir.path());
        workdir::mounts::detach_below(self.dir.path());
    }
}
