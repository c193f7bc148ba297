//! Routes for Sentinel policies.

use api::openapi::Content::Json;
use api::openapi::{no_query, query};
use api::sentinel::{DryRun, Policy, PolicyStub};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::sentinel;
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// List Sentinel policies
    ///
    /// - 400: ACLs are off.
    Get "/v1/sentinel/policies" Read [Cluster(Scope::Sentinel, SentinelRead)] => sentinel::list(),
        query("@read prefix").answers(&[Json(Vec::<PolicyStub>::schema)]);
    /// Read a Sentinel policy
    ///
    /// - 400: ACLs are off.
    /// - 404: The policy is unknown.
    Get "/v1/sentinel/policy/:policy" Read [Cluster(Scope::Sentinel, SentinelRead)] => sentinel::read(policy),
        query("@read").answers(&[Json(Policy::schema)]);
    /// Create or replace a Sentinel policy
    ///
    /// It judges later requests. Jobs that are registered already go on running.
    ///
    /// - 400: ACLs are off, a field is invalid, the name differs from the path, or the program does not parse or has an
    ///   import that is not available. An error in the program has its line and column.
    Put "/v1/sentinel/policy/:policy" Write [Cluster(Scope::Sentinel, SentinelSubmit)] => sentinel::put(policy),
        no_query().takes(Policy::schema);
    /// Delete a Sentinel policy
    ///
    /// An unknown name is not an error.
    ///
    /// - 400: ACLs are off.
    Delete "/v1/sentinel/policy/:policy" Write [Cluster(Scope::Sentinel, SentinelDelete)] => sentinel::delete(policy),
        no_query();
    /// Try a Sentinel policy on what exists
    ///
    /// Judges the region's jobs that are neither stopped nor dead, or its host volumes, as if the caller submitted them
    /// again. It stores nothing. Nomad does not have this endpoint.
    ///
    /// Rights: Only the jobs and volumes that the token may read are judged. A policy that reads `node` or `node_pool`
    /// needs the permission to read those.
    ///
    /// - 400: ACLs are off, or the policy could not be written as it is.
    Put "/v1/sentinel/policy/:policy/dry-run" Write [Cluster(Scope::Sentinel, SentinelSubmit)] => sentinel::dry_run(policy),
        no_query().takes(Policy::schema).answers(&[Json(DryRun::schema)]);
};
