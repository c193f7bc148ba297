//! Runs the operator's programs that make volumes, fetch secrets or list servers. A plugin answers with JSON.

#![expect(clippy::disallowed_methods, reason = "the directories are the operator's")]

use std::io;
use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::Duration;

use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use serde_json::Value;
use tokio::io::{AsyncRead, AsyncReadExt};

/// What is kept of a program's answer, and of its standard error.
const ANSWER_BYTES_MAX: u64 = 4 << 20;
const ERROR_BYTES_MAX: u64 = 4 << 10;

/// Why a program has not come to an end.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    #[error("there is no plugin {0:?} in {dir}", dir = .1.display())]
    Missing(String, PathBuf),
    #[error("timed out after {0:?}")]
    TimedOut(Duration),
    #[error(transparent)]
    Io(#[from] io::Error),
}

/// How a program has ended, and the beginning of what it has printed.
pub struct Printed {
    pub status: ExitStatus,
    pub stdout: Vec<u8>,
    pub stderr: String,
}

pub(super) struct Ended {
    pub(super) status: ExitStatus,
    /// Null unless the output is JSON within the limit.
    pub(super) answer: Value,
    pub(super) stderr: String,
}

/// Kills a program with its children, when it takes too long or its caller has gone.
struct Running(tokio::process::Child);

/// The names in a directory of plugins, which need not exist.
pub(super) fn names(dir: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
}

/// Runs the plugin `name` in `dir`.
pub(super) async fn run(
    dir: &Path,
    name: &str,
    args: &[&str],
    env: Vec<(&str, String)>,
    limit: Duration,
) -> Result<Ended, RunError> {
    let path = dir.join(name);
    if name.contains('/') || !dir.is_dir() || !path.is_file() {
        return Err(RunError::Missing(name.to_owned(), dir.to_owned()));
    }
    let Printed { status, stdout, stderr } = run_program(&path, args, env, limit).await?;
    Ok(Ended { status, answer: serde_json::from_slice(&stdout).unwrap_or_default(), stderr })
}

/// The program gets `env` on top of the agent's environment. Of equal names, the last counts.
pub async fn run_program(
    path: &Path,
    args: &[&str],
    env: Vec<(&str, String)>,
    limit: Duration,
) -> Result<Printed, RunError> {
    let mut command = tokio::process::Command::new(path);
    command.args(args).envs(env).process_group(0);
    let mut running =
        Running(command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?);
    let ended = async {
        let child = &mut running.0;
        let (stdout, stderr) = tokio::try_join!(
            start_of(child.stdout.take(), ANSWER_BYTES_MAX),
            start_of(child.stderr.take(), ERROR_BYTES_MAX)
        )?;
        Ok(Printed {
            status: child.wait().await?,
            stdout,
            stderr: String::from_utf8_lossy(&stderr).trim().to_owned(),
        })
    };
    tokio::time::timeout(limit, ended).await.map_err(|_| RunError::TimedOut(limit))?
}

/// Reads to the end, so that the program never waits, and keeps the first bytes.
async fn start_of(pipe: Option<impl AsyncRead + Unpin>, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut kept = Vec::new();
    if let Some(mut pipe) = pipe {
        (&mut pipe).take(bytes_max).read_to_end(&mut kept).await?;
        tokio::io::copy(&mut pipe, &mut tokio::io::sink()).await?;
    }
    Ok(kept)
}

impl Drop for Running {
    fn drop(&mut self) {
        // A child that has been waited for has no id.
        if let Some(id) = self.0.id().and_then(|id| i32::try_from(id).ok()) {
            let _ = killpg(Pid::from_raw(id), Signal::SIGKILL);
        }
    }
}
