//! `server join`: join the agent to other servers.

use std::time::Duration;

use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::ApiClient;
use api::agent::Joined;
use api::replication::ReplicationStatus;
use serde_json::json;

/// How often, and with which pause, the command asks whether replication has begun.
const POLLS: usize = 12;
const PAUSE: Duration = Duration::from_millis(250);

flags! {
    #[derive(Debug)]
    struct ServerJoin {
        general: General,
        addresses: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("join", "Join the agent to other servers", run)
        .usage("[options] <addr> [<addr>...]")
        .note("A server of another region makes the two regions, and all that they know, one federation.")
        .example("10.0.0.1:4647")
        .arity(Arity::at_least(1, "One or more node addresses must be given as arguments"))
}

async fn run(args: &ServerJoin, console: Console) -> Result<u8, Failure> {
    let query: Vec<(&str, &str)> = args.addresses.iter().map(|one| ("address", one.as_str())).collect();
    let client = client(&args.general)?;
    let (answer, _) = client
        .put::<_, Joined>("/v1/agent/join", &query, &json!(null))
        .await
        .map_err(|e| Failure::because("Error joining", &e))?;
    if !answer.error.is_empty() {
        return Err(Failure::new(format!("Error joining: {}", answer.error)));
    }
    console.line(format!("Joined {} servers successfully", answer.num_joined));
    tell_of_replication(&client.in_region(""), console).await;
    Ok(0)
}

/// Says what this region is about to lose to its authoritative region, or why it cannot copy from there.
async fn tell_of_replication(client: &ApiClient, console: Console) {
    let mut error = String::new();
    for _ in 0..POLLS {
        // Nomad lacks the endpoint, and the token may lack the right. The servers' log says the same.
        let asked = tokio::time::timeout(
            PAUSE * 4,
            client.get_typed::<ReplicationStatus>("/v1/operator/replication", &[]),
        );
        let Ok(Ok((status, _))) = asked.await else { return };
        if status.authoritative_region.is_empty() || status.up_to_date {
            return;
        }
        if !status.losing.is_empty() {
            return console.error(format!(
                "At {}, the objects of region {:?} replace these of this region:\n\n  {}\n\n\
                 To keep them, stop this region's servers before then, and remove server.authoritative_region.",
                status.losing_at,
                status.authoritative_region,
                status.losing.join("\n  ")
            ));
        }
        error = status.error;
        tokio::time::sleep(PAUSE).await;
    }
    if !error.is_empty() {
        console.error(format!("This region does not copy from its authoritative region yet: {error}"));
    }
}
