//! Equal inputs give byte-identical plans.

use model::codec::encode;
use test_cluster::Cluster;

use super::planning::{checked, run};
use super::resources::{job, node};

fn busy() -> Cluster {
    let mut cluster = checked();
    for rack in 0..20 {
        let mut node = node(4000, 4000);
        node.meta.insert("rack".into(), format!("r{}", rack % 3));
        cluster.add_node(node);
    }
    run(&mut cluster, &job("filler", 30, 300, 200));
    cluster
}

#[test]
fn plans_are_the_same_byte_for_byte() {
    let mut wanted = job("web", 50, 200, 100);
    let spread = model::job::Spread { attribute: "${meta.rack}".into(), ..Default::default() };
    wanted.spreads = vec![spread].into();
    wanted.task_groups[0].networks = vec![model::job::NetworkAsk {
        dynamic_ports: vec![model::job::PortAsk { label: "http".into(), ..Default::default() }],
        ..Default::default()
    }];
    let plan = || {
        let mut cluster = busy();
        let eval = cluster.submit(wanted.clone());
        let decision = cluster.decide(&eval);
        (encode(&decision.plan), encode(&decision.eval))
    };
    assert_eq!(plan(), plan());
}
