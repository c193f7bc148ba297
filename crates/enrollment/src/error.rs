//! Why a machine cannot found a cluster, join it or renew its certificate. No message has a secret.

use std::io;
use std::path::PathBuf;

use model::machine::{MachineRefusal, MachineRole};

#[derive(Debug, thiserror::Error)]
pub enum Error {
    #[error("{0}; restore it from a backup of this machine, or run `drover cluster reset` and join again")]
    Damaged(workdir::Damage),
    #[error("cannot use {}: {source}", .path.display())]
    File { path: PathBuf, source: io::Error },
    #[error(
        "this is not a whole join token; copy it again from `drover cluster init` or `drover cluster token create`"
    )]
    MalformedToken,
    #[error("the {0} must have 1 to 253 letters, digits, dots, hyphens or underscores")]
    Name(&'static str),
    #[error("the lifetime of certificates must be between 10s and 8760h")]
    Lifetime,
    #[error(
        "cannot connect to {address}: {source}; check that a server runs there, and that no firewall closes the port"
    )]
    Unreachable { address: String, source: io::Error },
    #[error("{address} is not the RPC port of a server from `drover cluster init` (usually 4647): {source}")]
    WrongPort { address: String, source: io::Error },
    #[error(
        "{address} is not a server of this cluster, but of another cluster: its CA differs, so no secret was sent"
    )]
    OtherCluster { address: String },
    #[error(
        "this machine already belongs to another cluster, which `drover cluster reset` leaves; if it is the same cluster, \
         after six new CAs or a restore without the backup key, add -force"
    )]
    MemberElsewhere,
    #[error(
        "no CA that this machine trusts has certified {address} as a server; if that is its cluster, restore the \
         cluster's backup there, or run `drover cluster join -force` here with a fresh token"
    )]
    UnknownCa { address: String },
    #[error(
        "this machine is already a member with the role {0}; to change that, run `drover cluster remove` for it and \
         `drover cluster reset` on it"
    )]
    OtherRole(MachineRole),
    #[error("this machine has already joined a cluster")]
    HasJoined,
    #[error(
        "this machine is no longer a member; run `drover cluster reset`, and repeat this command; a node that was not \
         removed, but lost by a restore, keeps its key and its tasks with -force"
    )]
    FormerMember,
    #[error("the connection to {address} ended without a response: {source}; it is safe to try again")]
    Interrupted { address: String, source: io::Error },
    #[error("this machine's clock says {}, but the server's says {}; correct the wrong one", time(*.own), time(*.server))]
    Clock { own: i64, server: i64 },
    #[error("{}", MachineRefusal::NoMember)]
    NoMember,
    #[error("{0}")]
    Refused(String),
    #[error("the server cannot answer now: {0}; it is safe to try again")]
    Unavailable(String),
    #[error("this server lacks the root key that protects the cluster's CA")]
    NoCaKey,
    #[error(transparent)]
    Certificate(#[from] authority::Error),
    #[error(transparent)]
    Tls(#[from] transport::TlsError),
}

fn time(seconds: i64) -> String {
    jiff::Timestamp::from_second(seconds).map_or_else(|_| seconds.to_string(), |time| time.to_string())
}
