//! `monitor`: follow the log of an agent.

mod export;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::find;
use crate::flags;
use crate::http::{HttpError, Outage};
use futures::StreamExt;

flags! {
    #[derive(Debug)]
    struct Monitor {
        general: General,
        /// TRACE, DEBUG, INFO, WARN or ERROR. Default INFO
        log_level: Option<String> = value("level"),
        /// Output log lines as JSON
        json: bool,
        /// Accepted for compatibility; has no effect
        _log_include_location: bool,
        /// ID, prefix or name of the node to monitor
        node_id: Option<String> = value("node-id"),
        /// Name or ID of the server to monitor, or 'leader'
        server_id: Option<String> = value("server-id"),
    }
}

pub(super) fn command() -> Command {
    Command::new("monitor", "Follow the log of an agent", run)
        .example("-log-level=DEBUG -node-id=client1")
        .arity(Arity::none())
        .subcommand(export::command())
}

async fn run(args: &Monitor, console: Console) -> Result<u8, Failure> {
    let level = args.log_level.as_deref().filter(|level| !level.is_empty()).unwrap_or("INFO");
    let mut query = vec![("log_level", level)];
    if args.json {
        query.push(("log_json", "true"));
    }
    query.extend(args.server_id.as_deref().filter(|id| !id.is_empty()).map(|id| ("server_id", id)));
    print(&args.general, console, "/v1/agent/monitor", &query, args.node_id.as_deref(), true).await
}

/// A stream that `is_endless` is opened again when its agent has ended it.
async fn print(
    general: &General,
    console: Console,
    path: &str,
    query: &[(&str, &str)],
    node_prefix: Option<&str>,
    is_endless: bool,
) -> Result<u8, Failure> {
    let error_prefix = "Error starting monitor";
    let client = client(general)?;
    let node;
    let mut query = query.to_vec();
    if let Some(prefix) = node_prefix.filter(|id| !id.is_empty()) {
        node = find::node(&client, prefix).await.map_err(find::or_id)?.id;
        query.push(("node_id", &node));
    }
    let mut stream = client.frames(path, &query).await.map_err(|e| Failure::because(error_prefix, &e))?;
    let printing = async {
        loop {
            let mut error = loop {
                match stream.next().await {
                    Some(Ok(frame)) => console.write(&frame.data),
                    Some(Err(error)) => break error,
                    None if is_endless => {
                        break HttpError::Body { reason: "the agent has ended its log".to_owned() };
                    }
                    None => return Ok::<_, HttpError>(0),
                }
            };
            let mut outage = Outage::tolerated(is_endless);
            stream = loop {
                outage.wait(error).await?;
                match client.frames(path, &query).await {
                    Ok(stream) => break stream,
                    Err(next) => error = next,
                }
            };
        }
    };
    tokio::select! {
        // Ctrl-C is the normal way to stop monitoring.
        _ = tokio::signal::ctrl_c() => Ok(0),
        ended = printing => ended.map_err(|e| Failure::because("Error monitoring logs", &e)),
    }
}
