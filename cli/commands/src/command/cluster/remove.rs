//! `cluster remove`: drain a machine, take it out of the cluster and revoke its certificate.

use std::io::IsTerminal;
use std::time::Duration;

use api::machines::{Machine, MachineRemoval};
use serde_json::{Value, json};

use super::machines;
use crate::args::General;
use crate::command::node::drain::{DEADLINE_NS, monitor_drain, stranded};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::http::{ApiClient, HttpError};
use crate::{flags, output};

const POLL: Duration = Duration::from_millis(500);
const KEYS_OF_A_SERVER: &str = "Its disk still has the cluster's CA key, the backup key, the mesh's CA key, and the root keys, which open
all variables and ACL tokens. Erase it. If others may have read it, follow \"Respond to a stolen machine\"
in the manual, which replaces them all.";

flags! {
    #[derive(Debug)]
    struct ClusterRemove {
        general: General,
        /// Time after which the drain stops the remaining allocations. Default: 1h
        deadline: Option<String> = value("duration"),
        /// Remove it at once, without a drain, and give up its data. Its tasks run on until you stop them there
        force: bool,
        /// Name, ID or the first eight characters of the ID.
        machine: String = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("remove", "Drain a machine, remove it and revoke its certificate", run)
        .usage("[options] <machine>")
        .example("node4")
        .arity(Arity::exactly(1, "This command takes one argument: <machine>"))
}

async fn run(args: &ClusterRemove, console: Console) -> Result<u8, Failure> {
    let deadline = super::duration("deadline", args.deadline.as_deref())?;
    if args.force && deadline.is_some() {
        return Err(Failure::new("-deadline cannot be combined with -force, which does not drain"));
    }
    let client = client(&args.general)?;
    let all = machines::fetch(&client).await?;
    let machine = find(&all, &args.machine)?;
    if !args.force {
        drain(&client, console, machine, deadline.unwrap_or(DEADLINE_NS)).await?;
    }
    let force = args.force.to_string();
    let removed = client
        .delete::<MachineRemoval>(&format!("/v1/cluster/machine/{}", machine.id), &[("force", &force)])
        .await;
    let (removal, _) = removed.map_err(|error| refused(machine, &error))?;
    console.line(format!(
        "Machine {} ({}) is removed, and the servers refuse its certificate.",
        machine.name,
        output::id(&machine.id, false)
    ));
    // A reinstalled machine has its predecessor's name or address, and must not be stopped in its place.
    if !all.iter().any(|other| {
        other.id != machine.id
            && (other.name == machine.name || other.address == machine.address && !removal.can_drain)
    }) {
        console.line(
            "If it still exists, run `drover cluster reset` on it, which stops its agent and any tasks.",
        );
    }
    if !machine.server_status.is_empty() {
        console.line(format!("\n{KEYS_OF_A_SERVER}"));
        if removal.servers_left < 3 {
            console.line("\nWith fewer than three servers, the cluster cannot afford to lose one. Add one with\n`drover cluster token create -role both`.");
        }
    }
    Ok(0)
}

/// A shorter prefix of an id could be a mistyped name.
fn find<'a>(all: &'a [Machine], asked: &str) -> Result<&'a Machine, Failure> {
    let is_meant =
        |machine: &&Machine| machine.name == asked || asked.len() >= 8 && machine.id.starts_with(asked);
    // A whole id comes first, so that no machine can shield another by taking that as its name.
    let exact = all.iter().find(|machine| machine.id == asked);
    match &exact.map_or_else(|| all.iter().filter(is_meant).collect(), |machine| vec![machine])[..] {
        [] => Err(Failure::new(format!(
            "No machine has the name or ID {asked:?}; `drover cluster machines` lists them"
        ))),
        [only] => Ok(only),
        several => Err(Failure::new(format!(
            "Several machines match {asked:?}; give the ID of one\n\n{}",
            machines::table(several.iter().copied(), true)
        ))),
    }
}

/// Asks first whether the removal is possible, so that a refusal stops nothing.
async fn drain(
    client: &ApiClient,
    console: Console,
    machine: &Machine,
    deadline_ns: i64,
) -> Result<(), Failure> {
    let (id, patient) = (&machine.id, client.patient(true));
    let preview = async || {
        let read =
            patient.get_typed::<MachineRemoval>(&format!("/v1/cluster/machine/{id}/removal"), &[]).await;
        read.map(|(removal, _)| removal).map_err(|error| refused(machine, &error))
    };
    if !preview().await?.can_drain {
        return Ok(());
    }
    let has_warned = stranded::foretell(client, console, id, |_| false).await;
    if has_warned && std::io::stdin().is_terminal() && !console.confirm("Remove the machine anyway?", "")? {
        return Err(Failure::new("Nothing changed."));
    }
    let body = json!({ "NodeID": id, "DrainSpec": { "Deadline": deadline_ns }, "Meta": { "message": "drover cluster remove" } });
    client
        .put::<_, Value>(&format!("/v1/node/{id}/drain"), &[], &body)
        .await
        .map_err(|error| refused(machine, &error))?;
    console.line(format!(
        "Draining {}. If you interrupt this, the drain goes on; repeat the command to finish.",
        machine.name
    ));
    monitor_drain(client, console, id, false).await?;
    // The system jobs stop last, and a removed node could not be told to.
    while let MachineRemoval { can_drain: true, live_allocations: 1.., .. } = preview().await? {
        tokio::time::sleep(POLL).await;
    }
    Ok(())
}

fn refused(machine: &Machine, error: &HttpError) -> Failure {
    Failure::because(&format!("Error removing {}", machine.name), error)
}
