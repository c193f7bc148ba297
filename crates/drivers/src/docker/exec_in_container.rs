//! Runs `alloc exec` commands in a container.

use std::io;

use bollard::Docker;
use bollard::container::LogOutput;
use bollard::exec::{CreateExecOptions, StartExecOptions, StartExecResults};
use bollard::query_parameters::ResizeExecOptions;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};
use supervisor::process::{ProcessName, open_input_in_container};
use tokio::io::{AsyncWrite, AsyncWriteExt, DuplexStream, duplex};
use tokio_util::task::AbortOnDropHandle;

use super::engine::{Engine, explain};
use crate::exec_process::{ExecChild, ExecProcess, Inlet, InputLine};
use crate::{ExecCommand, HandleError, Streams};

const BUFFER_BYTES: usize = 64 << 10;
/// The engine may name a command's pid only a moment after it has responded to the start.
const PID_ATTEMPTS: usize = 100;
const PID_PAUSE: std::time::Duration = std::time::Duration::from_millis(20);

struct Command {
    client: Docker,
    id: String,
    carrying: AbortOnDropHandle<()>,
}

struct Input {
    client: Docker,
    id: String,
    tty: bool,
    line: InputLine,
    to: Option<std::pin::Pin<Box<dyn AsyncWrite + Send>>>,
}

/// Starts a command in a running container, with the container's own environment, user and directory.
pub(super) async fn start(
    engine: &Engine,
    container: &str,
    exec: ExecCommand,
) -> Result<ExecProcess, HandleError> {
    let failed = |error: bollard::errors::Error| HandleError(explain(&error));
    let client = engine.long_poll_client().map_err(failed)?;
    let (tty, is_heard) =
        (matches!(exec.streams, Streams::Terminal), !matches!(exec.streams, Streams::Detached(_)));
    let options = CreateExecOptions {
        attach_stdin: Some(is_heard),
        attach_stdout: Some(true),
        attach_stderr: Some(true),
        tty: Some(tty),
        cmd: Some(exec.command),
        ..CreateExecOptions::default()
    };
    let id = client.create_exec(container, options).await.map_err(failed)?.id;
    let options = StartExecOptions { detach: false, tty, output_capacity: None };
    let StartExecResults::Attached { output, input } =
        client.start_exec(&id, Some(options)).await.map_err(failed)?
    else {
        return Err(HandleError("the Docker engine did not attach the command's output".to_owned()));
    };
    let (stdout_end, stdout) = duplex(BUFFER_BYTES);
    let (stderr_end, stderr) = duplex(BUFFER_BYTES);
    let carrying = match exec.streams {
        Streams::Detached(file) => runtime::task::spawn(keep(output, file)),
        _ => runtime::task::spawn(carry(output, stdout_end, stderr_end)),
    };
    let inlet =
        Input { client: client.clone(), id: id.clone(), tty, line: InputLine::default(), to: Some(input) };
    let child = Command { client, id, carrying: AbortOnDropHandle::new(carrying) };
    Ok(ExecProcess {
        child: Box::new(child),
        inlet: Box::new(inlet),
        stdout: Box::new(stdout),
        stderr: (!tty).then(|| Box::new(stderr) as Box<dyn tokio::io::AsyncRead + Send + Unpin>),
    })
}

type Output = futures::stream::BoxStream<'static, Result<LogOutput, bollard::errors::Error>>;

/// It reads on when the disk is full, because the end of the output stands for the end of the command.
async fn keep(mut output: Output, file: Option<std::sync::Arc<std::fs::File>>) {
    while let Some(Ok(piece)) = output.next().await {
        if let Some(mut file) = file.clone() {
            let _ =
                runtime::task::spawn_blocking(move || io::Write::write_all(&mut file, piece.as_ref())).await;
        }
    }
}

async fn carry(mut output: Output, mut stdout: DuplexStream, mut stderr: DuplexStream) {
    while let Some(Ok(piece)) = output.next().await {
        let written = match &piece {
            LogOutput::StdErr { message } => stderr.write_all(message).await,
            LogOutput::StdOut { message } | LogOutput::Console { message } => stdout.write_all(message).await,
            LogOutput::StdIn { .. } => Ok(()),
        };
        if written.is_err() {
            return;
        }
    }
}

impl ExecChild for Command {
    fn wait(&mut self) -> BoxFuture<'_, i64> {
        async move {
            // The output stream closes when the command exits. An earlier call may already have awaited it.
            if !self.carrying.is_finished() {
                let _ = (&mut self.carrying).await;
            }
            let found = self.client.inspect_exec(&self.id).await;
            found.ok().and_then(|found| found.exit_code).unwrap_or(-1)
        }
        .boxed()
    }

    fn kill(&self) {
        // The engine cannot kill an exec, but it reports the command's host pid.
        let (client, id) = (self.client.clone(), self.id.clone());
        runtime::task::spawn(async move {
            let Ok(found) = client.inspect_exec(&id).await else { return };
            let pid = found.pid.and_then(|pid| i32::try_from(pid).ok()).filter(|pid| *pid > 1);
            if let Some(pid) = pid.filter(|_| found.running == Some(true)) {
                supervisor::process::kill_with_descendants(pid);
            }
        });
    }
}

impl Drop for Command {
    fn drop(&mut self) {
        // The engine keeps a command running after its client disconnects. Without a runtime the agent is exiting
        // anyway.
        if !self.carrying.is_finished() && tokio::runtime::Handle::try_current().is_ok() {
            self.kill();
        }
    }
}

impl Inlet for Input {
    fn second_end(&mut self) -> BoxFuture<'_, Option<(ProcessName, std::os::fd::OwnedFd)>> {
        async move {
            for _ in 0..if self.tty { 0 } else { PID_ATTEMPTS } {
                let found = self.client.inspect_exec(&self.id).await.ok()?;
                match found.pid.and_then(|pid| i32::try_from(pid).ok()).filter(|pid| *pid > 1) {
                    Some(pid) => {
                        let input = open_input_in_container(pid, &found.container_id?)?;
                        return Some((ProcessName::of_pid(pid).ok()?, input.into()));
                    }
                    None if found.running != Some(true) && found.exit_code.is_some() => break,
                    None => tokio::time::sleep(PID_PAUSE).await,
                }
            }
            None
        }
        .boxed()
    }

    fn write_all<'a>(&'a mut self, bytes: &'a [u8]) -> BoxFuture<'a, io::Result<()>> {
        async move {
            let Some(to) = &mut self.to else { return Ok(()) };
            self.line.note(bytes);
            to.write_all(bytes).await?;
            to.flush().await
        }
        .boxed()
    }

    fn close(&mut self) -> BoxFuture<'_, ()> {
        async move {
            let Some(mut to) = self.to.take() else { return };
            if self.tty {
                // The terminal may already be closed.
                let _ = to.write_all(self.line.end_of_input()).await;
                self.to = Some(to);
            } else {
                let _ = to.shutdown().await;
            }
        }
        .boxed()
    }

    fn resize(&mut self, height: u16, width: u16) -> BoxFuture<'_, ()> {
        async move {
            let options = ResizeExecOptions { h: i32::from(height), w: i32::from(width) };
            // A failed resize is harmless.
            let _ = self.client.resize_exec(&self.id, options).await;
        }
        .boxed()
    }
}
