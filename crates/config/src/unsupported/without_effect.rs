//! The keys of Nomad's that mean nothing here, each with its reason. The agent's warning and the manual both give it.

/// Why a gossip key has no effect.
pub const NO_GOSSIP: &str = "servers do not gossip, and only tls.rpc protects their traffic";

/// Keys that have no effect for one reason.
#[derive(Debug)]
pub struct WithoutEffect {
    /// Dotted paths of keys or of whole blocks.
    pub keys: &'static [&'static str],
    /// The words after "has no effect:".
    pub reason: &'static str,
    /// The keys have fields, so that `/v1/agent/self` shows their values.
    pub(super) is_shown: bool,
}

/// All such keys. `tests/suites/arch` fails for a field that is neither here nor read.
pub const WITHOUT_EFFECT: &[WithoutEffect] = &[
    dropped(
        &["disable_anonymous_signature", "disable_update_check", "reporting"],
        "Drover looks for no updates and reports to no vendor",
    ),
    dropped(&["eventlog"], "the event log belongs to Windows, and Drover runs on Linux"),
    dropped(&["plugin_dir", "client.alloc_mounts_dir"], "external drivers are not supported"),
    dropped(&["rpc"], "the block tunes Nomad's own protocol, and Drover's agents speak gRPC"),
    dropped(
        &["autopilot.disable_upgrade_migration", "autopilot.enable_custom_upgrades"],
        "a server's version has no say in whether it votes",
    ),
    shown(
        &["client.artifact.disable_artifact_inspection"],
        "no link leads the agent out of an allocation's directory, so it inspects nothing afterwards",
    ),
    shown(&["client.artifact.hg_timeout"], "artifacts from Mercurial are not supported"),
    shown(
        &["client.server_join.retry_max", "server.retry_max", "server.server_join.retry_max"],
        "an agent never gives up looking for its servers",
    ),
    dropped(
        &["client.bridge_network_subnet_ipv6"],
        "a CNI bridge gets IPv6 by itself if the node's address is IPv6",
    ),
    dropped(
        &["client.client_max_port", "client.client_min_port"],
        "these ports are for plugins on Windows, and the drivers are part of the agent",
    ),
    dropped(
        &["client.fingerprint"],
        "the agent asks only the cloud that client.cloud names, and tries until that responds",
    ),
    dropped(
        &["client.gc_volumes_on_node_gc"],
        "dynamic host volumes are part of their node's record, and leave and return with it",
    ),
    dropped(&["client.users"], "dynamic users are not supported"),
    dropped(
        &["consul.allow_unauthenticated", "vault.allow_unauthenticated"],
        "whoever submits a job shows no token of Consul or Vault, as in Nomad since 1.10",
    ),
    dropped(
        &["consul.enabled"],
        "the presence of the block and of its address decides whether Consul is used",
    ),
    dropped(
        &["consul.grpc_address", "consul.grpc_ca_file", "consul.share_ssl"],
        "the mesh reaches Consul through the agent, over HTTP",
    ),
    dropped(&["consul.namespace"], "Consul's paid features are not supported"),
    dropped(&["consul.server_serf_check_name"], "servers do not gossip, so there is no such check"),
    dropped(
        &["consul.service_identity.env", "consul.service_identity.file"],
        "only the agent uses the identity of a service, and no task gets it",
    ),
    dropped(
        &["consul.service_identity.extra_claims", "consul.task_identity.extra_claims"],
        "as in Nomad, only vault.default_identity has this key; a namespace can add claims to every identity",
    ),
    dropped(
        &["limits.rpc_default_write_burst", "limits.rpc_default_write_rate"],
        "callers write only over HTTP, where limits.http_max_requests_per_second applies",
    ),
    dropped(
        &["server.csi_plugin_gc_threshold"],
        "the list of plugins is computed from what exists, so none is left to collect",
    ),
    dropped(
        &["server.csi_volume_claim_gc_interval", "server.csi_volume_claim_gc_threshold"],
        "the leader releases a claim when its allocation has ended, and not in a periodic collection",
    ),
    dropped(
        &["server.default_scheduler_config.node_limit_for_feasibility_checks"],
        "the scheduler always checks every node",
    ),
    dropped(
        &["server.deploy_query_rate_limit", "server.deployment_query_rate_limit"],
        "the leader follows deployments through the changes of the state, and sends no queries",
    ),
    shown(
        &["server.enabled_schedulers"],
        "only the leader schedules, so a kind of job that it left out would never be placed",
    ),
    dropped(&["server.encrypt"], NO_GOSSIP),
    dropped(
        &["server.license_env", "server.license_path", "server.non_production"],
        "Drover needs no licence key",
    ),
    shown(
        &["server.max_heartbeats_per_second"],
        "servers pass heartbeats on in batches, so their rate needs no cap",
    ),
    dropped(
        &["server.plan_apply_pipeline"],
        "plans are checked as the log is applied, so none waits for the commit of another",
    ),
    dropped(
        &["server.plan_rejection_tracker"],
        "a node refuses a plan only if it has changed since the plan was made, which is no fault of the node",
    ),
    dropped(
        &["server.protocol_version", "server.raft_protocol"],
        "servers agree on a feature level by themselves",
    ),
    dropped(
        &["server.raft_boltdb", "server.raft_logstore"],
        "raft's log has one format, which is Drover's own",
    ),
    dropped(&["server.raft_snapshot_interval"], "the growth of the log starts a snapshot, and no timer does"),
    shown(&["server.rejoin_after_leave"], "a server that has left always joins again at its next start"),
    dropped(&["server.start_timeout"], "a starting server waits for no key management service"),
    dropped(
        &[
            "telemetry.backwards_compatible_metrics",
            "telemetry.disable_tagged_metrics",
            "telemetry.include_namespace_metrics",
        ],
        "metrics have one form, with labels, and those of jobs always name the namespace",
    ),
    dropped(
        &[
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
        ],
        "Circonus is not supported",
    ),
    dropped(
        &["telemetry.disable_allocation_hook_metrics", "telemetry.disable_rpc_rate_metrics_labels"],
        "the series and labels that this would turn off do not exist",
    ),
    dropped(
        &["telemetry.in_memory_collection_interval", "telemetry.in_memory_retention_period"],
        "metrics are read when they are asked for, and no past intervals are kept",
    ),
    dropped(
        &[
            "ui.content_security_policy.connect_src",
            "ui.content_security_policy.default_src",
            "ui.content_security_policy.form_action",
            "ui.content_security_policy.img_src",
            "ui.content_security_policy.script_src",
            "ui.content_security_policy.style_src",
        ],
        "the pages use nothing but their own agent, and their policy allows exactly that",
    ),
    dropped(
        &["vault.task_token_ttl", "vault.token"],
        "tasks log in with their identities, and the role in Vault sets the token's lifetime",
    ),
];

const fn dropped(keys: &'static [&'static str], reason: &'static str) -> WithoutEffect {
    assert!(!reason.is_empty(), "a key without effect needs a reason");
    WithoutEffect { keys, reason, is_shown: false }
}

const fn shown(keys: &'static [&'static str], reason: &'static str) -> WithoutEffect {
    WithoutEffect { is_shown: true, ..dropped(keys, reason) }
}
