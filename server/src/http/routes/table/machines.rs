//! Routes for the CA, the machines and the join tokens of a cluster from `drover cluster init`. Nomad has none of them.

use api::machines::{ClusterCa, JoinToken, JoinTokenRequest, Machine, MachineRemoval, RotateCaRequest};
use api::openapi::Content::Json;
use api::openapi::{no_query, query};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::machines;
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// Read the cluster's CA
    ///
    /// - 400: The cluster is not from `drover cluster init`.
    Get "/v1/cluster/ca" Any [Public] => machines::ca(),
        no_query().answers(&[Json(ClusterCa::schema)]);
    /// Replace the cluster's CA
    ///
    /// - 400: The cluster is not from `drover cluster init`, or the lifetime is out of range.
    Put "/v1/cluster/ca/rotate" Write [Management] => machines::rotate_ca(),
        no_query().takes(RotateCaRequest::schema).answers(&[Json(ClusterCa::schema)]);
    /// List the machines that have joined
    ///
    /// - 400: The cluster is not from `drover cluster init`.
    Get "/v1/cluster/machines" Read [NODE_READ] => machines::list(),
        query("@read").answers(&[Json(Vec::<Machine>::schema)]);
    /// Check whether a machine can be removed after a drain
    ///
    /// Rights: For a server, the caller needs a management token.
    ///
    /// - 400: The cluster is not from `drover cluster init`, or needs the machine's vote or data.
    /// - 404: The machine is unknown.
    Get "/v1/cluster/machine/:machine/removal" Read [NODE_WRITE] => machines::preview_removal(machine),
        query("force").answers(&[Json(MachineRemoval::schema)]);
    /// Remove a machine
    ///
    /// This takes its server out of raft, purges its node and revokes its certificate. Drain the node first, or set `force`.
    ///
    /// Rights: For a server, the caller needs a management token.
    ///
    /// - 400: The cluster is not from `drover cluster init`, or needs the machine's vote, data or allocations.
    /// - 404: The machine is unknown.
    Delete "/v1/cluster/machine/:machine" Write [NODE_WRITE] => machines::remove(machine),
        query("force").answers(&[Json(MachineRemoval::schema)]);
    /// List the join tokens
    ///
    /// - 400: The cluster is not from `drover cluster init`.
    Get "/v1/cluster/tokens" Read [NODE_WRITE] => machines::tokens(),
        query("@read").answers(&[Json(Vec::<JoinToken>::schema)]);
    /// Create a join token
    ///
    /// Rights: For a server's join token, the caller needs a management token.
    ///
    /// - 400: The cluster is not from `drover cluster init`, or the request is invalid.
    Put "/v1/cluster/token" Write [NODE_WRITE] => machines::create_token(),
        no_query().takes(JoinTokenRequest::schema).answers(&[Json(JoinToken::schema)]);
    /// Revoke a join token
    ///
    /// The machines that have joined with it stay.
    ///
    /// Rights: For a server's join token, the caller needs a management token.
    ///
    /// - 400: The cluster is not from `drover cluster init`.
    /// - 404: The token is unknown.
    Delete "/v1/cluster/token/:join_token" Write [NODE_WRITE] => machines::revoke_token(join_token),
        no_query();
};
