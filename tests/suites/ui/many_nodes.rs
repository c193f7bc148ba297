//! Filters, the picture and the reasons of a placement on 300 simulated nodes of several kinds, as they change.

use model::Node;
use serde_json::json;
use tests::cluster::Cluster;
use tests::swarm::{Options, Swarm};

use super::site::{self, job};
use super::visitor::Visitor;

fn vary(number: usize, node: &mut Node) {
    node.datacenter = format!("dc{}", 1 + number % 2);
    node.node_class = ["large", "small", "small"][number % 3].into();
    node.attributes.insert("nomad.version".into(), format!("1.{}.0", number / 100));
    node.resources.memory_mb += number as i64;
}

#[tokio::test]
async fn pages_follow_many_nodes() {
    let cluster = site::cluster(1, 0).await;
    let servers = cluster.reached_at();
    let swarm = Swarm::begin(Options {
        servers,
        agents: 300,
        per_connection: 50,
        adjust: vary,
        ..Options::default()
    });
    let visitor = Visitor::at(cluster.address(0));
    visitor.sees("clients", "300 ready").await;
    visitor.post(&format!("clients/{}", swarm.node(0)), &[("do", "node-ineligible")]).await.is(303, "");
    for (query, summary) in [
        ("", ">300 clients, 299 ready"),
        ("eligibility_eligible=false", ">1 client, 0 ready"),
        ("drain_status_not_draining=false", ">0 clients"),
        (r#"state_down=false&dc=["dc2"]&class=["large"]"#, ">50 clients"),
        (r#"version=["1.1.0","1.2.0"]"#, ">200 clients"),
        (r#"volume=["none"]"#, ">0 clients"),
        ("search=SIM-29", ">11 clients"),
    ] {
        visitor.sees(&format!("clients?{query}"), summary).await;
    }
    each_rule_names_its_nodes(&cluster, &visitor).await;
    cluster.put(0, "/v1/jobs", &job("everywhere", "system", 1, "true", json!({}))).await.unwrap();
    visitor.sees("jobs", "149 running").await;
    visitor.sees("topology", "149 allocations on 300 clients").await;
    visitor.sees("jobs/everywhere/clients?class=small", "1–50 of 100").await;
    the_picture_names_no_wrong_node(&cluster, &visitor, swarm).await;
}

async fn each_rule_names_its_nodes(cluster: &Cluster, visitor: &Visitor) {
    // The first rule holds for whole classes of nodes, the second does not.
    for (id, attribute, value, left, nearest) in
        [("class", "${node.class}", "small", 49, 294), ("name", "${node.unique.name}", "sim-298", 148, 296)]
    {
        let fields = json!({
            "Constraints": [{ "LTarget": attribute, "Operand": "!=", "RTarget": value }],
            "task.Resources.MemoryMB": 8_192 + 300,
        });
        cluster.put(0, "/v1/jobs", &job(id, "service", 1, "true", fields)).await.unwrap();
        let (left, nearest) =
            (format!(">{left} left"), format!("sim-{nearest}</b>, lacks {} MiB", 300 - nearest));
        for text in ["299 left</b><small>Excludes sim-0<", ">149 left", "and 130 more", &left, &nearest] {
            visitor.sees(&format!("jobs/{id}"), text).await;
        }
    }
}

async fn the_picture_names_no_wrong_node(cluster: &Cluster, visitor: &Visitor, mut swarm: Swarm) {
    let picture = visitor.get("topology?dc=dc2").await.text;
    let part = picture.split_once("<data data-id=\"").unwrap().1.split_once('"').unwrap().0;
    let path = format!("topology?dc=dc2&describe={part}.0");
    let first = (1..300).step_by(2).min_by_key(|number| swarm.node(*number)).unwrap();
    visitor.get(&path).await.is(200, &format!(">sim-{first}</a>: ready"));
    swarm.stop(first);
    cluster.put(0, &format!("/v1/node/{}/purge", swarm.node(first)), &json!({})).await.unwrap();
    visitor.sees(&path, "Reload the page").await;
    visitor.sees("clients", ">299 clients").await;
}
