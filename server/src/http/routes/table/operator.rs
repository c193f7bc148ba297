//! Routes for operators: raft, cluster settings, snapshots, garbage collection and the keyring.

use api::agent::{RaftConfiguration, Transferred};
use api::keyring::{Jwks, RootKey, Rotated};
use api::openapi::Content::{Bytes, Json};
use api::openapi::{no_query, query};
use api::operator::{Autopilot, AutopilotHealth, SchedulerAnswer, SchedulerConfiguration, SchedulerUpdated};
use api::whatif::{WhatIf, WhatIfRequest};
use model::openapi_schema::Described;

use super::rows;
use crate::http::routes::{Access, Row, Verb};
use crate::http::{explain, keyring, operator, operator_config, snapshot, system, unsupported};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/operator/raft/configuration" Local "management" => operator::raft_configuration(),
        no_query().answers(&[Json(RaftConfiguration::schema)]);
    Other "/v1/operator/raft/configuration" Local "" => unsupported::silent_wrong_method();
    Delete "/v1/operator/raft/peer" Write "management" => system::remove_peer(),
        query("id");
    Other "/v1/operator/raft/peer" Local "" => unsupported::not_found_method();
    Put "/v1/operator/raft/transfer-leadership" Write "management" => system::transfer(),
        query("id address").answers(&[Json(Transferred::schema)]);
    Other "/v1/operator/raft/transfer-leadership" Local "" => unsupported::wrong_method();
    Other "/v1/operator/raft/*rest" Local "" => unsupported::not_found_method();
    Get "/v1/operator/license" Local "" => unsupported::license(),
        no_query().with_status(204);
    Put "/v1/operator/license" Local "" => unsupported::enterprise(),
        no_query().always_fails().may_fail_with(&[501]);
    Put "/v1/operator/utilization" Local "" => unsupported::enterprise(),
        no_query().always_fails().may_fail_with(&[501]);
    Put "/v1/system/gc" Write "management" => system::gc(),
        no_query();
    Put "/v1/system/reconcile/summaries" Write "management" => system::reconcile(),
        no_query();
    Put "/v1/operator/whatif" Read "operator:read" => explain::what_if(),
        no_query().takes(WhatIfRequest::schema).answers(&[Json(WhatIf::schema)]);
    Get "/v1/operator/scheduler/configuration" Read "operator:read" => operator_config::scheduler(),
        query("@read").answers(&[Json(SchedulerAnswer::schema)]);
    Put "/v1/operator/scheduler/configuration" Write "operator:write" => operator_config::set_scheduler(),
        query("cas").takes(SchedulerConfiguration::schema).answers(&[Json(SchedulerUpdated::schema)]);
    Get "/v1/operator/autopilot/configuration" Read "operator:read" => operator_config::autopilot(),
        query("stale").answers(&[Json(Autopilot::schema)]);
    Put "/v1/operator/autopilot/configuration" Write "operator:write" => operator_config::set_autopilot(),
        query("cas").takes(Autopilot::schema).answers(&[Json(bool::schema)]);
    Other "/v1/operator/autopilot/configuration" Local "" => operator_config::unknown_method();
    Get "/v1/operator/autopilot/health" Local "operator:read" => operator_config::autopilot_health(),
        no_query().answers(&[Json(AutopilotHealth::schema)]);
    Other "/v1/operator/autopilot/health" Local "" => operator_config::unknown_method();
    Get "/v1/operator/snapshot" Read "management|operator:snapshot-save" => snapshot::save(),
        query("stale").answers(&[Bytes]);
    Put "/v1/operator/snapshot" Write "management" => snapshot::restore(),
        no_query().takes_bytes();
    Get "/.well-known/jwks.json" Read "" => keyring::jwks(),
        query("@read").answers(&[Json(Jwks::schema)]);
    Get "/.well-known/openid-configuration" Local "" => keyring::discovery(),
        no_query().always_fails();
    Get "/v1/operator/keyring/keys" Read "management" => keyring::list(),
        query("@read").answers(&[Json(Vec::<RootKey>::schema)]);
    Put "/v1/operator/keyring/rotate" Write "management" => keyring::rotate(),
        query("full").answers(&[Json(Rotated::schema)]).may_fail_with(&[501]);
    Delete "/v1/operator/keyring/key/:key" Write "management" => keyring::delete(key),
        no_query();
    Other "/v1/operator/keyring/*rest" Local "" => unsupported::wrong_method();
};
