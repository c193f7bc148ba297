//! Waits until a restarted allocation serves again, so that the next batch does not take the last instance away.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use api::allocations::Allocation;
use api::client::CheckStatus;
use api::explain::JobExplanation;
use model::job::{HealthCheck, OnUpdate};
use model::shell::drover;
use sorting::{Inserted, SliceOrder};

use super::PAUSE;
use crate::command::shared::alloc_target::fetch_alloc;
use crate::console::{Console, Failure};
use crate::http::{ApiClient, HttpError, path_segment};
use crate::output;
use crate::view::alloc::group;

/// The default of `healthy_deadline`.
const WAIT_MAX: Duration = Duration::from_mins(5);
/// Time for the proxies to hear that the instance is back.
const SETTLE: Duration = Duration::from_secs(1);

/// The checks that count in a deployment.
async fn counted_checks(client: &ApiClient, id: &str) -> Result<Vec<CheckStatus>, HttpError> {
    let path = format!("/v1/client/allocation/{}/checks", path_segment(id));
    let (checks, _) =
        client.patient(false).get_typed::<Option<BTreeMap<String, CheckStatus>>>(&path, &[]).await?;
    Ok(checks.unwrap_or_default().into_values().filter(|check| check.mode == "healthiness").collect())
}

/// How many of the checks have passed at this time or later.
fn passing_since(checks: &[CheckStatus], since_seconds: i64) -> usize {
    checks.iter().filter(|check| check.status == "success" && check.timestamp >= since_seconds).count()
}

pub(super) async fn passing(client: &ApiClient, id: &str) -> Result<usize, HttpError> {
    Ok(passing_since(&counted_checks(client, id).await?, 0))
}

/// Moves the allocations that miss more checks than their peers to the front of their group. Returns for each how many it
/// has to pass to be as healthy as the best peer. Missed checks are compared, because versions may differ in their number.
pub(super) async fn put_unhealthy_first(
    client: &ApiClient,
    allocs: &mut [Allocation],
) -> BTreeMap<String, usize> {
    let (mut scores, mut fewest_in_group) = (BTreeMap::new(), BTreeMap::new());
    for alloc in &*allocs {
        let Some(score) = Score::read(client, alloc).await else { continue };
        let fewest = fewest_in_group.entry(alloc.task_group.clone()).or_insert(score.missed);
        *fewest = score.missed.min(*fewest);
        scores.insert(alloc.id.clone(), score);
    }
    let fewest = |alloc: &Allocation| fewest_in_group[&alloc.task_group];
    allocs.order_by_key(|alloc| {
        (alloc.task_group.clone(), scores.get(&alloc.id).is_none_or(|score| score.missed == fewest(alloc)))
    });
    allocs
        .iter()
        .filter_map(|alloc| Some((alloc.id.clone(), scores.get(&alloc.id)?.total - fewest(alloc))))
        .inserted()
}

/// Moves those to the front of their group that do not serve, as the servers do for every stop. The order so far
/// still decides among equals, and on servers that do not say it.
pub(super) async fn put_idle_first(
    client: &ApiClient,
    console: Console,
    job: &str,
    allocs: &mut [Allocation],
) {
    let path = format!("/v1/job/{}/explain", path_segment(job));
    let Ok((explained, _)) = client.patient(false).get_typed::<JobExplanation>(&path, &[]).await else {
        return;
    };
    let is_protected = |name: &String| {
        allocs.iter().any(|alloc| {
            alloc.task_group == *name && group(alloc).is_some_and(|own| own.protected == Some(true))
        })
    };
    for short in explained.groups.iter().filter(|own| own.alive < own.wanted && is_protected(&own.name)) {
        console.error(format!(
            "Warning: Group {:?} is protected and has only {} of its {} members. This command does not wait for the others.",
            short.name, short.alive, short.wanted
        ));
    }
    let idle: BTreeSet<_> = explained.not_serving.into_iter().inserted();
    allocs.order_by_key(|alloc| (alloc.task_group.clone(), !idle.contains(&alloc.id)));
}

/// How many checks an allocation has, and how many of them it does not pass.
struct Score {
    total: usize,
    missed: usize,
}

impl Score {
    /// `None` if the group's deployments ignore checks, or if they cannot be read, which the restart itself reports.
    async fn read(client: &ApiClient, alloc: &Allocation) -> Option<Score> {
        let group = group(alloc)?;
        let kind = group.update.as_ref().and_then(|update| update.health_check.as_ref());
        if kind.is_some_and(HealthCheck::ignores_checks) {
            return None;
        }
        let listed = counted_checks(client, &alloc.id).await.ok()?;
        // The node adds checks for a mesh proxy, and may list none for a task that does not run.
        let written = group.all_services().flat_map(|service| &service.checks);
        let total = written.filter(|check| check.on_update != OnUpdate::Ignore).count().max(listed.len());
        Some(Score { total, missed: total - passing_since(&listed, 0) })
    }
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
        let checks = counted_checks(client, id).await;
        if checks.is_ok_and(|checks| passing_since(&checks, started_ns / 1_000_000_000) >= wanted) {
            tokio::time::sleep(SETTLE).await;
            return Ok(());
        }
        tokio::time::sleep(PAUSE).await;
    }
    let id = output::id(id, verbose);
    Err(Failure::new(format!(
        "Allocation {id:?} does not pass its checks after its restart; see `{}`",
        drover("alloc checks").argument(id)
    )))
}
