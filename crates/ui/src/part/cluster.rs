//! All nodes in one picture: a tile for each while they are few, a canvas (`assets/cluster.js`) beyond that.

use std::collections::BTreeMap;

use base64::prelude::{BASE64_STANDARD, Engine};
use maud::{Markup, html};
use model::{Node, NodeId};

use super::mark::{mark, node_state, tone};
use super::text::{card, counted, node_link};
use super::usage::{Load, gauge};
use crate::{Context, Need};

const TILES_MAX: usize = 48;
/// Nodes in one `<data>` element, which is the unit of a live update.
const NODES_PER_PART: usize = 128;
/// The states in the order in which the script numbers them.
const TONES: [&str; 5] = ["running", "unplaced", "failed", "lost", "pending"];

/// How many allocations would leave and reach each node.
pub(crate) type Traffic = BTreeMap<NodeId, (u32, u32)>;

pub(crate) fn picture(cx: &Context, traffic: &Traffic) -> Markup {
    let mut groups: BTreeMap<(&str, &str), Vec<&Node>> = BTreeMap::new();
    if cx.rights.allows(Need::NodeRead) {
        cx.state
            .nodes()
            .for_each(|node| groups.entry((&node.datacenter, &node.node_pool)).or_default().push(node));
    }
    let few = groups.values().map(Vec::len).sum::<usize>() <= TILES_MAX;
    html! {
        @for ((datacenter, pool), nodes) in groups {
            @let body = if few { tiles(cx, nodes, traffic) } else { canvas(cx, &nodes, traffic) };
            (card(&format!("Datacenter {datacenter}, node pool {pool}"), body))
        }
    }
}

fn tiles(cx: &Context, mut nodes: Vec<&Node>, traffic: &Traffic) -> Markup {
    nodes.sort_by_key(|node| &node.name);
    html! {
        ul.tiles { @for node in nodes {
            @let load = Load::of(cx.state, node);
            @let (leaving, arriving) = traffic.get(&node.id).copied().unwrap_or_default();
            li.origin[leaving > 0].target[arriving > 0] data-id=(node.id) {
                div.spread { b { (node_link(cx, node.id)) } (mark(node_state(node))) }
                dl {
                    dt { "CPU" } dd { (gauge(load.cpu_percent())) } dt { "Memory" } dd {
                        (gauge(load.memory_percent()))
                    }
                }
                div.spread {
                    span.quiet { (counted(load.allocs, "allocation")) }
                    @if leaving > 0 { b { "−" (leaving) " leaving" } }
                    @if arriving > 0 { b { "+" (arriving) " arriving" } }
                }
            }
        } }
    }
}

fn canvas(cx: &Context, nodes: &[&Node], traffic: &Traffic) -> Markup {
    // Six bytes a node: state and role, the fuller of CPU and memory, and the start of the id.
    let encoded = |node: &&Node| {
        let load = Load::of(cx.state, node);
        let own = tone(node_state(node));
        let state = TONES.iter().position(|tone| *tone == own).unwrap_or(TONES.len() - 1) as u8;
        let role = traffic.get(&node.id).map_or(0, |(_, arriving)| if *arriving > 0 { 2 } else { 1 });
        let id = node.id.0.as_bytes();
        [state | role << 4, load.cpu_percent().max(load.memory_percent()) as u8, id[0], id[1], id[2], id[3]]
    };
    html! {
        div.cluster data-script="cluster" {
            p.quiet data-scripted role="status" {
                "Each square is a client, filled as far as it is allocated. Point at one."
            }
            canvas data-scripted tabindex="0" role="application" aria-label="Clients. Arrow keys select, Enter opens." {}
            @for part in nodes.chunks(NODES_PER_PART) {
                data value=(BASE64_STANDARD.encode(part.iter().flat_map(encoded).collect::<Vec<u8>>())) {}
            }
        }
    }
}
