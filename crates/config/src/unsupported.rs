//! Keys and blocks of Nomad's that Drover lacks.
//!
//! They are removed from a file's tree before it is decoded. A key that would change the cluster's behaviour is an
//! error, because running without it unnoticed is worse than not running. A key that only tunes something is a warning.

mod clusters;

use super::ConfigError;
use super::node::{Node, Value};
use std::path::Path;

/// What the agent says about a gossip key, after the name of the key or the flag.
pub const NO_GOSSIP: &str = "has no effect: servers do not gossip, and only tls.rpc protects their traffic";

/// Accepted without effect, with a warning when set.
const IGNORED: &[&str] = &[
    "autopilot",
    "consul.allow_unauthenticated",
    "consul.auth",
    "consul.checks_use_advertise",
    "consul.client_failures_before_critical",
    "consul.client_failures_before_warning",
    "consul.client_http_check_name",
    "consul.client_service_name",
    "consul.enabled",
    "consul.grpc_address",
    "consul.grpc_ca_file",
    "consul.namespace",
    "consul.server_failures_before_critical",
    "consul.server_failures_before_warning",
    "consul.server_http_check_name",
    "consul.server_rpc_check_name",
    "consul.server_serf_check_name",
    "consul.service_auth_method",
    "consul.service_identity",
    "consul.share_ssl",
    "consul.task_auth_method",
    "consul.task_identity",
    "consul.timeout",
    "vault.allow_unauthenticated",
    "vault.task_token_ttl",
    "vault.token",
    "disable_anonymous_signature",
    "disable_update_check",
    "enable_syslog",
    "eventlog",
    "log_include_location",
    "plugin_dir",
    "reporting",
    "rpc",
    "syslog_facility",
    "ui.content_security_policy",
    "client.alloc_mounts_dir",
    "client.bridge_network_subnet_ipv6",
    "client.client_max_port",
    "client.client_min_port",
    "client.fingerprint",
    "client.gc_volumes_on_node_gc",
    "client.no_host_uuid",
    "client.template.block_query_wait",
    "client.template.consul_retry",
    "client.template.function_blacklist",
    "client.template.max_stale",
    "client.template.nomad_retry",
    "client.template.vault_retry",
    "client.users",
    "limits.rpc_default_write_burst",
    "limits.rpc_default_write_rate",
    "server.csi_plugin_gc_threshold",
    "server.csi_volume_claim_gc_interval",
    "server.csi_volume_claim_gc_threshold",
    "server.deploy_query_rate_limit",
    "server.deployment_query_rate_limit",
    "server.encrypt",
    "server.license_env",
    "server.license_path",
    "server.plan_rejection_tracker",
    "server.protocol_version",
    "server.raft_boltdb",
    "server.raft_logstore",
    "server.raft_protocol",
    "server.raft_snapshot_interval",
    "server.root_key_gc_interval",
    "server.root_key_gc_threshold",
    "server.root_key_rotation_threshold",
    "server.start_timeout",
    "telemetry.allowed_metadata_keys_in_metrics",
    "telemetry.backwards_compatible_metrics",
    "telemetry.circonus_api_app",
    "telemetry.circonus_api_url",
    "telemetry.circonus_broker_id",
    "telemetry.circonus_broker_select_tag",
    "telemetry.circonus_check_display_name",
    "telemetry.circonus_check_force_metric_activation",
    "telemetry.circonus_check_id",
    "telemetry.circonus_check_instance_id",
    "telemetry.circonus_check_search_tag",
    "telemetry.circonus_check_tags",
    "telemetry.circonus_submission_interval",
    "telemetry.disable_allocation_hook_metrics",
    "telemetry.disable_quota_utilization_metrics",
    "telemetry.disable_rpc_rate_metrics_labels",
    "telemetry.disable_tagged_metrics",
    "telemetry.in_memory_collection_interval",
    "telemetry.in_memory_retention_period",
    "telemetry.include_alloc_metadata_in_metrics",
    "telemetry.include_namespace_metrics",
];

/// Accepted and shown by the API, but nothing reads them: a warning when set. `tests/suites/arch` fails for a key that is
/// neither here nor read.
const UNREAD: &[&str] = &[
    "enable_debug",
    "client.artifact.disable_artifact_inspection",
    "client.artifact.gcs_timeout",
    "client.artifact.hg_timeout",
    "client.artifact.s3_timeout",
    // Only the leader schedules: a kind of job that it left out would never be placed.
    "server.enabled_schedulers",
    "server.max_heartbeats_per_second",
    "server.rejoin_after_leave",
];

/// An error when the key has a value that means anything (not empty, `false` or 0).
const REFUSED_WHEN_SET: &[&str] = &[
    "keyring",
    "sentinel",
    "server.non_voting_server",
    "server.redundancy_zone",
    "server.upgrade_version",
    "telemetry.circonus_api_token",
    "telemetry.circonus_submission_url",
];

/// Take every key of a feature that is not built out of the tree. Gives one warning for each that had no effect.
pub(crate) fn screen(tree: &mut Node, file: &Path) -> Result<Vec<String>, ConfigError> {
    let refuse = |what: &str| Err(ConfigError::Unsupported { file: file.to_owned(), what: what.to_owned() });
    for path in REFUSED_WHEN_SET {
        if take(tree, path).is_some_and(|node| is_set(&node)) {
            return refuse(path);
        }
    }
    for block in ["consul", "vault"] {
        if let Some(name) = clusters::keep_default(tree, block) {
            return refuse(&format!("{block} cluster {name:?}"));
        }
    }
    let no_effect = |path: &str| match path {
        "server.encrypt" => format!("{}: {path} {NO_GOSSIP}", file.display()),
        _ => format!("{}: {path} is accepted but has no effect", file.display()),
    };
    let mut warnings = Vec::new();
    for path in UNREAD {
        if find(tree, path).is_some_and(|node| is_set(node)) {
            warnings.push(no_effect(path));
        }
    }
    for path in IGNORED {
        if let Some(node) = take(tree, path)
            && is_set(&node)
        {
            warnings.push(no_effect(path));
        }
    }
    clusters::drop_unreadable_vault(tree);
    Ok(warnings)
}

/// Whether a value says anything at all; `false`, 0, `""` and empty blocks do not.
pub(crate) fn is_set(node: &Node) -> bool {
    match &node.value {
        Value::Null => false,
        Value::Bool(b) => *b,
        Value::Integer(i) => *i != 0,
        Value::Float(f) => *f != 0.0,
        Value::Text(t) => !matches!(t.as_str(), "" | "false" | "0"),
        Value::List(items) => items.iter().any(is_set),
        Value::Block(map) => map.values().any(is_set),
    }
}

fn child<'a>(node: &'a mut Node, key: &str) -> Option<&'a mut Node> {
    match &mut node.value {
        Value::Block(map) => map.get_mut(key),
        Value::List(items) => items.iter_mut().find_map(|item| child(item, key)),
        _ => None,
    }
}

/// The node at a dotted path.
fn find<'a>(tree: &'a mut Node, path: &str) -> Option<&'a mut Node> {
    match path.split_once('.') {
        Some((first, rest)) => find(child(tree, first)?, rest),
        None => child(tree, path),
    }
}

/// Remove the node at a dotted path.
fn take(tree: &mut Node, path: &str) -> Option<Node> {
    match path.split_once('.') {
        Some((first, rest)) => take(child(tree, first)?, rest),
        None => match &mut tree.value {
            Value::Block(map) => map.remove(path),
            Value::List(items) => items.iter_mut().find_map(|item| take(item, path)),
            _ => None,
        },
    }
}
