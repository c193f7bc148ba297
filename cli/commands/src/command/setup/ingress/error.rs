//! Why `setup ingress` fails.

use crate::console::Failure;
use crate::http::HttpError;
use api::ingress::InvalidAllowList;

#[derive(Debug, thiserror::Error)]
pub(super) enum IngressError {
    #[error("-{flag} needs {expected}")]
    Flag { flag: &'static str, expected: &'static str },
    #[error("invalid -allow: {0}")]
    AllowList(#[from] InvalidAllowList),
    #[error("cannot read -acme-ca-file: {0}")]
    CaFile(String),
    #[error("the command writes ACL policies, so it needs a management token")]
    NotManagement,
    #[error("the node pool {0:?} has no ready node; name another with -node-pool")]
    EmptyPool(String),
    #[error("no node can run it\n{}", .0.join("\n"))]
    UnfitNodes(Vec<String>),
    #[error(
        "these nodes have no private address, so the proxies of other nodes cannot reach their tasks: {}\nConnect the \
         machines with a private network or WireGuard, and set network_interface in /etc/drover/agent.hcl to that \
         address. Or run the site on one machine",
        .0.join(", ")
    )]
    LocalTasks(Vec<String>),
    #[error(
        "the namespace \"ingress\" has the job {0:?}, whose authors could read the keys of all sites; move it first"
    )]
    ForeignJob(String),
    #[error(
        "the new allow list would take these hosts offline: {}\nEach run replaces the list, which is {before:?}. Repeat \
         its entries, or add -force",
        hosts.join(", ")
    )]
    DroppedHosts { hosts: Vec<String>, before: String },
    #[error("{0}: {1}")]
    Request(String, HttpError),
}

impl From<IngressError> for Failure {
    fn from(error: IngressError) -> Failure {
        Failure::new(format!("Error setting up ingress: {error}"))
    }
}
