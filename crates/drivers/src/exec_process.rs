//! A command as a child of the agent, with pipes or with a terminal of its own.

mod finish;
mod guard;
mod in_tasks;

use std::io;
use std::os::fd::{AsFd, OwnedFd};
use std::path::PathBuf;
use std::process::Stdio;
use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;
use nix::errno::Errno;
use nix::sched::{CloneFlags, setns};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use pty_process::{OwnedWritePty, Size};
use supervisor::process::ProcessName;
use tokio::io::{AsyncRead, AsyncWriteExt};
use tokio::process::{Child, ChildStdin, Command};

pub use finish::finish;
pub use guard::Guard;
pub use in_tasks::commands_in_task;

use self::in_tasks::CommandInTask;
use crate::Streams;

/// How long output may still come after its command has ended.
pub const DRAIN: std::time::Duration = std::time::Duration::from_secs(1);

/// Tracks whether terminal input is at the start of a line. ^D means EOF only there; elsewhere it flushes the line.
#[derive(Default)]
pub struct InputLine {
    begun: bool,
}

impl InputLine {
    pub fn note(&mut self, input: &[u8]) {
        self.begun = input.last().map_or(self.begun, |last| !b"\n\r\x04".contains(last));
    }

    /// The bytes that signal EOF from the current position.
    pub fn end_of_input(&self) -> &'static [u8] {
        if self.begun { b"\x04\x04" } else { b"\x04" }
    }
}

pub struct ExecSpec {
    pub program: PathBuf,
    pub args: Vec<String>,
    /// The whole environment.
    pub env: Vec<(String, std::ffi::OsString)>,
    /// That of the task in which the command runs.
    pub main_process: Option<i32>,
    /// The process whose PID namespace to join; `None` for the agent's.
    pub processes_of: Option<i32>,
    pub streams: Streams,
}

/// A started command, wherever it runs.
pub struct ExecProcess {
    pub child: Box<dyn ExecChild>,
    pub inlet: Box<dyn Inlet>,
    pub stdout: Box<dyn AsyncRead + Send + Unpin>,
    /// `None` with a terminal, which has one output.
    pub stderr: Option<Box<dyn AsyncRead + Send + Unpin>>,
}

/// A running command. Dropping it kills the command and its children.
pub trait ExecChild: Send {
    /// Waits for the exit code, which is 128 + signal after a fatal signal. Cancel-safe.
    fn wait(&mut self) -> BoxFuture<'_, i64>;
    /// Kills the command and its children.
    fn kill(&self);
}

/// A command's standard input.
pub trait Inlet: Send {
    /// An error means that the command has closed its input.
    fn write_all<'a>(&'a mut self, bytes: &'a [u8]) -> BoxFuture<'a, io::Result<()>>;
    /// Closes the input. The output stays open.
    fn close(&mut self) -> BoxFuture<'_, ()>;
    /// Sets the size of its terminal, if it has one.
    fn resize(&mut self, height: u16, width: u16) -> BoxFuture<'_, ()>;
    /// The command, and another writing end of its input, for a [`Guard`]. A terminal has none.
    fn second_end(&mut self) -> BoxFuture<'_, Option<(ProcessName, OwnedFd)>> {
        async { None }.boxed()
    }
}

/// A child of this process, with everything in its group.
struct Process {
    child: Child,
    group: Option<Pid>,
    _listed: Arc<CommandInTask>,
}

impl Process {
    fn new(child: Child, listed: &Arc<CommandInTask>) -> Process {
        let pid = *listed.pid.get_or_init(|| child.id().and_then(|pid| i32::try_from(pid).ok()));
        Process { child, group: pid.map(Pid::from_raw), _listed: listed.clone() }
    }
}

impl ExecChild for Process {
    fn wait(&mut self) -> BoxFuture<'_, i64> {
        async move {
            use std::os::unix::process::ExitStatusExt;
            match self.child.wait().await {
                Ok(status) => {
                    let code = status.code().or_else(|| status.signal().map(|signal| 128 + signal));
                    i64::from(code.unwrap_or(-1))
                }
                Err(_) => -1,
            }
        }
        .boxed()
    }

    fn kill(&self) {
        if let Some(group) = self.group {
            // The group may already have exited.
            let _ = killpg(group, Signal::SIGKILL);
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // After the child is reaped, its pid may belong to another process.
        if self.child.id().is_some() {
            self.kill();
        }
    }
}

struct Pipe(Option<ChildStdin>, Option<ProcessName>);

impl Inlet for Pipe {
    fn second_end(&mut self) -> BoxFuture<'_, Option<(ProcessName, OwnedFd)>> {
        async { Some((self.1?, self.0.as_ref()?.as_fd().try_clone_to_owned().ok()?)) }.boxed()
    }

    fn write_all<'a>(&'a mut self, bytes: &'a [u8]) -> BoxFuture<'a, io::Result<()>> {
        async move {
            match &mut self.0 {
                Some(pipe) => pipe.write_all(bytes).await,
                None => Ok(()),
            }
        }
        .boxed()
    }

    fn close(&mut self) -> BoxFuture<'_, ()> {
        self.0 = None;
        async {}.boxed()
    }

    fn resize(&mut self, _height: u16, _width: u16) -> BoxFuture<'_, ()> {
        async {}.boxed()
    }
}

struct Terminal(OwnedWritePty, InputLine);

impl Inlet for Terminal {
    fn write_all<'a>(&'a mut self, bytes: &'a [u8]) -> BoxFuture<'a, io::Result<()>> {
        self.1.note(bytes);
        self.0.write_all(bytes).boxed()
    }

    fn close(&mut self) -> BoxFuture<'_, ()> {
        // The terminal may already be closed.
        async move { drop(self.0.write_all(self.1.end_of_input()).await) }.boxed()
    }

    fn resize(&mut self, height: u16, width: u16) -> BoxFuture<'_, ()> {
        // A failed resize is harmless.
        let _ = self.0.resize(Size::new(height, width));
        async {}.boxed()
    }
}

pub fn spawn(spec: ExecSpec) -> Result<ExecProcess, String> {
    let listed = CommandInTask::list(spec.main_process);
    let start = |spec: &ExecSpec| match spec.streams {
        Streams::Terminal => with_terminal(spec, &listed),
        _ => with_pipes(spec, &listed),
    };
    let started = match spec.processes_of {
        None => start(&spec),
        Some(pid) => std::thread::scope(|scope| {
            let spec = &spec;
            let runtime = tokio::runtime::Handle::current();
            // Joining a PID namespace affects only the children of the calling thread.
            let spawner = scope.spawn(move || {
                let _entered = runtime.enter();
                join_processes(pid).map_err(|error| reason(&error)).and_then(|()| start(spec))
            });
            spawner.join().unwrap_or_else(|_| Err("the spawning thread panicked".to_owned()))
        }),
    };
    listed.pid.get_or_init(|| None);
    // Nomad's wording, which clients display.
    started.map_err(|error| format!("failed to start command: fork/exec {}: {error}", spec.program.display()))
}

#[expect(clippy::disallowed_methods, reason = "the path is in /proc")]
fn join_processes(pid: i32) -> io::Result<()> {
    Ok(setns(std::fs::File::open(format!("/proc/{pid}/ns/pid"))?, CloneFlags::CLONE_NEWPID)?)
}

/// The OS error message without its number.
fn reason(error: &io::Error) -> String {
    match error.raw_os_error() {
        Some(number) => Errno::from_raw(number).desc().to_lowercase(),
        None => error.to_string(),
    }
}

fn with_pipes(spec: &ExecSpec, listed: &Arc<CommandInTask>) -> Result<ExecProcess, String> {
    let mut command = Command::new(&spec.program);
    command.args(&spec.args).env_clear().envs(spec.env.clone());
    match &spec.streams {
        Streams::Detached(file) => {
            let output =
                || file.as_ref().and_then(|file| file.try_clone().ok()).map_or_else(Stdio::null, Stdio::from);
            command.stdin(Stdio::null()).stdout(output()).stderr(output())
        }
        _ => command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()),
    };
    command.process_group(0).kill_on_drop(true);
    let mut child = command.spawn().map_err(|error| reason(&error))?;
    let (stdout, stderr) = (or_empty(child.stdout.take()), or_empty(child.stderr.take()));
    let (stdin, process) = (child.stdin.take(), Process::new(child, listed));
    let inlet = Box::new(Pipe(stdin, process.group.and_then(|pid| ProcessName::of_pid(pid.as_raw()).ok())));
    Ok(ExecProcess { child: Box::new(process), inlet, stdout, stderr: Some(stderr) })
}

fn or_empty(pipe: Option<impl AsyncRead + Send + Unpin + 'static>) -> Box<dyn AsyncRead + Send + Unpin> {
    match pipe {
        Some(pipe) => Box::new(pipe),
        None => Box::new(tokio::io::empty()),
    }
}

fn with_terminal(spec: &ExecSpec, listed: &Arc<CommandInTask>) -> Result<ExecProcess, String> {
    let text = |error: pty_process::Error| match error {
        pty_process::Error::Io(error) => reason(&error),
        other => other.to_string(),
    };
    let (terminal, other_end) = pty_process::open().map_err(text)?;
    let command = pty_process::Command::new(&spec.program);
    let command = command.args(&spec.args).env_clear().envs(spec.env.clone()).kill_on_drop(true);
    let child = command.spawn(other_end).map_err(text)?;
    let (stdout, input) = terminal.into_split();
    Ok(ExecProcess {
        child: Box::new(Process::new(child, listed)),
        inlet: Box::new(Terminal(input, InputLine::default())),
        stdout: Box::new(stdout),
        stderr: None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn input_of_a_terminal_ends_in_the_middle_of_a_line() {
        for input in ["", "whole\n", "half"] {
            let spec = ExecSpec {
                program: "/bin/cat".into(),
                args: Vec::new(),
                env: Vec::new(),
                main_process: None,
                processes_of: None,
                streams: Streams::Terminal,
            };
            let mut cat = spawn(spec).unwrap();
            cat.inlet.write_all(input.as_bytes()).await.unwrap();
            cat.inlet.close().await;
            let ended = tokio::time::timeout(std::time::Duration::from_secs(10), cat.child.wait()).await;
            assert_eq!(ended, Ok(0), "{input:?}");
        }
    }
}
