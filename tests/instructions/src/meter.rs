//! Runs this program under callgrind, and tells callgrind from inside what to count.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, ensure};

/// The argument of the run under callgrind.
pub(crate) const PLAY: &str = "--play";
const WITHOUT_STRING_INSTRUCTIONS: &str =
    "glibc.cpu.x86_rep_stosb_threshold=0x7fffffff:glibc.cpu.x86_rep_movsb_threshold=0x7fffffff";

/// Each subject, with the instructions for one of its units. Its profile is left in `dir`, under its name.
pub(crate) fn count(dir: &Path) -> anyhow::Result<Vec<(String, u64)>> {
    ensure!(memory::counts().is_none(), "the record is of the optimized build; build with --release");
    fs::create_dir_all(dir)?;
    let output = Command::new("valgrind")
        .args(["--quiet", "--tool=callgrind", "--callgrind-out-file=counts", "--instr-atstart=no"])
        .arg("--toggle-collect=instructions::meter::run_counted*")
        .arg(std::env::current_exe()?)
        .arg(PLAY)
        // Callgrind would count one instruction for each byte that `rep stosb` or `rep movsb` writes.
        .env("GLIBC_TUNABLES", WITHOUT_STRING_INSTRUCTIONS)
        .current_dir(dir)
        .stderr(Stdio::inherit())
        .output()
        .context("cannot run valgrind")?;
    ensure!(output.status.success(), "the run under callgrind has failed");
    let read = |(number, line): (usize, &str)| {
        let (subject, units) = line.split_once(' ').context("a subject has no units")?;
        fs::rename(dir.join(format!("counts.{number}")), dir.join(subject))?;
        let profile = fs::read_to_string(dir.join(subject))?;
        let total = profile.lines().find_map(|line| line.strip_prefix("totals: ")?.parse::<u64>().ok());
        let total =
            total.filter(|total| *total > 0).context("nothing was counted; is this program stripped?")?;
        Ok((subject.to_owned(), total / units.parse::<u64>()?))
    };
    (1..).zip(String::from_utf8(output.stdout)?.lines()).map(read).collect()
}

/// Measures what `play` does inside [`counted`]. It returns how many units that was, such as allocations.
pub(crate) fn measure(subject: &str, play: impl FnOnce() -> anyhow::Result<usize>) -> anyhow::Result<()> {
    // Between the subjects, the program runs several times faster without it.
    tell_callgrind("instrumentation on")?;
    let units = play()?;
    ensure!(units > 0, "{subject} has done nothing");
    println!("{subject} {units}");
    tell_callgrind("dump")?;
    tell_callgrind("instrumentation off")
}

/// Counts `work` as the leader's. Calls must not be nested.
pub(crate) fn counted<T>(work: impl FnOnce() -> T) -> T {
    let mut work = Some(work);
    let mut result = None;
    run_counted(&mut || result = work.take().map(|work| work()));
    result.expect("the work has run")
}

/// Callgrind knows this function by its name.
#[inline(never)]
fn run_counted(work: &mut dyn FnMut()) {
    work();
    std::hint::black_box(());
}

/// The direct way, a client request, would need `unsafe`.
fn tell_callgrind(order: &str) -> anyhow::Result<()> {
    let mut vgdb = Command::new("vgdb")
        .args([&format!("--pid={}", std::process::id()), "--max-invoke-ms=0", order])
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .spawn()?;
    // Valgrind looks for orders only while the program computes, so a blocking wait would never end.
    loop {
        if let Some(status) = vgdb.try_wait()? {
            ensure!(status.success(), "callgrind has not taken the order {order:?}");
            return Ok(());
        }
    }
}
