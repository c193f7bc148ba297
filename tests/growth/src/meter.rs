//! Counts the work of each stage.

use std::collections::BTreeMap;
use std::process::Command;

use anyhow::{Context, ensure};
use nix::time::ClockId;
use stats_alloc::{Region, StatsAlloc};

#[global_allocator]
static ALLOCATOR: StatsAlloc<std::alloc::System> = StatsAlloc::system();

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Cost {
    pub(crate) allocations: u64,
    pub(crate) bytes: u64,
    /// Of the processor. It fails no case, and only chooses those whose instructions are counted.
    pub(crate) time_ns: u64,
}

/// The work for one input.
#[derive(Default)]
pub(crate) struct Meter {
    /// Begins the names of the next stages.
    pub(crate) phase: &'static str,
    pub(crate) stages: BTreeMap<String, Cost>,
    /// How many reports of allocations the node has made.
    pub(crate) reported: usize,
    /// Only this stage runs inside [`counted`].
    pub(crate) watched: Option<String>,
}

impl Meter {
    /// Adds the cost of `work` to a stage.
    pub(crate) fn stage<T>(&mut self, name: &str, work: impl FnOnce() -> T) -> T {
        let name = format!("{}{name}", self.phase);
        let (mut work, mut result) = (Some(work), None);
        let mut once = || result = work.take().map(|work| work());
        let (region, began_ns) = (Region::new(&ALLOCATOR), time_ns());
        if self.watched.as_ref() == Some(&name) {
            counted(&mut once)
        } else {
            once()
        }
        let (change, ended_ns, cost) = (region.change(), time_ns(), self.stages.entry(name).or_default());
        cost.allocations += (change.allocations + change.reallocations) as u64;
        cost.bytes += change.bytes_allocated as u64;
        cost.time_ns += ended_ns - began_ns;
        result.expect("the work has run")
    }
}

/// Callgrind knows this function by its name.
#[inline(never)]
fn counted(work: &mut dyn FnMut()) {
    work();
    std::hint::black_box(());
}

fn time_ns() -> u64 {
    let time = ClockId::CLOCK_THREAD_CPUTIME_ID.now().expect("Linux has this clock");
    u64::try_from(std::time::Duration::from(time).as_nanos()).unwrap_or(u64::MAX)
}

/// The instructions of one stage, from a run of this program under callgrind. `None` without valgrind.
pub(crate) fn instructions(subject: &str, input: &str, stage: &str) -> anyhow::Result<Option<u64>> {
    if !require::require("valgrind", Command::new("valgrind").arg("--version").output().is_ok()) {
        return Ok(None);
    }
    let dir = tempfile::tempdir()?;
    std::fs::write(dir.path().join("input"), input)?;
    let output = Command::new("valgrind")
        .args(["--tool=callgrind", "--callgrind-out-file=counts", "--toggle-collect=growth::meter::counted*"])
        .arg(std::env::current_exe()?)
        .args(["--play", subject, "input", stage])
        // Without this, glibc merges the small blocks that earlier stages have freed in whatever stage comes next.
        .env("GLIBC_TUNABLES", "glibc.malloc.mxfast=0")
        .current_dir(&dir)
        .output()?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let counts = std::fs::read_to_string(dir.path().join("counts"))?;
    let total = counts.lines().find_map(|line| line.strip_prefix("totals: ")?.parse().ok());
    total
        .filter(|total| *total > 0)
        .map(Some)
        .context("callgrind has counted nothing; is this program stripped?")
}
