//! Names the keys of a job that are stored and do nothing for a task. A node also tells them in task events.

use model::job::{ChangeMode, NetworkAsk, ServiceProvider, UpdateStrategy, WorkloadIdentity};
use model::{JobType, Task, TaskGroup};

use crate::TaskReview;

/// Whether a key is set, its name, and why it does nothing.
type Key = (bool, &'static str, &'static str);

/// What only a node knows about a group's network.
#[derive(Clone, Copy, Default)]
pub struct Network {
    pub is_made_by_engine: bool,
    pub lacks_port_mapping: bool,
}

/// Each such key of the task and of its group, with its message.
pub fn messages(
    kind: &JobType,
    group: &TaskGroup,
    task: &Task,
    network: Network,
) -> impl Iterator<Item = (&'static str, String)> + use<> {
    let keys =
        [of_task(task), of_consul(group, task), of_networks(group, task, network), of_job(kind, group)];
    keys.into_iter()
        .flatten()
        .filter(|(set, ..)| *set)
        .map(|(_, key, why)| (key, format!("{key} has no effect: {why}")))
}

impl TaskReview<'_, '_> {
    /// The group's keys are told with its first task.
    pub(crate) fn unused_keys(&mut self, is_first: bool) {
        let group = if is_first {
            self.group
        } else {
            &TaskGroup {
                networks: Vec::from_iter(
                    self.group
                        .networks
                        .first()
                        .map(|first| NetworkAsk { mode: first.mode.clone(), ..NetworkAsk::default() }),
                ),
                ..TaskGroup::default()
            }
        };
        // The servers' configuration may have given a service its identity.
        for (key, message) in messages(&self.job.kind, group, self.task, Network::default())
            .filter(|(key, _)| !key.starts_with("service.identity."))
        {
            self.warn(&Vec::from_iter(key.split('.')), || message);
        }
    }
}

fn of_task(task: &Task) -> Vec<Key> {
    let labelled = task.volume_mounts.iter().any(|mount| !mount.selinux_label.is_empty());
    let for_service =
        task.identity.iter().chain(&task.identities).any(|identity| !identity.service_name.is_empty());
    let near_devices = task.resources.numa.as_ref().is_some_and(|numa| !numa.devices.is_empty());
    vec![
        (near_devices, "numa.devices", "NUMA is not supported"),
        (labelled, "volume_mount.selinux_label", "a mount cannot choose its own label"),
        (for_service, "identity.service_name", "a service has its identity in its own block"),
        (
            !task.kind.is_empty() && task.proxy_for().or(task.native_for()).is_none(),
            "task.kind",
            "it is no kind that the mesh has",
        ),
    ]
}

fn of_consul(group: &TaskGroup, task: &Task) -> Vec<Key> {
    if group.services.is_empty()
        && task.services.is_empty()
        && group.consul.is_none()
        && task.consul.is_none()
    {
        return Vec::new();
    }
    let services = || group.services.iter().chain(&task.services);
    let mut namespaces = group.consul.iter().chain(&task.consul).map(|consul| consul.namespace.as_str());
    let elsewhere = namespaces.any(|namespace| !matches!(namespace, "" | "default"));
    let checks = || services().flat_map(|service| &service.checks);
    let outside =
        services().any(|service| service.identity.is_some() && service.provider == ServiceProvider::Nomad);
    let identities = Vec::from_iter(services().filter_map(|service| service.identity.as_ref()));
    let any_identity = |has: fn(&WorkloadIdentity) -> bool| identities.iter().any(|identity| has(identity));
    let unseen = "only the agent uses the identity of a service";
    vec![
        (elsewhere, "consul.namespace", "Consul's namespaces are not supported"),
        (
            services().any(|service| !service.kind.is_empty()),
            "service.kind",
            "every service is an ordinary one",
        ),
        (
            task.services.iter().flat_map(|service| &service.checks).any(|check| check.expose),
            "check.expose",
            "only the service of a group has a sidecar",
        ),
        (outside, "service.identity", "only a service with the provider consul logs in"),
        (any_identity(|identity| identity.env), "service.identity.env", unseen),
        (any_identity(|identity| identity.file), "service.identity.file", unseen),
        (any_identity(|identity| !identity.filepath.is_empty()), "service.identity.filepath", unseen),
        (
            any_identity(|identity| matches!(identity.change_mode, ChangeMode::Restart | ChangeMode::Signal)),
            "service.identity.change_mode",
            unseen,
        ),
        (
            any_identity(|identity| !identity.change_signal.is_empty()),
            "service.identity.change_signal",
            unseen,
        ),
        (
            checks().any(|check| !check.advertise.is_empty()),
            "check.advertise",
            "address_mode chooses the address",
        ),
    ]
}

fn of_networks(group: &TaskGroup, task: &Task, network: Network) -> Vec<Key> {
    if group.networks.is_empty() && task.resources.networks.is_empty() {
        return Vec::new();
    }
    let is_own = |ask: &NetworkAsk| !matches!(ask.mode.as_str(), "" | "host");
    let has_args = |ask: &NetworkAsk| ask.cni.as_ref().is_some_and(|cni| !cni.args.is_empty());
    let by_plugins = |ask: &NetworkAsk| {
        ask.mode.starts_with("cni/") || (ask.mode == "bridge" && !network.is_made_by_engine)
    };
    let first = group.networks.first();
    let others = || group.networks.iter().skip(1).chain(&task.resources.networks);
    let other_mode = |ask: &NetworkAsk| is_own(ask) && first.is_none_or(|first| first.mode != ask.mode);
    let unnamed = first.is_some_and(|ask| !ask.hostname.is_empty() && !is_own(ask));
    let unread = first.is_some_and(|ask| has_args(ask) && !by_plugins(ask));
    let all = || first.into_iter().chain(others());
    // A plain dynamic port is only a number, on which a task may listen at the network's own address.
    let expects_mapping = |ask: &NetworkAsk| {
        !ask.reserved_ports.is_empty()
            || ask.dynamic_ports.iter().any(|port| port.to != 0 || ask.mode == "none")
    };
    let unmapped = network.lacks_port_mapping && first.is_some_and(expects_mapping);
    let no_mapping = match first.is_some_and(by_plugins) {
        true => {
            "no plugin of the CNI network has the capability portMappings, so the node's port leads nowhere"
        }
        false => "the node forwards no port into a network of mode none",
    };
    let by_port = "the host_network of a port chooses its address";
    let only_first = "only the group's first network block can set it";
    vec![
        (all().any(|ask| !ask.device.is_empty()), "network.device", by_port),
        (all().any(|ask| !ask.cidr.is_empty()), "network.cidr", by_port),
        (all().any(|ask| !ask.ip.is_empty()), "network.ip", by_port),
        (unnamed, "network.hostname", "the group is in the machine's network"),
        (unmapped, "network.port", no_mapping),
        (unread, "network.cni", "no CNI plugin makes this network"),
        (others().any(other_mode), "network.mode", only_first),
        (others().any(|ask| !ask.hostname.is_empty()), "network.hostname", only_first),
        (others().any(|ask| ask.dns.is_some()), "network.dns", only_first),
        (others().any(has_args), "network.cni", only_first),
    ]
}

/// Nomad reads `stagger` only for system jobs.
fn of_job(kind: &JobType, group: &TaskGroup) -> Vec<Key> {
    let default_ns = UpdateStrategy::default_group().stagger_ns;
    let staggered = group.update.as_ref().is_some_and(|update| update.stagger_ns != default_ns);
    let set = staggered && *kind == JobType::System;
    vec![(set, "update.stagger", "min_healthy_time sets the pace of an update")]
}
