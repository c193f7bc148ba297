//! Converts the configuration to client agent options.

use super::artifacts;
use super::data_dir::DataDir;
use super::error::AgentError;
use super::settings::Settings;
use super::sockets::Addresses;
use client_agent::{
    BridgeNetwork, CniSettings, DeviceSettings, DockerSettings, ExecSettings, GcLimits, JavaOptions, Options,
    QemuOptions, QemuSettings, RawExecSettings, UserRules,
};
use config::{Client, Config, END_TASKS_WITH_AGENT, Plugin, Reserved};
use model::node::addresses::machine_at;
use model::node::{HostNetwork, HostVolume, ReservedResources};
use runtime::COMPAT_VERSION;
use runtime::network::NO_MATCH;
use sorting::Inserted;
use std::collections::{BTreeMap, BTreeSet};

/// Name of the mock driver in plugin blocks and client options.
const MOCK: &str = "mock_driver";

pub(super) fn options(
    settings @ Settings { config, .. }: &Settings,
    data_dir: &DataDir,
    addresses: &Addresses,
) -> Result<Options, AgentError> {
    let client = &config.client;
    let [reserved_cores, reservable_cores] = log_errors(cores(client));
    let own_paths = super::own_paths::all(settings, data_dir);
    // The second key is the older name, which Nomad still reads.
    let list = |keys: [&str; 2]| keys.iter().find_map(|key| client.options.get(*key)).map(|list| names(list));
    Ok(Options {
        state_dir: data_dir.client.clone(),
        alloc_dir: data_dir.alloc.clone(),
        servers: servers(config, addresses),
        servers_from_consul: config.client_joins_through_consul(),
        name: config.node_name(),
        datacenter: config.datacenter.clone(),
        region: config.region.clone(),
        node_class: client.node_class.clone(),
        node_pool: client.node_pool.clone(),
        id_from_host: !client.no_host_uuid,
        intro_token: client.intro_token.clone(),
        meta: client.meta.clone(),
        http_advertise: addresses.http_advertise.clone(),
        cpu_total_compute: set(i64::from(client.cpu_total_compute)),
        memory_total_mb: set(i64::try_from(client.memory_total_mb).unwrap_or(i64::MAX)),
        disk_total_mb: set(i64::try_from(client.disk_total_mb).unwrap_or(i64::MAX)),
        disk_free_mb: set(i64::try_from(client.disk_free_mb).unwrap_or(i64::MAX)),
        reserved: ReservedResources { cores: reserved_cores, ..reserved(&client.reserved)? },
        reservable_cores,
        host_volumes: host_volumes(client),
        volumes: volume_settings(config, data_dir),
        secret_plugin_dir: dir_or(config, data_dir, &client.common_plugin_dir, "common_plugins")
            .join("secrets"),
        devices: DeviceSettings::read(&config.plugin).map_err(|error| AgentError::Flag(error.to_string()))?,
        max_allocs: client.node_max_allocs,
        begins_ineligible: client.default_ineligible,
        asks_firmware: !client.cpu_disable_dmidecode,
        cloud: client.cloud.clone(),
        task_rlimits: rlimits(client)?,
        log_sinks: client.log_sink.clone(),
        network_mbits: set(i64::from(client.network_speed)),
        service_discovery: client.nomad_service_discovery,
        gc: Some(GcLimits {
            interval: client.gc_interval,
            max_allocs: client.gc_max_allocs as usize,
            disk_percent: client.gc_disk_usage_threshold,
            inode_percent: client.gc_inode_usage_threshold,
            at_once: client.gc_parallel_destroys as usize,
        }),
        raw_exec_enabled: config.raw_exec_enabled(),
        raw_exec: log_errors(RawExecSettings::read(&own(config, "raw_exec"))),
        users: users(&client.options),
        driver_allowlist: list(["driver.allowlist", "driver.whitelist"]).unwrap_or_default(),
        driver_denylist: list(["driver.denylist", "driver.blacklist"]).unwrap_or_default(),
        env_allowlist: client.options.get("env.allowlist").map(|list| names(list)).unwrap_or_default(),
        env_denylist: list(["env.denylist", "env.blacklist"])
            .unwrap_or_else(|| Options::default().env_denylist),
        exec: isolation(config, "exec")?.hiding(own_paths.clone()),
        java: JavaOptions { enabled: true, isolation: isolation(config, "java")?.hiding(own_paths.clone()) },
        qemu: qemu(config),
        cgroup_parent: client.cgroup_parent.clone(),
        task_log_group: log_group(client)?,
        remote_exec: !client.disable_remote_exec,
        accepts_mount_swap_risk: client.accept_mount_swap_risk,
        artifact_limits: artifacts::limits(&client.artifact)?,
        artifact_isolation: artifacts::isolation(&client.artifact, own_paths)?,
        artifact_variables: names(&client.artifact.set_environment_variables),
        mock_driver_enabled: mock_enabled(config),
        templates: templates(&client.template),
        separate_namespaces: config.discovery.separate_namespaces,
        short_names: config.discovery.short_names,
        consul: config.consul.clone(),
        vault: config.vault.clone(),
        max_kill_timeout_ns: i64::try_from(client.max_kill_timeout.as_nanos()).unwrap_or(i64::MAX),
        supervisor_exe: std::env::current_exe().map_err(AgentError::OwnPath)?,
        dev: config.dev_mode || is_on(client.options.get(END_TASKS_WITH_AGENT)),
        collection_interval: config.telemetry.collection_interval,
        compat_version: COMPAT_VERSION.to_owned(),
        owns_network: config.tls.managed && !machine_at(&addresses.http_advertise).is_empty(),
        ..network_options(config)?
    })
}

/// Only the options that decide about the tasks' networks.
///
/// # Errors
/// The block of a container engine is not valid.
pub fn network_options(config: &Config) -> Result<Options, AgentError> {
    let client = &config.client;
    let (network_interface, host_networks) = log_errors(networks(client));
    Ok(Options {
        state_dir: config.client_state_dir(),
        host_networks,
        min_dynamic_port: client.min_dynamic_port,
        max_dynamic_port: client.max_dynamic_port,
        network_interface: Some(network_interface).filter(|name| !name.is_empty()),
        prefers_ipv6: client.preferred_address_family == "ipv6",
        bridge_network: BridgeNetwork {
            name: client.bridge_network_name.clone(),
            subnet: client.bridge_network_subnet.clone(),
            ports_on_every_address: ports_on_every_address(config),
        },
        cni: cni(client),
        docker: docker(config)?,
        podman: podman(config)?,
        dns: super::discovery::address(config, config.discovery.dns_port, "dns_port"),
        probes_networks: client.probe_networks,
        guards_private_ports: client.guard_private_ports,
        trusted_networks: config.trusted_ranges(),
        closed_metadata: if client.allow_cloud_metadata {
            Vec::new()
        } else {
            client_agent::CLOUD_METADATA.into()
        },
        reserves_listening_ports: client.reserve_listening_ports,
        ..Options::default()
    })
}

/// An operator who has chosen the tasks' address, or `-dev`, does not expect their ports on the other addresses.
fn ports_on_every_address(config: &Config) -> bool {
    let client = &config.client;
    let has_chosen = config.dev_mode || !client.network_interface.is_empty();
    client.bind_wildcard_default_host_network.unwrap_or(!has_chosen) && client.host_network.is_empty()
}

/// A job chooses QEMU's arguments, and reaches the whole machine with them. So only a `plugin` block enables the driver.
fn qemu(config: &Config) -> QemuOptions {
    let settings = log_errors(QemuSettings::read(&own(config, "qemu")));
    QemuOptions { enabled: config.plugin.contains_key("qemu"), settings }
}

/// The directory that is `set`, or else the one with this name in the data directory.
fn dir_or(config: &Config, data_dir: &DataDir, set: &str, name: &str) -> std::path::PathBuf {
    match (set, config.data_dir.as_str()) {
        ("", "") => data_dir.client.with_file_name(name),
        ("", root) => std::path::Path::new(root).join(name),
        _ => set.into(),
    }
}

fn volume_settings(config: &Config, data_dir: &DataDir) -> client_agent::VolumeSettings {
    let dir = |set: &str, name: &str| dir_or(config, data_dir, set, name);
    client_agent::VolumeSettings {
        volumes_dir: dir(&config.client.host_volumes_dir, "host_volumes"),
        plugin_dir: dir(&config.client.host_volume_plugin_dir, "host_volume_plugins"),
    }
}

/// The options that a running agent can take over.
pub(super) fn reloaded(config: &Config, addresses: &Addresses) -> client_agent::Reloaded {
    let client = &config.client;
    client_agent::Reloaded {
        tls_enabled: config.tls.http,
        service_id_prefix: config.consul.service_id_prefix.clone(),
        meta: client.meta.clone(),
        host_volumes: host_volumes(client),
        servers: servers(config, addresses),
        cpu_total_compute: set(i64::from(client.cpu_total_compute)),
        memory_total_mb: set(i64::try_from(client.memory_total_mb).unwrap_or(i64::MAX)),
        network_interface: Some(log_errors(networks(client)).0).filter(|name| !name.is_empty()),
        network_mbits: set(i64::from(client.network_speed)),
        prefers_ipv6: client.preferred_address_family == "ipv6",
    }
}

fn templates(block: &config::Template) -> config::Template {
    let mut settings = block.clone();
    settings.function_denylist.append(&mut settings.function_blacklist);
    settings
}

/// RPC addresses of the servers, the local server first.
pub(super) fn servers(config: &Config, addresses: &Addresses) -> Vec<String> {
    let client = &config.client;
    let join = &client.server_join;
    let own = addresses.rpc.map(|address| {
        // A server bound to the unspecified address is reachable on loopback.
        if address.ip().is_unspecified() {
            format!("127.0.0.1:{}", address.port())
        } else {
            address.to_string()
        }
    });
    own.into_iter()
        .chain(client.servers.iter().cloned())
        .chain(join.start_join.iter().cloned())
        .chain(join.retry_join.iter().cloned())
        .collect()
}

fn set(value: i64) -> Option<i64> {
    (value > 0).then_some(value)
}

/// Development mode or a `plugin` block enables the driver. The block's `enabled` or the client option overrides that.
fn mock_enabled(config: &Config) -> bool {
    match config.plugin.get(MOCK).map(Plugin::enabled) {
        Some(Some(enabled)) => enabled,
        Some(None) => true,
        None => config.dev_mode || is_on(config.client.options.get("driver.mock_driver.enable")),
    }
}

fn names(list: &str) -> Vec<String> {
    list.split(',').map(str::trim).filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// Settings of the docker driver. Without a `plugin` block it is enabled if a Docker engine responds.
fn docker(config: &Config) -> Result<DockerSettings, AgentError> {
    DockerSettings::read(&own(config, "docker")).map_err(|error| AgentError::Flag(error.to_string()))
}

fn podman(config: &Config) -> Result<Option<DockerSettings>, AgentError> {
    DockerSettings::of_podman(&config.plugin).map_err(|error| AgentError::Flag(error.to_string()))
}

/// The settings of every driver that runs containers.
pub(super) fn engines(config: &Config) -> Result<Vec<DockerSettings>, AgentError> {
    Ok([docker(config)?].into_iter().chain(podman(config)?).collect())
}

/// The isolation settings of a driver.
fn isolation(config: &Config, driver: &str) -> Result<ExecSettings, AgentError> {
    ExecSettings::read(driver, &own(config, driver), &config.client.chroot_env)
        .map_err(|error| AgentError::Flag(error.to_string()))
}

fn rlimits(client: &Client) -> Result<client_agent::Rlimits, AgentError> {
    client_agent::Rlimits::read(&client.task_rlimits).map_err(|error| AgentError::Flag(error.to_string()))
}

fn log_group(client: &Client) -> Result<Option<u32>, AgentError> {
    let name = client.task_log_group.as_str();
    let found = || Some(nix::unistd::Group::from_name(name).ok()??.gid.as_raw());
    match name.parse().ok().or_else(found) {
        // Isolated tasks run with that group, and would lose their own directories.
        Some(0) => Err(AgentError::Flag("client.task_log_group cannot be the group of root".to_owned())),
        None if !name.is_empty() => {
            Err(AgentError::Flag(format!("client.task_log_group: this machine has no group {name:?}")))
        }
        group => Ok(group),
    }
}

/// Errors in plugin blocks and client-only values. For most of them the agent only warns, as earlier releases did.
pub fn client_errors(config: &Config) -> Vec<String> {
    let of = |driver: &str| own(config, driver);
    let mut faults = RawExecSettings::read(&of("raw_exec")).1;
    faults.extend(QemuSettings::read(&of("qemu")).1);
    faults.extend(DockerSettings::read(&of("docker")).err());
    faults.extend(DockerSettings::of_podman(&config.plugin).err());
    faults.extend(DeviceSettings::read(&config.plugin).err());
    for driver in ["exec", "java"] {
        faults.extend(ExecSettings::read(driver, &of(driver), &config.client.chroot_env).err());
    }
    let mut faults: Vec<String> = faults.iter().map(ToString::to_string).collect();
    if config.client.enabled {
        let client = &config.client;
        let refusals = [
            reserved(&client.reserved).err(),
            rlimits(client).err(),
            artifacts::limits(&client.artifact).err(),
            artifacts::isolation(&client.artifact, Vec::new()).err(),
        ];
        faults.extend(refusals.iter().flatten().map(ToString::to_string));
        faults.extend(cores(client).1);
        // The configuration may be for another machine.
        faults.extend(networks(client).1.into_iter().filter(|fault| !fault.ends_with(NO_MATCH)));
    }
    faults
}

/// The options in a driver's `plugin` block; empty without one.
fn own(config: &Config, driver: &str) -> BTreeMap<String, serde_json::Value> {
    config.plugin.get(driver).map(|plugin| plugin.config.clone()).unwrap_or_default()
}

/// Logs the errors and returns the settings.
fn log_errors<T>((settings, wrong): (T, Vec<impl std::fmt::Display>)) -> T {
    for error in wrong {
        tracing::warn!("{error}");
    }
    settings
}

/// The directories of CNI plugins and networks, with defaults applied.
fn cni(client: &Client) -> CniSettings {
    let usual = CniSettings::default();
    let or =
        |configured: &String, usual: String| if configured.is_empty() { usual } else { configured.clone() };
    CniSettings {
        plugins: match client.cni_path.as_str() {
            "" => usual.plugins,
            paths => std::env::split_paths(paths).collect(),
        },
        configurations: match client.cni_config_dir.as_str() {
            "" => usual.configurations,
            directory => directory.into(),
        },
        bridge: or(&client.bridge_network_name, usual.bridge),
        subnet: or(&client.bridge_network_subnet, usual.subnet),
        has_ipv6: false,
        hairpin: client.bridge_network_hairpin_mode,
        repairs: client.repair_networks,
    }
}

/// Reads the client options `user.denylist` and `user.checked_drivers`. Even an empty list replaces the default.
fn users(options: &BTreeMap<String, String>) -> UserRules {
    let usual = UserRules::default();
    let list = |name: &str| options.get(name).map(|list| names(list));
    UserRules {
        // The second key is the older name, which Nomad still reads.
        denied: list("user.denylist").or_else(|| list("user.blacklist")).unwrap_or(usual.denied),
        checked_drivers: list("user.checked_drivers").unwrap_or(usual.checked_drivers),
    }
}

fn is_on(option: Option<&String>) -> bool {
    option.is_some_and(|text| gotext::strconv::parse_bool(text) == Ok(true))
}

fn host_volumes(client: &Client) -> BTreeMap<String, HostVolume> {
    let volume = |(name, block): (&String, &config::HostVolume)| {
        let volume = HostVolume { name: name.clone(), path: block.path.clone(), read_only: block.read_only };
        (name.clone(), volume)
    };
    client.host_volume.iter().map(volume).inserted()
}

/// `network_interface` and the host networks with their templates rendered. A template that fails stays as it is, and
/// so matches no address.
fn networks(client: &Client) -> ((String, BTreeMap<String, HostNetwork>), Vec<String>) {
    let mut faults = Vec::new();
    let mut render = |key: &str, text: &str| {
        runtime::network::render(text).unwrap_or_else(|why| {
            faults.push(format!("client.{key}: {text}: {why}"));
            text.to_owned()
        })
    };
    let interface = render("network_interface", &client.network_interface);
    let network = |(name, block): (&String, &config::HostNetwork)| {
        let network = HostNetwork {
            name: name.clone(),
            cidr: render("host_network.cidr", &block.cidr),
            interface: render("host_network.interface", &block.interface),
            reserved_ports: block.reserved_ports.clone(),
        };
        (name.clone(), network)
    };
    let host_networks = client.host_network.iter().map(network).inserted();
    let family = client.preferred_address_family.as_str();
    if !matches!(family, "" | "ipv4" | "ipv6") {
        faults.push(format!("client.preferred_address_family {family:?} is neither \"ipv4\" nor \"ipv6\""));
    }
    ((interface, host_networks), faults)
}

/// `reserved.cores` and `reservable_cores`. A list that cannot be read counts as not set.
fn cores(client: &Client) -> ([BTreeSet<u16>; 2], Vec<String>) {
    let mut faults = Vec::new();
    let keys = [("reserved.cores", &client.reserved.cores), ("reservable_cores", &client.reservable_cores)];
    let lists = keys.map(|(key, list)| {
        numbers(list).unwrap_or_else(|| {
            faults.push(format!("client.{key} {list:?} is not a list of cores such as 0-3,7"));
            BTreeSet::new()
        })
    });
    (lists, faults)
}

fn reserved(reserved: &Reserved) -> Result<ReservedResources, AgentError> {
    Ok(ReservedResources {
        cpu_shares: i64::from(reserved.cpu),
        memory_mb: i64::try_from(reserved.memory).unwrap_or(i64::MAX),
        disk_mb: i64::try_from(reserved.disk).unwrap_or(i64::MAX),
        ports: numbers(&reserved.reserved_ports).ok_or_else(|| {
            AgentError::Flag(format!(
                "client.reserved.reserved_ports {:?} is not a list of ports and ranges such as 22,8000-8100",
                reserved.reserved_ports
            ))
        })?,
        ..ReservedResources::default()
    })
}

/// Ports or cores of a list such as `22,80,8000-8100`.
fn numbers(list: &str) -> Option<BTreeSet<u16>> {
    let mut numbers = BTreeSet::new();
    for part in list.split(',').map(str::trim).filter(|part| !part.is_empty()) {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let (first, last) = (first.trim().parse::<u16>().ok()?, last.trim().parse::<u16>().ok()?);
        if first > last {
            return None;
        }
        numbers.extend(first..=last);
    }
    Some(numbers)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn port_lists_are_parsed() {
        assert_eq!(numbers("22, 80,8000-8002"), Some(BTreeSet::from([22, 80, 8000, 8001, 8002])));
        assert_eq!(numbers(""), Some(BTreeSet::new()));
        assert!(numbers("x").is_none() && numbers("3-2").is_none() && numbers("70000").is_none());
    }

    #[test]
    fn validation_names_a_limit_that_the_agent_would_refuse() {
        let mut config = Config::default();
        config.client.enabled = true;
        config.client.task_rlimits.insert("files".to_owned(), "1".to_owned());
        assert!(client_errors(&config).concat().contains("task_rlimits has no limit \"files\""));
    }

    #[test]
    fn qemu_needs_its_block() {
        let mut config = Config::default();
        assert!(!qemu(&config).enabled);
        config.plugin.insert("qemu".to_owned(), Plugin::default());
        assert!(qemu(&config).enabled);
    }

    #[test]
    fn a_chosen_address_is_the_only_one_of_a_bridges_port() {
        for (interface, dev_mode, key, expected) in [
            ("", false, None, true),
            ("eth0", false, None, false),
            ("", true, None, false),
            ("eth0", true, Some(true), true),
            ("", false, Some(false), false),
        ] {
            let mut config = Config::default();
            (config.dev_mode, config.client.bind_wildcard_default_host_network) = (dev_mode, key);
            config.client.network_interface = interface.to_owned();
            assert_eq!(ports_on_every_address(&config), expected, "{interface} {dev_mode} {key:?}");
        }
    }

    #[test]
    fn the_cloud_metadata_is_closed_unless_a_key_opens_it() {
        let mut config = Config::default();
        assert_eq!(network_options(&config).unwrap().closed_metadata, client_agent::CLOUD_METADATA);
        config.client.allow_cloud_metadata = true;
        assert!(network_options(&config).unwrap().closed_metadata.is_empty());
    }

    #[test]
    fn the_mock_driver_is_opt_in() {
        let mut config = Config::default();
        assert!(!mock_enabled(&config));
        config.plugin.insert(MOCK.to_owned(), Plugin::default());
        assert!(mock_enabled(&config));
        config.plugin.clear();
        let options = &mut config.client.options;
        options.insert("driver.mock_driver.enable".to_owned(), "1".to_owned());
        assert!(mock_enabled(&config));
    }

    #[test]
    fn the_older_name_of_the_user_denylist_counts_unless_the_newer_is_set() {
        let mut config = Config::default();
        for (option, user) in [("user.blacklist", "daemon"), ("user.denylist", "backup")] {
            config.client.options.insert(option.to_owned(), format!("root, {user}"));
            assert_eq!(users(&config.client.options).denied, ["root", user]);
            assert_eq!(config.warnings(), [""; 0]);
        }
    }
}
