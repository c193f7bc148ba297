//! `intention copy`: give Drover the intentions and the default of a Consul. Those written in Drover stay as they are.

use std::collections::BTreeMap;

use model::mesh::consul::{Listed, UNNAMED, Verdict};
use model::mesh::{ANY, BEFORE_CONSUL, FROM_CONSUL, deciding, was};
use serde_json::{Value, json};
use sorting::{Inserted, SliceOrder};

use super::{EXACT, PATH};
use crate::args::GeneralArgs;
use crate::command::setup::consul::consul_client;
use crate::console::{Console, Failure, client};

const NEEDS_TOKEN: &str = "CONSUL_HTTP_TOKEN must have only the policy global-management or builtin/global-read-only, or Consul may hide intentions";

/// By source and destination.
type Intentions = BTreeMap<(String, String), Intention>;

#[derive(Clone)]
struct Intention {
    allows: bool,
    description: String,
    meta: BTreeMap<String, String>,
}

pub(super) async fn run(args: &GeneralArgs, console: Console) -> Result<u8, Failure> {
    let (wanted, drover) = (read_consul(console).await?, client(&args.general)?);
    let listed = drover.get::<Vec<Listed>>(PATH, &[]).await;
    let (listed, _) = listed.map_err(|e| Failure::because("Error listing Drover's intentions", &e))?;
    let present: Intentions = listed.into_iter().map(by_names).inserted();
    let wanted = within_kept_denies(wanted, &present);
    let mut changes = Vec::from_iter(wanted.iter().map(|(names, new)| (names, Some(new), new.allows)));
    changes.extend(
        present
            .iter()
            .filter(|(names, _)| !wanted.contains_key(names))
            .map(|(names, old)| (names, None, !old.allows)),
    );
    // What can open a call comes last, so that a copy which fails halfway allows nothing that both sides deny.
    changes.order_by_key(|(_, new, opens)| (*opens, new.is_none()));
    for (names @ (source, destination), new, _) in changes {
        let query = [("source", source.as_str()), ("destination", destination.as_str())];
        let failed = |e| Failure::because(&format!("Error copying {source} => {destination}"), &e);
        match (present.get(names).filter(|old| old.is_own()), new) {
            (Some(own), _) => console.line(format!(
                "Kept: {source} => {destination} ({}), which was written in Drover",
                own.action()
            )),
            (None, Some(new)) => {
                let mut body =
                    json!({"Action": new.action(), "Description": new.description, "Meta": new.meta});
                body["Meta"][FROM_CONSUL] = "copied".into();
                drover.put::<_, Value>(EXACT, &query, &body).await.map_err(failed)?;
                console.line(format!("Copied: {source} => {destination} ({})", new.action()));
            }
            (None, None) => {
                drover.delete::<Value>(EXACT, &query).await.map_err(failed)?;
                console.line(format!("Deleted: {source} => {destination}, which Consul does not have"));
            }
        }
    }
    super::warn_if_idle(&args.general, console).await?;
    Ok(0)
}

/// With intentions from before Consul, a call needs both sides. The copy then has the joint verdict for each pair of
/// names that either side has, and for each pair at which a wildcard source crosses a wildcard destination.
fn within_kept_denies(of_consul: Intentions, present: &Intentions) -> Intentions {
    if !present.values().any(|one| was(&one.meta, "deny")) {
        return of_consul;
    }
    let find = |all: &Intentions, source: &str, destination: &str| {
        all.get(&(source.to_owned(), destination.to_owned())).cloned()
    };
    let holds = |one: &Intention| one.allows || one.meta.contains_key(BEFORE_CONSUL);
    let joint = |(source, destination): &(String, String)| {
        let mut verdict = deciding(source, destination, |from, to| find(&of_consul, from, to))?;
        let kept = deciding(source, destination, |from, to| find(present, from, to).filter(holds));
        verdict.allows &= kept.is_none_or(|one| !was(&one.meta, "deny"));
        Some(verdict)
    };
    let named = || of_consul.keys().chain(present.keys());
    let destinations =
        Vec::from_iter(named().filter(|(source, _)| source == ANY).map(|(_, destination)| destination));
    let crossings = named()
        .filter(|(_, destination)| destination == ANY)
        .flat_map(|(source, _)| destinations.iter().map(|to| (source.clone(), (*to).clone())));
    named().cloned().chain(crossings).filter_map(|names| Some((names.clone(), joint(&names)?))).inserted()
}

async fn read_consul(console: Console) -> Result<Intentions, Failure> {
    let consul = consul_client()?;
    let failed = |e| Failure::because("Error reading the Consul at CONSUL_HTTP_ADDR", &e);
    // Consul leaves out of its list what the token may not read, and a missing deny would open a call.
    match consul.get::<Value>("/v1/acl/token/self", &[]).await {
        Ok((token, _)) if reads_everything(&token) => {}
        Ok(_) => return Err(Failure::new(NEEDS_TOKEN)),
        Err(error) if error.to_string().contains("ACL support disabled") => {}
        Err(error) if error.to_string().contains("ACL") => return Err(Failure::because(NEEDS_TOKEN, &error)),
        Err(error) => return Err(failed(error)),
    }
    let unnamed = [("source", UNNAMED), ("destination", UNNAMED)];
    let (default, _) =
        consul.get::<Verdict>("/v1/connect/intentions/check", &unnamed).await.map_err(failed)?;
    let (listed, _) = consul.get::<Vec<Listed>>("/v1/connect/intentions", &[]).await.map_err(failed)?;
    let mut all = Intentions::new();
    for intention in listed {
        let rule = intention.rule();
        let names = format!("{} => {}", rule.source, rule.destination);
        if !intention.is_local() || ![rule.source, rule.destination].into_iter().all(model::mesh::is_party) {
            console
                .error(format!("Skipped: {names}, which is about a service that cannot be in Drover's mesh"));
            continue;
        }
        if intention.has_http_rules() {
            console.error(format!("{names} has HTTP rules, which are not supported, so it becomes a deny"));
        }
        let (names, intention) = by_names(intention);
        all.entry(names).or_insert(intention);
    }
    let default = Intention {
        allows: default.allowed,
        description: "Consul's default".to_owned(),
        meta: BTreeMap::new(),
    };
    all.entry((ANY.to_owned(), ANY.to_owned())).or_insert(default);
    Ok(all)
}

/// A further policy or a role could deny some services.
fn reads_everything(token: &Value) -> bool {
    let is_global = |policy: &Value| {
        policy["Name"] == "global-management" || policy["Name"] == "builtin/global-read-only"
    };
    token["Roles"][0].is_null()
        && token["Policies"].as_array().is_some_and(|all| !all.is_empty() && all.iter().all(is_global))
}

fn by_names(listed: Listed) -> ((String, String), Intention) {
    let rule = listed.rule();
    let (names, allows) = ((rule.source.to_owned(), rule.destination.to_owned()), rule.allows);
    (
        names,
        Intention {
            allows,
            description: listed.description.unwrap_or_default(),
            meta: listed.meta.unwrap_or_default(),
        },
    )
}

impl Intention {
    /// False for what a copy replaces: an earlier copy, the leader's default, and an allow from before Consul.
    fn is_own(&self) -> bool {
        was(&self.meta, "deny") || !(was(&self.meta, "allow") || self.meta.contains_key(FROM_CONSUL))
    }

    fn action(&self) -> &'static str {
        if self.allows { "allow" } else { "deny" }
    }
}
