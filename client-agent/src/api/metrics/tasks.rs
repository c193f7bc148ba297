//! Per-task metrics: event counters and, with `publish_allocation_metrics`, resource usage.

use std::collections::BTreeMap;

use model::resources::TaskResources;
use model::{AllocId, Allocation};
use runtime::metrics::{Labels, Scrape, job_labels};
use serde_json::Value;
use sorting::Inserted;

use super::host::{Table, gauges};
use crate::api::http::responder::Responder;

const MIB: f64 = 1024.0 * 1024.0;
/// The most labels that come from one task's metadata, and the most bytes of each.
const META_LABELS_MAX: usize = 32;
const META_BYTES_MAX: usize = 1024;
const USAGE: Table = &[
    ("nomad.client.allocs.memory.rss", "/MemoryStats/RSS"),
    ("nomad.client.allocs.memory.cache", "/MemoryStats/Cache"),
    ("nomad.client.allocs.memory.swap", "/MemoryStats/Swap"),
    ("nomad.client.allocs.memory.usage", "/MemoryStats/Usage"),
    ("nomad.client.allocs.memory.max_usage", "/MemoryStats/MaxUsage"),
    ("nomad.client.allocs.cpu.user", "/CpuStats/UserMode"),
    ("nomad.client.allocs.cpu.system", "/CpuStats/SystemMode"),
    ("nomad.client.allocs.cpu.total_percent", "/CpuStats/Percent"),
    ("nomad.client.allocs.cpu.total_ticks", "/CpuStats/TotalTicks"),
    ("nomad.client.allocs.cpu.throttled_periods", "/CpuStats/ThrottledPeriods"),
    ("nomad.client.allocs.cpu.throttled_time", "/CpuStats/ThrottledTime"),
];

/// `usage` has the answers of `/v1/client/allocation/:id/stats`.
pub(super) fn collect(responder: &Responder, usage: &BTreeMap<AllocId, Value>, scrape: &mut Scrape) {
    for (id, listing) in responder.registry.all() {
        let (alloc, update) = (listing.alloc.borrow().clone(), listing.update.borrow().clone());
        let (job, id_text) = (job_labels(&alloc.namespace, &alloc.job.name, &alloc.job.parent_id), id.text());
        for (task, state) in update.task_states.iter() {
            let own = [("alloc_id", id_text.as_str()), ("task_group", &alloc.task_group), ("task", task)];
            let meta = scrape.settings().task_meta.as_ref().map(|keys| meta_labels(&alloc, task, keys));
            // Later labels win, so metadata cannot make a series look like that of another job.
            let meta = meta.iter().flatten().map(|(name, value)| (name.as_str(), *value));
            let labels = scrape.labels(meta.chain(job.iter().copied()).chain(own));
            let tally = responder.tallies.of(id, task);
            for (name, count) in [
                ("nomad.client.allocs.running", tally.starts),
                ("nomad.client.allocs.oom_killed", tally.oom_kills),
                ("nomad.client.allocs.restart", state.restarts),
                ("nomad.client.allocs.complete", state.successful().into()),
                ("nomad.client.allocs.failed", state.failed.into()),
            ] {
                scrape.counter(name, &labels, count as f64);
            }
            let Some(used) = usage.get(&id).and_then(|usage| usage["Tasks"].get(task)) else { continue };
            gauges(USAGE, &used["ResourceUsage"], &labels, scrape);
            let ticks = responder.samples.busy_seconds(id, task) * responder.node.cpu_mhz();
            scrape.counter("nomad.client.allocs.cpu.total_ticks_count", &labels, ticks);
            if let Some(given) = alloc.resources.tasks.get(task) {
                allocated(given, &labels, scrape);
            }
        }
    }
}

/// The metadata of job, group and task, under names that Prometheus takes. An empty `allowed` allows every key.
fn meta_labels<'a>(alloc: &'a Allocation, task: &str, allowed: &[String]) -> Vec<(String, &'a str)> {
    let Some(group) = alloc.group() else { return Vec::new() };
    let of_task = group.tasks.iter().filter(|spec| spec.name == task).flat_map(|spec| spec.meta.iter());
    let labels: BTreeMap<String, &str> = (alloc.job.meta.iter().chain(group.meta.iter()).chain(of_task))
        .filter(|(key, _)| allowed.is_empty() || allowed.contains(key))
        .filter(|(key, value)| {
            key.starts_with(|c: char| c.is_ascii_alphabetic()) && key.len() + value.len() <= META_BYTES_MAX
        })
        .map(|(key, value)| (key.replace(|c: char| !c.is_ascii_alphanumeric(), "_"), value.as_str()))
        .inserted();
    labels.into_iter().take(META_LABELS_MAX).collect()
}

fn allocated(given: &TaskResources, labels: &Labels, scrape: &mut Scrape) {
    scrape.gauge("nomad.client.allocs.cpu.allocated", labels, given.cpu_shares as f64);
    scrape.gauge("nomad.client.allocs.memory.allocated", labels, given.memory_mb as f64 * MIB);
    if given.memory_max_mb > 0 {
        scrape.gauge("nomad.client.allocs.memory.max_allocated", labels, given.memory_max_mb as f64 * MIB);
    }
}
