//! `monitor`: follow the log of an agent.

mod export;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use clap::Args;
use futures::StreamExt;

#[derive(Debug, Args)]
struct Monitor {
    #[command(flatten)]
    general: General,
    /// TRACE, DEBUG, INFO, WARN or ERROR. Default INFO
    #[arg(long, value_name = "level")]
    log_level: Option<String>,
    /// Lines as JSON
    #[arg(long)]
    json: bool,
    /// Accepted; lines never name the source
    #[arg(long)]
    log_include_location: bool,
    /// Id or prefix of the node whose agent is followed
    #[arg(long, value_name = "node-id")]
    node_id: Option<String>,
    /// Name or id of the server that is followed, or leader
    #[arg(long, value_name = "server-id")]
    server_id: Option<String>,
}

pub(super) fn command() -> Command {
    Command::new("monitor", "Follow the log of an agent", run)
        .arity(Arity::none())
        .subcommand(export::command())
}

async fn run(args: &Monitor, console: Console) -> Result<u8, Failure> {
    let level = args.log_level.as_deref().filter(|level| !level.is_empty()).unwrap_or("INFO");
    let mut query = vec![("log_level", level), ("plain", "true")];
    if args.json {
        query.push(("log_json", "true"));
    }
    query.extend(args.server_id.as_deref().filter(|id| !id.is_empty()).map(|id| ("server_id", id)));
    print(&args.general, console, "/v1/agent/monitor", &query, args.node_id.as_deref()).await
}

async fn print(
    general: &General,
    console: Console,
    path: &str,
    query: &[(&str, &str)],
    node_prefix: Option<&str>,
) -> Result<u8, Failure> {
    let doing = "Error starting monitor";
    let client = client(general)?;
    let node;
    let mut query = query.to_vec();
    if let Some(prefix) = node_prefix.filter(|id| !id.is_empty()) {
        node = find::node(&client, prefix).await.map_err(find::or_id)?.id;
        query.push(("node_id", &node));
    }
    let stream = client.stream(path, &query).await;
    let mut stream = std::pin::pin!(stream.map_err(|e| Failure::because(doing, &e))?);
    loop {
        tokio::select! {
            // The user has seen enough; that is no failure.
            _ = tokio::signal::ctrl_c() => return Ok(0),
            piece = stream.next() => match piece {
                Some(piece) => console.write(&piece.map_err(|e| Failure::because("Error monitoring logs", &e))?),
                None => return Ok(0),
            },
        }
    }
}
