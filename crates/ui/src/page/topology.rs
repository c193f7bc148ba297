//! The whole cluster: its capacity, and every node in one picture.

use maud::html;

use crate::overview::NodeRow;
use crate::part::cluster::{Traffic, node_at, picture};
use crate::part::text::{card, counted};
use crate::part::usage::Load;
use crate::{Context, Interrupt, Need, Page, selection};

pub(crate) fn page(cx: &Context) -> Result<Page, Interrupt> {
    cx.require(Need::NodeRead)?;
    // The canvas carries no names, and asks for the one under the pointer.
    if cx.url.has("describe") {
        return Ok(description(node_at(cx, cx.url.param("describe"))));
    }
    let (mut total, mut nodes) = (Load::default(), 0);
    for NodeRow { load, .. } in selection::nodes(cx).into_iter().filter(|row| row.state != "down") {
        total.allocated = total.allocated.plus(load.allocated);
        total.capacity = total.capacity.plus(load.capacity);
        total.allocs += load.allocs;
        nodes += 1;
    }
    Ok(Page::new("Topology")
        .state(html! { (counted(total.allocs, "allocation")) " on " (counted(nodes, "client")) })
        .actions(html! { a.button href=(cx.url.with(&[]).replacen("topology", "clients", 1)) { "Show as a table" } })
        .body(html! {
            (super::clients::filters(cx, &[])) (card("Cluster", total.bars())) (picture(cx, &Traffic::new()))
        }))
}

fn description(node: Option<&NodeRow>) -> Page {
    Page::new("Client").body(html! {
        p #description {
            @if let Some(NodeRow { id, name, state, load, .. }) = node {
                a href={ "/ui/clients/" (id) } { (name) } ": " (state) ", " (counted(load.allocs, "allocation"))
                ", CPU " (load.cpu_percent()) "%, memory " (load.memory_percent()) "%"
            } @else { "Clients have joined or left since this picture was drawn. Reload the page." }
        }
    })
}
