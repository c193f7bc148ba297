//! `publish_node_metrics`: the figures of `/v1/client/stats` as series.

use std::collections::BTreeMap;

use runtime::metrics::{Labels, Scrape};
use serde_json::Value;
use sorting::Inserted;

use crate::api::http::responder::Responder;

/// Gauge names and the location of their values in a statistics response.
pub(super) type Table = &'static [(&'static str, &'static str)];

const HOST: Table = &[
    ("nomad.client.uptime", "/Uptime"),
    ("nomad.client.host.memory.total", "/Memory/Total"),
    ("nomad.client.host.memory.available", "/Memory/Available"),
    ("nomad.client.host.memory.used", "/Memory/Used"),
    ("nomad.client.host.memory.free", "/Memory/Free"),
];
const CPU: Table = &[
    ("nomad.client.host.cpu.user", "/User"),
    ("nomad.client.host.cpu.system", "/System"),
    ("nomad.client.host.cpu.idle", "/Idle"),
    ("nomad.client.host.cpu.total", "/TotalPercent"),
    ("nomad.client.host.cpu.total_percent", "/TotalPercent"),
    ("nomad.client.host.cpu.total_ticks", "/TotalTicks"),
];
const DISK: Table = &[
    ("nomad.client.host.disk.size", "/Size"),
    ("nomad.client.host.disk.used", "/Used"),
    ("nomad.client.host.disk.available", "/Available"),
    ("nomad.client.host.disk.used_percent", "/UsedPercent"),
    ("nomad.client.host.disk.inodes_percent", "/InodesUsedPercent"),
];

pub(super) fn collect(responder: &Responder, stats: &Value, node: &[(&str, &str)], scrape: &mut Scrape) {
    gauges(HOST, stats, &scrape.labels(node.iter().copied()), scrape);
    for (name, cpu) in by_name(&stats["CPU"], "CPU") {
        let labels = scrape.labels(node.iter().copied().chain([("cpu", name)]));
        gauges(CPU, cpu, &labels, scrape);
        let ticks = responder.cpu_times.busy_seconds(name) * responder.node.cpu_mhz();
        scrape.counter("nomad.client.host.cpu.total_ticks_count", &labels, ticks);
    }
    for (name, disk) in by_name(&stats["DiskStats"], "Device") {
        gauges(DISK, disk, &scrape.labels(node.iter().copied().chain([("disk", name)])), scrape);
    }
}

/// Adds the gauges for which the response has a value.
pub(super) fn gauges(table: Table, answer: &Value, labels: &Labels, scrape: &mut Scrape) {
    for (name, pointer) in table {
        if let Some(value) = answer.pointer(pointer).and_then(Value::as_f64) {
            scrape.gauge(name, labels, value);
        }
    }
}

/// Each name once: a device may be mounted in several places, and Prometheus refuses a series that comes twice.
fn by_name<'a>(list: &'a Value, key: &str) -> BTreeMap<&'a str, &'a Value> {
    list.as_array().into_iter().flatten().filter_map(|item| Some((item[key].as_str()?, item))).inserted()
}
