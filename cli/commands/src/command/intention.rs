//! `intention`: say which services of the mesh may call each other.

mod copy;

use serde_json::{Value, json};

use crate::args::{General, GeneralArgs};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::{flags, output};

const PATH: &str = "/v1/consul/v1/connect/intentions";
const EXACT: &str = "/v1/consul/v1/connect/intentions/exact";
/// The exit status of `check` for a call that would fail.
const CANNOT_CALL: u8 = 2;

flags! {
    #[derive(Debug)]
    struct Create {
        general: General,
        /// Allow the calls, which is the default
        allow: bool,
        /// Deny the calls, and close those that are open
        deny: bool,
        /// Why the intention exists
        description: Option<String> = value("text"),
        /// The namespace that has the source, or will have it. For a new name, the default is that of the destination
        source_namespace: Option<String> = value("name"),
        source: String = argument(),
        destination: String = argument(),
    }
}

flags! {
    #[derive(Debug)]
    struct Pair {
        general: General,
        source: String = argument(),
        destination: String = argument(),
    }
}

impl Pair {
    fn query(&self) -> [(&str, &str); 2] {
        [("source", &self.source), ("destination", &self.destination)]
    }
}

pub(super) fn command() -> Command {
    let on_pair = |command: Command| {
        let arity =
            Arity::exactly(2, "This command takes two arguments: <source> <destination>. Put a * in quotes.");
        command.usage("[options] <source> <destination>").example("web api").arity(arity)
    };
    let subcommands = vec![
        on_pair(Command::new(
            "check",
            "Say whether one service can call another, and exit with 2 if not",
            check,
        )),
        Command::new(
            "copy",
            "Copy the intentions of the Consul at CONSUL_HTTP_ADDR, with CONSUL_HTTP_TOKEN",
            copy::run,
        )
        .arity(Arity::none()),
        on_pair(Command::new("create", "Create or replace an intention", create)),
        on_pair(Command::new("delete", "Delete an intention", delete)),
        Command::new("list", "List the intentions by precedence", list).arity(Arity::none()),
    ];
    Command::group("intention", "Allow and deny calls in the service mesh", subcommands)
}

async fn create(args: &Create, console: Console) -> Result<u8, Failure> {
    if args.allow && args.deny {
        return Err(Failure::new("Only one of -allow and -deny may be given"));
    }
    let (action, query) = (
        if args.deny { "deny" } else { "allow" },
        [("source", &*args.source), ("destination", &args.destination)],
    );
    let body =
        json!({ "Action": action, "Description": args.description, "SourceOwner": args.source_namespace });
    let written = client(&args.general)?.put::<_, Value>(EXACT, &query, &body).await;
    written.map_err(|e| Failure::because("Error writing the intention", &e))?;
    console.line(format!("Created: {} => {} ({action})", args.source, args.destination));
    warn_if_idle(&args.general, console).await?;
    Ok(0)
}

async fn delete(args: &Pair, console: Console) -> Result<u8, Failure> {
    let (client, failed) = (client(&args.general)?, |e| Failure::because("Error deleting the intention", &e));
    client.get::<Value>(EXACT, &args.query()).await.map_err(failed)?;
    client.delete::<Value>(EXACT, &args.query()).await.map_err(failed)?;
    console.line(format!("Deleted: {} => {}", args.source, args.destination));
    warn_if_idle(&args.general, console).await?;
    Ok(0)
}

async fn check(args: &Pair, console: Console) -> Result<u8, Failure> {
    let checked = client(&args.general)?.get::<Value>(&format!("{PATH}/check"), &args.query()).await;
    let (answer, _) = checked.map_err(|e| Failure::because("Error checking the call", &e))?;
    let (reason, call) =
        (answer["Reason"].as_str().unwrap_or_default(), format!("{} => {}", args.source, args.destination));
    let (text, status) = match (answer["Allowed"] == true, answer["Obstacle"].as_str()) {
        (false, _) => (format!("Denied: {call}, because {reason}."), CANNOT_CALL),
        (true, Some(obstacle)) => {
            (format!("Allowed: {call}, because {reason}. But {obstacle}."), CANNOT_CALL)
        }
        (true, None) => (format!("Allowed: {call}, because {reason}."), 0),
    };
    console.line(text);
    Ok(status)
}

async fn list(args: &GeneralArgs, console: Console) -> Result<u8, Failure> {
    let listed = client(&args.general)?.get::<Vec<Value>>(PATH, &[]).await;
    let (mut all, _) = listed.map_err(|e| Failure::because("Error listing the intentions", &e))?;
    for one in all.iter_mut().filter(|one| one["Action"] == "deny") {
        match one["Meta"][model::mesh::BEFORE_CONSUL].as_str() {
            Some("allow") => one["Action"] = "suspended allow".into(),
            Some(_) => one["Action"] = "deny, also beside Consul".into(),
            None => {}
        }
    }
    let mut rows =
        vec![["Source", "Destination", "Action", "Description", "Source Namespace", "Destination Namespace"]];
    let fields =
        ["SourceName", "DestinationName", "Action", "Description", "SourceOwner", "DestinationOwner"];
    rows.extend(all.iter().map(|one| fields.map(|field| one[field].as_str().unwrap_or_default())));
    console.line(if all.is_empty() { "No intentions found".to_owned() } else { output::list(&rows) });
    warn_if_idle(&args.general, console).await?;
    Ok(0)
}

async fn warn_if_idle(general: &General, console: Console) -> Result<(), Failure> {
    let authority = client(general)?.get::<Value>("/v1/consul/v1/connect/ca/configuration", &[]).await;
    if authority.is_ok_and(|(authority, _)| authority["Provider"] == "consul") {
        console.error(model::mesh::NOT_IN_FORCE);
    }
    Ok(())
}
