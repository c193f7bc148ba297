//! The supervisor: a small process per task that lets the task outlive the agent.
//!
//! As the task's parent, it starts the task at most once, writes and rotates its logs, and kills its descendants. It
//! can signal safely, because a child's pid is not reused before it is reaped. It keeps the exit status on disk for the
//! agent. It knows nothing of jobs, restart policies or servers, and has no async runtime.

#![cfg_attr(
    test,
    allow(clippy::disallowed_methods, reason = "tests set up and inspect files by their paths")
)]

pub mod cgroups;
pub mod cores;
mod exit_result;
pub mod files;
pub mod guard;
pub mod launch;
pub mod log_writer;
mod output;
pub mod process;
pub mod processor;
mod reap;
mod rlimits;
mod serve;
mod signal;
pub mod start;
pub mod wire;

use std::ffi::OsString;
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use nix::sys::signal::{SigSet, Signal};

pub use exit_result::ExitResult;
use files::{ExitRecord, StartRecord, read_exit, read_start, write_durably};
use process::ProcessName;
pub use rlimits::{RlimitError, Rlimits, raise_open_files};
use serve::Shared;
pub use signal::parse_signal;
pub use wire::Mount;
use wire::Spec;

/// Exit status: the task was started and its end was acknowledged, or no agent asked in time.
pub const EXIT_DONE: i32 = 0;
/// Exit status: invalid arguments or specification.
pub const EXIT_USAGE: i32 = 64;
/// Exit status: a system call failed.
pub const EXIT_SYSTEM: i32 = 71;
/// Exit status: another supervisor holds this task.
pub const EXIT_HELD: i32 = 75;
/// Exit status: this generation was started before.
pub const EXIT_ALREADY: i32 = 76;

/// How long a supervisor waits for the lock: an agent that probes it holds it for an instant.
const LOCK_TIMEOUT: Duration = Duration::from_millis(300);
/// How long an exit that is on disk waits for its acknowledgement. A later agent reads the record.
const WRITTEN_TIMEOUT: Duration = Duration::from_secs(60);
/// How long to wait for an acknowledgement when the exit record cannot be written.
const ACKNOWLEDGE_TIMEOUT: Duration = Duration::from_secs(24 * 60 * 60);
/// Interval of the checks made while waiting for an acknowledgement.
const ACKNOWLEDGE_POLL: Duration = Duration::from_secs(5);
/// How long the news of an exit waits for a disk that hangs.
const RECORD_TIMEOUT: Duration = Duration::from_secs(10);
/// How long output may trickle in after every process of the task is gone.
const OUTPUT_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs a supervisor and returns its exit status. `args` is `<spec.json>`, optionally after `supervisor`. The
/// subcommands `launch` and `beside` run the launcher (`launch.rs`), `guard` guards an exec session, and `fetch` fetches
/// an artifact. Call this before starting any thread.
pub fn supervisor_main(args: Vec<OsString>) -> i32 {
    let mut rest: Vec<OsString> = args;
    if rest.first().is_some_and(|first| first == "supervisor") {
        rest.remove(0);
    }
    close_inherited();
    let path = match rest.as_slice() {
        [word] if word == "fetch" => return artifact::main(),
        [word] if word == launch::BESIDE => return launch::launch(None),
        [word, path] if word == launch::TASK => return launch::launch(Some(Path::new(path))),
        [word, pid, start_ticks] if word == guard::GUARD => return guard::guard(pid, start_ticks),
        [path] => path,
        _ => return EXIT_USAGE,
    };
    match supervise(Path::new(path)) {
        Ok(()) => EXIT_DONE,
        Err(status) => status,
    }
}

/// Closes descriptors inherited through the agent, which would otherwise leak into every task.
fn close_inherited() {
    for descriptor in process::descriptors_beyond_standard() {
        // The descriptor used for this listing is already closed.
        let _ = nix::unistd::close(descriptor);
    }
}

#[expect(clippy::disallowed_methods, reason = "no task reaches the control directory")]
fn supervise(spec_path: &Path) -> Result<(), i32> {
    leave_agent()?;
    let spec_path = spec_path.canonicalize().map_err(|_| EXIT_SYSTEM)?;
    let dir: PathBuf = spec_path.parent().ok_or(EXIT_USAGE)?.to_owned();
    // Relative paths keep the socket's name within its 108 bytes.
    std::env::set_current_dir(&dir).map_err(|_| EXIT_SYSTEM)?;
    let _lock = take_lock(&dir)?;
    let spec: Spec = files::read_json(&spec_path).ok().flatten().ok_or(EXIT_SYSTEM)?;
    if read_start(&dir).ok().flatten().is_some_and(|record| record.generation >= spec.generation) {
        return Err(EXIT_ALREADY);
    }
    if read_exit(&dir).ok().flatten().is_some_and(|record| record.generation >= spec.generation) {
        return Err(EXIT_ALREADY);
    }
    spec.launch.rlimits.apply();
    let mut record = StartRecord {
        generation: spec.generation,
        boot_id: process::boot_id().map_err(|_| EXIT_SYSTEM)?,
        container_life: process::container_life(),
        supervisor: ProcessName::of_self().map_err(|_| EXIT_SYSTEM)?,
        task: None,
        groups: spec.groups.clone(),
        started_at_ns: runtime::Clock::system().now_ns(),
    };
    write_durably(&dir, files::START, &record).map_err(|_| EXIT_SYSTEM)?;
    if let Err(error) =
        spec.groups.make(&spec.limits).and_then(|()| cores::confine(&spec.groups, &spec.cores))
    {
        eprintln!("the task runs without all of its limits: {error}");
    }
    run(&dir, &spec, &spec_path, &mut record)
}

/// Detaches from the agent, so that signals for it or its terminal do not reach tasks.
fn leave_agent() -> Result<(), i32> {
    let mut signals = SigSet::empty();
    for signal in [Signal::SIGINT, Signal::SIGTERM, Signal::SIGHUP, Signal::SIGQUIT, Signal::SIGTSTP] {
        signals.add(signal);
    }
    signals.thread_block().map_err(|_| EXIT_SYSTEM)?;
    // Fails only for the leader of a process group, which a freshly spawned child is not; then there is nothing
    // to leave.
    let _ = nix::unistd::setsid();
    nix::sys::prctl::set_child_subreaper(true).map_err(|_| EXIT_SYSTEM)
}

fn take_lock(dir: &Path) -> Result<File, i32> {
    let file = files::open_lock(dir).map_err(|_| EXIT_SYSTEM)?;
    let deadline = Instant::now() + LOCK_TIMEOUT;
    loop {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(std::fs::TryLockError::WouldBlock) if Instant::now() < deadline => {
                std::thread::sleep(Duration::from_millis(5));
            }
            Err(std::fs::TryLockError::WouldBlock) => return Err(EXIT_HELD),
            Err(std::fs::TryLockError::Error(_)) => return Err(EXIT_SYSTEM),
        }
    }
}

#[expect(clippy::disallowed_methods, reason = "no task reaches the control directory")]
fn run(dir: &Path, spec: &Spec, spec_path: &Path, record: &mut StartRecord) -> Result<(), i32> {
    let shared = Arc::new(Shared::new(record.clone(), spec.monitor.clone()));
    // Bind before starting the task, which could otherwise never be stopped.
    let listener = serve::bind().map_err(|_| EXIT_SYSTEM)?;
    let started = start::start(spec, spec_path);
    // The file contains secrets, and nothing reads it any more.
    let _ = std::fs::remove_file(spec_path);
    let groups = &spec.groups;
    let exit = match started {
        Err(message) => {
            groups.end();
            serve::serve(listener, &shared).map_err(|_| EXIT_SYSTEM)?;
            ExitRecord { generation: spec.generation, start_error: Some(message), ..ExitRecord::default() }
        }
        Ok(child) => {
            record.task = ProcessName::of_pid(child.pid).ok();
            // No fsync: this update is meaningless after a reboot.
            let _ = files::write(dir, files::START, record, false);
            shared.started(record.clone(), child.pid);
            // If the thread cannot start, the task still runs and its exit is recorded.
            let _ = serve::serve(listener, &shared);
            announce();
            let mut exit = reap::wait_for(child.pid, &shared);
            exit.result.oom_killed = groups.out_of_memory();
            if exit.result.oom_killed && exit.result.exit_code != 0 {
                exit.result.message = "OOM Killed".to_owned();
            }
            reap::end_descendants();
            groups.end();
            for pump in child.pumps {
                exit.result.output_lost |= pump.finish(OUTPUT_TIMEOUT);
            }
            ExitRecord { generation: spec.generation, ..exit }
        }
    };
    let exit = ExitRecord { finished_at_ns: runtime::Clock::system().now_ns(), ..exit };
    let mut written = record_and_report(dir, &exit, &shared);
    announce();
    if written {
        // Nothing is lost any more if this process ends, so an operator or a shutdown may end it.
        let _ = (Signal::SIGTERM | Signal::SIGINT).thread_unblock();
    }
    let deadline = Instant::now() + if written { WRITTEN_TIMEOUT } else { ACKNOWLEDGE_TIMEOUT };
    while Instant::now() < deadline && !shared.wait_acknowledged(ACKNOWLEDGE_POLL) {
        if !dir.is_dir() {
            // The allocation directory is gone, so no acknowledgement will come.
            break;
        }
        if !written {
            // Retry writing the exit record. Meanwhile the socket reports the exit.
            written = write_durably(dir, files::EXIT, &exit).is_ok();
        }
    }
    Ok(())
}

/// Returns whether the record is written. The agent hears of the exit after that, unless the disk hangs.
fn record_and_report(dir: &Path, exit: &ExitRecord, shared: &Shared) -> bool {
    let (writing, ended) = std::sync::mpsc::channel::<()>();
    std::thread::scope(|scope| {
        let reporter = std::thread::Builder::new().spawn_scoped(scope, move || {
            let _ended_or_hangs = ended.recv_timeout(RECORD_TIMEOUT);
            shared.exited(exit.clone());
        });
        let is_written = write_durably(dir, files::EXIT, exit).is_ok();
        drop(writing);
        if reporter.is_err() {
            shared.exited(exit.clone());
        }
        is_written
    })
}

/// Notifies the agent through standard output that the socket is ready.
fn announce() {
    use std::io::Write;
    let _ = std::io::stdout().write_all(b".").and_then(|()| std::io::stdout().flush());
}

/// The running task.
struct Child {
    pid: i32,
    pumps: Vec<log_writer::LogWriter>,
}
