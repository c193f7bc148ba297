//! What the servers and the nodes of the ingress tell each other. See `docs/internals/ingress.md`.
//!
//! All times are seconds since 1970, as in the variables that release 0.5.0 has stored.

mod assignment;
mod report;
mod stored;

pub use assignment::{Assignment, Host, Route, Unused};
pub use report::{Finding, Findings, Report};
pub use stored::{Certificate, Items, Order, Settings};

use crate::Job;

/// The namespace of the ingress's job and variables.
pub const NAMESPACE: &str = "ingress";
pub const PROXY_JOB: &str = "ingress-proxy";
/// The job that ordered the certificates in release 0.5.0.
pub const ACME_JOB: &str = "ingress-acme";

/// The labels of a proxy's ports. An ingress of 0.5.0 has only the first.
pub const HTTPS_PORT: &str = "https";
pub const CHALLENGE_PORT: &str = "challenge";
pub const METRICS_PORT: &str = "metrics";

/// The paths of variables.
pub const ALLOW: &str = "allow";
pub const SETTINGS: &str = "settings";
pub const ACCOUNT: &str = "account";
/// These end with a host, or with the id of a node.
pub const CERTIFICATES: &str = "certs/";
pub const ORDERS: &str = "orders/";
pub const REPORTS: &str = "reports/";
/// It ends with a namespace, and has for each job the index at which its dropped hosts were acknowledged.
pub const ACKNOWLEDGED: &str = "acknowledged/";

/// The most routes of all namespaces together. Their certificates still fit into one message to a node.
pub const ROUTES_MAX: usize = 2_000;
/// The most routes of a namespace, unless the operator has set another limit.
pub const DEFAULT_HOST_LIMIT: usize = 500;

/// The parts of what a proxy's node asks the servers for.
pub const ROUTES_PART: &str = "routes";
pub const CERTIFICATES_PART: &str = "certificates";
pub const ASSIGNMENT_PART: &str = "assignment";

pub fn is_proxy(job: &Job) -> bool {
    job.id == PROXY_JOB && job.namespace == NAMESPACE
}

/// True for a proxy whose node answers challenges and asks for the hosts.
pub fn has_keeper(job: &Job) -> bool {
    is_proxy(job)
        && job.task_groups.iter().flat_map(|group| group.ports()).any(|port| port.label == CHALLENGE_PORT)
}

/// The path of a host's variable below a prefix. A path cannot have a dot, and a host has no underscore.
pub fn path_of(prefix: &str, host: &str) -> String {
    format!("{prefix}{}", host.replace('.', "_"))
}

pub fn host_of(prefix: &str, path: &str) -> Option<String> {
    Some(path.strip_prefix(prefix)?.replace('_', "."))
}
