//! What Nomad shows for the keys that have no effect in Drover, when no file sets them. Pure.

use super::shown::Setting;
use super::string;

/// Each key with its value as JSON without quotes, in Nomad 1.4 to 1.11.
const DEFAULTS: &[(&str, &str)] = &[
    ("client.artifact.gcs_timeout", "30m"),
    ("client.artifact.hg_timeout", "30m"),
    ("client.client_max_port", "14512"),
    ("client.client_min_port", "14000"),
    ("client.users.max_dynamic_user", "89999"),
    ("client.users.min_dynamic_user", "80000"),
    ("consul.allow_unauthenticated", "true"),
    ("consul.server_serf_check_name", "Nomad Server Serf Check"),
    ("eventlog.level", "error"),
    ("rpc.accept_backlog", "256"),
    ("rpc.connection_write_timeout", "10000000000"),
    ("rpc.keep_alive_interval", "30000000000"),
    ("rpc.stream_close_timeout", "300000000000"),
    ("rpc.stream_open_timeout", "75000000000"),
    ("server.plan_rejection_tracker.node_threshold", "100"),
    ("server.plan_rejection_tracker.node_window", "300000000000"),
    ("server.raft_protocol", "3"),
    ("telemetry.in_memory_collection_interval", "10s"),
    ("telemetry.in_memory_retention_period", "1m"),
    ("ui.content_security_policy.connect_src", "[*]"),
    ("ui.content_security_policy.default_src", "['none']"),
    ("ui.content_security_policy.form_action", "['none']"),
    ("ui.content_security_policy.img_src", "['self',data:]"),
    ("ui.content_security_policy.script_src", "['self']"),
    ("ui.content_security_policy.style_src", "['self','unsafe-inline']"),
    ("vault.allow_unauthenticated", "true"),
];

/// Directories that Nomad puts beside or below `data_dir`.
const DIRECTORIES: [(&str, &str); 2] =
    [("plugin_dir", "/plugins"), ("client.alloc_mounts_dir", "/alloc_mounts")];

pub(super) fn has(Setting { key, value }: &Setting) -> bool {
    DEFAULTS.contains(&(key.as_str(), value.to_string().replace('"', "").as_str()))
        || DIRECTORIES.iter().any(|(known, end)| known == key && string(value).ends_with(end))
}
