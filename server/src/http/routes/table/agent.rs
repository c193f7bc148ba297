//! Routes for the agent itself: status, members, logs, events and metrics.

use std::collections::BTreeMap;

use api::agent::{AgentSelf, HealthOf, Joined, Members, Schedulers, SchedulersConfig};
use api::client::Frame;
use api::events::Batch;
use api::metrics::Metrics;
use api::openapi::Content::{Html, Json, Lines, Text};
use api::openapi::{no_query, query};
use model::openapi_schema::Described;
use serde_json::Value;

use super::rows;
use crate::http::handlers::{
    agent, agent_actions, events, monitor, openapi, operator, ui, unsupported, workers,
};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    Get "/v1/status/leader" Local [Public] => operator::leader(),
        no_query().answers(&[Json(String::schema)]);
    Get "/v1/status/peers" Local [Public] => operator::peers(),
        no_query().answers(&[Json(Vec::<String>::schema)]);
    Get "/v1/openapi.json" Local [Public] => openapi::document(),
        no_query().answers(&[Json(Value::schema)]);
    Get "/v1/regions" Local [Public] => operator::regions(),
        no_query().answers(&[Json(Vec::<String>::schema)]);
    Get "/v1/agent/self" Local [AGENT_READ] => agent::own(),
        no_query().answers(&[Json(AgentSelf::schema)]);
    Get "/v1/agent/health" Local [Public] => agent::health(),
        query("type").answers(&[Json(BTreeMap::<String, HealthOf>::schema)]);
    Get "/v1/agent/members" Local [NODE_READ] => agent::members(),
        no_query().answers(&[Json(Members::schema)]);
    Get "/v1/agent/servers" Local [AGENT_READ] => agent_actions::servers(),
        no_query().answers(&[Json(Vec::<String>::schema)]).may_fail_with(&[501]);
    Put "/v1/agent/servers" Local [AGENT_WRITE] => agent_actions::set_servers(),
        query("address").always_fails().may_fail_with(&[501]);
    Put "/v1/agent/join" Local [AGENT_WRITE] => agent_actions::join(),
        query("address").answers(&[Json(Joined::schema)]);
    Put "/v1/agent/force-leave" Write [AGENT_WRITE] => agent_actions::force_leave(),
        query("node prune");
    Get "/v1/agent/schedulers" Local [AGENT_READ] => workers::list(),
        no_query().answers(&[Json(Schedulers::schema)]);
    Get "/v1/agent/schedulers/config" Local [AGENT_READ] => workers::config(),
        no_query().answers(&[Json(SchedulersConfig::schema)]);
    Put "/v1/agent/schedulers/config" Local [AGENT_WRITE] => workers::set_config(),
        no_query().takes(SchedulersConfig::schema).answers(&[Json(SchedulersConfig::schema)]);
    Other "/v1/agent/keyring/*rest" Local [Public] => unsupported::gossip_keyring();
    Get "/v1/agent/monitor/export" Local [AGENT_READ] => monitor::export(),
        query("on_disk plain node_id server_id").answers(&[Lines(Frame::schema), Text]).may_fail_with(&[501]);
    Get "/v1/agent/monitor" Local [AGENT_READ] => monitor::stream(),
        query("log_level log_json plain node_id server_id").answers(&[Lines(Frame::schema), Text]).may_fail_with(&[501]);
    Get "/v1/agent/host" Local [AGENT_READ] => unsupported::profiling(),
        no_query().always_fails();
    Get "/v1/agent/pprof/*rest" Local [AGENT_READ] => unsupported::profiling(),
        no_query().always_fails();
    Get "/v1/event/stream" Local [InHandler] => events::stream(),
        query("index topic namespace").answers(&[Lines(Batch::schema)]);
    Get "/ui/*rest" Local [Public] => ui::answer(),
        no_query().answers(&[Html]);
    Put "/ui/*rest" Local [Public] => ui::answer(),
        no_query().answers(&[Html]);
    Get "/v1/metrics" Local [Public] => operator::metrics(),
        query("format").answers(&[Json(Metrics::schema), Text]).may_fail_with(&[415]);
};
