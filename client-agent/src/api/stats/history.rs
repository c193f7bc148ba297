//! The last hour of the CPU and memory that the host and each task used. It is kept in memory only.

use std::collections::{BTreeMap, VecDeque};
use std::time::Instant;

use model::AllocId;
use parking_lot::Mutex;
use serde_json::{Value, json};

const KEPT_NS: i64 = 3_600_000_000_000;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Subject {
    Host,
    Task(AllocId, String),
}

/// One measurement. A sample needs two, because the processor's time is a counter.
#[derive(Clone, Copy)]
pub(super) struct Reading {
    at: Instant,
    busy_seconds: f64,
    memory_bytes: u64,
}

#[derive(Default)]
pub(crate) struct History(Mutex<BTreeMap<Subject, Series>>);

#[derive(Default)]
struct Series {
    last: Option<Reading>,
    samples: VecDeque<Sample>,
}

struct Sample {
    time_ns: i64,
    mhz: f64,
    memory_bytes: u64,
}

impl Reading {
    pub(super) fn now(busy_seconds: f64, memory_bytes: u64) -> Reading {
        Reading { at: Instant::now(), busy_seconds, memory_bytes }
    }
}

impl History {
    /// Adds one round of readings. A known subject without one has used nothing, and is forgotten after an hour.
    pub(super) fn record(&self, time_ns: i64, mut readings: BTreeMap<Subject, Reading>, core_mhz: f64) {
        let mut all = self.0.lock();
        all.retain(|subject, series| {
            series.add(time_ns, readings.remove(subject), core_mhz);
            series.last.is_some() || series.samples.iter().any(|sample| sample.memory_bytes > 0)
        });
        for (subject, first) in readings {
            all.entry(subject).or_default().last = Some(first);
        }
    }

    /// Forgets the tasks of the other allocations, so that many short jobs do not pile up.
    pub(super) fn keep_allocs(&self, is_kept: impl Fn(AllocId) -> bool) {
        let mut all = self.0.lock();
        all.retain(|subject, _| !matches!(subject, Subject::Task(id, _) if !is_kept(*id)));
    }

    /// The samples of these subjects, added up, as the API's `History`. The oldest is first.
    pub(crate) fn sum(&self, subjects: impl IntoIterator<Item = Subject>) -> Value {
        let all = self.0.lock();
        let mut sums = BTreeMap::<i64, (f64, u64)>::new();
        for sample in
            subjects.into_iter().filter_map(|subject| all.get(&subject)).flat_map(|one| &one.samples)
        {
            let (mhz, bytes) = sums.entry(sample.time_ns).or_default();
            (*mhz, *bytes) = (*mhz + sample.mhz, *bytes + sample.memory_bytes);
        }
        let encode =
            |(time_ns, (mhz, bytes))| json!({ "Timestamp": time_ns, "TotalTicks": mhz, "Memory": bytes });
        sums.into_iter().map(encode).collect()
    }
}

impl Series {
    fn add(&mut self, time_ns: i64, reading: Option<Reading>, core_mhz: f64) {
        // Samples lie in the future after the clock was set back.
        self.samples.retain(|sample| (1..KEPT_NS).contains(&(time_ns - sample.time_ns)));
        let cores = reading.zip(self.last).map_or(0.0, |(now, last)| {
            // The counter starts again with the task.
            (now.busy_seconds - last.busy_seconds).max(0.0) / (now.at - last.at).as_secs_f64().max(0.01)
        });
        let memory_bytes = reading.map_or(0, |reading| reading.memory_bytes);
        self.samples.push_back(Sample { time_ns, mhz: (cores * core_mhz).round(), memory_bytes });
        self.last = reading;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_hour_is_kept_through_restarts_and_jumps_of_the_clock() {
        let (history, began) = (History::default(), Instant::now());
        let record = |minute: u64, busy_seconds: Option<f64>| {
            let at = began + std::time::Duration::from_secs(60 * minute);
            let reading = busy_seconds
                .map(|busy_seconds| (Subject::Host, Reading { at, busy_seconds, memory_bytes: 7 }));
            history.record(minute as i64 * 60_000_000_000, reading.into_iter().collect(), 1_000.0);
            let samples = history.sum([Subject::Host]);
            samples
                .as_array()
                .unwrap()
                .iter()
                .map(|one| one["TotalTicks"].as_f64().unwrap() as i64)
                .collect::<Vec<_>>()
        };
        assert_eq!(record(0, Some(5.0)), [0; 0]);
        assert_eq!(record(1, Some(35.0)), [500]);
        assert_eq!(record(2, Some(1.0)), [500, 0], "the task restarted");
        assert_eq!(record(3, Some(121.0)), [500, 0, 2_000]);
        assert_eq!(record(61, None), [0, 2_000, 0]);
        assert_eq!(record(3, None), [0, 0], "the clock was set back");
        record(70, None);
        assert!(history.0.lock().is_empty());
    }
}
