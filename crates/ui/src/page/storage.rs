//! The list of all volumes, and a host volume's page.

pub(crate) mod csi_volumes;
pub(crate) mod plugins;
mod users;

use acl::Capability::HostVolumeRead;
use maud::html;

use crate::part::mark::mark;
use crate::part::table::{Key, Table};
use crate::part::text::{bytes, card, facts, link, node_link, time};
use crate::part::{allocations, form};
use crate::url::encode;
use crate::{Context, Interrupt, Need, Page};

fn frame() -> Page {
    Page::new("Storage").tabs("/ui/storage", &[("Volumes", ""), ("CSI plugins", "/plugins")])
}

pub(crate) fn list(cx: &Context) -> Result<Page, Interrupt> {
    cx.require_a_namespace().or_else(|_| cx.require(Need::NodeRead))?;
    let (found, in_namespace) = (cx.url.search(), cx.url.selection("namespace"));
    // A dynamic volume needs no right to read its node.
    let nodes = || (cx.overview)().nodes().filter(|row| row.has_volumes).map(|row| &row.node);
    let mut dynamic: Vec<_> =
        nodes().flat_map(|node| node.dynamic_volumes.values().map(move |one| (node, one.on(node)))).collect();
    dynamic.retain(|(_, one)| {
        (found(&one.name) || found(&one.id))
            && in_namespace(&one.namespace)
            && cx.may(&one.namespace, &[HostVolumeRead])
    });
    let dynamic = Table::new("dynamic host volumes", &dynamic, |(_, one)| one.id.clone())
        .column("Name", |(_, one)| {
            link(
                &one.name,
                &format!("/ui/storage/volumes/dynamic/{}@{}", encode(&one.id), encode(&one.namespace)),
            )
        })
        .by(|(_, one)| Key::Text(&one.name))
        .status(|(_, one)| &one.state)
        .column("Client", |(node, _)| node_link(cx, node.id))
        .column("Used by", |(node, one)| users::of_host_volume(cx, node.id, &one.name))
        .text("Namespace", |(_, one)| &one.namespace)
        .minor()
        .text("Plugin", |(_, one)| &one.plugin_id)
        .minor();
    let configured = nodes().flat_map(|node| node.host_volumes.values().map(move |one| (node, one)));
    let configured: Vec<_> = configured
        .filter(|(node, one)| found(&one.name) && !node.dynamic_volumes.contains_key(&one.name))
        .collect();
    let configured =
        Table::new("static host volumes", &configured, |(node, one)| format!("{}{}", node.id, one.name))
            .text("Name", |(_, one)| &one.name)
            .column("Client", |(node, _)| node_link(cx, node.id))
            .column("Used by", |(node, one)| users::of_host_volume(cx, node.id, &one.name))
            .text("Path", |(_, one)| &one.path)
            .minor()
            .text("Access", |(_, one)| if one.read_only { "read" } else { "read and write" })
            .minor();
    Ok(frame().body(html! {
        (form::filters(cx, "Search volumes", &[("Namespace", "namespace", &cx.namespaces())], html! {}))
        (csi_volumes::waits(cx))
        @if cx.state.csi_volumes("*", "").next().is_some() {
            (card("CSI volumes", csi_volumes::table(cx, |one| (found(&one.id) || found(&one.name)) && in_namespace(&one.namespace))))
        }
        (card("Dynamic host volumes", dynamic.ordered_by("Name").render(cx)))
        @if cx.rights.allows(Need::NodeRead) {
            (card("Static host volumes", configured.ordered_by("Name").short().render(cx)))
        }
    }))
}

pub(crate) fn volume(cx: &Context, name: &str) -> Result<Page, Interrupt> {
    let id = cx.url.scoped(name).0;
    let found = cx
        .state
        .dynamic_volumes()
        .filter(|(_, one)| one.id.starts_with(id) && cx.may(&one.namespace, &[HostVolumeRead]));
    let (node, volume) = cx.only("volume", id, found)?;
    let details = facts(&[
        ("ID", &html! { code { (volume.id) } }),
        ("Namespace", &volume.namespace),
        ("Client", &node_link(cx, node.id)),
        ("Used by", &users::of_host_volume(cx, node.id, &volume.name)),
        ("Plugin", &volume.plugin_id),
        ("Path", &volume.host_path),
        ("Capacity", &html! { @if volume.capacity_bytes > 0 { (bytes(volume.capacity_bytes)) } }),
        ("Created", &time(volume.create_time_ns)),
    ]);
    let users = cx.state.allocs_of_node(node.id).filter(|alloc| alloc.mounts(&volume.name));
    let users = allocations::table(cx, allocations::visible(cx, users));
    let body = html! { section #details .card { (details) } (card("Allocations", users)) };
    Ok(Page::new(&volume.name).below("Storage", "/ui/storage").state(mark(&volume.on(node).state)).body(body))
}
