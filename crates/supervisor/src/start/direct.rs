//! Starts a task without the launcher, if its cgroups are all that it has to enter.
//!
//! The launcher is a second start of this large program, which costs a quarter of a task's start. Here the child of
//! `posix_spawn` waits at a FIFO before its exec, and the supervisor moves it into the cgroups meanwhile. Moving it
//! after the exec would let its first children escape the limits.

#![expect(
    clippy::disallowed_methods,
    reason = "the paths are in /proc and in the control directory, which no task reaches"
)]

use std::fs::{self, File};
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::path::Path;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use nix::fcntl::OFlag;
use nix::spawn::{PosixSpawnAttr, PosixSpawnFileActions, PosixSpawnFlags, posix_spawn};
use nix::sys::signal::{SigSet, Signal};
use nix::sys::stat::Mode;
use nix::unistd::{Pid, gettid, mkfifo};

use super::find_program;
use crate::launch::program::Invocation;
use crate::wire::{Launch, RootSpec, Spec};
use crate::{cores, process};

/// The FIFO in the control directory.
const GATE: &str = "supervisor.gate";
/// The pause between two looks for the child.
const PAUSE: Duration = Duration::from_micros(200);

/// True if the task has the supervisor's user, root and namespaces, and the kernel lists the children of a thread.
pub(super) fn suffices(launch: &Launch) -> bool {
    matches!(launch.root, RootSpec::Host)
        && launch.user.is_empty()
        && launch.network.is_none()
        && launch.hostname.is_empty()
        && Path::new("/proc/thread-self/children").exists()
}

/// Starts the task with `outputs` as its standard output and error. After an error, its program has not run.
pub(super) fn start(spec: &Spec, control: &Path, outputs: &[OwnedFd; 2]) -> io::Result<Pid> {
    let gate = control.join(GATE);
    // A supervisor that was killed may have left one.
    let _ = fs::remove_file(&gate);
    mkfifo(&gate, Mode::S_IRUSR | Mode::S_IWUSR)?;
    // `posix_spawn` has no portable way to set the child's directory, and no other thread runs yet.
    let started = std::env::set_current_dir(&spec.launch.work_dir).and_then(|()| admit(spec, &gate, outputs));
    // Neither failure concerns a task that has started: every later path of the supervisor is absolute.
    let _ = (std::env::set_current_dir(control), fs::remove_file(&gate));
    started
}

/// Spawns from a second thread, because `posix_spawn` returns only after the exec.
fn admit(spec: &Spec, gate: &Path, outputs: &[OwnedFd; 2]) -> io::Result<Pid> {
    thread::scope(|scope| {
        let (tell, told) = mpsc::channel();
        let spawner =
            thread::Builder::new().spawn_scoped(scope, move || spawn(spec, gate, outputs, &tell))?;
        let child = told.recv().ok().and_then(|thread| child_of(thread, || spawner.is_finished()));
        if let Some(child) = child {
            // A failure to create the cgroups is already logged. The task then runs without limits.
            let _ = spec.launch.joins.add(child);
            super::set_oom_score(child, &spec.launch);
        }
        // Opened in both directions, a FIFO does not block, also if the child has gone.
        let opened = File::options().read(true).write(true).open(gate);
        if let (Err(_), Some(child)) = (&opened, child) {
            // The child would wait for ever.
            let _ = nix::sys::signal::kill(child, Signal::SIGKILL);
        }
        let spawned = spawner.join().map_err(|_| io::Error::other("the spawning thread panicked"))?;
        opened.and(spawned)
    })
}

/// Waits until a thread of this process has a child, or has given up.
fn child_of(thread: Pid, has_ended: impl Fn() -> bool) -> Option<Pid> {
    let list = format!("/proc/self/task/{thread}/children");
    while !has_ended() {
        if let Some(pid) = fs::read_to_string(&list).ok().and_then(|text| text.trim().parse().ok()) {
            return Some(Pid::from_raw(pid));
        }
        thread::sleep(PAUSE);
    }
    None
}

/// Sends the id of this thread just before the child comes to exist.
fn spawn(spec: &Spec, gate: &Path, outputs: &[OwnedFd; 2], tell: &mpsc::Sender<Pid>) -> io::Result<Pid> {
    let launch = &spec.launch;
    let program = find_program(launch, &launch.work_dir).map_err(io::Error::other)?;
    let Invocation { words, env } = Invocation::new(&program, launch)?;
    let (actions, attributes) = (actions(gate, outputs)?, attributes()?);
    cores::bind_thread(&spec.cores)?;
    tell.send(gettid()).map_err(io::Error::other)?;
    Ok(posix_spawn(&program, &actions, &attributes, &words, &env)?)
}

fn actions(gate: &Path, [stdout, stderr]: &[OwnedFd; 2]) -> nix::Result<PosixSpawnFileActions> {
    let mut actions = PosixSpawnFileActions::init()?;
    actions.add_dup2(stdout.as_raw_fd(), 1)?;
    actions.add_dup2(stderr.as_raw_fd(), 2)?;
    // If the supervisor is killed, a waiting child must not keep its lock, or the agent would never clear it away.
    process::descriptors_beyond_standard().into_iter().try_for_each(|open| actions.add_close(open))?;
    actions.add_open(0, gate, OFlag::O_RDONLY, Mode::empty())?;
    actions.add_open(0, "/dev/null", OFlag::O_RDONLY, Mode::empty())?;
    Ok(actions)
}

/// A process group of its own, and none of the signals that the supervisor blocks or ignores.
fn attributes() -> nix::Result<PosixSpawnAttr> {
    let mut attributes = PosixSpawnAttr::init()?;
    attributes.set_pgroup(Pid::from_raw(0))?;
    attributes.set_sigmask(&SigSet::empty())?;
    attributes.set_sigdefault(&SigSet::from(Signal::SIGPIPE))?;
    attributes.set_flags(
        PosixSpawnFlags::POSIX_SPAWN_SETPGROUP
            | PosixSpawnFlags::POSIX_SPAWN_SETSIGMASK
            | PosixSpawnFlags::POSIX_SPAWN_SETSIGDEF,
    )?;
    Ok(attributes)
}
