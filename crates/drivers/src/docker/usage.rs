//! Reads a container's resource usage from the engine. An agent that runs in a container cannot see other containers'
//! processes or cgroups.

use bollard::models::{ContainerMemoryStats, ContainerStatsResponse};
use bollard::query_parameters::StatsOptions;
use futures::StreamExt;

use super::engine::{Engine, explain};
use crate::ResourceUsage;

/// `None` if the container does not exist.
pub(super) async fn ask(engine: &Engine, container: &str) -> Option<ResourceUsage> {
    // Without `one_shot` the engine waits a second for another sample. The agent compares successive samples itself.
    let options = StatsOptions { stream: false, one_shot: true };
    let client = engine.client().ok()?;
    let mut answers = Box::pin(client.stats(container, Some(options)));
    match answers.next().await? {
        // Podman sends an error in the place of the figures, after the status 200.
        Ok(stats) => stats.memory_stats.is_some().then(|| consumption(stats)),
        Err(error) => {
            tracing::debug!(container, error = explain(&error), "cannot read container statistics");
            None
        }
    }
}

fn consumption(stats: ContainerStatsResponse) -> ResourceUsage {
    let cpu = stats.cpu_stats.unwrap_or_default();
    let (throttled, cpu) = (cpu.throttling_data.unwrap_or_default(), cpu.cpu_usage.unwrap_or_default());
    let us = |ns: Option<u64>| ns.unwrap_or(0) / 1000;
    let ContainerMemoryStats { usage, max_usage, stats: parts, .. } = stats.memory_stats.unwrap_or_default();
    let parts = parts.unwrap_or_default();
    // The key differs between cgroups v1 and v2.
    let part = |names: [&str; 2]| names.iter().find_map(|name| parts.get(*name)).copied().unwrap_or(0);
    ResourceUsage {
        user_us: us(cpu.usage_in_usermode),
        system_us: us(cpu.usage_in_kernelmode),
        throttled_periods: throttled.throttled_periods.unwrap_or(0),
        throttled_ns: throttled.throttled_time.unwrap_or(0),
        rss: part(["rss", "anon"]),
        cache: part(["cache", "file"]),
        swap: part(["swap", "swap"]),
        usage: usage.unwrap_or(0),
        max_usage: max_usage.unwrap_or(0),
        only_totals: parts.is_empty(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn parts_of_the_memory_count_only_if_the_engine_sends_them() {
        let of = |memory| consumption(serde_json::from_value(json!({"memory_stats": memory})).unwrap());
        let whole = of(json!({"usage": 9, "stats": {"anon": 5, "file": 4}}));
        assert_eq!((whole.rss, whole.cache, whole.only_totals), (5, 4, false));
        let totals = of(json!({"usage": 9}));
        assert_eq!((totals.usage, totals.only_totals), (9, true));
    }
}
