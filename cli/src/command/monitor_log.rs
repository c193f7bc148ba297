//! `monitor`: the log of an agent, as it is written or from its file.

use crate::args::{General, Monitor, MonitorExport};
use crate::console::{Console, Failure, client};
use crate::find;
use futures::StreamExt;

pub(super) async fn run(args: &Monitor, console: Console) -> Result<u8, Failure> {
    let level = args.log_level.as_deref().filter(|level| !level.is_empty()).unwrap_or("INFO");
    let mut query = vec![("log_level", level), ("plain", "true")];
    if args.json {
        query.push(("log_json", "true"));
    }
    query.extend(args.server_id.as_deref().filter(|id| !id.is_empty()).map(|id| ("server_id", id)));
    print(&args.general, console, "/v1/agent/monitor", &query, args.node_id.as_deref()).await
}

pub(super) async fn export(args: &MonitorExport, console: Console) -> Result<u8, Failure> {
    let query = [
        ("plain", "true"),
        ("on_disk", if args.on_disk { "true" } else { "false" }),
        ("service_name", args.service_name.as_deref().unwrap_or_default()),
        ("server_id", args.server_id.as_deref().unwrap_or_default()),
    ];
    print(&args.general, console, "/v1/agent/monitor/export", &query, args.node_id.as_deref()).await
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
