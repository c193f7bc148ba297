//! Reads the machine's firewall, and adds rules to it, in the text form of `iptables-save`.

pub mod active;
pub mod advice;
pub(crate) mod changes;
pub(crate) mod nft;

use std::collections::BTreeSet;
use std::io;
use std::process::{Output, Stdio};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::io::AsyncWriteExt;

use crate::cni::PATH;
use crate::network::probe::namespace::Namespace;

const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Debug, thiserror::Error)]
pub enum FirewallError {
    #[error("cannot run {program}: {source}")]
    NotRun { program: String, source: io::Error },
    #[error("{program} fails: {why}")]
    Refused { program: String, why: String },
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Table {
    pub(crate) is_v6: bool,
    pub(crate) name: String,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Rule {
    pub(crate) table: Table,
    pub(crate) chain: String,
    /// The matches and the target.
    pub(crate) text: String,
}

impl Rule {
    pub(crate) fn target(&self) -> &str {
        self.text.rsplit_once("-j ").and_then(|(_, rest)| rest.split(' ').next()).unwrap_or_default()
    }
}

#[derive(Debug, Default)]
pub(crate) struct Firewall {
    pub(crate) rules: Vec<Rule>,
    pub(crate) chains: BTreeSet<(Table, String)>,
}

impl Firewall {
    pub(crate) async fn read(with_v6: bool) -> Result<Firewall, FirewallError> {
        let mut firewall = Firewall::default();
        firewall.add(false, &run("iptables-save", &[], "").await?);
        if with_v6 {
            firewall.add(true, &run("ip6tables-save", &[], "").await?);
        }
        Ok(firewall)
    }

    pub(crate) fn add(&mut self, is_v6: bool, saved: &str) {
        let mut table = Table { is_v6, name: String::new() };
        for line in saved.lines() {
            let after = |prefix: &str| line.strip_prefix(prefix)?.split_once(' ');
            if let Some(name) = line.strip_prefix('*') {
                name.clone_into(&mut table.name);
            } else if let Some((chain, _)) = after(":") {
                self.chains.insert((table.clone(), chain.to_owned()));
            } else if let Some((chain, text)) = after("-A ") {
                self.rules.push(Rule {
                    table: table.clone(),
                    chain: chain.to_owned(),
                    text: text.to_owned(),
                });
            }
        }
    }
}

/// Applies all of these commands to a table, or none.
pub(crate) async fn change(table: &Table, commands: &[String]) -> Result<(), FirewallError> {
    let program = if table.is_v6 { "ip6tables-restore" } else { "iptables-restore" };
    let input = format!("*{}\n{}\nCOMMIT\n", table.name, commands.join("\n"));
    run(program, &["--noflush", "--wait"], &input).await.map(drop)
}

/// Runs `iptables` or `ip6tables`, which waits for another program's lock.
pub(crate) async fn iptables(is_v6: bool, args: &[&str]) -> Result<String, FirewallError> {
    run(if is_v6 { "ip6tables" } else { "iptables" }, &[&["--wait"], args].concat(), "").await
}

/// Runs one of the machine's programs for its network, and returns what it has printed.
pub(crate) async fn run(program: &str, args: &[&str], input: &str) -> Result<String, FirewallError> {
    run_in(None, program, args, input).await
}

/// The same in another network namespace, if one is given.
pub(crate) async fn run_in(
    namespace: Option<&Namespace>,
    program: &str,
    args: &[&str],
    input: &str,
) -> Result<String, FirewallError> {
    let ended = output(namespace, program, args, input).await;
    let ended = ended.map_err(|source| FirewallError::NotRun { program: program.to_owned(), source })?;
    if !ended.status.success() {
        let why = String::from_utf8_lossy(&ended.stderr).trim().replace('\n', " ");
        return Err(FirewallError::Refused { program: program.to_owned(), why });
    }
    Ok(String::from_utf8_lossy(&ended.stdout).into_owned())
}

async fn output(
    namespace: Option<&Namespace>,
    program: &str,
    args: &[&str],
    input: &str,
) -> io::Result<Output> {
    let mut command = tokio::process::Command::new(program);
    command.env_clear().env("PATH", PATH).args(args).kill_on_drop(true);
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let runtime = tokio::runtime::Handle::current();
    let mut child = match namespace {
        Some(namespace) => namespace.inside(|| {
            let _entered = runtime.enter();
            command.spawn()
        })?,
        None => command.spawn()?,
    };
    let ended = tokio::time::timeout(TIMEOUT, async move {
        if let Some(mut stdin) = child.stdin.take() {
            // A program that stops reading says why on its standard error.
            let _ = stdin.write_all(input.as_bytes()).await;
        }
        child.wait_with_output().await
    });
    ended.await?
}
