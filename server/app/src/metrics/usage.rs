//! How full the queues and the quotas are, and how long versions have waited for other jobs.

use model::quota::{HOST_VOLUMES, VARIABLES};
use runtime::metrics::{Scrape, job_labels};
use state::State;

use super::SERIES_MAX;

pub(super) fn queues(state: &State, scrape: &mut Scrape) {
    let parents = state.jobs().filter(|(_, job, _)| job.awaits_dispatch());
    let mut limited = parents.filter_map(|(key, job, _)| Some((key, job.max_running()?)));
    for (key, limit) in limited.by_ref().take(SERIES_MAX) {
        let (labels, (running, waiting)) =
            (scrape.labels(job_labels(key.namespace(), key.id(), "")), state.queue_lengths(key));
        scrape.gauge("nomad.queue.running", &labels, running as f64);
        scrape.gauge("nomad.queue.waiting", &labels, waiting as f64);
        scrape.gauge("nomad.queue.limit", &labels, limit as f64);
    }
    scrape.leave_out(3 * limited.count());
}

pub(super) fn holds(state: &State, now_ns: i64, scrape: &mut Scrape) {
    let mut held = state.jobs().filter(|(_, job, _)| job.hold.is_some() && !job.is_queued());
    for (_, job, _) in held.by_ref().take(SERIES_MAX) {
        let labels = scrape.labels(job_labels(&job.namespace, &job.id, &job.parent_id));
        scrape.gauge("nomad.held.seconds", &labels, (now_ns - job.submit_time_ns).max(0) as f64 / 1e9);
    }
    scrape.leave_out(held.count());
}

pub(super) fn quotas(state: &State, scrape: &mut Scrape) {
    for quota in state.quotas("") {
        let (name, usage) = (quota.name.as_str(), state.quota_usage(&quota.name));
        let pools = quota.pool_limits.iter().map(|(pool, limits)| (Some(pool.as_str()), limits));
        for (pool, limits) in pools.chain([(None, &quota.limits)]) {
            let mut amounts = usage.total(pool);
            if limits.contains_key(VARIABLES) || limits.contains_key(HOST_VOLUMES) {
                amounts.extend(state.quota_storage(name, pool));
            }
            for (dimension, limit) in limits {
                let used = amounts.get(dimension).copied().unwrap_or(0);
                let labels = [("quota", name), ("dimension", dimension)].into_iter();
                let labels = scrape.labels(labels.chain(pool.map(|pool| ("node_pool", pool))));
                scrape.gauge("nomad.quota.used", &labels, used as f64);
                scrape.gauge("nomad.quota.limit", &labels, *limit as f64);
            }
        }
    }
}
