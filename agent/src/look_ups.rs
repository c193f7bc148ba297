//! Finds servers with the entries of `retry_join` that ask a cloud or a program. See `docs/reference/clouds.md`.
//!
//! Each entry has rounds of its own beside the agent's work, so one that is slow holds up nothing else.

mod rounds;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use client_agent::ClientAgent;
use cloud::LookUp;
use config::{Config, ServerJoin};
use futures::FutureExt;
use futures::future::{BoxFuture, join_all};
use runtime::task::restarting;
use tokio::sync::watch;

use self::rounds::Rounds;

/// Runs the look-ups of an agent's parts. `named` has the client agent's entries, which a reload changes.
pub(super) fn run(
    config: &Config,
    server: Option<Arc<server::App>>,
    client: Option<Arc<ClientAgent>>,
    named: watch::Receiver<Vec<String>>,
) -> BoxFuture<'static, ()> {
    let (join, interval) = (config.server.join(), config.client.server_join.retry_interval);
    restarting("look-ups", move || {
        let of_server = server.clone().map(|server| for_server(join.clone(), server).boxed());
        let of_client = client.clone().map(|agent| for_client(named.clone(), interval, agent).boxed());
        join_all(of_server.into_iter().chain(of_client)).map(drop)
    })
}

/// Looks for a server's peers while it knows no leader.
async fn for_server(join: ServerJoin, server: Arc<server::App>) {
    let entries: Vec<String> = join.entries().cloned().collect();
    let all = look_ups(&entries).into_iter().map(|look_up| Rounds::new(look_up, join.retry_interval));
    join_all(all.map(|rounds| introduce(rounds, &server))).await;
}

/// Looks for a client agent's servers while it has no session.
async fn for_client(mut named: watch::Receiver<Vec<String>>, interval: Duration, agent: Arc<ClientAgent>) {
    loop {
        let entries = named.borrow_and_update().clone();
        let look_ups = look_ups(&entries);
        let found = watch::Sender::new(vec![Vec::new(); look_ups.len()]);
        let supply = |(number, look_up)| {
            let (mut rounds, entries, found, agent) =
                (Rounds::new(look_up, interval), &entries, &found, &agent);
            async move {
                loop {
                    // After a failure the last answer stays, because those servers may well be there.
                    if let Some(addresses) = rounds.next(&|| agent.server().is_none()).await {
                        found.send_modify(|found| found[number] = addresses);
                        agent.set_servers([entries.clone(), found.borrow().concat()].concat());
                    }
                }
            }
        };
        let supplying = async {
            join_all(look_ups.into_iter().enumerate().map(supply)).await;
            std::future::pending::<()>().await;
        };
        tokio::select! {
            biased;
            changed = named.changed() => if changed.is_err() { return },
            () = supplying => {}
        }
    }
}

/// Validation has refused the entries that cannot be read.
fn look_ups(entries: &[String]) -> Vec<LookUp> {
    entries
        .iter()
        .filter(|entry| LookUp::is_one(entry))
        .filter_map(|entry| LookUp::parse(entry).ok())
        .collect()
}

/// An address may belong to another region, which a server can join only once it has a leader. So the rounds also go on
/// until each address has answered since then.
async fn introduce(mut rounds: Rounds, server: &server::App) {
    let (mut met, mut has_met_all, mut last_silent) = (BTreeSet::new(), false, Vec::new());
    loop {
        let is_wanted = move || !has_met_all || !server.knows_leader();
        let Some(mut addresses) = rounds.next(&is_wanted).await else { continue };
        let (has_leader, is_empty) = (server.knows_leader(), addresses.is_empty());
        addresses.retain(|address| !has_leader || !met.contains(address));
        let answers = join_all(addresses.iter().map(|address| server.regions().join(address))).await;
        let mut silent = Vec::new();
        for (address, answer) in addresses.into_iter().zip(answers) {
            match answer {
                Ok(()) => met.extend(has_leader.then_some(address)),
                Err(why) => silent.push(format!("{address}: {why}")),
            }
        }
        if !silent.is_empty() && silent != last_silent {
            tracing::warn!(servers = silent.join("; "), "cannot join these servers that auto-join has found");
        }
        has_met_all = has_leader && !is_empty && silent.is_empty();
        last_silent = silent;
    }
}
