//! Routes for the agent itself: status, members, logs, events and metrics.

use std::collections::BTreeMap;

use api::agent::{AgentSelf, HealthOf, Joined, Members, Schedulers, SchedulersConfig};
use api::client::Frame;
use api::events::Batch;
use api::metrics::Metrics;
use api::openapi::Content::{self, Html, Json, Lines, Text};
use api::openapi::{no_query, query};
use model::openapi_schema::{Described, SchemaRegistry};
use serde_json::{Value, json};

use super::rows;
use crate::http::handlers::{
    agent, agent_actions, agent_debug, events, monitor, openapi, operator, ui, unsupported, workers,
};
use crate::http::routes::{Access, Row, Verb};

pub(super) const ROWS: &[Row] = rows! {
    /// Read the leader's address
    ///
    /// The response is the address at which the other servers reach the leader, not that of its HTTP API.
    Get "/v1/status/leader" Local [Public] => operator::leader(),
        no_query().answers(&[Json(String::schema)]);
    /// List the servers' addresses
    Get "/v1/status/peers" Local [Public] => operator::peers(),
        no_query().answers(&[Json(Vec::<String>::schema)]);
    /// Read the OpenAPI document
    ///
    /// Nomad does not have this endpoint.
    Get "/v1/openapi.json" Any [Public] => openapi::document(),
        no_query().answers(&[Json(Value::schema)]);
    /// List regions
    ///
    /// The list has the regions with a live server, by name.
    Get "/v1/regions" Any [Public] => operator::regions(),
        no_query().answers(&[Json(Vec::<String>::schema)]);
    /// Read an agent's configuration and statistics
    Get "/v1/agent/self" Local [AGENT_READ] => agent::own(),
        no_query().answers(&[Json(AgentSelf::schema)]);
    /// Check an agent's health
    ///
    /// The response has an entry for the agent's `server` and one for its `client`. `type` selects one of them.
    ///
    /// - 500: A part is unhealthy, such as a server without a leader. The body is the same JSON as for 200.
    Get "/v1/agent/health" Local [Public] => agent::health(),
        query("type").answers(&[Json(BTreeMap::<String, HealthOf>::schema)]);
    /// List the servers of all regions
    Get "/v1/agent/members" Local [NODE_READ] => agent::members(),
        no_query().answers(&[Json(Members::schema)]);
    /// List the servers that a client agent knows
    ///
    /// - 501: The agent runs no client.
    Get "/v1/agent/servers" Local [AGENT_READ] => agent_actions::servers(),
        no_query().answers(&[Json(Vec::<String>::schema)]);
    /// Returns 501, or 400 without `address`. Change `client.servers` and reload the agent instead.
    ///
    /// - 501: Always, unless `address` is missing.
    Put "/v1/agent/servers" Local [AGENT_WRITE] => agent_actions::set_servers(),
        query("address").always_fails();
    /// Reload an agent's configuration
    ///
    /// The agent that is asked does what it does on SIGHUP, and responds when that is done.
    ///
    /// - 500: The configuration has an error, so the earlier one stays in force.
    Put "/v1/agent/reload" Local [AGENT_WRITE] => agent_actions::reload(),
        query("check_token");
    /// Join other servers
    ///
    /// A server of another region makes the two regions know each other. The status is 200 even if no server was
    /// joined, so read the response.
    ///
    /// - 400: `address` is missing.
    Put "/v1/agent/join" Local [AGENT_WRITE] => agent_actions::join(),
        query("address").answers(&[Json(Joined::schema)]);
    /// Remove a failed server
    ///
    /// An unknown name is no error. A server of another region is named `name.region`. It is listed as `left`
    /// afterwards, or with `prune` not at all.
    ///
    /// - 400: `node` is missing.
    Put "/v1/agent/force-leave" Write [AGENT_WRITE] => agent_actions::force_leave(),
        query("node prune");
    /// List a server's scheduler workers
    Get "/v1/agent/schedulers" Local [AGENT_READ] => workers::list(),
        no_query().answers(&[Json(Schedulers::schema)]);
    /// Read the settings of a server's scheduler workers
    Get "/v1/agent/schedulers/config" Local [AGENT_READ] => workers::config(),
        no_query().answers(&[Json(SchedulersConfig::schema)]);
    /// Change the settings of a server's scheduler workers
    ///
    /// They hold for this server until it restarts, and count only while it leads.
    ///
    /// - 400: The number or a type is invalid.
    Put "/v1/agent/schedulers/config" Local [AGENT_WRITE] => workers::set_config(),
        no_query().takes(SchedulersConfig::schema).answers(&[Json(SchedulersConfig::schema)]);
    /// Refused, because the servers do not gossip and have no key for it.
    Other "/v1/agent/keyring/*rest" Local [Public] => unsupported::gossip_keyring();
    /// Download a server's log file
    ///
    /// - 400: `on_disk` is not set, or the server has no `log_file`.
    /// - 501: The request asks for a client agent's log or for the journal.
    Get "/v1/agent/monitor/export" Local [AGENT_READ] => monitor::export(),
        query("on_disk plain node_id server_id").answers(&[Lines(Frame::schema), Text]);
    /// Follow an agent's log
    ///
    /// The response stays open. `node_id` or `server_id` selects another agent than the one that is asked.
    ///
    /// - 400: The level or the server is unknown, or the request names both a node and a server.
    /// - 501: The log of the selected agent cannot be followed from here.
    Get "/v1/agent/monitor" Local [AGENT_READ] => monitor::stream(),
        query("log_level log_json plain node_id server_id").answers(&[Lines(Frame::schema), Text]);
    /// Refused without access control or `enable_debug`. With either, a server responds with facts about its machine.
    ///
    /// - 200: Access control or `enable_debug` is on.
    /// - 501: The request names another agent.
    Get "/v1/agent/host" Local [AGENT_READ] => agent_debug::host(),
        no_query().always_fails().other_responses(&[(200, Json(host_facts))]);
    /// Refused, because Drover has no profiles of Go. With access control or `enable_debug`, `cmdline` responds with
    /// the names of the agent's flags.
    ///
    /// - 200: Access control or `enable_debug` is on, and the profile is `cmdline`.
    /// - 501: The request names another profile or agent.
    Get "/v1/agent/pprof/*rest" Local [AGENT_WRITE] => agent_debug::profile(rest),
        no_query().always_fails().other_responses(&[(200, Text)]);
    /// Follow the cluster's events
    ///
    /// The response stays open, and has one JSON object on each line. With `index`, it begins at that index. If the
    /// server no longer holds all events from there on, the response has the header `X-Drover-Events-Lost`.
    ///
    /// Rights: The topics `Job`, `Allocation`, `Evaluation`, `Deployment`, `Service` and `Attention` need `read-job`
    /// in the namespace. `Node`, `HostVolume`, `CSIVolume` and `CSIPlugin` need the permission to read those objects,
    /// `Variable` shows the paths that the token may list, and all others need a management token. A stream that is
    /// refused has the status 200 and ends without a line.
    ///
    /// - 400: A topic or the index is malformed.
    /// - 500: `server.enable_event_broker` is false.
    Get "/v1/event/stream" Any [InHandler] => events::stream(),
        query("index topic namespace").answers(&[Lines(Batch::schema)]);
    /// Show a page of the web interface
    ///
    /// The pages are for browsers, and their paths may change.
    ///
    /// Rights: Each page shows what the visitor's token may read.
    Get "/ui/*rest" Local [Public] => ui::answer(),
        no_query().answers(&[Html]).other_responses(ERROR_PAGES);
    /// Send a form of the web interface
    ///
    /// The forms are for browsers, and their paths may change.
    ///
    /// Rights: Each action needs the same permission as its endpoint.
    Put "/ui/*rest" Local [Public] => ui::answer(),
        no_query().answers(&[Html]).other_responses(ERROR_PAGES);
    /// Read an agent's metrics
    ///
    /// Rights: The series that name a job, a volume or a quota need the permission to read it, unless
    /// `telemetry.public_job_metrics` is set.
    ///
    /// - 415: `format=prometheus` is set, and `telemetry.prometheus_metrics` is off.
    Get "/v1/metrics" Local [Public] => operator::metrics(),
        query("format list_namespaces").answers(&[Json(Metrics::schema), Text]);
};

/// A page reports its errors as a page. What is refused before it reaches the web interface gets the usual text.
const ERROR_PAGES: &[(u16, Content)] =
    &[(400, Html), (400, Text), (403, Html), (403, Text), (404, Html), (404, Text)];

fn host_facts(registry: &mut SchemaRegistry) -> Value {
    let (id, data) = (String::schema(registry), BTreeMap::<String, String>::schema(registry));
    json!({ "type": "object", "properties": { "AgentID": id, "HostData": data } })
}
