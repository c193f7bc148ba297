//! `agent`: run a Drover agent: a server, a client, or both.

use commands::command::needs_linux::AGENT;
use commands::console::{Console, Failure};
use commands::definition::{Arity, Command};
use commands::flags;
use config::Overrides;
use std::collections::BTreeMap;
use std::path::PathBuf;

flags! {
    #[derive(Debug, Clone, Default)]
    pub(crate) struct AgentArgs {
        /// Start in development mode: a server and a client on 127.0.0.1 without persistent state
        pub(crate) dev: bool,
        /// Development mode with Consul Connect (not supported)
        pub(crate) dev_connect: bool,
        /// A configuration file, or a directory whose *.hcl and *.json files are read in order. May be repeated; later
        /// values override earlier ones
        pub(crate) config: Vec<PathBuf> = value("path"),
        /// The address the agent listens on
        pub(crate) bind: Option<String> = value("addr"),
        /// Run as a client
        pub(crate) client: Option<bool>,
        /// Run as a server
        pub(crate) server: Option<bool>,
        /// The number of servers to wait for before bootstrapping the cluster
        pub(crate) bootstrap_expect: Option<u32> = value("num"),
        /// The directory for persistent data
        pub(crate) data_dir: Option<String> = value("path"),
        /// The datacenter of this agent
        pub(crate) dc: Option<String> = value("datacenter"),
        /// The region of this agent
        pub(crate) region: Option<String> = value("region"),
        /// The name of this agent. Default: the host name
        pub(crate) node: Option<String> = value("name"),
        /// The class of the node, for constraints
        pub(crate) node_class: Option<String> = value("class"),
        /// The node pool of the node
        pub(crate) node_pool: Option<String> = value("pool"),
        /// The token that introduces a new node. NOMAD_CLIENT_INTRO_TOKEN overrides it
        pub(crate) client_intro_token: Option<String> = value("token"),
        /// Node metadata for use in constraints. May be repeated
        pub(crate) meta: Vec<String> = value("key=value"),
        /// Address of an agent to join at the start. May be repeated
        pub(crate) join: Vec<String> = value("address"),
        /// Address of an agent to join, retried until it succeeds. May be repeated
        pub(crate) retry_join: Vec<String> = value("address"),
        /// Has no effect: servers do not gossip. TLS encrypts their traffic
        pub(crate) encrypt: Option<String> = value("key"),
        /// TRACE, DEBUG, INFO, WARN, ERROR or OFF. Default INFO
        pub(crate) log_level: Option<String> = value("level"),
        /// Log lines as JSON
        pub(crate) log_json: Option<bool>,
        /// Append log lines to this file too
        pub(crate) log_file: Option<String> = value("path"),
        /// Accepted without effect: drivers are built in
        pub(crate) plugin_dir: Option<String> = value("path"),
        /// Addresses of servers, separated by commas
        pub(crate) servers: Vec<String> = value("host:port"),
        /// The directory of the client's state
        pub(crate) state_dir: Option<String> = value("path"),
        /// The directory of the allocations
        pub(crate) alloc_dir: Option<String> = value("path"),
        /// The network interface whose address is given to tasks
        pub(crate) network_interface: Option<String> = value("name"),
        /// Enable access control
        pub(crate) acl_enabled: Option<bool>,
        /// Stop the tasks that a previous agent left running on this client, then exit
        pub(crate) end_tasks: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new(AGENT.name, AGENT.about, run)
        .example("-config=/etc/drover")
        .arity(Arity::none())
        .multi_threaded()
}

async fn run(args: &AgentArgs, _console: Console) -> Result<u8, Failure> {
    let console = agent::Console {
        output: |text| Console::plain().line(text),
        error: |text| Console::plain().error(text),
    };
    let failure = |cause: String| Failure::new(format!("==> {cause}"));
    if let Err(error) = demo::end_with_the_demo() {
        (console.error)(&format!("==> This agent may outlive its demo: {error}"));
    }
    let flags = agent::Flags {
        dev: args.dev,
        config: args.config.clone(),
        overrides: args.overrides().map_err(failure)?,
        has_encrypt: args.encrypt.is_some(),
        end_tasks: args.end_tasks,
    };
    agent::run(&flags, console).await.map_err(|error| failure(error.to_string()))?;
    Ok(0)
}

impl AgentArgs {
    /// Converts the flags to configuration overrides. The error names the invalid flag.
    pub(crate) fn overrides(&self) -> Result<Overrides, String> {
        if self.dev_connect {
            return Err("-dev-connect is not supported yet".to_owned());
        }
        let mut meta = BTreeMap::new();
        for pair in &self.meta {
            match pair.split_once('=') {
                Some((key, value)) if !key.is_empty() => meta.insert(key.to_owned(), value.to_owned()),
                _ => return Err(format!("Error parsing Client.Meta value: {pair}")),
            };
        }
        let servers = self.servers.iter().flat_map(|list| list.split(',')).map(str::trim);
        Ok(Overrides {
            region: self.region.clone(),
            datacenter: self.dc.clone(),
            name: self.node.clone(),
            data_dir: self.data_dir.clone(),
            bind_addr: self.bind.clone(),
            log_level: self.log_level.clone(),
            log_json: self.log_json,
            log_file: self.log_file.clone(),
            server: self.server,
            client: self.client,
            bootstrap_expect: self.bootstrap_expect,
            start_join: self.join.clone(),
            retry_join: self.retry_join.clone(),
            servers: servers.filter(|s| !s.is_empty()).map(str::to_owned).collect(),
            state_dir: self.state_dir.clone(),
            alloc_dir: self.alloc_dir.clone(),
            node_class: self.node_class.clone(),
            node_pool: self.node_pool.clone(),
            intro_token: commands::console::environment("NOMAD_CLIENT_INTRO_TOKEN")
                .filter(|token| !token.is_empty())
                .or_else(|| self.client_intro_token.clone()),
            meta,
            network_interface: self.network_interface.clone(),
            acl_enabled: self.acl_enabled,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::tests::parsed;

    #[test]
    fn agent_flags_become_overrides() {
        let words = "agent -dev -config a.hcl -config=b -server -client=false -bootstrap-expect 3 -meta a=b -meta c=d=e \
                 -servers x:1,y:2 -servers z -join j -retry-join=r -dc west -node n -log-level debug -data-dir /d";
        let agent: AgentArgs = parsed(words);
        assert!(agent.dev && agent.config.len() == 2);
        let overrides = agent.overrides().unwrap();
        assert_eq!(
            (overrides.server, overrides.client, overrides.bootstrap_expect),
            (Some(true), Some(false), Some(3))
        );
        assert_eq!(overrides.servers, ["x:1", "y:2", "z"]);
        assert_eq!(overrides.meta["c"], "d=e");
        assert_eq!((overrides.start_join.len(), overrides.retry_join.len()), (1, 1));
        let overrides = |words| parsed::<AgentArgs>(words).overrides();
        assert_eq!(overrides("agent -dev-connect"), Err("-dev-connect is not supported yet".to_owned()));
        assert_eq!(overrides("agent -meta x"), Err("Error parsing Client.Meta value: x".to_owned()));
    }
}
