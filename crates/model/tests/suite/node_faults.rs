//! A node's faults keep the form that earlier releases store, and that the API shows.

use std::collections::BTreeMap;

use model::Node;
use model::codec::{decode, encode};
use model::condition::ConditionKind;
use model::node::class::computed_class;
use model::node::target::resolve;
use serde::{Deserialize, Serialize};

/// The two fields in which 0.5.0 has a node's faults.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Earlier {
    attributes: BTreeMap<String, String>,
    trouble: String,
}

fn earlier() -> Earlier {
    let attributes = [
        ("drover.awaits_admission", "true"),
        ("drover.broken_networks", "bridge,docker"),
        ("kernel.name", "linux"),
        ("unique.drover.clock_skew_seconds", "-7"),
        ("unique.drover.failing_log_sink", "loki: 503"),
        ("unique.drover.fault.network_broken", "The bridge is gone"),
        ("unique.drover.fault.of_a_later_release", "Something new"),
        ("unique.drover.missing_volume.db", "/srv/db"),
    ];
    let attributes = attributes.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
    Earlier { attributes, trouble: "The disk is full".to_owned() }
}

#[test]
fn the_faults_of_an_earlier_agent_are_typed() {
    let node: Node = decode(&encode(&earlier())).unwrap();
    let faults = &node.faults;
    assert!(faults.awaits_admission && faults.broken_networks.iter().eq(["bridge", "docker"]));
    assert_eq!((faults.clock_skew_seconds, faults.cannot_write()), (-7, Some("The disk is full")));
    assert_eq!(faults.reason(ConditionKind::LogsStuck), Some("loki: 503"));
    assert_eq!(faults.reason(ConditionKind::NetworkBroken), Some("The bridge is gone"));
    assert_eq!(Vec::from_iter(node.missing_volumes()), [("db", "/srv/db")]);
    assert!(node.attributes.keys().eq(["kernel.name", "unique.drover.fault.of_a_later_release"]));
}

#[test]
fn earlier_servers_the_api_and_constraints_see_what_they_saw() {
    let node: Node = decode(&encode(&earlier())).unwrap();
    assert_eq!(decode::<Earlier>(&encode(&node)).unwrap(), earlier());
    assert_eq!(*node.shown_attributes(), earlier().attributes);
    assert_eq!(node.shown_description(), "The disk is full");
    assert_eq!(resolve("${attr.drover.broken_networks}", &node).unwrap(), "bridge,docker");
    let untyped = Node { attributes: earlier().attributes, ..Node::default() };
    assert_eq!(computed_class(&node), computed_class(&untyped));
}
