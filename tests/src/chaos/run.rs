//! One run: load, faults, healing, settling, and the checks.

use std::time::{Duration, Instant};

use anyhow::Context;
use futures::future::OptionFuture;
use runtime::Mint;

use super::guest::{Guest, Invitation};
use super::outcome::Outcome;
use super::pulse::Pulse;
use super::settle::settle;
use super::site::{FaultContext, Site};
use super::timeline::Timeline;
use super::{Kind, Plan, Step};
use crate::history::Outcome as Answered;
use crate::invariant::indexes::{self, Watchers};
use crate::invariant::snapshot::{self, Saved};
use crate::invariant::{Verdict, acknowledged, fits, registers, replicas};
use crate::workload::http::Http;
use crate::workload::{self, Record, Workload};

/// Duration of the load before the first fault.
const WARM: Duration = Duration::from_secs(3);
/// Duration of the load after the last fault.
const AFTER: Duration = Duration::from_secs(1);
/// Number of blocking query checks per server without faults.
const WAKES: usize = 4;

/// The workload of a run.
fn load(addresses: Vec<String>, plan: &Plan, has_command: bool) -> workload::Options {
    let Plan { rate, seed, .. } = *plan;
    // A command's jobs need room on the nodes too.
    let services = if has_command { 1 } else { 2 };
    workload::Options { addresses, registers: 20, keys: 6, once: 14, services, rate, seed }
}

/// Runs a plan. With a command, the faults are repeated until that has ended.
///
/// # Errors
/// If the test environment fails. Server misbehaviour is reported in the outcome.
pub async fn run<S: Site>(site: &mut S, plan: &Plan, command: Option<Invitation>) -> anyhow::Result<Outcome> {
    let began = Instant::now();
    let (mint, timeline) = (Mint::seeded(plan.seed ^ 1), Timeline::default());
    let mut context = FaultContext { mint, verdict: Verdict::default(), http: Http::new()?, timeline };
    let (promises, verdict) = (site.promises(), context.verdict.clone());
    let mut outcome = Outcome { promises, verdict, ..Outcome::default() };
    let addresses = site.addresses();
    let workload = Workload::start(load(addresses.clone(), plan, command.is_some()))?;
    let pulse = Pulse::start(&context.http, &addresses, plan.rate);
    let watchers = Watchers::start(&context.verdict, &context.http, &addresses);
    tokio::time::sleep(WARM).await;
    outcome.slowest = Some(workload.rate());
    let guest =
        OptionFuture::from(command.map(|command| Guest::start(command, &addresses))).await.transpose()?;
    context.timeline = guest.as_ref().map(|guest| guest.timeline.clone()).unwrap_or_default();
    let caught = || plan.stop_at_violation && context.verdict.violations() > 0;
    let (after_load, under_load): (Vec<&Step>, Vec<&Step>) =
        plan.steps.iter().partition(|step| step.kind == Kind::Restore);
    let end = Instant::now() + plan.repeat_for;
    for (number, step) in under_load.iter().cycle().enumerate() {
        if guest.is_none() && number >= under_load.len() && Instant::now() >= end {
            break;
        }
        tokio::time::sleep(step.pause).await;
        check_under_load(&context, &addresses).await;
        if caught() || guest.as_ref().is_some_and(Guest::has_ended) {
            break;
        }
        workload.allow(plan.operations_per_fault);
        let injected = Instant::now();
        fault(site, &context, step, guest.as_ref()).await?;
        outcome.count(step.kind, 1, Some(pulse.longest_pause(injected)));
    }
    outcome.status = OptionFuture::from(guest.map(Guest::status)).await.transpose()?;
    drop(pulse);
    tokio::time::sleep(AFTER).await;
    outcome.operations = workload.answered();
    let record = workload.stop().await;
    watchers.stop().await;
    outcome.unknown = record.operations.iter().filter(|one| one.outcome == Answered::Unknown).count() as u64;
    if !caught() {
        site.await_healthy(&context).await?;
        outcome.acknowledged = record.once.len();
        outcome.lost = judge(site, &context, &addresses, &record, plan.stop_at_violation).await?;
        for step in after_load {
            fault(site, &context, step, None).await?;
            outcome.count(step.kind, 1, None);
        }
    }
    outcome.took = began.elapsed();
    Ok(outcome)
}

async fn fault<S: Site>(
    site: &mut S,
    context: &FaultContext,
    step: &Step,
    guest: Option<&Guest>,
) -> anyhow::Result<()> {
    let began = Instant::now();
    match guest.filter(|_| step.kind == Kind::DropResponse) {
        Some(guest) => guest.drop_responses(step.length).await,
        None => site.inject(context, step).await.with_context(|| format!("{step:?}"))?,
    }
    context.timeline.note(&format!("{} has ended", step.kind));
    site.await_healthy(context).await.with_context(|| format!("after {step:?}"))?;
    context.timeline.note("all servers are healthy");
    println!("  {}: healthy again after {:.1} s", step.kind, began.elapsed().as_secs_f64());
    Ok(())
}

/// Checks the servers' states during the load.
async fn check_under_load(context: &FaultContext, addresses: &[String]) {
    let saved = futures::future::join_all(addresses.iter().map(|one| snapshot::save(one))).await;
    let saved: Vec<(String, Saved)> = addresses
        .iter()
        .zip(saved)
        .filter_map(|(address, saved)| Some((address.clone(), saved.ok()?)))
        .collect();
    for (address, saved) in &saved {
        fits::check(&context.verdict, address, saved);
    }
    replicas::compare(&context.verdict, &saved);
}

/// Checks every promise after the faults. Fast checks come first, so that a bug search can stop early. Returns
/// the number of acknowledged writes that are lost.
async fn judge<S: Site>(
    site: &mut S,
    context: &FaultContext,
    addresses: &[String],
    record: &Record,
    stop_at_violation: bool,
) -> anyhow::Result<usize> {
    let verdict = &context.verdict;
    registers::judge(verdict, &record.operations);
    site.check_tasks(context).await;
    indexes::wakes(verdict, &context.http, addresses, WAKES).await;
    let lost = acknowledged::check(verdict, addresses, record).await?;
    if stop_at_violation && verdict.violations() > 0 {
        return Ok(lost);
    }
    settle(site, context, &addresses[0], record).await?;
    for saved in replicas::check(verdict, addresses).await {
        fits::check(verdict, "a settled server", &saved);
    }
    Ok(lost)
}
