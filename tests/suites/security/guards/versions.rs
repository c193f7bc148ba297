//! Drover answers as Nomad 2.0, and that stops no job of an earlier release.

use model::node::version;
use model::{FeatureLevel, Node};
use serde_json::{Value, json};
use state::{Command, Envelope, Seed, State};

use super::{accepted, job, refused};
use crate::setups::agent::{Agent, eventually};

fn constrained(id: &str, attribute: &str, wanted: &str) -> Value {
    let mut job = job(id, "system", "echo up; exec sleep 600");
    job["Job"]["Constraints"] = json!([{ "LTarget": attribute, "Operand": "version", "RTarget": wanted }]);
    job
}

#[test]
fn an_agent_answers_as_nomad_2_and_still_meets_the_former_version() {
    let agent = Agent::with_node(&["-dev"], "");
    assert_eq!(agent.get("/v1/nodes")[0]["Version"], "2.0.5");
    for (id, wanted, warns) in [("old", "~> 1.10.0", true), ("new", ">= 2.0", false)] {
        let mut job = constrained(id, version::TARGET, wanted);
        let check = json!({ "Type": "tcp", "Interval": "1s", "Timeout": "1s" });
        let group = &mut job["Job"]["TaskGroups"][0];
        group["Networks"] = json!([{ "DynamicPorts": [{ "Label": "p" }] }]);
        group["Services"] = json!([{ "Name": id, "Provider": "nomad", "PortLabel": "p", "Checks": [check] }]);
        assert_eq!(accepted(&agent, "/v1/jobs", &job).contains("excludes 2.0.5"), warns);
        agent.output(id, 1);
    }
    let plan = accepted(&agent, "/v1/job/older/plan", &constrained("older", version::TARGET, "< 1.10"));
    assert!(!plan.contains("\"Place\":1") && !plan.contains("excludes"), "{plan}");

    let path =
        format!("/v1/client/allocation/{}/checks", agent.get("/v1/allocations")[0]["ID"].as_str().unwrap());
    let checks = eventually("a check", || agent.get(&path).as_object().cloned());
    assert!(checks.iter().all(|(id, check)| id.len() == 64 && check["ID"] == *id), "{checks:?}");

    let tag = "/v1/job/new/versions/a/tag";
    refused(&agent, tag, &json!({ "Latest": true, "Version": 1 }), "cannot be given together");
    accepted(&agent, tag, &json!({ "Latest": true, "Version": 0 }));

    let typo = constrained("typo", "$attr.nomad.version", ">= 1");
    refused(&agent, "/v1/jobs", &typo, "attribute \"$attr.nomad.version\" is missing an opening brace");
    let stored = api::json::from_value::<api::job::Job>(&typo["Job"]).unwrap().into_model().unwrap();
    assert!(stored.validate().is_ok() && stored.missing_braces(Some(&stored)).is_empty());
}

#[test]
fn a_node_shows_its_version_once_every_server_is_upgraded() {
    let mut state = State::new();
    let mut shown_after = |command| {
        drop(state.apply(Envelope { trace: String::new(), now_ns: 1, command }));
        state.nodes().next().map(|node| node.attributes[version::ATTRIBUTE].clone()).unwrap_or_default()
    };
    let node = Node { attributes: [(version::ATTRIBUTE.into(), "2.0.5".into())].into(), ..Node::default() };
    let register =
        Command::RegisterNode { node: node.with_version_deferred().into(), seed: Seed(uuid::Uuid::nil()) };
    let raise = |level| Command::RaiseFeatureLevel { tenure: 1, level };
    shown_after(Command::BeginTenure { tenure: 1 });
    shown_after(raise(FeatureLevel::PACING));
    assert_eq!(shown_after(register.clone()), version::FORMER);
    assert_eq!(shown_after(raise(FeatureLevel::RELEASE_0_3)), "2.0.5");
    assert_eq!(shown_after(register), "2.0.5");
}
