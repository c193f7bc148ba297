//! Has the kernel refuse other machines' new TCP connections to some ports.
//!
//! The rules are in a table of nftables that belongs to one `nft` process, and that process ends with its standard
//! input. So no rule outlasts the agent, however that ends, and none gets into the operator's chains.

use std::io;
use std::net::SocketAddr;
use std::process::Stdio;
use std::time::Duration;

use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};

use crate::cni::PATH;

const TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, thiserror::Error)]
pub enum CloseError {
    #[error("cannot run nft of the package nftables: {0}")]
    NotRun(#[from] io::Error),
    #[error("nft fails: {0}")]
    Refused(String),
}

/// The ports open again when this is dropped.
pub struct ClosedPorts {
    _owner: Child,
}

impl ClosedPorts {
    /// Established connections go on, and the machine itself can still connect, as its checks must.
    pub async fn close(ports: &[SocketAddr]) -> Result<ClosedPorts, CloseError> {
        let mut command = Command::new("nft");
        // It would keep a history file in its home.
        command.arg("--interactive").env_clear().env("PATH", PATH).env("HOME", "/dev/null");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut owner = command.kill_on_drop(true).spawn()?;
        tokio::time::timeout(TIMEOUT, add_table(&mut owner, ports)).await.map_err(io::Error::from)??;
        Ok(ClosedPorts { _owner: owner })
    }
}

async fn add_table(nft: &mut Child, ports: &[SocketAddr]) -> Result<(), CloseError> {
    let table = format!("table inet drover-gate-{}", nft.id().unwrap_or_default());
    let (Some(input), Some(output), Some(errors)) = (&mut nft.stdin, &mut nft.stdout, &mut nft.stderr) else {
        unreachable!("all three are pipes");
    };
    let rules: String = ports.iter().map(rule).collect();
    // This priority comes before the address translation of Docker and the CNI plugins.
    let chain = format!("chain refuse {{ type filter hook prerouting priority raw; {rules}}}");
    input.write_all(format!("{table} {{ flags owner; {chain}; }}\nlist {table}\n").as_bytes()).await?;
    let mut output = BufReader::new(output).lines();
    let mut errors = BufReader::new(errors).lines();
    loop {
        tokio::select! {
            // That is the end of the listing.
            Ok(Some(line)) = output.next_line() => if line == "}" {
                return Ok(());
            },
            line = errors.next_line() => {
                return Err(CloseError::Refused(line?.unwrap_or_else(|| "it has ended".to_owned())));
            }
        }
    }
}

fn rule(address: &SocketAddr) -> String {
    let family = if address.is_ipv4() { "ip" } else { "ip6" };
    format!(
        "iif != lo {family} daddr {} tcp dport {} tcp flags & (syn | ack) == syn reject with tcp reset; ",
        address.ip(),
        address.port()
    )
}
