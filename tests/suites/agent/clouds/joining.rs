//! Agents find their servers through EC2, Compute Engine and a program.

use std::sync::Arc;

use nix::sys::signal::Signal;
use parking_lot::Mutex;
use serde_json::json;

use super::stand_in::{Answer, Asked, StandIn};
use super::{SECRET, assert_shows_no_secret, isolated, start};
use crate::setups::agent::{Agent, Done, drover, eventually};

const ALONE: &str = "server { enabled = true  bootstrap_expect = 1 }";

fn joining(block: &str, entries: &[&str]) -> String {
    format!(
        "{block}\nenabled = true\nserver_join {{ retry_join = {entries:?}  retry_interval = \"1s\" }}\n}}\n"
    )
}

fn wait_for_session(client: &Agent, server: &str) {
    eventually(server, || {
        client.log().lines().any(|line| line.contains("session established") && line.contains(server))
    });
}

/// The first page has no instance, as EC2's may with a filter.
fn ec2(asked: &Asked) -> Answer {
    let form = String::from_utf8_lossy(&asked.body);
    let filters = "Filter.1.Value.1=running&Filter.2.Name=tag%3Arole&Filter.2.Value.1=our%20servers";
    let is_known = asked.is_signed_by_the_role("ec2") || asked.head.contains("Credential=OWN/");
    if !is_known || !form.ends_with(filters) {
        return (
            401,
            format!(
                "<Response><Error><Code>AuthFailure</Code><Message>{SECRET}</Message></Error></Response>"
            ),
        );
    }
    let instance = |host| format!("<item><privateIpAddress>127.0.0.{host}</privateIpAddress></item>");
    let page = match form.contains("NextToken=a%2B") {
        false => "<nextToken>a+</nextToken>".to_owned(),
        true => {
            let instances = [2, 3].map(instance).concat();
            format!("<reservationSet><item><instancesSet>{instances}</instancesSet></item></reservationSet>")
        }
    };
    (200, format!("<DescribeInstancesResponse>{page}</DescribeInstancesResponse>"))
}

#[test]
fn servers_and_a_client_agent_meet_by_a_tag_in_ec2() {
    isolated(|| {
        let (cloud, data) = (StandIn::start(ec2), tempfile::tempdir().unwrap());
        let entry =
            format!("provider=aws tag_key=role tag_value=\"our servers\" endpoint=http://{}", cloud.address);
        let [own, wrong] =
            ["OWN", "WRONG"].map(|id| format!("{entry} access_key_id={id} secret_access_key={SECRET}"));
        let server = joining("server { bootstrap_expect = 2", &[&entry]);
        let first = start(&cloud, 2, &data.path().join("a"), &server);
        let second =
            start(&cloud, 3, &data.path().join("b"), &joining("server { bootstrap_expect = 2", &[&own]));
        let config = joining("log_level = \"trace\"\nclient {", &[&wrong, &entry]);
        let client = start(&cloud, 4, &data.path().join("c"), &config);
        first.wait_for_node();
        assert_eq!(first.get("/v1/status/peers").as_array().unwrap().len(), 2);
        client.wait_for_log("the answer is 401 (AuthFailure)");
        assert!(!client.log().contains("x-amz"), "the bytes of a request are in the log");
        [&first, &second, &client].into_iter().for_each(assert_shows_no_secret);
    });
}

/// One of the zones is down, and the other has the server on its second page.
fn compute_engine(asked: &Asked, server_ip: &str) -> Answer {
    let instance =
        |tag, ip| json!({ "tags": { "items": [tag] }, "networkInterfaces": [{ "networkIP": ip }] });
    let (path, query) =
        asked.target.trim_start_matches("/compute/v1/projects/shop/").split_once('?').unwrap();
    let page = match (path, query.contains("pageToken=more")) {
        _ if !asked.head.contains(&format!("authorization: Bearer {SECRET}")) => return (401, String::new()),
        ("zones", false) if query.contains("filter=name%20eq%20west-.%2A") => {
            json!({ "items": [{ "name": "west-a" }], "nextPageToken": "more" })
        }
        ("zones", true) => json!({ "items": [{ "name": "west-b" }] }),
        ("zones/west-b/instances", false) => {
            json!({ "items": [instance("web", "127.0.0.9")], "nextPageToken": "more" })
        }
        ("zones/west-b/instances", true) => json!({ "items": [instance("scheduler", server_ip)] }),
        _ => return (503, String::new()),
    };
    (200, page.to_string())
}

#[test]
fn a_client_agent_follows_its_server_to_a_new_address_in_compute_engine() {
    isolated(|| {
        let (ip, data) = (Arc::new(Mutex::new("127.0.0.2")), tempfile::tempdir().unwrap());
        let listed = ip.clone();
        let cloud = StandIn::start(move |asked| compute_engine(asked, *listed.lock()));
        let mut server = start(&cloud, 2, &data.path().join("a"), ALONE);
        assert_eq!(cloud.asked.lock().len(), 0, "an agent has asked a cloud that it does not name");
        let entry = format!(
            "provider=gce zone_pattern=west-.* tag_value=scheduler endpoint=http://{}",
            cloud.address
        );
        let client = start(&cloud, 4, &data.path().join("c"), &joining("client {", &[&entry]));
        wait_for_session(&client, "127.0.0.2:4647");
        server.end();
        *ip.lock() = "127.0.0.3";
        let _moved = start(&cloud, 3, &data.path().join("a"), ALONE);
        wait_for_session(&client, "127.0.0.3:4647");
        assert!(!client.log().contains("127.0.0.9"), "an instance without the tag was tried");
        assert_shows_no_secret(&client);
    });
}

#[test]
fn a_reload_brings_a_program_that_lists_the_servers_and_one_that_hangs_holds_up_nothing() {
    isolated(|| {
        let (cloud, data) = (StandIn::start(|_| (404, String::new())), tempfile::tempdir().unwrap());
        let _server = start(&cloud, 2, &data.path().join("a"), ALONE);
        let failing = format!("exec=cat /{SECRET}");
        let config = joining("discovery { consul_port = 8500 }\nclient {", &["exec=sleep 600", &failing]);
        let client = start(&cloud, 4, &data.path().join("c"), &config);
        client.wait_for_log("the program ended with exit status: 1");
        let written = std::fs::read_to_string(client.dir.path().join("agent.hcl")).unwrap();
        client.file("agent.hcl", &written.replace(&failing, "exec=echo 127.0.0.2"));
        client.signal(Signal::SIGHUP);
        wait_for_session(&client, "127.0.0.2:4647");
        assert_shows_no_secret(&client);
        let browser = ureq::Agent::config_builder().proxy(None).build().new_agent();
        eventually("Consul's read API", || browser.get("http://127.0.0.1:8500/v1/catalog/services").call());
    });
}

#[test]
fn validation_asks_no_cloud_runs_no_program_and_refuses_other_providers() {
    isolated(|| {
        let (cloud, dir) = (StandIn::start(|_| (404, String::new())), tempfile::tempdir().unwrap());
        let validate = |entries: &[&str]| {
            std::fs::write(dir.path().join("a.hcl"), joining("data_dir = \"/d\"\nclient {", entries))
                .unwrap();
            Done(drover(dir.path()).current_dir(&dir).args(["config", "validate", "a.hcl"]).output().unwrap())
        };
        let keys = format!("access_key_id=a secret_access_key={SECRET}");
        let aws = format!(
            "provider=aws tag_key=a tag_value=b region=c {keys} colour=d endpoint=http://{}",
            cloud.address
        );
        let valid = validate(&[&aws, "exec=touch ran"]);
        assert!(valid.errors().contains("the provider has no key colour"), "{}", valid.errors());
        valid.ok();
        assert!(cloud.asked.lock().is_empty() && !dir.path().join("ran").exists());
        let refused = validate(&[&format!("provider=azure {keys}")]).failed(1);
        assert!(refused.starts_with("client.server_join: provider=azure is not supported"), "{refused}");
        assert!(refused.contains("exec=") && !refused.contains(SECRET), "{refused}");
    });
}
