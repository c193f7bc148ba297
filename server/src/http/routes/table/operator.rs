//! Routes for operators: raft, cluster settings, snapshots, garbage collection and the keyring.

use api::agent::{RaftConfiguration, Transferred};
use api::keyring::{Jwks, OpenIdConfiguration, RootKey, Rotated};
use api::notifications::{NotificationTest, Notifications, NotificationsRequest};
use api::openapi::Content::{Bytes, Json};
use api::openapi::{no_query, query};
use api::operator::{Autopilot, AutopilotHealth, SchedulerAnswer, SchedulerConfiguration, SchedulerUpdated};
use api::rebalance::{Rebalance, RebalanceRequest};
use api::replication::ReplicationStatus;
use api::snapshot::{RestoreReport, RestoreStatus};
use api::whatif::{WhatIf, WhatIfRequest};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::{
    explain, keyring, notifications, operator, operator_config, rebalance, snapshot, system, unsupported,
};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// List the servers that replicate the log
    Get "/v1/operator/raft/configuration" Any [Management] => operator::raft_configuration(),
        no_query().answers(&[Json(RaftConfiguration::schema)]);
    Other "/v1/operator/raft/configuration" Any [Public] => unsupported::silent_wrong_method();
    /// Remove a server from the cluster
    ///
    /// - 400: `id` is missing.
    Delete "/v1/operator/raft/peer" Write [Management] => system::remove_peer(),
        query("id");
    Other "/v1/operator/raft/peer" Any [Public] => unsupported::not_found_method();
    /// Make another server the leader
    ///
    /// - 400: The request has both `id` and `address`, or neither.
    Put "/v1/operator/raft/transfer-leadership" Write [Management] => system::transfer(),
        query("id address").answers(&[Json(Transferred::schema)]);
    Other "/v1/operator/raft/transfer-leadership" Any [Public] => unsupported::wrong_method();
    Other "/v1/operator/raft/*rest" Any [Public] => unsupported::not_found_method();
    /// Read how this region copies from the authoritative region
    ///
    /// Nomad does not have this endpoint.
    Get "/v1/operator/replication" Write [OPERATOR_READ] => operator::replication(),
        no_query().answers(&[Json(ReplicationStatus::schema)]);
    /// Read the licence
    ///
    /// The response is empty, because Drover needs no licence key.
    Get "/v1/operator/license" Any [Public] => unsupported::license(),
        no_query().with_status(204);
    /// Returns 501, as Nomad's free edition does.
    ///
    /// - 501: Always.
    Put "/v1/operator/license" Any [Public] => unsupported::enterprise(),
        no_query().always_fails();
    /// Returns 501, as Nomad's free edition does. With access control, only POST does, and PUT gets 405.
    ///
    /// - 501: Always.
    Put "/v1/operator/utilization" Any [Public] => unsupported::enterprise(),
        no_query().always_fails();
    /// Collect garbage now
    ///
    /// Removes the jobs, evaluations, allocations and deployments that have ended and the nodes that are down, without
    /// waiting for their age.
    Put "/v1/system/gc" Write [Management] => system::gc(),
        no_query();
    /// Count the summaries of all jobs again
    Put "/v1/system/reconcile/summaries" Write [Management] => system::reconcile(),
        no_query();
    /// List what needs attention
    ///
    /// Lists the servers, nodes, volumes, jobs and hosts that do not do their work or wait for an operator, as far as the token
    /// may read them. Without `namespace`, it covers all namespaces. Nomad does not have this endpoint.
    ///
    /// Rights: A job or a host needs `read-job`, a volume `csi-read-volume`, a node `node:read`, and the rest `operator:read`.
    ///
    /// - 400: The namespace does not exist.
    Get "/v1/operator/attention" Write [InHandler] => explain::attention(),
        query("namespace").answers(&[Json(api::attention::AttentionList::schema)]);
    /// Acknowledge a job's past failure
    ///
    /// A failed run or deployment, a skipped launch, a disk that was not migrated, a kill for memory or a dropped host
    /// then needs no attention until it happens again. Nomad does not have this endpoint.
    ///
    /// - 404: The job is unknown.
    Put "/v1/operator/attention/acknowledge/*job" Write [Namespace(&[SubmitJob])] => explain::acknowledge(job),
        query("namespace").answers(&[Json(api::attention::Acknowledged::schema)]);
    /// Let a job's stops go on without some members
    ///
    /// For an hour, or until the job gets a new version, its update, drains and rolling restarts no longer wait for the
    /// members that they wait for now. Nomad does not have this endpoint.
    ///
    /// - 404: The job is unknown.
    Put "/v1/operator/attention/proceed/*job" Write [Namespace(&[SubmitJob])] => explain::proceed(job),
        query("namespace").answers(&[Json(api::attention::Proceeding::schema)]);
    /// List the hosts of the ingress
    ///
    /// Each host has its routes, its certificate, its order, and each proxy's response. Without `namespace`, the list
    /// covers all namespaces. Nomad does not have this endpoint.
    ///
    /// Rights: A host needs `read-job` in its namespace.
    Get "/v1/ingress/hosts" Write [InHandler] => explain::hosts(),
        query("namespace").answers(&[Json(Vec::<api::ingress::status::IngressHost>::schema)]);
    /// Read the settings for notifications
    ///
    /// The response says which receivers have a URL, and shows none. Nomad does not have this endpoint.
    Get "/v1/operator/notifications" Write [OPERATOR_READ] => notifications::read(),
        no_query().answers(&[Json(Notifications::schema)]);
    /// Change the cluster's settings for notifications
    ///
    /// They replace the block `server.notifications` of every server. Nomad does not have this endpoint.
    ///
    /// - 400: A field is invalid, or no URL would be left.
    Put "/v1/operator/notifications" Write [Management] => notifications::change(),
        no_query().takes(NotificationsRequest::schema).answers(&[Json(Notifications::schema)]);
    /// Remove the cluster's settings for notifications
    ///
    /// The leader's block `server.notifications` then counts again. Nomad does not have this endpoint.
    Delete "/v1/operator/notifications" Write [Management] => notifications::remove(),
        no_query().answers(&[Json(Notifications::schema)]);
    /// Send a test to each receiver of notifications
    ///
    /// The leader sends it. The status is 200 also when a receiver fails. Nomad does not have this endpoint.
    ///
    /// - 400: There are no settings.
    Put "/v1/operator/notifications/test" Write [OPERATOR_WRITE] => notifications::test(),
        no_query().answers(&[Json(Vec::<NotificationTest>::schema)]);
    /// Simulate a change
    ///
    /// Says what would move and what would find no node if a node were drained, lost or added, or a job registered.
    /// Changes nothing. Nomad does not have this endpoint.
    Put "/v1/operator/whatif" Read [OPERATOR_READ] => explain::what_if(),
        no_query().takes(WhatIfRequest::schema).answers(&[Json(WhatIf::schema)]);
    /// List the moves of a rebalancing
    ///
    /// The moves mend a broken constraint, or better a spread or an affinity. Without `job` and `namespace`, they cover
    /// all services that the token may read. Changes nothing. Nomad does not have this endpoint.
    ///
    /// - 404: The job does not exist.
    Get "/v1/operator/rebalance" Write [OPERATOR_READ] => rebalance::list(),
        query("job namespace pending").answers(&[Json(Rebalance::schema)]);
    /// Begin the moves of a rebalancing
    ///
    /// The token also needs `read-job` and `alloc-lifecycle` in the namespaces of the moves. Nomad does not have this
    /// endpoint.
    Put "/v1/operator/rebalance" Write [OPERATOR_WRITE] => rebalance::begin(),
        no_query().takes(RebalanceRequest::schema).answers(&[Json(Rebalance::schema)]);
    /// Read the scheduler's configuration
    Get "/v1/operator/scheduler/configuration" Read [OPERATOR_READ] => operator_config::scheduler(),
        query("@read").answers(&[Json(SchedulerAnswer::schema)]);
    /// Replace the scheduler's configuration
    ///
    /// A setting that the body leaves out is turned off.
    ///
    /// - 400: The body or `cas` is invalid.
    Put "/v1/operator/scheduler/configuration" Write [OPERATOR_WRITE] => operator_config::set_scheduler(),
        query("cas").takes(SchedulerConfiguration::schema).answers(&[Json(SchedulerUpdated::schema)]);
    /// Read the autopilot's configuration
    Get "/v1/operator/autopilot/configuration" Read [OPERATOR_READ] => operator_config::autopilot(),
        query("stale").answers(&[Json(Autopilot::schema)]);
    /// Replace the autopilot's configuration
    ///
    /// The response is `false` if `cas` did not match.
    ///
    /// - 400: The body or `cas` is invalid.
    Put "/v1/operator/autopilot/configuration" Write [OPERATOR_WRITE] => operator_config::set_autopilot(),
        query("cas").takes(Autopilot::schema).answers(&[Json(bool::schema)]);
    Other "/v1/operator/autopilot/configuration" Any [Public] => operator_config::unknown_method();
    /// Read the health of the servers
    ///
    /// The status is 200 also when `Healthy` is false.
    Get "/v1/operator/autopilot/health" Any [OPERATOR_READ] => operator_config::autopilot_health(),
        no_query().answers(&[Json(AutopilotHealth::schema)]);
    Other "/v1/operator/autopilot/health" Any [Public] => operator_config::unknown_method();
    /// Save a snapshot
    ///
    /// The snapshot has every acknowledged write, unless `stale` is set. If it lacks the root keys of variables, the
    /// header `X-Drover-Unreadable-Variables` says how many new servers could not read.
    ///
    /// Rights: A policy must list `snapshot-save`, unless `acl.explicit_snapshot_save` is false.
    Get "/v1/operator/snapshot" Read [Cluster(Scope::Operator, SnapshotSave)] => snapshot::save(),
        query("stale").answers(&[Bytes]);
    /// Restore a snapshot
    ///
    /// Saves the present state on the leader, and replaces it. Servers that know what has happened since the backup keep
    /// their tokens and rules of access, unless `restore_access` is set.
    ///
    /// - 400: The body is empty, or variables would be unreadable and `report` is not set.
    Put "/v1/operator/snapshot" Write [Management] => snapshot::restore(),
        query("report restore_access").takes_bytes();
    /// Try a restore
    ///
    /// Checks the snapshot and its key as a restore does, and changes nothing. Nomad does not have this endpoint.
    ///
    /// - 400: The body is no snapshot, or the key is wrong.
    Put "/v1/operator/snapshot/dry-run" Write [Management] => snapshot::dry_run(),
        query("restore_access").takes_bytes().answers(&[Json(RestoreReport::schema)]);
    /// Read what the last restore has found on the nodes
    ///
    /// Nomad does not have this endpoint.
    Get "/v1/operator/snapshot/status" Read [Management] => snapshot::status(),
        query("@read").answers(&[Json(RestoreStatus::schema)]);
    /// Read the public keys that verify identities
    ///
    /// The request waits until the first leader has made a key.
    Get "/.well-known/jwks.json" Read [Public] => keyring::jwks(),
        query("@read").answers(&[Json(Jwks::schema)]);
    /// Read how others verify identities
    ///
    /// This is the discovery document of OpenID Connect.
    ///
    /// - 404: `server.oidc_issuer` is not set.
    Get "/.well-known/openid-configuration" Any [Public] => keyring::discovery(),
        no_query().answers(&[Json(OpenIdConfiguration::schema)]);
    /// List the root keys
    Get "/v1/operator/keyring/keys" Read [Cluster(Scope::Operator, KeyringRead)] => keyring::list(),
        query("@read").answers(&[Json(Vec::<RootKey>::schema)]);
    /// Make a new root key
    ///
    /// The new key becomes the active one, at once or at `publish_time`. It replaces a key that is prepublished.
    /// Earlier keys still decrypt and verify.
    ///
    /// - 400: `publish_time` is malformed, or comes with `full`.
    Put "/v1/operator/keyring/rotate" Write [Cluster(Scope::Operator, KeyringRotate)] => keyring::rotate(),
        query("full publish_time").answers(&[Json(Rotated::schema)]);
    /// Delete a root key
    ///
    /// - 500: The key is unknown, active or still in use.
    Delete "/v1/operator/keyring/key/:key" Write [Cluster(Scope::Operator, KeyringDelete)] => keyring::delete(key),
        no_query();
    Other "/v1/operator/keyring/*rest" Any [Public] => unsupported::wrong_method();
};
