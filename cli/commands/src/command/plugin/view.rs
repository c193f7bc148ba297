//! Prints CSI plugins.

use crate::command::shared::now_ns;
use crate::console::Console;
use crate::{output, view};
use api::csi::{Plugin, PluginStub};

pub(super) fn table(plugins: &[PluginStub]) -> String {
    let mut rows =
        vec![["ID", "Provider", "Controllers Healthy/Expected", "Nodes Healthy/Expected"].map(str::to_owned)];
    for own in plugins {
        let controllers = format!("{}/{}", own.controllers_healthy, own.controllers_expected);
        rows.push([
            own.id.clone(),
            own.provider.clone(),
            controllers,
            format!("{}/{}", own.nodes_healthy, own.nodes_expected),
        ]);
    }
    output::list(&rows)
}

pub(super) fn show(plugin: &Plugin, verbose: bool, short: bool, console: Console) {
    console.line(output::key_values(&[
        ("ID", plugin.id.clone()),
        ("Provider", plugin.provider.clone()),
        ("Version", plugin.version.clone()),
        ("Controllers Healthy", plugin.controllers_healthy.to_string()),
        ("Controllers Expected", plugin.controllers_expected.to_string()),
        ("Nodes Healthy", plugin.nodes_healthy.to_string()),
        ("Nodes Expected", plugin.nodes_expected.to_string()),
    ]));
    if short {
        return;
    }
    let section = |title, body: String| console.line(format!("\n{}\n{body}", console.heading(title)));
    let mut unhealthy = vec![["Node ID", "Reason"]];
    let instances = plugin.controllers.iter().chain(&plugin.nodes).filter(|(_, info)| !info.healthy);
    unhealthy.extend(instances.map(|(node, info)| [output::id(node, verbose), &info.health_description]));
    if unhealthy.len() > 1 {
        section("Unhealthy", output::list(&unhealthy));
    }
    if verbose {
        let indented =
            |names: Vec<&str>| names.iter().map(|name| format!("  {name}")).collect::<Vec<_>>().join("\n");
        if let Some(abilities) = plugin.controllers.values().find_map(|info| info.controller.as_ref()) {
            section("Controller Capabilities", indented(abilities.names()));
        }
        if let Some(abilities) = plugin.nodes.values().find_map(|info| info.node.as_ref()) {
            section("Node Capabilities", indented(abilities.names()));
        }
        let mut places = vec![["Node ID", "Accessible Topology"].map(str::to_owned)];
        for (node, info) in &plugin.nodes {
            let place = info.node.as_ref().and_then(|on_node| on_node.topology.as_ref());
            places.extend(place.map(|place| [output::id(node, false).to_owned(), place.to_string()]));
        }
        if places.len() > 1 {
            section("Accessible Topologies", output::list(&places));
        }
    }
    section("Allocations", view::alloc::list(&plugin.allocations, verbose, now_ns()));
}
