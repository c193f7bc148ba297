//! `cluster machines`: list the machines that have joined.

use api::machines::Machine;

use crate::args::{Format, General};
use crate::command::shared::{print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::{ApiClient, Whole};
use crate::{flags, output};

flags! {
    #[derive(Debug)]
    struct ClusterMachines {
        general: General,
        /// Show whole IDs
        verbose: bool,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("machines", "List the machines that have joined", run)
        .example("-verbose")
        .arity(Arity::none())
}

async fn run(args: &ClusterMachines, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let machines = fetch(&client(&args.general)?).await?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, &machines);
    }
    console.line(table(machines.iter(), args.verbose));
    Ok(0)
}

pub(super) async fn fetch(client: &ApiClient) -> Result<Whole<Vec<Machine>>, Failure> {
    let listed = client.get("/v1/cluster/machines", &[]).await;
    Ok(listed.map_err(|error| Failure::because("Error listing machines", &error))?.0)
}

pub(super) fn table<'a>(machines: impl Iterator<Item = &'a Machine>, verbose: bool) -> String {
    let mut rows = vec![["ID", "Name", "Address", "Role", "Server", "Node", "Node Pool"]];
    for Machine { id, name, address, role, server_status, node_status, node_pool, .. } in machines {
        let node_pool = if node_status.is_empty() { "" } else { node_pool };
        rows.push([output::id(id, verbose), name, address, role, server_status, node_status, node_pool]);
    }
    output::list(&rows)
}
