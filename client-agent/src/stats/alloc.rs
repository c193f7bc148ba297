//! What the processes of an allocation use, as `GET /v1/client/allocation/:id/stats` shows it.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, PoisonError};

use model::{AllocId, TaskRunState};
use nix::unistd::{SysconfVar, sysconf};
use serde_json::{Map, Value, json};

use super::processes::{self, Usage};
use crate::alloc::dir::TaskDirs;
use crate::clock::now_ns;
use crate::directory::Listing;
use crate::driver::Consumption;
use crate::http::responder::Responder;
use crate::supervisor::files;
use crate::supervisor::groups::Groups;
use crate::task::config::task_of;

/// Tasks whose last figures are remembered; beyond that all are forgotten.
const TASKS_MAX: usize = 10_000;

/// When a task was last looked at and what it had used by then.
#[derive(Default)]
pub(crate) struct Samples(Mutex<BTreeMap<(AllocId, String), Sample>>);

#[derive(Debug, Clone, Copy, Default)]
struct Sample {
    at_ns: i64,
    spent: Spent,
}

/// Time on processors since a task's start, µs.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Spent {
    user_us: u64,
    system_us: u64,
}

/// What a running task consists of.
struct Members {
    processes: Vec<Usage>,
    groups: Groups,
}

/// A task as its driver tells of it.
struct Told {
    consumption: Consumption,
    started_at_ns: i64,
}

/// What is known of a task at one time.
struct Figures {
    used: Used,
    /// Of each process, where they are known.
    pids: Map<String, Value>,
    spent: Spent,
    /// What to compare with when it was never looked at.
    since: Option<Sample>,
}

impl Told {
    fn figures(&self) -> Figures {
        let Consumption {
            user_us,
            system_us,
            rss,
            cache,
            swap,
            usage,
            max_usage,
            throttled_periods,
            throttled_ns,
        } = self.consumption;
        Figures {
            used: Used {
                rss,
                cache,
                swap,
                usage,
                max_usage,
                throttled_periods,
                throttled_ns,
                ..Used::default()
            },
            pids: Map::new(),
            spent: Spent { user_us, system_us },
            since: Some(Sample { at_ns: self.started_at_ns, spent: Spent::default() }),
        }
    }
}

/// What something uses: of one process or of several.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
struct Used {
    rss: u64,
    cache: u64,
    swap: u64,
    /// All that its control group is charged with; its processes' memory where there is no group.
    usage: u64,
    max_usage: u64,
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
        self.throttled_periods += other.throttled_periods;
        self.throttled_ns += other.throttled_ns;
        self.user_percent += other.user_percent;
        self.system_percent += other.system_percent;
        self.total_ticks += other.total_ticks;
    }

    /// Shares of time on processors since an earlier look; those of before stay without one.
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
        json!({
            "MemoryStats": {
                "RSS": self.rss, "Cache": self.cache, "Swap": self.swap, "Usage": self.usage, "MappedFile": 0,
                "MaxUsage": self.max_usage, "KernelUsage": 0, "KernelMaxUsage": 0, "Measured": list(&["RSS", "Cache", "Swap", "Usage", "Max Usage"]),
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

/// Figures of an allocation, of all of its tasks unless `task` names one.
pub(crate) async fn usage(
    responder: &Arc<Responder>,
    id: AllocId,
    listing: &Arc<Listing>,
    task: &str,
) -> Value {
    let wanted = |name: &&String| task.is_empty() || name.as_str() == task;
    let tasks: Vec<String> = listing.tasks.iter().filter(wanted).cloned().collect();
    let told = told(responder, id, listing, &tasks).await;
    let (responder, listing) = (Arc::clone(responder), Arc::clone(listing));
    let read = move || read(&responder, id, &listing, &tasks, &told);
    tokio::task::spawn_blocking(read).await.unwrap_or_default()
}

/// What drivers say themselves of the tasks that run.
async fn told(
    responder: &Responder,
    id: AllocId,
    listing: &Listing,
    tasks: &[String],
) -> BTreeMap<String, Told> {
    let (alloc, update) = (listing.alloc.borrow().clone(), listing.update.borrow().clone());
    let asked = tasks.iter().map(async |name| {
        let state = update.task_states.get(name).filter(|state| state.state == TaskRunState::Running)?;
        let driver = responder.drivers.get(&task_of(&alloc, name).driver)?;
        let consumption = driver.consumption(id, name).await?;
        Some((name.clone(), Told { consumption, started_at_ns: state.started_at_ns }))
    });
    futures::future::join_all(asked).await.into_iter().flatten().collect()
}

fn read(
    responder: &Responder,
    id: AllocId,
    listing: &Listing,
    wanted: &[String],
    told: &BTreeMap<String, Told>,
) -> Value {
    let mhz = responder.host.cpu_mhz();
    let mut tasks = Map::new();
    let (mut sum, mut latest) = (Used::default(), 0);
    for name in wanted {
        let now = now_ns();
        let found = told.get(name).map(Told::figures);
        let found = found.or_else(|| Some(figures(members(&listing.root, name)?)));
        let Some(Figures { mut used, pids, spent, since }) = found else { continue };
        let sample = Sample { at_ns: now, spent };
        let before = responder.samples.take(id, name, sample).or(since);
        used.count_time(sample, before, mhz);
        sum.add(&used);
        latest = now;
        tasks.insert(name.clone(), json!({"ResourceUsage": used.json(true), "Timestamp": now, "Pids": pids}));
    }
    json!({"ResourceUsage": sum.json(!tasks.is_empty()), "Tasks": tasks, "Timestamp": latest})
}

/// A running task: its supervisor's descendants, and its control groups.
fn members(root: &Path, task: &str) -> Option<Members> {
    let control = TaskDirs::beneath(root, task).control;
    let start = files::read_start(&control).ok().flatten().filter(|start| start.supervisor.runs())?;
    Some(Members { processes: processes::descendants(start.supervisor.pid), groups: start.groups })
}

impl Samples {
    /// A task's time on processors when it was last looked at, s.
    pub(crate) fn busy_seconds(&self, id: AllocId, task: &str) -> f64 {
        let samples = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let Sample { spent, .. } = samples.get(&(id, task.to_owned())).copied().unwrap_or_default();
        (spent.user_us + spent.system_us) as f64 / 1e6
    }

    /// Notes what is used now and says what was used when it was last noted.
    fn take(&self, id: AllocId, task: &str, now: Sample) -> Option<Sample> {
        let mut samples = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if samples.len() >= TASKS_MAX {
            samples.clear();
        }
        samples.insert((id, task.to_owned()), now)
    }
}

fn unit(var: SysconfVar, usual: f64) -> f64 {
    sysconf(var).ok().flatten().map_or(usual, |value| value as f64)
}

/// What the kernel has counted for the group, processes that are gone included; otherwise what those present tell.
fn spent(members: &Members) -> Spent {
    let us = |key: &str| members.groups.number("cpu.stat", key);
    if let (Some(user_us), Some(system_us)) = (us("user_usec "), us("system_usec ")) {
        return Spent { user_us, system_us };
    }
    let per_second = unit(SysconfVar::CLK_TCK, 100.0);
    let sum = |ticks: fn(&Usage) -> u64| {
        let all: u64 = members.processes.iter().map(ticks).sum();
        (all as f64 / per_second * 1e6) as u64
    };
    Spent { user_us: sum(|process| process.user_ticks), system_us: sum(|process| process.system_ticks) }
}

/// Replaces the memory of processes, which share some of it, by what their group is charged with.
fn charge(all: &mut Used, groups: &Groups) {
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

/// What a task uses as a whole, and each of its processes by itself, since they started.
fn figures(members: Members) -> Figures {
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
    Figures { used: all, pids, spent: spent(&members), since: None }
}
