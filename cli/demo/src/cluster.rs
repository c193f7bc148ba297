//! The processes of the demonstration, their ports and their directory.

use super::overview::Overview;
use super::process::Process;
use super::screen::Hints;
use commands::console::Console;
use config::END_TASKS_WITH_AGENT;
use model::shell::Suggestion;
use serde_json::{Value, json};
use std::io;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::time::Duration;
use tempfile::TempDir;
use tokio::net::TcpSocket;

pub(super) const SERVERS: usize = 3;
pub(super) const CLIENTS: usize = 2;

/// Timeout for an agent's graceful shutdown. Tasks get one second of it.
const TIMEOUT: Duration = Duration::from_secs(8);
/// Size of each node's dynamic port range. The ranges are disjoint, because the nodes share one machine.
const PORTS_PER_NODE: u16 = 1_000;
const FIRST_TASK_PORT: u16 = 20_000;

/// A running cluster. Dropping it kills the agents and removes the directory.
pub(super) struct Cluster {
    pub(super) servers: Vec<Process>,
    pub(super) clients: Vec<Process>,
    dir: TempDir,
    _reserved_ports: Vec<TcpSocket>,
}

struct Ports {
    http: u16,
    rpc: u16,
    serf: u16,
}

impl Cluster {
    /// Starts all agents without waiting for them.
    pub(super) fn start() -> io::Result<Cluster> {
        let dir = tempfile::Builder::new().prefix("drover-demo-").tempdir()?;
        let (ports, reserved) = reserve_ports(SERVERS + CLIENTS)?;
        let (server_ports, client_ports) = ports.split_at(SERVERS);
        let rpc: Vec<String> = server_ports.iter().map(|ports| format!("127.0.0.1:{}", ports.rpc)).collect();
        let start = |name: String, ports: &Ports, role: Value| {
            let home = dir.path().join(&name);
            let config = config(&name, &home, ports, role);
            Process::start(name, format!("127.0.0.1:{}", ports.http), home, &config)
        };
        let mut servers = Vec::with_capacity(SERVERS);
        for (index, ports) in server_ports.iter().enumerate() {
            let role = json!({ "server": {
                "enabled": true,
                "bootstrap_expect": SERVERS,
                "server_join": { "retry_join": rpc },
            }});
            servers.push(start(format!("server-{}", index + 1), ports, role)?);
        }
        let mut clients = Vec::with_capacity(CLIENTS);
        let mut first = FIRST_TASK_PORT;
        for (index, ports) in client_ports.iter().enumerate() {
            let mut options = serde_json::Map::new();
            options.insert("driver.raw_exec.enable".to_owned(), json!("true"));
            options.insert(END_TASKS_WITH_AGENT.to_owned(), json!("true"));
            let role = json!({ "client": {
                "enabled": true,
                "servers": rpc,
                "options": options,
                "min_dynamic_port": first,
                "max_dynamic_port": first + PORTS_PER_NODE - 1,
            }});
            first += PORTS_PER_NODE;
            clients.push(start(format!("client-{}", index + 1), ports, role)?);
        }
        Ok(Cluster { servers, clients, dir, _reserved_ports: reserved })
    }

    pub(super) fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// `None` while no server answers.
    pub(super) fn hints(&self, overview: &Overview) -> Option<Hints> {
        let (server, address) = overview.contact()?;
        let address = format!("http://{address}");
        let command = |words| {
            // The user's shell may be set up for another cluster.
            let mut command = Suggestion::of_program(&program()).with(words).flag("-address", &address);
            for (variable, flag) in
                [("NOMAD_NAMESPACE", "-namespace default"), ("NOMAD_REGION", "-region global")]
            {
                if std::env::var_os(variable).is_some() {
                    command = command.with(flag);
                }
            }
            command
        };
        let mut hints = vec![
            command("job status").argument(super::jobs::SERVICE).to_string(),
            command("alloc logs").with("-f -job").argument(super::jobs::SERVICE).to_string(),
            command("node status").to_string(),
            command("server members").to_string(),
            format!("curl -s '{address}/v1/jobs?pretty'"),
        ];
        // Suggest killing only processes that the cluster can still afford to lose.
        if let Some(pid) = overview.leader_to_spare() {
            hints.push(format!("kill -9 {pid}    # the leader: another server takes over, the tasks go on"));
        }
        if let Some(pid) = overview.client_to_spare() {
            hints.push(format!(
                "kill -9 {pid}    # a client agent: its part of the service moves to the other node"
            ));
        }
        Some(Hints { commands: hints, server: server.to_owned(), link: format!("{address}/ui") })
    }

    /// The tails of all logs, for a cluster that failed to start.
    pub(super) fn log_tail(&self) -> String {
        let all = self.servers.iter().chain(&self.clients);
        let words = all.map(|process| format!("--- {}\n{}", process.name, process.log_tail()));
        words.collect::<Vec<_>>().join("\n")
    }

    /// Stops the tasks, then the agents, then removes the directory.
    pub(super) async fn stop(mut self) {
        let restarted: Vec<_> = [&mut self.servers, &mut self.clients]
            .into_iter()
            .flat_map(|processes| processes.extract_if(.., Process::runs_without_the_demo))
            .collect();
        self.clients.iter_mut().for_each(Process::terminate);
        for client in &mut self.clients {
            if client.ended(TIMEOUT).await {
                continue;
            }
            // A killed agent has left its tasks running.
            let data = client.dir.join("data");
            let ended =
                client_agent::end_tasks(&data.join("client"), &data.join("alloc"), [Default::default()])
                    .await;
            if let Err(error) = ended {
                Console::plain().error(format!("Tasks of {} may still run: {error}", client.name));
            }
        }
        self.servers.iter_mut().for_each(Process::terminate);
        for server in &mut self.servers {
            server.ended(TIMEOUT).await;
        }
        let path: PathBuf = self.dir.path().to_owned();
        if !restarted.is_empty() {
            let names = Vec::from_iter(restarted.iter().map(|process| process.name.as_str())).join(" and ");
            let dir = self.dir.keep();
            Console::plain().error(format!(
                "You have started {names} yourself, so end that, and then remove {}.",
                dir.display()
            ));
        } else if !client_agent::detach_below(&path) {
            Console::plain()
                .error(format!("{} stays, because something is mounted in it", self.dir.keep().display()));
        } else if let Err(error) = self.dir.close() {
            Console::plain().error(format!("{} could not be removed: {error}", path.display()));
        }
    }
}

fn config(name: &str, home: &Path, ports: &Ports, role: Value) -> Value {
    let mut config = json!({
        "name": name,
        "data_dir": home.join("data"),
        "bind_addr": "127.0.0.1",
        "trusted_users": ["root"],
        "log_level": "INFO",
        "discovery": { "find_consul": false },
        "ports": { "http": ports.http, "rpc": ports.rpc, "serf": ports.serf },
    });
    if let (Some(all), Value::Object(role)) = (config.as_object_mut(), role) {
        all.extend(role);
    }
    config
}

/// Free ports, and the sockets that keep the kernel from giving them to a connection or to another program.
///
/// The sockets are bound but do not listen, so an agent can listen on the same port, also when it is started again.
fn reserve_ports(agents: usize) -> io::Result<(Vec<Ports>, Vec<TcpSocket>)> {
    let mut sockets = Vec::with_capacity(agents * 3);
    let mut reserve = || -> io::Result<u16> {
        let socket = TcpSocket::new_v4()?;
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        let port = socket.local_addr()?.port();
        sockets.push(socket);
        Ok(port)
    };
    let mut ports = Vec::with_capacity(agents);
    for _ in 0..agents {
        ports.push(Ports { http: reserve()?, rpc: reserve()?, serf: reserve()? });
    }
    Ok((ports, sockets))
}

/// The name under which the user ran this program.
fn program() -> String {
    let called =
        std::env::args_os().next().and_then(|word| word.into_string().ok()).filter(|word| !word.is_empty());
    called.unwrap_or_else(|| commands::args::PROGRAM.to_owned())
}
