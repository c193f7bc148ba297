//! The keys that Nomad reads past. Files that have worked for years hold them, so they get a warning and no error.

/// Nomad ignores every unknown key in these blocks, and in the blocks inside them.
const LENIENT: &[&str] = &[
    "audit.filter",
    "audit.sink",
    "client.artifact",
    "client.drain_on_shutdown",
    "client.host_network",
    "client.host_volume",
    "client.template",
    "consul",
    "limits",
    "plugin",
    "server.default_scheduler_config",
    "server.search",
    "ui",
    "vault",
];

/// Keys that stand in a wrong block, by that block, with the place where they count. Nomad lets just these pass.
const MISPLACED: &[(&str, &[&str], &str)] = &[
    ("", &["server_join"], "server or client"),
    ("", &["enabled_schedulers", "retry_join", "start_join"], "server"),
    ("", &["chroot_env", "meta", "options", "servers", "template"], "client"),
    ("", &["service_identity", "task_identity"], "consul"),
    ("", &["default_identity"], "vault"),
    ("client", &["consul_retry", "nomad_retry", "vault_retry", "wait", "wait_bounds"], "client.template"),
    ("server", &["preemption_config"], "server.default_scheduler_config"),
];

/// Why an unknown key of a block has no effect. `None` if Nomad refuses it too.
pub(super) fn reason(block: &str, key: &str) -> Option<String> {
    let is_within =
        |outer: &&str| block.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'));
    if let Some((_, _, place)) =
        MISPLACED.iter().find(|(wrong, keys, _)| *wrong == block && keys.contains(&key))
    {
        Some(format!("it belongs in the block {place}, and Nomad ignores it here too"))
    } else if LENIENT.iter().any(is_within) || (block, key) == ("client", "stats") {
        Some("the block has no such key, and Nomad ignores it too".to_owned())
    } else {
        None
    }
}
