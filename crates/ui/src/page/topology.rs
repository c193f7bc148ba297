//! The whole cluster: its capacity, and every node in one picture.

use maud::html;

use crate::part::cluster::{Traffic, picture};
use crate::part::mark::node_state;
use crate::part::text::{card, counted};
use crate::part::usage::Load;
use crate::{Context, Interrupt, Need, Page};

pub(crate) fn page(cx: &Context) -> Result<Page, Interrupt> {
    cx.require(Need::NodeRead)?;
    // The canvas carries no names, and asks for the one under the pointer.
    if let Some(node) = cx.nodes_by_prefix(cx.url.param("describe")).next() {
        let load = Load::of(cx.state, node);
        return Ok(Page::new(&node.name).body(html! {
            p #description {
                (node.name) ": " (node_state(node)) ", " (counted(load.allocs, "allocation"))
                ", CPU " (load.cpu_percent()) "%, memory " (load.memory_percent()) "%"
            }
        }));
    }
    let (mut total, mut nodes) = (Load::default(), 0);
    for load in cx.state.nodes().filter(|node| !node.is_down()).map(|node| Load::of(cx.state, node)) {
        total.allocated = total.allocated.plus(load.allocated);
        total.capacity = total.capacity.plus(load.capacity);
        total.allocs += load.allocs;
        nodes += 1;
    }
    Ok(Page::new("Topology")
        .state(html! { (counted(total.allocs, "allocation")) " on " (counted(nodes, "client")) })
        .actions(html! { a.button href="/ui/clients" { "Show as a table" } })
        .body(html! { (card("Cluster", total.bars())) (picture(cx, &Traffic::new())) }))
}
