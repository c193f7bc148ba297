//! Rows that take precedence while ACLs are on. With ACLs off, these paths keep the answers of the first release.

use api::openapi::no_query;

use super::rows;
use crate::http::handlers::{unsupported, volumes};
use crate::http::routes::{Access, Row, Verb};

/// Every path below starts with one of these, so other requests need not try the rows.
pub(in crate::http::routes) const PREFIXES: [&str; 2] = ["/v1/agent/", "/v1/volume"];

/// Methods that Nomad refuses and that the first release took.
pub(in crate::http::routes) const WRONG_METHODS: [(&str, &str); 2] =
    [("PUT", "/v1/jobs/statuses"), ("PUT", "/v1/operator/utilization")];

pub const ROWS: &[Row] = rows! {
    Other "/v1/agent/keyring/*rest" Local [AGENT_WRITE] => unsupported::no_gossip_key();
    Delete "/v1/volume/host/:volume/delete" Write [Namespace(&[HostVolumeDelete])]
        => volumes::delete(volume), no_query();
};
