//! Prints CSI volumes.

use crate::command::shared::now_ns;
use crate::console::Console;
use crate::{output, view};
use api::csi::{ExternalVolume, Volume, VolumeStub};

pub(in crate::command::volume) fn table(volumes: &[VolumeStub]) -> String {
    let mut rows = vec![["ID", "Name", "Namespace", "Plugin ID", "Schedulable", "Access Mode"]];
    for own in volumes {
        let schedulable = if own.schedulable { "true" } else { "false" };
        rows.push([&own.id, &own.name, &own.namespace, &own.plugin_id, schedulable, &own.access_mode]);
    }
    output::list(&rows)
}

pub(in crate::command::volume) fn external_table(volumes: &[ExternalVolume]) -> String {
    let mut rows = vec![["External ID", "Condition", "Nodes"].map(str::to_owned)];
    for own in volumes {
        let condition = if own.is_abnormal { format!("Abnormal ({})", own.status) } else { "OK".to_owned() };
        rows.push([
            own.external_id.clone(),
            condition,
            own.published_external_node_ids.clone().unwrap_or_default().join(","),
        ]);
    }
    output::list(&rows)
}

pub(in crate::command::volume) fn show(volume: &Volume, verbose: bool, short: bool, console: Console) {
    console.line(facts(volume));
    let section = |title, body: String| console.line(format!("\n{}\n{body}", console.heading(title)));
    if !volume.waits.is_empty() {
        let mut rows = vec![["Node ID", "Allocation", "Reason"]];
        let waits = volume.waits.iter();
        rows.extend(waits.map(|wait| {
            [output::id(&wait.node_id, verbose), output::id(&wait.alloc_id, verbose), &wait.reason]
        }));
        section("Waiting", output::list(&rows));
    }
    if short {
        return;
    }
    let mut places = vec![["Topology", "Segments"].map(str::to_owned)];
    for (at, place) in volume.topologies.iter().flatten().flatten().enumerate() {
        places.push([format!("{at:02}"), place.to_string()]);
    }
    if places.len() > 1 {
        section("Topologies", output::list(&places));
    }
    let mut modes = vec![["Access Mode", "Attachment Mode"]];
    modes.extend(
        volume
            .requested_capabilities
            .iter()
            .flatten()
            .map(|capability| [&*capability.access_mode, &*capability.attachment_mode]),
    );
    section("Capabilities", output::list(&modes));
    section("Allocations", view::alloc::list(&volume.allocations, verbose, now_ns()));
}

fn facts(volume: &Volume) -> String {
    let options = volume.mount_options.clone().unwrap_or_default();
    let options = [("fs_type", options.fs_type), ("flags", options.mount_flags.join(", "))];
    let options: Vec<_> = options
        .iter()
        .filter(|(_, value)| !value.is_empty())
        .map(|(key, value)| format!("{key}: {value}"))
        .collect();
    output::key_values(&[
        ("ID", volume.id.clone()),
        ("Name", volume.name.clone()),
        ("Namespace", volume.namespace.clone()),
        ("External ID", volume.external_id.clone()),
        ("Plugin ID", volume.plugin_id.clone()),
        ("Provider", volume.provider.clone()),
        ("Version", volume.provider_version.clone()),
        ("Capacity", view::size::bytes(volume.capacity.unsigned_abs())),
        ("Schedulable", volume.schedulable.to_string()),
        ("Controllers Healthy", volume.controllers_healthy.to_string()),
        ("Controllers Expected", volume.controllers_expected.to_string()),
        ("Nodes Healthy", volume.nodes_healthy.to_string()),
        ("Nodes Expected", volume.nodes_expected.to_string()),
        ("Access Mode", volume.access_mode.clone()),
        ("Attachment Mode", volume.attachment_mode.clone()),
        ("Mount Options", options.join(" ")),
    ])
}
