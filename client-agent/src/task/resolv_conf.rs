//! Interpolates the host name and the DNS settings of a group's `network` block. The drivers write the files.

pub(crate) use drivers::machine_resolvers;
use drivers::network::NetworkNames;
use drivers::{Dns, Root};
use model::{Allocation, Node};
use workdir::AllocDir;

use super::env::{Place, alloc_env, task_env};
use super::interpolate::{Budget, Variables};

/// The host name and DNS settings of a group's own network.
pub(crate) fn network_names(alloc: &Allocation, root: &AllocDir, node: &Node, region: &str) -> NetworkNames {
    let Some(asked) = alloc.group().and_then(|group| group.networks.first()) else {
        return NetworkNames::default();
    };
    let budget = Budget::default();
    let mut env = alloc_env(alloc, node, region, &budget);
    env.insert("NOMAD_ALLOC_DIR".to_owned(), root.task("").shared.display().to_string());
    let variables = Variables::new(&env, node, region, &budget);
    let mut hostname = variables.text(&asked.hostname);
    if hostname.is_empty() {
        hostname = hostname_of_container(alloc, node, region, &budget).unwrap_or_default();
    }
    let cni_args = asked.cni.iter().flat_map(|cni| variables.map(&cni.args).0).collect();
    NetworkNames { hostname, dns: dns(alloc, node, region, &budget), cni_args }
}

/// The first `hostname` of a container in the group's network. The engine gives all of them the network's.
fn hostname_of_container(alloc: &Allocation, node: &Node, region: &str, budget: &Budget) -> Option<String> {
    let tasks = alloc.group()?.tasks.iter().filter(|task| task.driver == "docker");
    tasks.filter(|task| !task.config.contains_key("network_mode")).find_map(|task| {
        let asked = task.config.get("hostname")?.as_str()?;
        let dirs = AllocDir::default().task(&task.name);
        let place = Place {
            variables: Variables::of_node(node, region, budget),
            tokens: &Default::default(),
            dirs: &dirs,
            root: Root::Image,
            inner_ip: "",
        };
        let env = task_env(&Default::default(), alloc, task, &place);
        // A template's variables are not known before the network is made.
        Some(Variables::new(&env, node, region, budget).text(asked))
            .filter(|name| !name.is_empty() && !name.contains("${"))
    })
}

/// A group's DNS settings, interpolated; empty if it has none.
pub(crate) fn dns(alloc: &Allocation, node: &Node, region: &str, budget: &Budget) -> Dns {
    let network = alloc.group().and_then(|group| group.networks.first());
    let Some(asked) = network.and_then(|network| network.dns.as_ref()) else { return Dns::default() };
    let env = alloc_env(alloc, node, region, budget);
    let variables = Variables::new(&env, node, region, budget);
    let texts = |texts: &[String]| texts.iter().map(|text| variables.text(text)).collect();
    Dns { servers: texts(&asked.servers), searches: texts(&asked.searches), options: texts(&asked.options) }
}
