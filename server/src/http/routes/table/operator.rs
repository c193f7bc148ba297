//! Routes for operators: raft, cluster settings, snapshots, garbage collection and the keyring.

use api::agent::{RaftConfiguration, Transferred};
use api::keyring::{Jwks, RootKey, Rotated};
use api::openapi::Content::{Bytes, Json};
use api::openapi::{no_query, query};
use api::operator::{Autopilot, AutopilotHealth, SchedulerAnswer, SchedulerConfiguration, SchedulerUpdated};
use api::whatif::{WhatIf, WhatIfRequest};
use model::openapi_schema::Described;

use super::rows;
use crate::http::handlers::{explain, keyring, operator, operator_config, snapshot, system, unsupported};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/operator/raft/configuration" Local [Management] => operator::raft_configuration(),
        no_query().answers(&[Json(RaftConfiguration::schema)]);
    Other "/v1/operator/raft/configuration" Local [Public] => unsupported::silent_wrong_method();
    Delete "/v1/operator/raft/peer" Write [Management] => system::remove_peer(),
        query("id");
    Other "/v1/operator/raft/peer" Local [Public] => unsupported::not_found_method();
    Put "/v1/operator/raft/transfer-leadership" Write [Management] => system::transfer(),
        query("id address").answers(&[Json(Transferred::schema)]);
    Other "/v1/operator/raft/transfer-leadership" Local [Public] => unsupported::wrong_method();
    Other "/v1/operator/raft/*rest" Local [Public] => unsupported::not_found_method();
    Get "/v1/operator/license" Local [Public] => unsupported::license(),
        no_query().with_status(204);
    Put "/v1/operator/license" Local [Public] => unsupported::enterprise(),
        no_query().always_fails().may_fail_with(&[501]);
    Put "/v1/operator/utilization" Local [Public] => unsupported::enterprise(),
        no_query().always_fails().may_fail_with(&[501]);
    Put "/v1/system/gc" Write [Management] => system::gc(),
        no_query();
    Put "/v1/system/reconcile/summaries" Write [Management] => system::reconcile(),
        no_query();
    Put "/v1/operator/whatif" Read [OPERATOR_READ] => explain::what_if(),
        no_query().takes(WhatIfRequest::schema).answers(&[Json(WhatIf::schema)]);
    Get "/v1/operator/scheduler/configuration" Read [OPERATOR_READ] => operator_config::scheduler(),
        query("@read").answers(&[Json(SchedulerAnswer::schema)]);
    Put "/v1/operator/scheduler/configuration" Write [OPERATOR_WRITE] => operator_config::set_scheduler(),
        query("cas").takes(SchedulerConfiguration::schema).answers(&[Json(SchedulerUpdated::schema)]);
    Get "/v1/operator/autopilot/configuration" Read [OPERATOR_READ] => operator_config::autopilot(),
        query("stale").answers(&[Json(Autopilot::schema)]);
    Put "/v1/operator/autopilot/configuration" Write [OPERATOR_WRITE] => operator_config::set_autopilot(),
        query("cas").takes(Autopilot::schema).answers(&[Json(bool::schema)]);
    Other "/v1/operator/autopilot/configuration" Local [Public] => operator_config::unknown_method();
    Get "/v1/operator/autopilot/health" Local [OPERATOR_READ] => operator_config::autopilot_health(),
        no_query().answers(&[Json(AutopilotHealth::schema)]);
    Other "/v1/operator/autopilot/health" Local [Public] => operator_config::unknown_method();
    Get "/v1/operator/snapshot" Read [Cluster(Scope::Operator, SnapshotSave)] => snapshot::save(),
        query("stale").answers(&[Bytes]);
    Put "/v1/operator/snapshot" Write [Management] => snapshot::restore(),
        no_query().takes_bytes();
    Get "/.well-known/jwks.json" Read [Public] => keyring::jwks(),
        query("@read").answers(&[Json(Jwks::schema)]);
    Get "/.well-known/openid-configuration" Local [Public] => keyring::discovery(),
        no_query().always_fails();
    Get "/v1/operator/keyring/keys" Read [Cluster(Scope::Operator, KeyringRead)] => keyring::list(),
        query("@read").answers(&[Json(Vec::<RootKey>::schema)]);
    Put "/v1/operator/keyring/rotate" Write [Cluster(Scope::Operator, KeyringRotate)] => keyring::rotate(),
        query("full").answers(&[Json(Rotated::schema)]).may_fail_with(&[501]);
    Delete "/v1/operator/keyring/key/:key" Write [Cluster(Scope::Operator, KeyringDelete)] => keyring::delete(key),
        no_query();
    Other "/v1/operator/keyring/*rest" Local [Public] => unsupported::wrong_method();
};
