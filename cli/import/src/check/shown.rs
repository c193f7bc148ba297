//! Turns the configuration that Nomad shows at `/v1/agent/self` back into the keys of its files. Pure.
//!
//! Nomad shows the fields of its program, with defaults filled in. Most have the name of their key in another case.

use serde_json::{Map, Value, json};

use super::string;
use crate::decide;

/// The fields whose keys have other names, with the block that they stand in.
#[rustfmt::skip]
const RENAMED: &[(&str, &[(&str, &str)])] = &[
    ("", &[
        ("NodeName", "name"), ("LeaveOnInt", "leave_on_interrupt"), ("LeaveOnTerm", "leave_on_terminate"),
        ("TLSConfig", "tls"), ("KEKProviders", "keyring"), ("HTTPAPIResponseHeaders", "http_api_response_headers"),
        ("Plugins", "plugin"), ("Consuls", "consul"), ("Vaults", "vault"),
    ]),
    ("audit", &[("Sinks", "sink"), ("Filters", "filter")]),
    ("client", &[
        ("BridgeNetworkSubnetIPv6", "bridge_network_subnet_ipv6"), ("CpuCompute", "cpu_total_compute"),
        ("Drain", "drain_on_shutdown"), ("Fingerprinters", "fingerprint"), ("HostNetworks", "host_network"),
        ("HostVolumes", "host_volume"), ("MemoryMB", "memory_total_mb"), ("TemplateConfig", "template"),
    ]),
    ("client.reserved", &[("MemoryMB", "memory"), ("DiskMB", "disk")]),
    ("client.template", &[("DisableSandbox", "disable_file_sandbox"), ("BlockQueryWaitTime", "block_query_wait")]),
    ("client.server_join", &[("RetryMaxAttempts", "retry_max")]),
    ("consul", &[
        ("Addr", "address"), ("EnableSSL", "ssl"), ("GRPCAddr", "grpc_address"), ("GRPCCAFile", "grpc_ca_file"),
        ("ServiceIdentityAuthMethod", "service_auth_method"), ("TaskIdentityAuthMethod", "task_auth_method"),
    ]),
    ("consul.service_identity", &[("Audience", "aud")]),
    ("consul.task_identity", &[("Audience", "aud")]),
    ("server", &[
        ("DeploymentQueryRateLimit", "deploy_query_rate_limit"), ("RaftBoltConfig", "raft_boltdb"),
        ("RaftLogStoreConfig", "raft_logstore"), ("RetryMaxAttempts", "retry_max"),
    ]),
    ("server.default_scheduler_config.preemption_config", &[("SysBatchSchedulerEnabled", "sysbatch_scheduler_enabled")]),
    ("server.server_join", &[("RetryMaxAttempts", "retry_max")]),
    ("telemetry", &[
        ("CirconusAPIURL", "circonus_api_url"), ("CirconusCheckSubmissionURL", "circonus_submission_url"),
        ("DataDogAddr", "datadog_address"), ("DataDogTags", "datadog_tags"), ("StatsdAddr", "statsd_address"),
        ("StatsiteAddr", "statsite_address"),
    ]),
    ("tls", &[("EnableHTTP", "http"), ("EnableRPC", "rpc")]),
    ("ui.consul", &[("BaseUIURL", "ui_url")]),
    ("ui.vault", &[("BaseUIURL", "ui_url")]),
    ("vault", &[
        ("Addr", "address"), ("Role", "create_from_role"), ("TLSCaFile", "ca_file"), ("TLSCaPath", "ca_path"),
        ("TLSCertFile", "cert_file"), ("TLSKeyFile", "key_file"),
    ]),
    ("vault.default_identity", &[("Audience", "aud")]),
];

/// Fields that no file sets, and addresses, which mean something only on the agent's own machine.
#[rustfmt::skip]
const LEFT_OUT: &[&str] = &[
    "addresses", "advertise_addrs", "bind_addr", "client.intro_token", "client.network_interface", "config_paths",
    "consul.name", "consul.service_identity.name", "consul.task_identity.name", "dev_mode", "files",
    "normalized_addrs", "tls.checksum", "tls.key_loader", "vault.connection_retry_intv",
    "vault.default_identity.name", "vault.name", "version",
];

/// Blocks whose keys are the user's own words.
const FREE: &[&str] = &[
    "client.chroot_env",
    "client.meta",
    "client.options",
    "http_api_response_headers",
    "vault.default_identity.extra_claims",
];

/// Blocks with a label, which Nomad shows as lists.
const LABELLED: &[&str] =
    &["audit.filter", "audit.sink", "client.host_network", "client.host_volume", "plugin"];

/// One key that has a value.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Setting {
    /// With the blocks around it, joined by dots. It ends before any label.
    pub(super) key: String,
    pub(super) value: Value,
}

pub(super) fn settings(config: &Value) -> Vec<Setting> {
    let mut found = Vec::new();
    add_block(&mut found, "", config);
    found
}

fn add_block(found: &mut Vec<Setting>, path: &str, block: &Value) {
    let renamed = RENAMED.iter().filter(|(block, _)| *block == path).flat_map(|(_, fields)| fields.iter());
    // Beside a duration in nanoseconds, Nomad may show the text of the file under a name with this end.
    for (field, value) in block.as_object().into_iter().flatten().filter(|(field, _)| !field.ends_with("HCL"))
    {
        let name = renamed.clone().find(|(shown, _)| shown == field);
        let name = name.map_or_else(|| snake_case(field), |(_, name)| (*name).to_owned());
        add(found, if path.is_empty() { name } else { format!("{path}.{name}") }, value);
    }
}

fn add(found: &mut Vec<Setting>, key: String, value: &Value) {
    let value = match (key.as_str(), value) {
        (key, value) if is_blank(value) || LEFT_OUT.contains(&key) => return,
        ("consul" | "vault", Value::Array(clusters)) => {
            return clusters.iter().for_each(|cluster| add(found, key.clone(), cluster));
        }
        ("consul", _) if !is_default(value) => json!({"name": value["Name"], "address": value["Addr"]}),
        ("vault", _) if value["Enabled"] != true => return,
        ("vault", _) if !is_default(value) => json!({"name": value["Name"], "enabled": true}),
        (key, Value::Array(blocks)) if LABELLED.contains(&key) => blocks.iter().map(labelled).collect(),
        (key, Value::Object(_)) if !FREE.contains(&key) => return add_block(found, key, value),
        _ => value.clone(),
    };
    found.push(Setting { key, value });
}

fn is_blank(value: &Value) -> bool {
    decide::is_blank(value) || value.as_f64() == Some(0.0)
}

fn is_default(cluster: &Value) -> bool {
    matches!(string(&cluster["Name"]), "" | "default")
}

/// A block's label and its keys. Those that select an address are left out.
fn labelled(block: &Value) -> (String, Value) {
    let fields = block.as_object().into_iter().flatten();
    let set = fields.filter(|(field, value)| {
        !is_blank(value)
            && !field.ends_with("HCL")
            && !["Name", "ID", "CIDR", "Interface"].contains(&field.as_str())
    });
    let keys = Map::from_iter(set.map(|(field, value)| {
        let is_duration = field.ends_with("Duration") && value.is_number();
        (snake_case(field), if is_duration { format!("{value}ns").into() } else { value.clone() })
    }));
    (string(&block["Name"]).to_owned(), keys.into())
}

/// `JobGCInterval` as `job_gc_interval`.
fn snake_case(field: &str) -> String {
    let (letters, mut key) = (Vec::from_iter(field.chars()), String::new());
    for (at, letter) in letters.iter().enumerate() {
        let is_lower = |at: usize| letters.get(at).is_some_and(|letter| !letter.is_uppercase());
        if at > 0 && letter.is_uppercase() && (is_lower(at - 1) || is_lower(at + 1)) {
            key.push('_');
        }
        key.push(letter.to_ascii_lowercase());
    }
    key
}
