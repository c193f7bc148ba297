//! A node gets its attributes from the cloud that its configuration names, and from no other.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Value, json};

use super::stand_in::{Answer, Asked, StandIn};
use super::{isolated, start};
use crate::setups::agent::{Agent, eventually};

pub(super) fn machine(asked: &Asked) -> Answer {
    let of_aws = asked.head.contains("x-aws-ec2-metadata-token: session");
    let of_google = asked.head.contains("metadata-flavor: Google");
    let text = match asked.target.as_str() {
        "/latest/meta-data/instance-id" if of_aws => "i-1",
        "/latest/meta-data/placement/availability-zone" if of_aws => "north-1a",
        "/computeMetadata/v1/instance/hostname" if of_google => "web-1.c.shop.internal",
        "/computeMetadata/v1/instance/zone" if of_google => "projects/7/zones/north1-b",
        "/metadata/instance?api-version=2021-02-01" if asked.head.contains("metadata: true") => {
            r#"{"compute": {"name": "web_3", "vmScaleSetName": "web", "zone": ""}}"#
        }
        _ => return (404, String::new()),
    };
    (200, text.to_owned())
}

/// A server that is a node too. An empty `provider` leaves the block out.
pub(super) fn node_in(provider: &str, cloud: &StandIn) -> String {
    let block = format!("cloud {{ provider = {provider:?}  endpoint = \"http://{}\" }}", cloud.address);
    format!(
        r#"server {{ enabled = true  bootstrap_expect = 1 }}
        plugin "raw_exec" {{ config {{ enabled = true }} }}
        client {{
          enabled = true  network_interface = "lo"  {}
          options {{ "driver.allowlist" = "raw_exec"  "drover.end_tasks_with_agent" = "true" }}
        }}
        "#,
        if provider.is_empty() { "" } else { &block }
    )
}

/// The cloud's attributes as the server knows them, once this run of the agent has registered.
pub(super) fn attributes(agent: &Agent) -> Value {
    agent.wait_for_log("session established");
    let mut all = eventually("the node", || {
        let node = agent.get(&format!("/v1/node/{}", agent.get("/v1/nodes")[0]["ID"].as_str()?));
        let is_current = agent.address.ends_with(node["HTTPAddr"].as_str()?);
        node["Attributes"].as_object().filter(|_| is_current).cloned()
    });
    all.retain(|key, _| key.contains("platform."));
    all.into()
}

#[test]
fn a_node_has_what_the_autoscaler_reads_only_if_it_names_its_cloud() {
    isolated(|| {
        let of_google =
            json!({"unique.platform.gce.hostname": "web-1.c.shop.internal", "platform.gce.zone": "north1-b"});
        let of_azure = json!({"unique.platform.azure.name": "web_3", "platform.azure.scale-set": "web"});
        for (provider, expected) in [("gce", of_google), ("azure", of_azure), ("", json!({}))] {
            let (cloud, data) = (StandIn::start(machine), tempfile::tempdir().unwrap());
            let agent = start(&cloud, 2, &data.path().join("a"), &node_in(provider, &cloud));
            assert_eq!(attributes(&agent), expected);
            assert_eq!(cloud.asked.lock().is_empty(), provider.is_empty());
        }
    });
}

#[test]
fn attributes_outlast_an_outage_but_a_machines_id_outlasts_no_boot() {
    isolated(|| {
        let (is_up, data) = (Arc::new(AtomicBool::new(true)), tempfile::tempdir().unwrap());
        let answers = is_up.clone();
        let cloud = StandIn::start(move |asked| {
            if answers.load(Ordering::SeqCst) { machine(asked) } else { (503, String::new()) }
        });
        let started = || start(&cloud, 2, &data.path().join("a"), &node_in("aws", &cloud));
        let zone = "platform.aws.placement.availability-zone";
        let all = json!({"unique.platform.aws.instance-id": "i-1", zone: "north-1a"});
        for answers in [true, false] {
            is_up.store(answers, Ordering::SeqCst);
            let mut agent = started();
            assert_eq!(attributes(&agent), all);
            agent.end();
        }

        let of_another_boot = json!({"boot_id": "earlier", "attributes": all}).to_string();
        std::fs::write(data.path().join("a/client/cloud-attributes.json"), of_another_boot).unwrap();
        let agent = started();
        assert_eq!(attributes(&agent), json!({zone: "north-1a"}));
        agent.wait_for_log("the answer is 503");
        is_up.store(true, Ordering::SeqCst);
        eventually("the machine's id", || attributes(&agent) == all);
    });
}
