//! Makes Consul's agent list the services of this node, and no others of this node's. Then it logs out the tokens
//! of the allocations that have ended.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use model::NodeId;
use model::job::CheckKind;
use model::service_registration::Health;
use runtime::Backoff;
use serde_json::{Value, json};
use sorting::Inserted;
use tokio::time::{Instant, sleep};

use super::entry::{Entry, check_id, is_own};
use super::registrations::{Registrations, Wanted};
use super::service_logins::{ServiceLogins, Signer, Token};
use super::{Api, segment};
use crate::peers::json_client::{Failure, REQUEST_TIMEOUT};

/// Pause between two comparisons. It must stay below the margin of script checks.
const REPAIR_INTERVAL: Duration = Duration::from_secs(10);
/// The same while Consul has yet to see a check pass.
const CONFIRM_INTERVAL: Duration = Duration::from_millis(500);
/// Entries of an earlier agent stay this long after the start, while the allocations are recovered.
const RECOVERY_TIME: Duration = Duration::from_secs(20);

pub(crate) struct Registrar {
    registrations: Arc<Registrations>,
    logins: ServiceLogins,
    node: NodeId,
    started: Instant,
    /// The ids that were wanted at the last comparison.
    known: BTreeSet<String>,
}

/// What Consul's agent had at the start of a comparison, by id.
struct Listed {
    services: Value,
    checks: Value,
}

/// How the comparison of one entry has ended.
struct Outcome {
    /// Consul has it under its present id.
    is_there: bool,
    /// One of its checks passes here but not yet in Consul.
    waits: bool,
}

impl Registrar {
    pub(crate) fn new(registrations: Arc<Registrations>, node: NodeId, signer: Signer) -> Self {
        let logins = ServiceLogins::new(Arc::clone(&registrations), signer);
        Registrar { registrations, logins, node, started: Instant::now(), known: BTreeSet::new() }
    }

    /// Compares after every change and at intervals, until it is dropped.
    pub(crate) async fn run(&mut self) {
        let mut link = self.registrations.consul.link.subscribe();
        let mut backoff = Backoff::new(Duration::from_secs(1), REPAIR_INTERVAL);
        loop {
            let pause = match self.compare().await {
                Ok(waits) => {
                    backoff.reset();
                    if waits { CONFIRM_INTERVAL } else { REPAIR_INTERVAL }
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot register services in Consul; retrying");
                    backoff.next_delay()
                }
            };
            tokio::select! {
                () = sleep(pause) => {}
                () = self.registrations.changed.notified() => {}
                _ = link.changed() => self.logins.forget_all(),
            }
        }
    }

    /// Repairs all differences. Returns true if a check passes here but not yet in Consul.
    pub(crate) async fn compare(&mut self) -> Result<bool, Failure> {
        // In this order, because an allocation gives up its services before it ends.
        let (due, wanted) = (self.registrations.ledger.due(), self.registrations.wanted());
        self.logins.forget_ended();
        let Some(api) = self.registrations.consul.api() else {
            for alloc in &wanted {
                alloc.checks().for_each(|check| alloc.results.await_consul(&check.id, false));
            }
            return Ok(false);
        };
        let listed =
            Listed { services: api.ask_agent("services").await?, checks: api.ask_agent("checks").await? };
        let prefix = self.registrations.id_prefix();
        let entries: Vec<_> = wanted
            .iter()
            .flat_map(|alloc| alloc.entries(&prefix).into_iter().map(move |entry| (alloc, entry)))
            .collect();
        let mut ids: BTreeSet<String> = entries.iter().map(|(_, entry)| entry.id.clone()).inserted();
        let all = listed.services.as_object().into_iter().flatten();
        let others: Vec<&String> = all
            .filter(|(id, service)| !ids.contains(*id) && is_own(service, self.node))
            .map(|(id, _)| id)
            .collect();
        let mut waits = false;
        for (alloc, mut entry) in entries {
            // An entry under a former prefix stays until Consul has the new one, and no longer.
            let formers: Vec<(&String, &str)> =
                others.iter().filter_map(|id| Some((*id, entry.former_prefix(id)?))).collect();
            let outcome = self.keep(&api, alloc, &mut entry, formers.first().copied(), &listed).await;
            let holder = if outcome.is_there { &mut self.known } else { &mut ids };
            holder.extend(formers.into_iter().map(|(id, _)| id.clone()));
            waits |= outcome.waits;
        }
        let mut staying = Vec::new();
        for id in others {
            if ids.contains(id) {
                continue;
            }
            let certain = self.known.contains(id)
                || self.started.elapsed() > RECOVERY_TIME
                || due.iter().any(|(alloc, _)| id.contains(alloc));
            let path = format!("agent/service/deregister/{}", segment(id));
            if !certain || put(&api, &path, &Value::Null, id).await.is_err() {
                staying.push(id);
            }
        }
        self.known = ids;
        // Consul's agent uses the token of an entry to take it out of the catalogue.
        let unused = due.into_iter().filter(|(alloc, _)| !staying.iter().any(|id| id.contains(alloc)));
        let tokens = unused.flat_map(|(_, tokens)| tokens).collect();
        api.log_out(&self.registrations.ledger, tokens).await;
        Ok(waits)
    }

    /// Registers an entry if it differs, sends the results of its scripts, and takes Consul's results. `former` is the
    /// id and the prefix under which Consul still lists it.
    async fn keep(
        &mut self,
        agent: &Arc<Api>,
        alloc: &Wanted,
        entry: &mut Entry<'_>,
        former: Option<(&String, &str)>,
        listed: &Listed,
    ) -> Outcome {
        let token = self.logins.token(agent, alloc.alloc, entry.identity);
        let (api, own) = match &token {
            Token::Own(token) => (agent.with_token(token), token.as_str()),
            Token::OfAgent | Token::Awaited => (Arc::clone(agent), ""),
        };
        entry.seal(self.node, own);
        if let Some((id, prefix)) = former {
            entry.inherit(prefix, &listed.services[id], &listed.checks);
        }
        let (mut is_there, mut is_refused) = (listed.services.get(&entry.id).is_some(), false);
        if !matches!(token, Token::Awaited) && !entry.is_listed(&listed.services, &listed.checks) {
            let path = "agent/service/register?replace-existing-checks=true";
            match put(&api, path, &entry.body, &entry.id).await {
                Ok(()) => is_there = true,
                Err(why) => is_refused = why.refused,
            }
        }
        let former_prefix = former.map(|(_, prefix)| prefix);
        let (in_force, mut waits) = (is_there.then_some(entry.prefix).or(former_prefix), false);
        for check in entry.service.checks() {
            if let Some(prefix) = in_force.filter(|_| check.kind == CheckKind::Script && !check.unprobed) {
                let id = check_id(prefix, &check.id);
                let result = json!({"Status": check.health.as_str(), "Output": check.output});
                let sent = put(&api, &format!("agent/check/update/{id}"), &result, &id).await;
                is_refused |= sent.is_err_and(|why| why.refused);
            }
            let status = |prefix: &str| listed.checks[check_id(prefix, &check.id)]["Status"].as_str();
            let status = status(entry.prefix).or_else(|| status(former_prefix?));
            let confirmed = matches!(status, Some("passing" | "warning"));
            alloc.results.await_consul(&check.id, !confirmed);
            waits |= in_force.is_some() && !confirmed && check.health != Health::Critical;
        }
        if is_refused {
            self.registrations.ledger.doubt(own);
        }
        if let (Some(identity), Token::Own(_)) = (entry.identity, &token) {
            self.logins.renew(agent, alloc.alloc, &identity.name).await;
        }
        Outcome { is_there, waits }
    }
}

/// A failure is logged: one bad entry must not hold up the others, and the next comparison tries again.
async fn put(api: &Api, path: &str, body: &Value, id: &str) -> Result<(), Failure> {
    let answer = api.send(path, Some(body), REQUEST_TIMEOUT).await;
    answer.map(drop).inspect_err(|error| tracing::warn!(id, %error, "cannot change an entry in Consul"))
}
