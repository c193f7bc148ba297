//! Lets other machines reach the bridge's ports where the firewall drops forwarded packets by default.
//!
//! The `firewall` plugin accepts only what an allocation sends and the answers to it. It first calls a chain that it
//! leaves to the operator. The agent's rule stands behind that call and not in that chain, where it would come before
//! every rule that the operator appends later.

use std::io;
use std::process::{Output, Stdio};

use tokio::process::Command;
use tokio::sync::Mutex;

use super::Settings;
use super::plugin::PATH;
use super::rules::FORWARD;

/// The operator's chain, which has Nomad's name.
pub(crate) const CHAIN: &str = "NOMAD-ADMIN";
/// How long `iptables` waits for another program's lock.
const LOCK_WAIT_SECONDS: &str = "60";

/// Allocations start at the same time, and each looks for the rule before it adds it.
static CHANGING: Mutex<()> = Mutex::const_new(());

/// Why the firewall lacks the rule.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ForwardingError {
    #[error("cannot run iptables: {0}")]
    NotRun(#[from] io::Error),
    #[error("iptables refuses the bridge's rule in {FORWARD}: {0}")]
    Refused(String),
}

/// Appends the rule that accepts packets for the bridge's subnet, unless the chain has it.
pub(crate) async fn accept(settings: &Settings) -> Result<(), ForwardingError> {
    let program = if settings.subnet.contains(':') { "ip6tables" } else { "iptables" };
    let rule = ["-o", &settings.bridge, "-d", &settings.subnet, "-j", "ACCEPT"];
    let _changing = CHANGING.lock().await;
    if run(program, "--check", &rule).await?.status.success() {
        return Ok(());
    }
    // This fails if the chain exists. Any other failure shows again in the next step.
    run(program, "--new-chain", &[]).await?;
    let appended = run(program, "--append", &rule).await?;
    match appended.status.success() {
        true => Ok(()),
        false => Err(ForwardingError::Refused(String::from_utf8_lossy(&appended.stderr).trim().to_owned())),
    }
}

async fn run(program: &str, action: &str, rule: &[&str]) -> io::Result<Output> {
    iptables(program, &[&[action, FORWARD], rule].concat()).await
}

/// `program` is `iptables` or `ip6tables`.
pub(super) async fn iptables(program: &str, args: &[&str]) -> io::Result<Output> {
    let mut command = Command::new(program);
    // The plugins' search path finds the variant of the program that they use.
    command.env_clear().env("PATH", PATH).stdin(Stdio::null()).kill_on_drop(true);
    command.args(["--wait", LOCK_WAIT_SECONDS]).args(args).output().await
}
