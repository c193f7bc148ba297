//! `setup consul`: make Consul accept the identities of tasks and services.

use super::{ApiClient, Setup, Target, connect, require_trust, spec, switch, variable};
use crate::console::{Console, Failure};
use crate::definition::{Arity, Command};
use serde_json::{Value, json};

const METHOD: &str = "nomad-workloads";
const POLICY: &str = "policy-nomad-tasks";
/// Without the right to read its node, Consul hides an instance of a service.
const RULES: &str = r#"key_prefix "" {
  policy = "read"
}

node_prefix "" {
  policy = "read"
}

service_prefix "" {
  policy = "read"
}
"#;
const METHOD_KEYS: &str = "consul.service_auth_method and consul.task_auth_method";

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

Tasks of the namespace "default" may then read all keys, services and nodes. For another namespace, create the role
"nomad-NAMESPACE-tasks" in Consul."#;

pub(super) fn command() -> Command {
    Command::new("consul", "Set up the Consul at CONSUL_HTTP_ADDR, with CONSUL_HTTP_TOKEN", run)
        .example("-jwks-url=http://10.0.0.1:4646/.well-known/jwks.json")
        .arity(Arity::none())
}

/// A client for the Consul that Consul's own variables name.
pub(crate) fn consul_client() -> Result<ApiClient, Failure> {
    let mut address = variable("CONSUL_HTTP_ADDR").unwrap_or_else(|| "127.0.0.1:8500".to_owned());
    if !address.contains("://") {
        address.insert_str(0, if switch("CONSUL_HTTP_SSL") == Some(true) { "https://" } else { "http://" });
    }
    let from_file =
        variable("CONSUL_HTTP_TOKEN_FILE").map(|path| spec::text(&path)).transpose().map_err(Failure::new)?;
    let token = from_file.or_else(|| variable("CONSUL_HTTP_TOKEN")).unwrap_or_default();
    Ok(connect("CONSUL", address, switch("CONSUL_HTTP_SSL_VERIFY") == Some(false))?
        .with_header("X-Consul-Token", token.trim()))
}

async fn run(args: &Setup, console: Console) -> Result<u8, Failure> {
    let consul = Target { client: consul_client()?, console, asks: !args.y };
    let method = args.method(METHOD)?;
    let methods = consul.read("/v1/acl/auth-methods").await?;
    if items(&methods).any(|one| one["Name"] == method) {
        let found = consul.read(&format!("/v1/acl/auth-method/{method}")).await?;
        require_trust(method, &found["Config"]["JWKSURL"], args.jwks()?.0, METHOD_KEYS)?;
    }
    let has_other_method = items(&methods).any(|one| one["Type"] == "jwt" && one["Name"] != method);
    // Consul deletes a method's binding rules with it.
    for (kind, list, object) in objects(args, method)? {
        let key = if kind == "binding-rule" { "BindName" } else { "Name" };
        let all = consul.read(&format!("/v1/acl/{list}")).await?;
        let found =
            items(&all).find(|one| one[key] == object[key] && one["AuthMethod"] == object["AuthMethod"]);
        let (what, path) = (format!("{} {}", kind.replace('-', " "), object[key]), format!("/v1/acl/{kind}"));
        match found {
            _ if !args.destroy => consul.create(&what, found.is_some(), &path, &object).await?,
            Some(_) if has_other_method && matches!(kind, "policy" | "role") => {
                console.line(format!("[✔] Left the {what}, which another auth method may use."));
            }
            Some(found) => {
                let path = format!("{path}/{}", found["ID"].as_str().unwrap_or(method));
                consul.delete(&what, &path).await?;
            }
            None => {}
        }
    }
    if !args.destroy {
        console.line(NEXT_STEP);
        if method != METHOD {
            console.line(format!("\nSet {METHOD_KEYS} to {method:?} on the client agents."));
        }
    }
    Ok(0)
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

/// Each object with the paths of its kind and of its list.
fn objects(args: &Setup, method: &str) -> Result<[(&'static str, &'static str, Value); 5], Failure> {
    let (url, certificate) = args.jwks()?;
    let claims = ["consul_namespace", "nomad_job_id", "nomad_namespace", "nomad_service", "nomad_task"];
    let config = json!({
        "JWKSURL": url, "JWKSCACert": certificate, "JWTSupportedAlgs": ["RS256"], "BoundAudiences": ["consul.io"],
        "ClaimMappings": Value::from_iter(claims.map(|claim| (claim, claim))),
    });
    let rule = |selector: &str, kind: &str, name: &str| {
        let rule = json!({ "AuthMethod": method, "Selector": selector, "BindType": kind, "BindName": name });
        ("binding-rule", "binding-rules", rule)
    };
    Ok([
        ("auth-method", "auth-methods", json!({ "Name": method, "Type": "jwt", "Config": config })),
        rule("\"nomad_service\" in value", "service", "${value.nomad_service}"),
        rule("\"nomad_service\" not in value", "role", "nomad-${value.nomad_namespace}-tasks"),
        ("policy", "policies", json!({ "Name": POLICY, "Rules": RULES })),
        ("role", "roles", json!({ "Name": "nomad-default-tasks", "Policies": [{ "Name": POLICY }] })),
    ])
}
