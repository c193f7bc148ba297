//! Checks the labels with which a group's services and tasks name its ports.

use std::collections::{BTreeMap, BTreeSet};

use driver_options::docker::Options;
use model::TaskGroup;
use model::job::mistake::Owner;
use model::job::{CheckKind, NetworkAsk, PortAsk, Service};
use sorting::Inserted;

use crate::{Review, TaskReview, suggestion};

const LABELS_SHOWN: usize = 8;
const VARIABLES: [&str; 7] = [
    "NOMAD_PORT_",
    "NOMAD_ADDR_",
    "NOMAD_IP_",
    "NOMAD_HOST_PORT_",
    "NOMAD_HOST_ADDR_",
    "NOMAD_HOST_IP_",
    "NOMAD_ALLOC_PORT_",
];

pub(crate) struct GroupPorts<'j> {
    group: &'j TaskGroup,
    /// With those that older job files ask for in a task.
    labels: BTreeSet<&'j str>,
    /// As the names of environment variables have them.
    in_variables: BTreeSet<String>,
    published: BTreeSet<String>,
    /// A task names the variable of some port, so it may listen where it is told to.
    are_passed_on: bool,
    /// A task needs no `ports` to be reached, or its options are not known.
    pub(crate) may_all_be_used: bool,
}

impl<'j> GroupPorts<'j> {
    pub(crate) fn of(group: &'j TaskGroup) -> Self {
        let of_tasks =
            group.tasks.iter().flat_map(|task| ports(&task.resources.networks).map(move |port| (task, port)));
        let labels: BTreeSet<_> = ports(&group.networks)
            .chain(of_tasks.clone().map(|(_, port)| port))
            .map(|port| port.label.as_str())
            .inserted();
        let qualified = of_tasks.map(|(task, port)| plain(&format!("{}_{}", task.name, port.label)));
        let in_variables = labels.iter().map(|label| plain(label)).chain(qualified).inserted();
        GroupPorts {
            group,
            labels,
            in_variables,
            published: BTreeSet::new(),
            are_passed_on: group
                .tasks
                .iter()
                .flat_map(|task| &task.templates)
                .any(|template| template.embedded_tmpl.is_empty() || names_port(&template.embedded_tmpl)),
            may_all_be_used: group.has_own_network(),
        }
    }

    pub(crate) fn note_text(&mut self, text: &str) {
        self.are_passed_on = self.are_passed_on || (!self.labels.is_empty() && names_port(text));
    }

    /// Numbers that a container's user takes for its own ports, and that are the node's.
    fn unmapped(&self, owner: Owner<'_>, review: &mut Review<'_>) {
        for PortAsk { label, .. } in ports(&self.group.networks).filter(|port| {
            !self.are_passed_on && port.to == 0 && port.value == 0 && self.published.contains(&port.label)
        }) {
            review.add(owner, false, &["network", &format!("port:{label}")], || {
                format!(
                    "the port {label:?} gets a random number, also inside the container; write the \
                     container's own port as to = 80, or to = -1 if it listens on $NOMAD_PORT_{label}"
                )
            });
        }
        let inside: BTreeMap<_, _> = ports(&self.group.networks)
            .filter(|port| port.to > 0 && port.to != port.value)
            .map(|port| (port.to, &port.label))
            .inserted();
        for (service, number) in self.group.services.iter().zip(1..).filter(|_| !self.may_all_be_used) {
            if let Some(label) = service
                .port_label
                .parse()
                .ok()
                .filter(|_| self.lacks(&service.port_label))
                .and_then(|to| inside.get(&to))
            {
                review.add(owner, false, &[&format!("service:{number}"), "port"], || {
                    format!(
                        "service {:?}: a number is a port of the node, and not of the container; write port \
                         = {label:?}",
                        service.name
                    )
                });
            }
        }
    }

    /// Checks the group's own blocks, after its tasks.
    pub(crate) fn finish(self, review: &mut Review<'_>) {
        let owner = Owner { group: &self.group.name, task: None };
        self.unmapped(owner, review);
        for (position, service) in self.group.services.iter().enumerate() {
            for (label, steps) in labels_of(service)
                .filter(|(label, _)| self.lacks(label) && !label.is_empty() && label.parse::<u16>().is_err())
            {
                let block = format!("service:{}", position + 1);
                review.add(owner, false, &[&[block.as_str()], steps].concat(), || {
                    format!("service {:?}: {}", service.name, self.unknown(label))
                });
            }
        }
        for PortAsk { label, .. } in ports(&self.group.networks)
            .filter(|port| !self.may_all_be_used && port.to > 0 && !self.published.contains(&port.label))
        {
            review.add(owner, false, &["network", &format!("port:{label}")], || {
                format!(
                    "the port {label:?} leads to no container; add ports = [{label:?}] to a task's config"
                )
            });
        }
    }

    fn lacks(&self, label: &str) -> bool {
        !self.labels.contains(label) && !label.contains("${")
    }

    fn unknown(&self, label: &str) -> String {
        let inside = label.rsplit(':').next().and_then(|last| last.split('/').next()?.parse::<u16>().ok());
        let advice = match (inside, suggestion(label, self.labels.iter().copied())) {
            (Some(to), _) => format!(
                "; write network {{ port \"http\" {{ to = {to} }} }} in the group, and the label \"http\" \
                 here"
            ),
            _ if self.labels.is_empty() => format!(
                "; write network {{ port {label:?} {{ to = 80 }} }} in the group, with the container's own \
                 port as to"
            ),
            (_, meant) if meant.is_empty() => {
                format!("; it has {:?}", Vec::from_iter(self.labels.iter().take(LABELS_SHOWN)))
            }
            (_, meant) => meant,
        };
        format!("the group's network has no port {label:?}{advice}")
    }
}

impl TaskReview<'_, '_> {
    pub(crate) fn published_ports(&mut self, options: &Options) {
        let mode = options.reader.text("network_mode").unwrap_or_default();
        // Only a container that publishes its ports itself is refused for an unknown label.
        let publishes = !self.group.has_own_network() && mode != "host" && !mode.contains("${");
        self.ports.may_all_be_used |= !matches!(mode.as_str(), "" | "bridge" | "default");
        let named =
            options.reader.texts("ports").unwrap_or_default().into_iter().map(|label| ("ports", label));
        for (option, label) in named.chain(options.port_map.keys().map(|label| ("port_map", label.clone()))) {
            self.needs_port(&label, publishes, &["config", option]);
            self.ports.may_all_be_used |= !self.ports.labels.contains(label.as_str());
            self.ports.published.insert(label);
        }
    }

    pub(crate) fn needs_port(&mut self, label: &str, is_refused: bool, steps: &[&str]) {
        if self.ports.lacks(label) {
            self.review
                .add(self.owner(), is_refused && self.is_needed(), steps, || self.ports.unknown(label));
        }
    }

    /// The label in a name such as `NOMAD_PORT_http`, if the task will have no such variable.
    pub(crate) fn unknown_port_in<'n>(&self, name: &'n str) -> Option<&'n str> {
        let label = VARIABLES.iter().find_map(|start| name.strip_prefix(start))?;
        let is_name = label.chars().all(|letter| letter.is_alphanumeric() || "_-.".contains(letter));
        (is_name && !self.ports.in_variables.contains(&plain(label)) && !self.task.env.contains_key(name))
            .then_some(label)
    }

    pub(crate) fn port_variable(&mut self, name: &str, steps: &[&str]) {
        if let Some(label) = self.unknown_port_in(name) {
            self.review.add(self.owner(), false, steps, || {
                format!("{name} will not be set, because {}", self.ports.unknown(label))
            });
        }
    }
}

fn ports(networks: &[NetworkAsk]) -> impl Iterator<Item = &PortAsk> + Clone {
    networks.iter().flat_map(|network| network.reserved_ports.iter().chain(&network.dynamic_ports))
}

/// Each with its place in the service's block.
fn labels_of(service: &Service) -> impl Iterator<Item = (&str, &'static [&'static str])> {
    let checks = service
        .checks
        .iter()
        .filter(|check| check.kind != CheckKind::Script && check.port_label != service.port_label);
    let exposed = service
        .proxy()
        .and_then(|proxy| proxy.expose.as_ref())
        .into_iter()
        .flat_map(|expose| expose.paths.iter());
    let of_proxy =
        exposed.map(|path| &path.listener_port).chain(service.sidecar().map(|sidecar| &sidecar.port));
    std::iter::once((service.port_label.as_str(), &["port"][..]))
        .chain(checks.map(|check| (check.port_label.as_str(), &["check", "port"][..])))
        .chain(of_proxy.map(|label| (label.as_str(), &["connect"][..])))
}

fn names_port(text: &str) -> bool {
    text.match_indices('N').any(|(at, _)| {
        let rest = &text[at..];
        rest.starts_with("NOMAD_") && VARIABLES.iter().any(|start| rest.starts_with(start))
    })
}

fn plain(label: &str) -> String {
    label.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_")
}
