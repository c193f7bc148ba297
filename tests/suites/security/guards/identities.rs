//! The claims of a workload identity come from the operator. A job only chooses among them.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};

use super::{accepted, job, refused};
use crate::setups::agent::Agent;

const ISSUER: &str = "https://drover.example/eu/";

#[test]
fn identities_have_the_issuer_and_the_claims_of_their_namespace() {
    let agent = Agent::with_node(&["-dev"], &format!("server {{ oidc_issuer = {ISSUER:?} }}"));
    let discovery = agent.get("/.well-known/openid-configuration");
    assert_eq!(discovery["issuer"], ISSUER);
    assert_eq!(discovery["jwks_uri"], "https://drover.example/eu/.well-known/jwks.json");

    let mut job = job("claims", "batch", "echo $NOMAD_TOKEN_asks; echo $NOMAD_TOKEN_sets");
    job["Job"]["TaskGroups"][0]["Tasks"][0]["Identities"] = json!([
        { "Name": "asks", "Audience": ["a"], "Env": true, "ExtraClaims": ["task", "sub"] },
        { "Name": "sets", "Audience": ["a"], "Env": true, "ExtraClaims": { "task": "other", "iss": "else" } },
    ]);
    refused(&agent, "/v1/jobs", &job, "extra claim \"task\" is not among");
    let large = json!({ "Name": "default", "RequiredExtraClaims": { "a": "a".repeat(5_000) } });
    refused(&agent, "/v1/namespace/default", &large, "more than 4096 bytes");
    let namespace = r#"name = "default"
        required_extra_claims { sub = "${job.namespace}:${job.id}" }
        optional_extra_claims { task = "${task.name}" pool = "${node.pool}" sub = "loses" }"#;
    agent.file("namespace.hcl", namespace);
    agent.run(&["namespace", "apply", "namespace.hcl"]).ok();
    assert_eq!(agent.get("/v1/namespace/default")["OptionalExtraClaims"]["pool"], "${node.pool}");
    assert!(accepted(&agent, "/v1/jobs", &job).contains("Identity[sets] extra_claims has no effect"));
    let stored = agent.get("/v1/job/claims");
    assert_eq!(stored["TaskGroups"][0]["Tasks"][0]["Identities"][0]["ExtraClaims"], json!(["task", "sub"]));

    let wanted = [json!({ "sub": "default:claims", "task": "t" }), json!({ "sub": "default:claims" })];
    for (token, extra) in agent.output("claims", 2).lines().zip(wanted) {
        let signed: Value =
            serde_json::from_slice(&URL_SAFE_NO_PAD.decode(token.split('.').nth(1).unwrap()).unwrap())
                .unwrap();
        assert_eq!((&signed["iss"], &signed["extra_claims"]), (&json!(ISSUER), &extra));
        assert!(signed["sub"].as_str().unwrap().starts_with("global:default:claims:"), "{signed}");
    }
}
