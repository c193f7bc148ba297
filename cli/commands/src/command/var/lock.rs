//! `var lock`: run a command while holding a variable's lock.
//!
//! Waits for the lock, renews it while the child runs, and releases it when the child exits. If the lock is lost, the
//! child is terminated, because another process may hold the lock by then.

use super::spec::{self, is_reference};
use super::{one_namespace, path_of, trimmed, usage};
use crate::args::General;
use crate::console::{Console, Failure, client};
use crate::definition::{Arity, Command};
use crate::flags;
use crate::http::{ApiClient, HttpError, Outage};
use api::time::GoDuration;
use api::variables::{VariableDecrypted, VariableLock};
use model::go_duration;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use std::process::ExitStatus;
use std::time::Duration;
use tokio::process::Child;
use tokio::signal::unix::{SignalKind, signal};

/// Default of `-ttl` and `-delay`.
const DEFAULT: &str = "15s";

/// Interval between attempts to acquire a held lock.
const PAUSE: Duration = Duration::from_secs(1);

/// Time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_secs(5);

/// Failed renewals before the lock counts as lost.
const RETRIES: u32 = 5;

flags! {
    #[derive(Debug)]
    struct VarLock {
        general: General,
        /// Format of input without a known file extension: hcl or json. Default json
        input: Option<String> = named("in").value("format"),
        /// Time after which the lock expires unless it is renewed. Default 15s
        ttl: Option<String> = value("duration"),
        /// Time for which an expired lock cannot be acquired. Default 15s
        delay: Option<String> = value("duration"),
        /// Run the command through a shell. Default true
        shell: Option<bool>,
        /// Maximum number of retries of a failed renewal. Default 5
        max_retry: Option<u32> = value("n"),
        /// Print progress to standard error
        verbose: bool,
        /// A path or a file, then the command.
        arguments: Vec<String> = argument(),
    }
}

pub(super) fn command() -> Command {
    Command::new("lock", "Run a command while holding a variable's lock", run)
        .usage(
            "[options] <lock specification file reference> <child command>\n\
                                [options] <path to store variable> <child command>",
        )
        .example("locks/migration ./migrate.sh")
        .runs_a_program()
        .arity(Arity::at_least(1, "Not enough arguments (expected >2, got 0)"))
        .arity(Arity::at_least(2, "Not enough arguments (expected >2, got 1)"))
}

async fn run(args: &VarLock, console: Console) -> Result<u8, Failure> {
    let duration = |flag: &Option<String>| {
        let text = flag.as_deref().filter(|text| !text.is_empty()).unwrap_or(DEFAULT);
        go_duration::parse(text)
            .map_err(|error| Failure::new(format!("Error parsing duration {text:?}: {error}")))
    };
    let lock = VariableLock {
        ttl: GoDuration(duration(&args.ttl)?),
        lock_delay: GoDuration(duration(&args.delay)?),
        ..VariableLock::default()
    };
    let (mut variable, words) =
        split_arguments(&args.arguments, args.input.as_deref()).map_err(Failure::new)?;
    if words.is_empty() {
        let count = args.arguments.len();
        return Err(usage(&format!("Not enough arguments (expected >2, got {count})"), "lock"));
    }
    let client = client(&args.general)?;
    one_namespace(&client)?;
    variable.lock = Some(lock);
    let say = |text: &str| {
        if args.verbose {
            console.error(text);
        }
    };
    say(&format!("Attempting to acquire lock on {:?}", variable.path));
    let held = acquire(&client, &variable).await?;
    say("Lock acquired, starting the command");
    let mut child = child(words, args.shell.unwrap_or(true))?;
    let ended = renew_until_exit(&client, &held, &mut child, args.max_retry.unwrap_or(RETRIES)).await;
    if ended.is_ok() {
        say("Releasing the lock");
        // A failure is only printed: a lock that just expired needs no release.
        let released =
            client.put::<_, serde_json::Value>(&path_of(&held.path), &[("lock-release", "")], &held).await;
        if let Err(error) = released {
            console.error(format!("Error releasing the lock: {error}"));
        }
    }
    Ok(exit(ended?))
}

/// Splits the arguments into the variable and the child command.
fn split_arguments<'a>(
    arguments: &'a [String],
    input: Option<&str>,
) -> Result<(VariableDecrypted, &'a [String]), String> {
    match arguments {
        [first, rest @ ..] if is_reference(first) => Ok((spec::read(first, input)?, rest)),
        [path, reference, rest @ ..] if is_reference(reference) => {
            let read = spec::read(reference, input)?;
            Ok((VariableDecrypted { path: trimmed(path).to_owned(), ..read }, rest))
        }
        [path, rest @ ..] => {
            Ok((VariableDecrypted { path: trimmed(path).to_owned(), ..VariableDecrypted::default() }, rest))
        }
        [] => Ok((VariableDecrypted::default(), &[])),
    }
}

/// Waits for the lock. Returns the request body for renewing and releasing it.
async fn acquire(client: &ApiClient, variable: &VariableDecrypted) -> Result<VariableDecrypted, Failure> {
    let (path, mut outage) = (path_of(&variable.path), Outage::tolerated(false));
    loop {
        match client.put(&path, &[("lock-acquire", "")], variable).await {
            Ok((got, _)) => return Ok(VariableDecrypted { items: None, ..got }),
            Err(HttpError::Status { code: 409, .. }) => {
                outage = Outage::tolerated(true);
                tokio::time::sleep(PAUSE).await;
            }
            Err(error) => {
                outage.wait(error).await.map_err(|e| Failure::because("Error acquiring the lock", &e))?
            }
        }
    }
}

/// Spawns the command, directly or through a shell.
fn child(words: &[String], shell: bool) -> Result<Child, Failure> {
    let mut command = if shell {
        let shell = crate::console::environment("SHELL").filter(|shell| !shell.is_empty());
        let mut command = tokio::process::Command::new(shell.unwrap_or_else(|| "/bin/sh".to_owned()));
        command.arg("-c").arg(words.join(" "));
        command
    } else {
        let mut command = tokio::process::Command::new(&words[0]);
        command.args(&words[1..]);
        command
    };
    command.kill_on_drop(true);
    command.spawn().map_err(|error| Failure::new(format!("Error starting {:?}: {error}", words[0])))
}

/// Renews the lock until the child exits. Forwards SIGTERM to the child.
async fn renew_until_exit(
    client: &ApiClient,
    held: &VariableDecrypted,
    child: &mut Child,
    retries: u32,
) -> Result<ExitStatus, Failure> {
    let listen =
        |kind| signal(kind).map_err(|error| Failure::new(format!("Error listening to signals: {error}")));
    let (mut interrupted, mut terminated) =
        (listen(SignalKind::interrupt())?, listen(SignalKind::terminate())?);
    let ttl_ns = held.lock.as_ref().map_or(0, |lock| lock.ttl.0);
    let every = Duration::from_nanos(u64::try_from(ttl_ns / 3).unwrap_or(0).max(1));
    let mut renewal = tokio::time::interval_at(tokio::time::Instant::now() + every, every);
    let path = path_of(&held.path);
    let mut failed = 0;
    loop {
        tokio::select! {
            ended = child.wait() => {
                return ended.map_err(|error| Failure::new(format!("Error waiting for the command: {error}")));
            }
            // A terminal interrupts the command as well as this process.
            _ = interrupted.recv() => {}
            _ = terminated.recv() => send(child, Signal::SIGTERM),
            _ = renewal.tick() => {
                let asked = client.put::<_, serde_json::Value>(&path, &[("lock-renew", "")], held);
                match asked.await {
                    Ok(_) => failed = 0,
                    Err(HttpError::Status { code: 500.., .. } | HttpError::Request { .. }) if failed < retries => {
                        failed += 1;
                    }
                    Err(error) => {
                        end(child).await;
                        return Err(Failure::because("The lock was lost, so the command was terminated", &error));
                    }
                }
            }
        }
    }
}

fn send(child: &Child, signal: Signal) {
    if let Some(id) = child.id().and_then(|id| i32::try_from(id).ok()) {
        // The child may have exited already.
        let _gone = kill(Pid::from_raw(id), signal);
    }
}

async fn end(child: &mut Child) {
    send(child, Signal::SIGTERM);
    if tokio::time::timeout(GRACE, child.wait()).await.is_err() {
        let _gone = child.kill().await;
    }
}

/// The exit status of the command as a shell shows it.
fn exit(status: ExitStatus) -> u8 {
    use std::os::unix::process::ExitStatusExt;
    let code = status.code().or_else(|| status.signal().map(|signal| 128 + signal));
    code.and_then(|code| u8::try_from(code).ok()).unwrap_or(1)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::args::parsed;

    #[test]
    fn the_command_follows_the_variable() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("s.hcl");
        std::fs::write(&file, "path = \"in/file\"\nitems {\n  k = \"v\"\n}\n").unwrap();
        let reference = format!("@{}", file.display());
        for (words, path, command) in [
            (vec!["a/b", "sleep", "1"], "a/b", vec!["sleep", "1"]),
            (vec![&reference, "sleep", "1"], "in/file", vec!["sleep", "1"]),
            (vec!["a/b", &reference, "sleep"], "a/b", vec!["sleep"]),
            (vec!["a/b"], "a/b", vec![]),
        ] {
            let words: Vec<String> = words.into_iter().map(str::to_owned).collect();
            let (variable, rest) = split_arguments(&words, None).unwrap();
            assert_eq!(
                (variable.path.as_str(), rest),
                (path, command.iter().map(|w| (*w).to_owned()).collect::<Vec<_>>().as_slice())
            );
        }
    }

    #[test]
    fn flags_after_the_path_belong_to_the_child() {
        let lock: VarLock = parsed("var lock -ttl 1m app/x sleep -v 1");
        assert_eq!(
            (lock.ttl.as_deref(), lock.arguments.join(" ")),
            (Some("1m"), "app/x sleep -v 1".to_owned())
        );
    }
}
