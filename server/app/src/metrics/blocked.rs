//! The CPU and memory that blocked evaluations need, by job and by kind of node. Autoscalers use these to add nodes.

use std::collections::BTreeMap;

use model::EvalStatus;
use runtime::metrics::Scrape;
use state::State;

/// Maximum number of label sets per metric.
const SERIES_MAX: usize = 10_000;

/// MHz and MiB by labels.
type Wanted<'a> = BTreeMap<Vec<(&'a str, &'a str)>, (i64, i64)>;

pub(super) fn collect(state: &State, scrape: &mut Scrape) {
    let (mut by_job, mut by_nodes, mut escaped) = (Wanted::new(), Wanted::new(), 0_u32);
    for eval in state.evals().filter(|eval| eval.status == EvalStatus::Blocked) {
        escaped += u32::from(eval.escaped_computed_class);
        // An evaluation that has not run yet waits for what its predecessor could not place.
        let previous = state.eval(eval.previous_eval).filter(|_| eval.failed_tg_allocs.is_empty());
        for (_, metric) in previous.unwrap_or(eval).failed_tg_allocs.iter() {
            let add = |sum: &mut (i64, i64)| {
                for task in metric.resources_exhausted.values() {
                    *sum = (sum.0.saturating_add(task.cpu), sum.1.saturating_add(task.memory_mb));
                }
            };
            add(by_job.entry(vec![("namespace", &eval.namespace), ("job", &eval.job_id)]).or_default());
            let classless = metric.class_exhausted.is_empty().then_some("");
            for class in metric.class_exhausted.keys().map(String::as_str).chain(classless) {
                for datacenter in metric.nodes_available.keys() {
                    let pool = metric.node_pool.as_str();
                    let labels = vec![("node_class", class), ("node_pool", pool), ("datacenter", datacenter)];
                    add(by_nodes.entry(labels).or_default());
                }
            }
        }
    }
    scrape.gauge("nomad.nomad.blocked_evals.total_escaped", &scrape.labels([]), f64::from(escaped));
    publish("nomad.nomad.blocked_evals.job", by_job, scrape);
    publish("nomad.nomad.blocked_evals", by_nodes, scrape);
}

fn publish(prefix: &str, wanted: Wanted<'_>, scrape: &mut Scrape) {
    scrape.leave_out(2 * wanted.len().saturating_sub(SERIES_MAX));
    for (labels, (cpu, memory)) in wanted.into_iter().take(SERIES_MAX) {
        let labels = scrape.labels(labels);
        scrape.gauge(&format!("{prefix}.cpu"), &labels, cpu as f64);
        scrape.gauge(&format!("{prefix}.memory"), &labels, memory as f64);
    }
}
