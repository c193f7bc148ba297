//! `server members`: display the known servers and their status.

use std::collections::{BTreeMap, BTreeSet};

use crate::args::{Format, General};
use crate::command::shared::{hint, print_raw, raw};
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command, Hint};
use crate::flags;
use crate::http::{ApiClient, Whole};
use crate::view;
use api::agent::Members;
use sorting::{Inserted, SliceOrder};

flags! {
    #[derive(Debug)]
    struct ServerMembers {
        general: General,
        /// Older name of -verbose
        detailed: bool,
        /// Display the tags of each server
        verbose: bool,
        format: Format,
    }
}

pub(super) fn command() -> Command {
    Command::new("members", "Display the known servers and their status", run)
        .example("-verbose")
        .arity(Arity::none())
        .deprecated_alias("server-members")
        .hint(ui_hint)
}

async fn run(args: &ServerMembers, console: Console) -> Result<u8, Failure> {
    let raw = raw(&args.format)?;
    let client = client(&args.general)?;
    let failed = |e: &_| Failure::because("Error querying servers", e);
    let (answer, _) = client.get::<Whole<Members>>("/v1/agent/members", &[]).await.map_err(|e| failed(&e))?;
    if let Some(raw) = &raw {
        return print_raw(console, raw, answer.as_sent("Members"));
    }
    let mut answer = Members::clone(&answer);
    answer.members.order_by(|a, b| (&a.name, &a.addr).cmp(&(&b.name, &b.addr)));
    // Print the members even without a leader, since operators need them most then.
    let regions: BTreeSet<_> = answer
        .members
        .iter()
        .filter(|member| member.status != "left")
        .filter_map(|member| member.tags.get("region"))
        .inserted();
    let asked = regions
        .iter()
        .map(async |region| client.in_region(region).get::<Option<String>>("/v1/status/leader", &[]).await);
    let (mut leaders, mut errors) = (BTreeMap::new(), Vec::new());
    for (region, leader) in regions.iter().zip(futures::future::join_all(asked).await) {
        match leader {
            Ok((address, _)) => leaders.extend(address.map(|address| (region.as_str(), address))),
            Err(error) if regions.len() > 1 => errors.push(format!("Region {region:?}: {error}")),
            Err(error) => errors.push(error.to_string()),
        }
    }
    console.line(view::server::members(&answer.members, &leaders, args.verbose || args.detailed));
    if !errors.is_empty() {
        console.line("");
        return Err(Failure::new(format!("Error determining leaders: {}", errors.join("; "))));
    }
    Ok(0)
}

async fn ui_hint(args: &ServerMembers, _client: &ApiClient) -> Option<Hint> {
    if !args.format.is_text() {
        return None;
    }
    hint::link("View and manage Nomad servers", "/servers")
}
