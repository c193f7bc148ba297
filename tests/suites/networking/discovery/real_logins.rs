//! Logins to a real Consul that denies by default, after `setup consul`. It takes Consul 1.8, which brought JWTs.

use std::process::Command;

use require::require_some;
use serde_json::{Value, json};

use super::{Peer, free_port, request, run_job, script_check, template, wait_for_event, wait_for_file};
use crate::setups::agent::{Agent, Done, drover, eventually};

const SETTINGS: &str = r#"disable_update_check = true
acl { enabled = true  default_policy = "deny"  tokens { master = "root" } }"#;
/// It may write services, and read no key.
const OF_AGENT: &str = r#"agent_prefix "" { policy = "read" }
node_prefix "" { policy = "read" }
service_prefix "" { policy = "write" }"#;

fn has_jwt_logins(program: &&str) -> bool {
    let Ok(output) = Command::new(program).arg("version").output() else { return false };
    let text = String::from_utf8_lossy(&output.stdout);
    let numbers = text.trim_start_matches("Consul v").split('.').map_while(|number| number.parse().ok());
    numbers.take(2).collect::<Vec<u32>>() >= vec![1, 8]
}

#[test]
fn a_service_and_a_template_use_their_own_identities_and_another_job_cannot_read_the_key() {
    let found = ["consul-1.8", "consul"].into_iter().find(has_jwt_logins);
    let Some(program) = require_some("consul-1.8", found) else { return };
    let (dir, [port, lan, rpc]) = (tempfile::tempdir().unwrap(), [free_port(), free_port(), free_port()]);
    let file = dir.path().join("consul.hcl");
    std::fs::write(&file, SETTINGS).unwrap();
    let ports = format!(
        "-http-port={port} -serf-lan-port={lan} -server-port={rpc} -serf-wan-port=-1 -dns-port=-1 -grpc-port=-1"
    );
    let _consul =
        Peer::start(&format!("{program} agent -dev -config-file={} {ports}", file.display())).unwrap();
    let call = |method: &str, path: &str, body: &str| {
        let path = format!("/v1/{path}?token=root");
        eventually(&path, || Some(request(method, port, &path, body)).filter(|answer| answer.status == 200))
            .body
    };
    let put = |path: &str, body: Value| call("PUT", path, &body.to_string());
    call("PUT", "kv/app/greeting", "hello");
    put("acl/policy", json!({"Name": "agent", "Rules": OF_AGENT}));
    let token = &put("acl/token", json!({"Policies": [{"Name": "agent"}]}))["SecretID"];
    let config = format!(
        "consul {{ address = \"127.0.0.1:{port}\"  token = {token}\n service_identity {{}}\n task_identity {{}} }}
        client {{ template {{ consul_retry {{ attempts = 1  backoff = \"20ms\" }} }} }}"
    );
    let agent = Agent::with_node(&["-dev"], &config);
    let setup = |more: &[&str]| {
        let mut setup = drover(dir.path());
        setup.args(["setup", "consul", "-y", &format!("-jwks-url={}/.well-known/jwks.json", agent.address)]);
        setup
            .args(more)
            .env("CONSUL_HTTP_ADDR", format!("127.0.0.1:{port}"))
            .env("CONSUL_HTTP_TOKEN", "root");
        Done(setup.output().unwrap())
    };
    setup(&[]).ok();

    // The method of another cluster is neither taken for one's own nor deleted, and can have one beside it.
    let config = json!({"JWKSURL": format!("{}/.well-known/jwks.json?other", agent.address)});
    put("acl/auth-method", json!({"Name": "other", "Type": "jwt", "Config": config}));
    for words in [&["-auth-method=other"][..], &["-auth-method=other", "-destroy"]] {
        let refusal = setup(words).failed(1);
        assert!(refusal.contains("?other"), "{refusal}");
    }
    setup(&["-auth-method=third"]).ok();
    setup(&["-auth-method=third", "-destroy"]).ok();
    let methods = call("GET", "acl/auth-methods", "");
    let names: Vec<&Value> = methods.as_array().unwrap().iter().map(|method| &method["Name"]).collect();
    assert_eq!(names, ["nomad-workloads", "other"]);

    run_job(&agent, "sees", "consul {}", &template("{{ len nodes }} {{ len (service `consul|any`) }}"));
    wait_for_file(&agent, "sees", "1 1");

    let (reads, once) =
        (template("{{ key `app/greeting` }}"), "reschedule {\n attempts = 0\n unlimited = false\n }\n");
    run_job(&agent, "first", "consul {}", &reads);
    wait_for_file(&agent, "first", "hello");

    // As the manual says, the key is then taken from all tasks, and given to those of one job.
    let policies = call("GET", "acl/policies", "");
    let of_all =
        policies.as_array().unwrap().iter().find(|policy| policy["Name"] == "policy-nomad-tasks").unwrap();
    let services = json!({"Name": of_all["Name"], "Rules": "service_prefix \"\" { policy = \"read\" }"});
    put(&format!("acl/policy/{}", of_all["ID"].as_str().unwrap()), services);
    put("acl/policy", json!({"Name": "app", "Rules": "key_prefix \"app/\" { policy = \"read\" }"}));
    put("acl/role", json!({"Name": "job-default-app", "Policies": [{"Name": "app"}]}));
    let (selector, role) =
        ("\"nomad_service\" not in value", "job-${value.nomad_namespace}-${value.nomad_job_id}");
    let rule =
        json!({"AuthMethod": "nomad-workloads", "Selector": selector, "BindType": "role", "BindName": role});
    put("acl/binding-rule", rule);
    run_job(
        &agent,
        "app",
        &format!("consul {{}}\nservice {{\n name = \"web\"\n {} }}", script_check("true")),
        &reads,
    );
    run_job(&agent, "other", &format!("consul {{}}\n{once}"), &reads);
    run_job(&agent, "plain", once, &reads);
    wait_for_file(&agent, "app", "hello");
    for job in ["other", "plain"] {
        wait_for_event(&agent, job, "/v1/kv/app");
        wait_for_event(&agent, job, "Permission denied");
    }
    eventually("the service's check", || call("GET", "health/checks/web", "")[0]["Status"] == "passing");
    let logins = || {
        let tokens = call("GET", "acl/tokens", "").as_array().unwrap().clone();
        tokens.into_iter().filter(|token| token["AuthMethod"] == "nomad-workloads").collect::<Vec<_>>()
    };
    assert!(
        logins().iter().any(|token| token["ServiceIdentities"][0]["ServiceName"] == "web"),
        "{:?}",
        logins()
    );

    for job in ["sees", "first", "app"] {
        agent.run(&["job", "stop", "-detach", job]).ok();
    }
    eventually("the logouts", || logins().is_empty());
    assert_eq!(call("GET", "catalog/service/web", ""), json!([]));
}
