//! Types of `/v1/metrics`.

use std::collections::BTreeMap;

use crate::shape::shape;

shape! {
    /// The metrics of one agent.
    Metrics {
        /// The counters.
        "Counters" counters: Vec<Counter>,
        /// The gauges.
        "Gauges" gauges: Vec<Gauge>,
        /// Always empty.
        "Points" points: Vec<Gauge>,
        /// Always empty.
        "PrecisionGauges" precision_gauges: Vec<Gauge>,
        /// The repeated measurements, such as durations.
        "Samples" samples: Vec<Sample>,
        /// When they were read.
        "Timestamp" timestamp: String,
    }
    /// A metric that has one current value.
    Gauge {
        /// The labels that tell it from others of its name.
        "Labels" labels: BTreeMap<String, String>,
        /// The name of the metric.
        "Name" name: String,
        /// The current value.
        "Value" value: f64,
    }
    /// A metric that counts, in the form of a repeated measurement.
    Counter like Sample {
        "Count" count: u64,
        "Labels" labels: BTreeMap<String, String>,
        "Max" max: f64,
        "Mean" mean: f64,
        "Min" min: f64,
        "Name" name: String,
        "Rate" rate: f64,
        "Stddev" stddev: f64,
        "Sum" sum: f64,
    }
    /// Aggregates of a repeated measurement.
    Sample like Gauge {
        /// The number of values.
        "Count" count: u64,
        "Labels" labels: BTreeMap<String, String>,
        /// The largest value.
        "Max" max: f64,
        /// The mean value.
        "Mean" mean: f64,
        /// The smallest value.
        "Min" min: f64,
        "Name" name: String,
        /// The median.
        "P50" p50: f64,
        /// The 99th percentile.
        "P99" p99: f64,
        /// The sum for each second.
        "Rate" rate: f64,
        /// The standard deviation.
        "Stddev" stddev: f64,
        /// The sum of the values.
        "Sum" sum: f64,
    }
}
