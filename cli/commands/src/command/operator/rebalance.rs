//! `operator rebalance`: move allocations to where their jobs' rules would put them today.

use crate::args::General;
use crate::command::shared::{Raw, decode, print_raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, HttpError, Query, path_segment};
use crate::{find, output, reasons, view};
use api::allocations::Allocation;
use api::rebalance::{Move, Rebalance};
use model::{ClientStatus, DesiredStatus};
use serde_json::{Value, json};
use sorting::Inserted;
use std::collections::BTreeSet;
use std::time::{Duration, Instant};

const PATH: &str = "/v1/operator/rebalance";
/// The moves of one request, in bytes. It stays below the default of `limits.http_max_body_bytes`.
const REQUEST_BYTES: usize = 2_000_000;
/// Polling interval.
const PAUSE: Duration = Duration::from_millis(500);
/// When no move has ended for this long, the command says what they wait for.
const EXPLAIN_AFTER: Duration = Duration::from_secs(15);
/// Exit status when the moves have ended and others are still possible.
const MOVES_LEFT: u8 = 2;
/// How long the command waits for the verdict on one replacement. Agents of the first releases give none.
const VERDICT_MAX: Duration = Duration::from_secs(600);

flags! {
    #[derive(Debug)]
    struct OperatorRebalance {
        general: General,
        /// Move only the allocations of this job
        job: Option<String> = value("job"),
        /// List the moves and make none
        dry_run: bool,
        /// Make the moves without asking
        yes: bool,
        /// Return immediately instead of waiting until the moves have ended
        detach: bool,
        /// Output the moves in JSON format. Needs -dry-run or -yes
        json: bool,
        /// Display full identifiers
        verbose: bool,
    }
}

pub(super) fn command() -> Command {
    Command::new("rebalance", "Move allocations to where their jobs' rules would put them today", run)
        .note(
            "The command lists the moves that fix a constraint or improve a spread or an affinity, asks, and \
             makes them at the pace of each group's migrate block. Without -job and a namespace, it covers all \
             namespaces.",
        )
        .note("The exit status is 2 if moves are left afterwards, or a replacement is not healthy. Ctrl-C stops only the command, not the moves.")
        .example("-job=web -dry-run")
        .arity(Arity::none())
}

async fn run(args: &OperatorRebalance, console: Console) -> Result<u8, Failure> {
    if args.json && !args.dry_run && !args.yes {
        return Err(Failure::new("-json asks no question, so it needs -dry-run or -yes"));
    }
    let (mut client, mut job) = (client(&args.general)?, None);
    if let Some(prefix) = &args.job {
        let stub = find::job(&client, prefix).await?;
        (client, job) = (client.in_namespace(&stub.namespace), Some(stub.id));
    }
    let query: Vec<_> = job.iter().map(|job| ("job", job.as_str())).collect();
    let failed = "Error listing the moves";
    let (answer, _) = client.get::<Value>(PATH, &query).await.map_err(|e| Failure::because(failed, &e))?;
    let listed: Rebalance = decode(failed, &answer)?;
    if !args.json {
        console.line(view::rebalance::listing(&listed, args.verbose));
    }
    if args.dry_run || listed.moves.is_empty() {
        return if args.json { print_raw(console, &Raw::Json, &answer) } else { Ok(0) };
    }
    let agreed = of_one_request(&listed.moves);
    if agreed.len() < listed.moves.len() {
        console
            .error(format!("One run makes the first {} moves. Run it again for the others.", agreed.len()));
    }
    let question = format!("\nMake {}?", view::rebalance::moves(agreed.len()));
    if !args.yes && !console.confirm(&question, "Nothing was moved")? {
        return Ok(0);
    }
    let (failed, body) = ("Error beginning the moves", json!({ "Moves": agreed }));
    let (answer, _) =
        client.put::<_, Value>(PATH, &[], &body).await.map_err(|e| Failure::because(failed, &e))?;
    let say = |text: &str| if args.json { console.error(text) } else { console.line(text) };
    match args.json {
        true => drop(print_raw(console, &Raw::Json, &answer)?),
        false => say(&format!("\n{}", view::rebalance::begun(&decode(failed, &answer)?))),
    }
    if args.detach {
        return Ok(0);
    }
    let begun = decode::<Rebalance>(failed, &answer)?.moves;
    let client = client.patient(true);
    let mut status = follow(&client, &query, &begun, say).await?;
    for moved in &begun {
        let fault = replacement_fault(&client, moved).await;
        if let Some(fault) = fault.map_err(|e| Failure::because("The moves cannot be followed", &e))? {
            say(&format!("{}: {fault}", output::visible(&moved.alloc_name)));
            status = MOVES_LEFT;
        }
    }
    Ok(status)
}

/// The first moves that fit into a request, each with only what identifies it. A second request could not follow at once,
/// because the servers would make another plan for it.
fn of_one_request(moves: &[Move]) -> Vec<Value> {
    let mut bytes = 0;
    let named = moves.iter().map(|planned| {
        let Move { alloc_id, job_id, namespace, to_node_id, .. } = planned;
        json!({ "AllocID": alloc_id, "JobID": job_id, "Namespace": namespace, "ToNodeID": to_node_id })
    });
    let fits = |entry: &Value| {
        bytes += entry.to_string().len() + 1;
        bytes <= REQUEST_BYTES
    };
    named.take_while(fits).collect()
}

/// Waits for the verdict on a move's replacement, and says what is wrong with it.
async fn replacement_fault(client: &ApiClient, moved: &Move) -> Result<Option<&'static str>, HttpError> {
    let client = client.clone().in_namespace(&moved.namespace);
    let read = async |id: &str| {
        client.get_typed::<Allocation>(&format!("/v1/allocation/{}", path_segment(id)), &[]).await
    };
    let (old, _) = read(&moved.alloc_id).await?;
    if old.next_allocation.is_empty() {
        let stays = old.desired_status == DesiredStatus::Run;
        return Ok(Some(if stays { "the move was given up" } else { "the replacement has found no node" }));
    }
    let began = Instant::now();
    while began.elapsed() < VERDICT_MAX {
        let (new, _) = read(&old.next_allocation).await?;
        match (new.client_status.known(), new.deployment_status.and_then(|health| health.healthy)) {
            (Some(ClientStatus::Failed | ClientStatus::Lost), _) => {
                return Ok(Some("the replacement has failed"));
            }
            (_, Some(healthy)) => return Ok((!healthy).then_some("the replacement is unhealthy")),
            (Some(ClientStatus::Complete), None) => return Ok(None),
            _ => tokio::time::sleep(PAUSE).await,
        }
    }
    Ok(Some("the replacement has not been found healthy yet"))
}

/// Waits until no move is pending, and says whether others are left.
async fn follow(
    client: &ApiClient,
    query: Query<'_>,
    begun: &[Move],
    say: impl Fn(&str),
) -> Result<u8, Failure> {
    let mut pending = 0;
    let (mut changed, mut told) = (Instant::now(), BTreeSet::new());
    let jobs: BTreeSet<_> = begun.iter().map(|planned| (&planned.namespace, &planned.job_id)).inserted();
    let counting = [query, &[("pending", "true")]].concat();
    loop {
        // A plan reads every node for every group, so the servers make one only at the end.
        let answer = match client.get_typed::<Rebalance>(PATH, &counting).await {
            Ok((now, _)) if now.pending == 0 => client.get_typed::<Rebalance>(PATH, query).await,
            other => other,
        };
        match answer {
            Ok((now, _)) if now.pending == 0 => {
                say(&view::rebalance::ended(&now));
                return Ok(if now.moves.is_empty() { 0 } else { MOVES_LEFT });
            }
            Ok((now, _)) => {
                if std::mem::replace(&mut pending, now.pending) != now.pending {
                    let text = format!("Waiting for {}", view::rebalance::moves(now.pending));
                    say(&output::monitor_line(runtime::Clock::system().now_ns(), false, &text));
                    changed = Instant::now();
                } else if changed.elapsed() >= EXPLAIN_AFTER {
                    for (namespace, id) in &jobs {
                        let waits = reasons::notices(&client.in_namespace(namespace), id, "move").await;
                        waits
                            .into_iter()
                            .filter(|wait| told.insert(wait.clone()))
                            .for_each(|wait| say(&wait));
                    }
                    changed = Instant::now();
                }
            }
            Err(error) => return Err(Failure::because("The moves go on, but cannot be followed", &error)),
        }
        tokio::time::sleep(PAUSE).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_has_as_many_moves_as_a_server_reads() {
        let (id, job_id, namespace) = ("0".repeat(36), "web".to_owned(), "default".to_owned());
        let one = Move { alloc_id: id.clone(), to_node_id: id, job_id, namespace, ..Move::default() };
        let body = json!({ "Moves": of_one_request(&vec![one; 30_000]) }).to_string();
        assert!(body.len() <= config::Limits::default().http_max_body_bytes);
        let read: api::rebalance::RebalanceRequest = api::json::from_slice(body.as_bytes()).unwrap();
        assert!(read.moves.len() > 14_000);
    }
}
