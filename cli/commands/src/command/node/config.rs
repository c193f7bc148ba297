//! `node config`: view a client's list of servers.

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::Command;
use crate::flags;
use serde_json::{Value, json};

flags! {
    #[derive(Debug)]
    struct NodeConfig {
        general: General,
        /// List the client's servers
        servers: bool,
        /// Not supported: change client.servers in the configuration and send the agent SIGHUP
        update_servers: bool,
        /// Addresses of servers, `host:port`.
        addresses: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("config", "View a client's list of servers", run)
        .usage("[options] [<address>...]")
        .example("-servers")
}

async fn run(args: &NodeConfig, console: Console) -> Result<u8, Failure> {
    let help = "\nFor additional help try 'drover node config -help'";
    if args.servers == args.update_servers {
        let sentence = "The '-servers' or '-update-servers' flag(s) must be set";
        return Err(Failure::new(format!("{sentence}{help}")));
    }
    let client = client(&args.general)?;
    let path = "/v1/agent/servers";
    if args.servers {
        let (servers, _) = client
            .get::<Vec<String>>(path, &[])
            .await
            .map_err(|e| Failure::because("Error querying server list", &e))?;
        if servers.is_empty() {
            return Err(Failure::new("Server list is empty"));
        }
        servers.iter().for_each(|server| console.line(server));
        return Ok(0);
    }
    if args.addresses.is_empty() {
        return Err(Failure::new(format!("Must specify at least one server address{help}")));
    }
    let query: Vec<(&str, &str)> = args.addresses.iter().map(|one| ("address", one.as_str())).collect();
    client
        .put::<_, Value>(path, &query, &json!(null))
        .await
        .map_err(|e| Failure::because("Error updating server list", &e))?;
    console.line("Updated server list");
    Ok(0)
}
