//! Why a machine cannot be set up. No message quotes a join token.

use commands::console::Failure;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use thiserror::Error;

#[derive(Debug, Error)]
pub(super) enum SetupError {
    #[error("cannot use {path}: {source}{}", advice(.source))]
    File { path: PathBuf, source: io::Error },
    #[error("another \"cluster init\" or \"cluster join\" is at work in {0}")]
    Busy(PathBuf),
    #[error(
        "{0} is not the package's untouched configuration, so it is not replaced; move it away, and keep your own \
         settings in another file beside it"
    )]
    ForeignFile(PathBuf),
    #[error(
        "{0} holds the data of an earlier agent, which cannot move into this cluster; if you no longer need that \
         data, stop the agent and its tasks, and move the data directory away"
    )]
    ForeignData(PathBuf),
    #[error("the configuration in {dir} would not be valid: {}", .faults.join("; "))]
    Invalid { dir: PathBuf, faults: Vec<String> },
    #[error(
        "the configuration in {dir} does not fit {what}; edit it, or remove the file that says so, and repeat this \
         command"
    )]
    Contradiction { dir: PathBuf, what: String },
    #[error(
        "the configuration is for {0}, which is not this machine's address; if this is a copy of another machine, run \
         \"drover cluster reset\" first, and otherwise correct agent.hcl"
    )]
    Moved(IpAddr),
    #[error("{0} cannot have a line feed or another control character")]
    ControlCharacter(&'static str),
    #[error("{0} cannot have \"${{\"; if that is a variable, let the shell replace it")]
    Variable(&'static str),
    #[error("an agent still listens on {0}; stop it first")]
    AgentRuns(SocketAddr),
    #[error("-additional-name is only for servers, and this token is for a node")]
    NamesOfNode,
    #[error("cannot list this machine's addresses: {0}")]
    Interfaces(#[from] nix::Error),
    #[error(
        "this machine has no address that others could reach; for a cluster of one, give -advertise 127.0.0.1"
    )]
    NoAddress,
    #[error("this machine has several addresses; give -advertise with the one that the others reach: {0}")]
    SeveralAddresses(String),
    #[error(
        "{0} is not an address of this machine; -advertise takes one of its own, and -additional-name one that is \
         forwarded to it"
    )]
    ForeignAddress(IpAddr),
    #[error("cannot find a route to {server}: {source}")]
    NoRoute { server: String, source: io::Error },
    #[error("{source}\nIf the server has ufw or firewalld, run its command there:{commands}")]
    Unreachable { source: enrollment::Error, commands: String },
    #[error("cannot listen on {address}: {source}; free that port, or choose another with {flag}")]
    Port { address: SocketAddr, flag: &'static str, source: io::Error },
    #[error("{0} cannot be 0, because the other machines must know the port")]
    NoPort(&'static str),
    #[error("the first argument must be a server's host or host:port, and the token comes after it")]
    NotAnAddress,
    #[error("give the join token as the second argument, as \"-\" for standard input, or with -token-file")]
    NoToken,
    #[error("\"systemctl {verb} drover\" failed: {reason}\n{REPEAT}")]
    Systemd { verb: &'static str, reason: String },
    #[error("the agent was started, but this machine is not in the cluster: {0}\n{REPEAT}")]
    Absent(super::presence::Absence),
    #[error(transparent)]
    Secret(#[from] commands::secret::SecretError),
    #[error(transparent)]
    Context(#[from] commands::context::ContextError),
    #[error(transparent)]
    Endpoint(#[from] config::EndpointError),
    #[error(transparent)]
    Enrollment(#[from] enrollment::Error),
}

const REPEAT: &str =
    "\"journalctl -u drover\" shows the agent's log. Repeat this command when the cause is fixed.";

impl SetupError {
    pub(super) fn file(path: &Path) -> impl FnOnce(io::Error) -> SetupError {
        move |source| SetupError::File { path: path.to_owned(), source }
    }
}

impl From<SetupError> for Failure {
    fn from(error: SetupError) -> Failure {
        Failure::new(format!("Error: {error}"))
    }
}

fn advice(error: &io::Error) -> &'static str {
    if error.kind() == io::ErrorKind::PermissionDenied { "; run this command as root" } else { "" }
}
