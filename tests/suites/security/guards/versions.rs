//! Drover answers as Nomad 2.0.

use model::node::version;
use serde_json::{Value, json};

use super::{accepted, job, refused};
use crate::setups::agent::{Agent, eventually};

fn constrained(id: &str, attribute: &str, wanted: &str) -> Value {
    let mut job = job(id, "system", "echo up; exec sleep 600");
    job["Job"]["Constraints"] = json!([{ "LTarget": attribute, "Operand": "version", "RTarget": wanted }]);
    job
}

#[test]
fn an_agent_answers_as_nomad_2_and_meets_no_constraint_on_another_version() {
    let agent = Agent::with_node(&["-dev"], "");
    assert_eq!(agent.get("/v1/nodes")[0]["Version"], "2.0.5");
    let mut job = constrained("new", version::TARGET, ">= 2.0");
    let check = json!({ "Type": "tcp", "Interval": "1s", "Timeout": "1s" });
    let group = &mut job["Job"]["TaskGroups"][0];
    group["Networks"] = json!([{ "DynamicPorts": [{ "Label": "p" }] }]);
    group["Services"] = json!([{ "Name": "new", "Provider": "nomad", "PortLabel": "p", "Checks": [check] }]);
    accepted(&agent, "/v1/jobs", &job);
    agent.output("new", 1);
    for (wanted, is_placed) in [("~> 2.0", true), ("~> 1.10.0", false), ("< 2.0", false)] {
        let plan = accepted(&agent, "/v1/job/other/plan", &constrained("other", version::TARGET, wanted));
        assert_eq!(plan.contains("\"Place\":1"), is_placed, "{wanted}: {plan}");
    }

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
