//! `setup consul`: make Consul accept the identities of tasks and services.

use super::{Setup, Target, connect, spec, switch, variable};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use serde_json::{Value, json};

const METHOD: &str = "nomad-workloads";
const POLICY: &str = "policy-nomad-tasks";
const RULES: &str =
    "key_prefix \"\" {\n  policy = \"read\"\n}\n\nservice_prefix \"\" {\n  policy = \"read\"\n}\n";

const NEXT_STEP: &str = r#"
Consul now accepts identities with the audience "consul.io". Add this to the configuration of the servers:

consul {
  service_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
  task_identity {
    aud = ["consul.io"]
    ttl = "1h"
  }
}

Tasks of the namespace "default" may then read all keys and services. For another namespace, create the role
"nomad-NAMESPACE-tasks" in Consul."#;

pub(super) fn command() -> Command {
    Command::new("consul", "Set up the Consul at CONSUL_HTTP_ADDR, with CONSUL_HTTP_TOKEN", run)
        .example("-jwks-url=http://10.0.0.1:4646/.well-known/jwks.json")
        .arity(Arity::none())
}

async fn run(args: &Setup, console: Console) -> Result<u8, Failure> {
    let mut address = variable("CONSUL_HTTP_ADDR").unwrap_or_else(|| "127.0.0.1:8500".to_owned());
    if !address.contains("://") {
        address.insert_str(0, if switch("CONSUL_HTTP_SSL") == Some(true) { "https://" } else { "http://" });
    }
    let from_file =
        variable("CONSUL_HTTP_TOKEN_FILE").map(|path| spec::text(&path)).transpose().map_err(Failure::new)?;
    let token = from_file.or_else(|| variable("CONSUL_HTTP_TOKEN")).unwrap_or_default();
    let client = connect("CONSUL", address, switch("CONSUL_HTTP_SSL_VERIFY") == Some(false))?
        .with_header("X-Consul-Token", token.trim());
    let consul = Target { client, console, asks: !args.y };
    // Consul deletes a method's binding rules with it.
    for (kind, list, object) in objects(args)? {
        let key = if kind == "binding-rule" { "BindName" } else { "Name" };
        let all = consul.read(&format!("/v1/acl/{list}")).await?;
        let found = all
            .as_array()
            .into_iter()
            .flatten()
            .find(|one| one[key] == object[key] && one["AuthMethod"] == object["AuthMethod"]);
        let (what, path) = (format!("{} {}", kind.replace('-', " "), object[key]), format!("/v1/acl/{kind}"));
        match found {
            _ if !args.destroy => consul.create(&what, found.is_some(), &path, &object).await?,
            Some(found) => {
                consul.delete(&what, &format!("{path}/{}", found["ID"].as_str().unwrap_or(METHOD))).await?
            }
            None => {}
        }
    }
    if !args.destroy {
        console.line(NEXT_STEP);
    }
    Ok(0)
}

/// Each object with the paths of its kind and of its list.
fn objects(args: &Setup) -> Result<[(&'static str, &'static str, Value); 5], Failure> {
    let (url, certificate) = args.jwks()?;
    let claims = ["consul_namespace", "nomad_job_id", "nomad_namespace", "nomad_service", "nomad_task"];
    let config = json!({
        "JWKSURL": url, "JWKSCACert": certificate, "JWTSupportedAlgs": ["RS256"], "BoundAudiences": ["consul.io"],
        "ClaimMappings": Value::from_iter(claims.map(|claim| (claim, claim))),
    });
    let rule = |selector: &str, kind: &str, name: &str| {
        let rule = json!({ "AuthMethod": METHOD, "Selector": selector, "BindType": kind, "BindName": name });
        ("binding-rule", "binding-rules", rule)
    };
    Ok([
        ("auth-method", "auth-methods", json!({ "Name": METHOD, "Type": "jwt", "Config": config })),
        rule("\"nomad_service\" in value", "service", "${value.nomad_service}"),
        rule("\"nomad_service\" not in value", "role", "nomad-${value.nomad_namespace}-tasks"),
        ("policy", "policies", json!({ "Name": POLICY, "Rules": RULES })),
        ("role", "roles", json!({ "Name": "nomad-default-tasks", "Policies": [{ "Name": POLICY }] })),
    ])
}
