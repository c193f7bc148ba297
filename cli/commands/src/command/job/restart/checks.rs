//! Waits until a restarted allocation serves again, so that the next batch does not take the last instance away.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use api::allocations::Allocation;
use api::client::CheckStatus;
use model::job::{HealthCheck, OnUpdate};
use sorting::{Inserted, SliceOrder};

use super::PAUSE;
use crate::command::shared::alloc_target::fetch_alloc;
use crate::console::Failure;
use crate::http::{ApiClient, HttpError, path_segment};
use crate::output;
use crate::view::alloc::group;

/// The default of `healthy_deadline`.
const WAIT_MAX: Duration = Duration::from_mins(5);
/// Time for the proxies to hear that the instance is back.
const SETTLE: Duration = Duration::from_secs(1);

/// How many checks that count in a deployment have passed at this time or later.
async fn passing_since(client: &ApiClient, id: &str, since_seconds: i64) -> Result<usize, HttpError> {
    let path = format!("/v1/client/allocation/{}/checks", path_segment(id));
    let (checks, _) =
        client.patient(false).get_typed::<Option<BTreeMap<String, CheckStatus>>>(&path, &[]).await?;
    let checks = checks.unwrap_or_default();
    let counted =
        checks.values().filter(|check| check.mode == "healthiness" && check.timestamp >= since_seconds);
    Ok(counted.filter(|check| check.status == "success").count())
}

pub(super) async fn passing(client: &ApiClient, id: &str) -> Result<usize, HttpError> {
    passing_since(client, id, 0).await
}

/// Moves the allocations that miss more checks than their peers to the front of their group. Returns for each how many it
/// has to pass to be as healthy as the best peer. Missed checks are compared, because versions may differ in their number.
pub(super) async fn put_unhealthy_first(
    client: &ApiClient,
    allocs: &mut [Allocation],
) -> BTreeMap<String, usize> {
    let (mut missed_by_alloc, mut fewest_in_group) = (BTreeMap::new(), BTreeMap::new());
    for alloc in &*allocs {
        // The restart itself reports checks that cannot be read.
        let Ok(count) = passing(client, &alloc.id).await else { continue };
        let missed = required_checks(alloc).saturating_sub(count);
        missed_by_alloc.insert(alloc.id.clone(), missed);
        let fewest = fewest_in_group.entry(alloc.task_group.clone()).or_insert(missed);
        *fewest = missed.min(*fewest);
    }
    allocs.order_by_key(|alloc| {
        let missed = missed_by_alloc.get(&alloc.id);
        (alloc.task_group.clone(), missed.is_none_or(|missed| *missed == fewest_in_group[&alloc.task_group]))
    });
    let wanted =
        |alloc: &Allocation| required_checks(alloc).checked_sub(*fewest_in_group.get(&alloc.task_group)?);
    allocs.iter().filter_map(|alloc| Some((alloc.id.clone(), wanted(alloc)?))).inserted()
}

/// How many checks a deployment of the allocation's version waits for.
fn required_checks(alloc: &Allocation) -> usize {
    let Some(group) = group(alloc) else { return 0 };
    let kind = group.update.as_ref().and_then(|update| update.health_check.as_ref());
    if kind.is_some_and(HealthCheck::ignores_checks) {
        return 0;
    }
    let checks = group.all_services().flat_map(|service| &service.checks);
    checks.filter(|check| check.on_update != OnUpdate::Ignore).count()
}

pub(super) async fn until_passing(
    client: &ApiClient,
    id: &str,
    wanted: usize,
    verbose: bool,
) -> Result<(), Failure> {
    let began = Instant::now();
    while began.elapsed() < WAIT_MAX {
        let alloc = fetch_alloc(client, id).await?;
        match alloc.client_status.known() {
            Some(model::ClientStatus::Complete) => return Ok(()),
            Some(model::ClientStatus::Running | model::ClientStatus::Pending) => {}
            _ => break,
        }
        let starts = alloc.task_states.iter().flatten().filter_map(|(_, task)| task.started_at.as_deref());
        let started_ns = starts.filter_map(api::time::parse_rfc3339).max().unwrap_or(0);
        // A node does not know a replacement at once, so a failed read is repeated.
        if passing_since(client, id, started_ns / 1_000_000_000).await.is_ok_and(|passing| passing >= wanted)
        {
            tokio::time::sleep(SETTLE).await;
            return Ok(());
        }
        tokio::time::sleep(PAUSE).await;
    }
    let id = output::id(id, verbose);
    Err(Failure::new(format!(
        "Allocation {id:?} does not pass its checks after its restart; see `drover alloc checks {id}`"
    )))
}
