//! Attachments while the cluster loses its leader or a node.

use serde_json::json;
use tests::csi::{DOWN, UP};

use super::site::{Site, agent_of, events};

pub(super) async fn the_leader_dies_during_an_attach_and_a_detach(site: &mut Site) {
    site.create_and_use("going").await;
    site.signed("going", "going", 1).await;
    let held = [("coming", "Attach", "stall"), ("undone", "Attach", "hang"), ("going", "Detach", "hang")];
    for (name, call, fault) in held {
        site.fault(call, name, fault);
        if call == "Attach" {
            site.create_and_use(name).await
        } else {
            site.stop(name).await
        }
        site.called(name, call, fault, 1).await;
    }
    site.cluster.kill(site.cluster.leader().await.unwrap()).unwrap();
    // The dead leader's attach is still under way when the next leader wants a detach.
    site.stop("undone").await;
    site.alloc_in("undone", "complete").await;
    held.iter().for_each(|(name, call, _)| site.fault(call, name, ""));
    site.signed("coming", "coming", 1).await;
    site.stop("coming").await;
    for (name, ..) in held {
        site.called(name, "Detach", "ok", 1).await;
        site.released(name).await;
        let mut story = site.story(name);
        story.dedup();
        assert_eq!(story, if name == "undone" { vec!["Attach", "Detach"] } else { [UP, DOWN].concat() });
    }
}

pub(super) async fn a_lost_node_is_detached_first_and_unmounts_when_it_returns(site: &mut Site) {
    site.create_and_use("moved").await;
    let old = site.signed("moved", "moved", 1).await;
    site.fault("Detach", "moved", "fail 13");
    site.cluster.kill(agent_of(&old)).unwrap();
    let is_new = |alloc: &serde_json::Value| alloc["ID"] != old["ID"];
    site.alloc("moved", |alloc| is_new(alloc) && events(alloc).concat().contains("the storage says no"))
        .await;
    assert_eq!(site.story("moved"), UP);
    site.fault("Detach", "moved", "");
    let new = site.signed("moved", "moved", 1).await;
    let steps: Vec<_> =
        site.storage.steps("moved")[3..].iter().map(|step| json!([step.call, step.node])).collect();
    let up = UP.map(|call| json!([call, new["NodeName"]]));
    assert_eq!(steps, [&[json!(["Detach", old["NodeName"]])], &up[..]].concat());

    site.cluster.spawn(agent_of(&old)).unwrap();
    site.called("moved", "Unstage", "ok", 1).await;
    assert_eq!(site.story("moved")[7..], ["Unpublish", "Unstage"]);
    assert_eq!(site.mounts("moved").len(), 2);
    assert_eq!(site.broken_rules("moved"), ["detached while mounted"]);
    assert_eq!(site.signed("moved", "moved", 1).await["ID"], new["ID"]);
    site.stop("moved").await;
    site.called("moved", "Detach", "ok", 2).await;
}
