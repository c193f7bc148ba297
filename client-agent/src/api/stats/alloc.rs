//! An allocation's resource usage, for `GET /v1/client/allocation/:id/stats`.

use std::collections::BTreeMap;
use std::sync::Arc;

use drivers::ResourceUsage;
use model::{AllocId, TaskRunState};
use nix::unistd::{SysconfVar, sysconf};
use parking_lot::Mutex;
use serde_json::{Map, Value, json};
use sorting::Inserted;
use supervisor::cgroups::Cgroups;
use supervisor::files;
use workdir::AllocDir;

use super::history::Reading;
use super::processes::{self, Usage};
use crate::alloc::registry::Listing;
use crate::api::http::responder::Responder;
use crate::clock::now_ns;
use crate::task::config::task_of;

/// The sample cache is cleared when it exceeds this size.
const TASKS_MAX: usize = 10_000;

/// The shortest time over which CPU use is measured, if the task has been sampled for that long. Otherwise a caller
/// that comes just after another, as the autoscaler may, would see a busy task as idle.
const WINDOW_MIN_NS: i64 = 500_000_000;

/// The recent samples of each task.
#[derive(Default)]
pub(crate) struct Samples(Mutex<BTreeMap<(AllocId, String), Recent>>);

#[derive(Debug, Clone, Copy, Default)]
struct Recent {
    last: Sample,
    /// The first sample of the present window.
    opened: Sample,
    /// The first sample of the window before it.
    before: Option<Sample>,
    /// The most memory in any sample since the task's start.
    highest_bytes: u64,
}

#[derive(Debug, Clone, Copy, Default)]
struct Sample {
    at_ns: i64,
    spent: CpuTime,
}

/// CPU time since a task started, µs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct CpuTime {
    user_us: u64,
    system_us: u64,
}

impl CpuTime {
    fn seconds(self) -> f64 {
        (self.user_us + self.system_us) as f64 / 1e6
    }
}

/// The processes and cgroups of a running task.
struct Members {
    processes: Vec<Usage>,
    groups: Cgroups,
}

struct DriverUsage {
    consumption: ResourceUsage,
    started_at_ns: i64,
}

struct TaskUsage {
    used: Used,
    /// Usage per process, if known.
    pids: Map<String, Value>,
    spent: CpuTime,
    /// The baseline to use if there is no previous sample.
    since: Option<Sample>,
}

impl DriverUsage {
    fn figures(&self) -> TaskUsage {
        let ResourceUsage {
            user_us,
            system_us,
            rss,
            cache,
            swap,
            usage,
            max_usage,
            throttled_periods,
            throttled_ns,
            only_totals,
        } = self.consumption;
        TaskUsage {
            used: Used {
                rss,
                cache,
                swap,
                usage,
                max_usage,
                throttled_periods,
                throttled_ns,
                only_totals,
                ..Used::default()
            },
            pids: Map::new(),
            spent: CpuTime { user_us, system_us },
            since: Some(Sample { at_ns: self.started_at_ns, spent: CpuTime::default() }),
        }
    }
}

/// Usage of one process or the sum of several.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
struct Used {
    rss: u64,
    cache: u64,
    swap: u64,
    /// Memory charged to the cgroup, or the processes' memory without one.
    usage: u64,
    max_usage: u64,
    /// `rss`, `cache` and `swap` are not known.
    only_totals: bool,
    /// Only containers can have a hard limit of CPU.
    throttled_periods: u64,
    throttled_ns: u64,
    user_percent: f64,
    system_percent: f64,
    total_ticks: f64,
}

impl Used {
    fn add(&mut self, other: &Used) {
        self.rss += other.rss;
        self.cache += other.cache;
        self.swap += other.swap;
        self.usage += other.usage;
        self.max_usage += other.max_usage;
        self.only_totals |= other.only_totals;
        self.throttled_periods += other.throttled_periods;
        self.throttled_ns += other.throttled_ns;
        self.user_percent += other.user_percent;
        self.system_percent += other.system_percent;
        self.total_ticks += other.total_ticks;
    }

    /// Computes CPU percentages since an earlier sample. Without one, the values stay unchanged.
    fn count_time(&mut self, now: Sample, since: Option<Sample>, mhz: f64) {
        if let Some(since) = since {
            let elapsed_us = (now.at_ns.saturating_sub(since.at_ns) as f64 / 1e3).max(1e4);
            let share = |now: u64, before: u64| now.saturating_sub(before) as f64 / elapsed_us * 100.0;
            self.user_percent = share(now.spent.user_us, since.spent.user_us);
            self.system_percent = share(now.spent.system_us, since.spent.system_us);
        }
        self.total_ticks = (self.user_percent + self.system_percent) / 100.0 * mhz;
    }

    fn json(&self, measured: bool) -> Value {
        let list = |names: &[&str]| if measured { json!(names) } else { Value::Null };
        let memory: &[&str] = if self.only_totals {
            &["Usage", "Max Usage"]
        } else {
            &["RSS", "Cache", "Swap", "Usage", "Max Usage"]
        };
        json!({
            "MemoryStats": {
                "RSS": self.rss, "Cache": self.cache, "Swap": self.swap, "Usage": self.usage, "MappedFile": 0,
                "MaxUsage": self.max_usage, "KernelUsage": 0, "KernelMaxUsage": 0, "Measured": list(memory),
            },
            "CpuStats": {
                "SystemMode": self.system_percent, "UserMode": self.user_percent,
                "TotalTicks": self.total_ticks, "ThrottledPeriods": self.throttled_periods,
                "ThrottledTime": self.throttled_ns,
                "Percent": self.user_percent + self.system_percent,
                "Measured": list(&["System Mode", "User Mode", "Percent", "Total Ticks"]),
            },
            "DeviceStats": [],
        })
    }
}

/// Usage of all tasks, or only of `task` if it is given.
pub(crate) async fn usage(
    responder: &Arc<Responder>,
    id: AllocId,
    listing: &Arc<Listing>,
    task: &str,
) -> Value {
    let wanted = |name: &&String| task.is_empty() || name.as_str() == task;
    let tasks: Vec<String> = listing.tasks.iter().filter(wanted).cloned().collect();
    let driver_usage = driver_usage(responder, id, listing, &tasks).await;
    let (responder, listing) = (Arc::clone(responder), Arc::clone(listing));
    let read = move || read(&responder, id, &listing, &tasks, &driver_usage);
    runtime::task::spawn_blocking(read).await.unwrap_or_default()
}

/// Readings of the running tasks for the history. They leave alone the samples that requests compare with.
pub(super) async fn readings(
    responder: &Responder,
    id: AllocId,
    listing: Arc<Listing>,
) -> Vec<(String, Reading)> {
    let driver_usage = driver_usage(responder, id, &listing, &listing.tasks).await;
    let read = move || {
        let readings = listing.tasks.iter().filter_map(|name| {
            let TaskUsage { used, spent, .. } = measure(&listing, name, &driver_usage)?;
            Some((
                name.clone(),
                Reading::now(spent.seconds(), if used.rss > 0 { used.rss } else { used.usage }),
            ))
        });
        readings.collect()
    };
    runtime::task::spawn_blocking(read).await.unwrap_or_default()
}

/// Collects usage from the drivers that report it themselves.
async fn driver_usage(
    responder: &Responder,
    id: AllocId,
    listing: &Listing,
    tasks: &[String],
) -> BTreeMap<String, DriverUsage> {
    let (alloc, update) = (listing.alloc.borrow().clone(), listing.update.borrow().clone());
    let asked = tasks.iter().map(async |name| {
        let state = update.task_states.get(name).filter(|state| state.state == TaskRunState::Running)?;
        let driver = responder.drivers.get(&task_of(&alloc, name).driver)?;
        let consumption = driver.consumption(id, name).await?;
        Some((name.clone(), DriverUsage { consumption, started_at_ns: state.started_at_ns }))
    });
    futures::future::join_all(asked).await.into_iter().flatten().inserted()
}

fn read(
    responder: &Responder,
    id: AllocId,
    listing: &Listing,
    wanted: &[String],
    driver_usage: &BTreeMap<String, DriverUsage>,
) -> Value {
    let mhz = responder.node.cpu_mhz();
    let mut tasks = Map::new();
    let (mut sum, mut latest) = (Used::default(), 0);
    for name in wanted {
        let now = now_ns();
        let Some(TaskUsage { mut used, pids, spent, since }) = measure(listing, name, driver_usage) else {
            continue;
        };
        let sample = Sample { at_ns: now, spent };
        let before = responder.samples.take(id, name, sample).or(since);
        used.count_time(sample, before, mhz);
        if used.max_usage == 0 {
            used.max_usage = responder.samples.highest_bytes(id, name, used.usage);
        }
        sum.add(&used);
        latest = now;
        tasks.insert(name.clone(), json!({"ResourceUsage": used.json(true), "Timestamp": now, "Pids": pids}));
    }
    json!({"ResourceUsage": sum.json(!tasks.is_empty()), "Tasks": tasks, "Timestamp": latest})
}

fn measure(listing: &Listing, task: &str, driver_usage: &BTreeMap<String, DriverUsage>) -> Option<TaskUsage> {
    driver_usage.get(task).map(DriverUsage::figures).or_else(|| Some(figures(members(&listing.root, task)?)))
}

/// A running task: its supervisor's descendants, and its control groups.
fn members(root: &AllocDir, task: &str) -> Option<Members> {
    let control = root.task(task).control;
    let start = files::read_start(&control).ok().flatten().filter(|start| start.supervisor.runs())?;
    Some(Members { processes: processes::descendants(start.supervisor.pid), groups: start.groups })
}

impl Samples {
    /// A task's CPU time at its last sample.
    pub(crate) fn busy_seconds(&self, id: AllocId, task: &str) -> f64 {
        let samples = self.0.lock();
        samples.get(&(id, task.to_owned())).copied().unwrap_or_default().last.spent.seconds()
    }

    /// Stands in for the kernel's peak, which cgroups v2 have only from Linux 5.19 on.
    fn highest_bytes(&self, id: AllocId, task: &str, now_bytes: u64) -> u64 {
        self.0.lock().get_mut(&(id, task.to_owned())).map_or(now_bytes, |recent| {
            recent.highest_bytes = recent.highest_bytes.max(now_bytes);
            recent.highest_bytes
        })
    }

    /// Stores a sample and returns the one to compare it with.
    fn take(&self, id: AllocId, task: &str, now: Sample) -> Option<Sample> {
        let mut samples = self.0.lock();
        if samples.len() >= TASKS_MAX {
            samples.clear();
        }
        let recent = samples.entry((id, task.to_owned())).or_insert(Recent {
            last: now,
            opened: now,
            ..Recent::default()
        });
        if now.at_ns.abs_diff(recent.opened.at_ns) >= WINDOW_MIN_NS.unsigned_abs() {
            recent.before = Some(std::mem::replace(&mut recent.opened, now));
        }
        // Less CPU time than before means that the task has restarted.
        if now.spent.seconds() < recent.last.spent.seconds() {
            recent.highest_bytes = 0;
        }
        recent.last = now;
        recent.before
    }
}

fn unit(var: SysconfVar, usual: f64) -> f64 {
    sysconf(var).ok().flatten().map_or(usual, |value| value as f64)
}

/// The cgroup's CPU time, which includes exited processes; otherwise the sum over live processes.
fn spent(members: &Members) -> CpuTime {
    let us = |key: &str| members.groups.number("cpu.stat", key);
    if let (Some(user_us), Some(system_us)) = (us("user_usec "), us("system_usec ")) {
        return CpuTime { user_us, system_us };
    }
    let per_second = unit(SysconfVar::CLK_TCK, 100.0);
    let sum = |ticks: fn(&Usage) -> u64| {
        let all: u64 = members.processes.iter().map(ticks).sum();
        (all as f64 / per_second * 1e6) as u64
    };
    CpuTime { user_us: sum(|process| process.user_ticks), system_us: sum(|process| process.system_ticks) }
}

/// Uses the cgroup's memory instead of the sum over processes, which counts shared pages twice.
fn charge(all: &mut Used, groups: &Cgroups) {
    let whole =
        |files: [&str; 2]| files.iter().find_map(|file| groups.read(file)?.trim().parse::<u64>().ok());
    let part = |keys: [&str; 2]| keys.iter().find_map(|key| groups.number("memory.stat", key));
    let Some(usage) = whole(["memory.current", "memory.usage_in_bytes"]) else { return };
    all.usage = usage;
    all.rss = part(["anon ", "rss "]).unwrap_or(all.rss);
    all.cache = part(["file ", "cache "]).unwrap_or(0);
    all.max_usage = whole(["memory.peak", "memory.max_usage_in_bytes"]).unwrap_or(0);
    all.swap = whole(["memory.swap.current", ""]).or_else(|| part(["swap ", "swap "])).unwrap_or(0);
}

/// Total and per-process usage since the task started.
fn figures(members: Members) -> TaskUsage {
    let per_second = unit(SysconfVar::CLK_TCK, 100.0);
    let page = unit(SysconfVar::PAGE_SIZE, 4096.0) as u64;
    let mut pids = Map::new();
    let mut all = Used::default();
    let percent = |ticks: u64, seconds: f64| ticks as f64 / per_second / seconds.max(0.01) * 100.0;
    for process in &members.processes {
        let lifetime = processes::age_seconds(process, per_second);
        let rss = process.rss_pages.saturating_mul(page);
        let used = Used {
            rss,
            usage: rss,
            user_percent: percent(process.user_ticks, lifetime),
            system_percent: percent(process.system_ticks, lifetime),
            ..Used::default()
        };
        all.add(&used);
        pids.insert(process.pid.to_string(), used.json(true));
    }
    charge(&mut all, &members.groups);
    TaskUsage { used: all, pids, spent: spent(&members), since: None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_highest_sample_counts_until_the_task_restarts() {
        let (samples, id) = (Samples::default(), AllocId::default());
        let peaks = [(1, 50), (2, 20), (1, 10)].map(|(user_us, bytes)| {
            samples.take(id, "t", Sample { at_ns: 0, spent: CpuTime { user_us, system_us: 0 } });
            samples.highest_bytes(id, "t", bytes)
        });
        assert_eq!(peaks, [50, 50, 10]);
    }
}
