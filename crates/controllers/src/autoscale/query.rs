//! What a check asks of its source, and the arithmetic of the source `nomad-apm`.

use model::JobKey;

use super::block::{Block, PolicyError};

const WINDOW_NS: i64 = 60_000_000_000;

#[derive(Debug, Clone, PartialEq)]
pub enum Query {
    /// The source `nomad-apm`.
    Usage(UsageQuery),
    Prometheus {
        expression: String,
        /// `None` asks for one instant.
        window_ns: Option<i64>,
        /// How long ago the window ends.
        offset_ns: i64,
    },
}

/// One figure about the running allocations of a group.
#[derive(Debug, Clone, PartialEq)]
pub struct UsageQuery {
    operation: Operation,
    metric: Metric,
    /// The job and the group to measure, if the query names them.
    pub of: Option<(JobKey, String)>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Operation {
    Average,
    Sum,
    Min,
    Max,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Metric {
    Cpu,
    CpuAllocated,
    Memory,
    MemoryAllocated,
}

/// What one allocation uses, and what its tasks have reserved.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Usage {
    /// In percent of one core.
    pub cpu_percent: f64,
    pub cpu_mhz: f64,
    pub memory_bytes: u64,
    pub reserved_mhz: i64,
    pub reserved_mib: i64,
}

impl Query {
    pub(super) fn read(check: &Block) -> Result<Query, PolicyError> {
        let text = check.text("query").ok_or(PolicyError::Missing("query"))?;
        match check.text("source").as_deref() {
            None | Some("nomad-apm") => {
                UsageQuery::parse(&text).map(Query::Usage).ok_or(PolicyError::Invalid {
                    key: "query",
                    expected: "avg, sum, min or max, then _cpu, _cpu-allocated, _memory or _memory-allocated",
                })
            }
            Some("prometheus") => Ok(Query::Prometheus {
                expression: text,
                window_ns: match check.text("query_window").as_deref() {
                    Some("instant") => None,
                    _ => Some(check.duration_ns("query_window")?.filter(|ns| *ns > 0).unwrap_or(WINDOW_NS)),
                },
                offset_ns: check.duration_ns("query_window_offset")?.unwrap_or(0),
            }),
            Some(name) => Err(PolicyError::Unknown { kind: "source", name: name.to_owned() }),
        }
    }
}

impl UsageQuery {
    /// Parses `OP_METRIC` or `taskgroup_OP_METRIC/GROUP/JOB@NAMESPACE`.
    fn parse(text: &str) -> Option<UsageQuery> {
        let (figure, of) = match text.strip_prefix("taskgroup_") {
            None => (text, None),
            Some(long) => {
                let (figure, names) = long.split_once('/')?;
                let (group, job) = names.split_once('/')?;
                let (job, namespace) = job.rsplit_once('@')?;
                (figure, Some((JobKey::new(namespace, job), group.to_owned())))
            }
        };
        let (operation, metric) = figure.split_once('_')?;
        let operation = match operation {
            "avg" => Operation::Average,
            "sum" => Operation::Sum,
            "min" => Operation::Min,
            "max" => Operation::Max,
            _ => return None,
        };
        let metric = match metric {
            "cpu" => Metric::Cpu,
            "cpu-allocated" => Metric::CpuAllocated,
            "memory" => Metric::Memory,
            "memory-allocated" => Metric::MemoryAllocated,
            _ => return None,
        };
        Some(UsageQuery { operation, metric, of })
    }

    /// The figure; `None` without an allocation.
    pub fn value(&self, allocs: &[Usage]) -> Option<f64> {
        let values = allocs.iter().map(|usage| match self.metric {
            Metric::Cpu => usage.cpu_percent,
            Metric::CpuAllocated => 100.0 * usage.cpu_mhz / usage.reserved_mhz as f64,
            Metric::Memory => usage.memory_bytes as f64,
            Metric::MemoryAllocated => 100.0 * (usage.memory_bytes >> 20) as f64 / usage.reserved_mib as f64,
        });
        match self.operation {
            Operation::Average => values.reduce(|sum, one| sum + one).map(|sum| sum / allocs.len() as f64),
            Operation::Sum => values.reduce(|sum, one| sum + one),
            Operation::Min => values.reduce(f64::min),
            Operation::Max => values.reduce(f64::max),
        }
    }
}
