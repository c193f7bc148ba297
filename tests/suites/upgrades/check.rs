//! `operator upgrade-check` and `config validate` name what a closed default would affect, and nothing else.

use serde_json::{Value, json};

use crate::setups::agent::{Agent, Done, eventually};

const TOKEN: &str = "3c5e7a90-1b2d-4f68-8a0c-5e7f9b1d3a24";

fn run(agent: &Agent, line: &str) -> Done {
    agent.run(&Vec::from_iter(line.split_whitespace().chain(["-token", TOKEN])))
}

/// Registers a job whose only task has these fields. It needs no node, because a waiting job is affected too.
fn submit(agent: &Agent, id: &str, driver: &str, task: Value, job: Value) {
    let config = match driver {
        "exec" | "raw_exec" => json!({"command": "/bin/sleep", "args": ["600"]}),
        "qemu" => json!({"image_path": "local/a"}),
        _ => json!({"image": "app:1"}),
    };
    let merged = |mut base: Value, more: Value| {
        base.as_object_mut().unwrap().extend(more.as_object().cloned().unwrap_or_default());
        base
    };
    let task = merged(json!({"Name": "t", "Driver": driver, "Config": config}), task);
    let job = merged(json!({"ID": id, "TaskGroups": [{"Name": "g", "Tasks": [task]}]}), job);
    agent.file("job.json", &json!({"Job": job}).to_string());
    run(agent, "job run -detach job.json").ok();
}

#[test]
fn the_check_lists_each_kind_of_job_and_policy_that_would_be_affected() {
    let agent =
        Agent::start(&["-dev", "-acl-enabled"], "client { options { \"driver.allowlist\" = \"raw_exec\" } }");
    agent.file("token", TOKEN);
    eventually("the first token", || agent.run(&["acl", "bootstrap", "token"]).exit() == Some(0));
    run(&agent, "namespace apply shop").ok();
    let template = |text: &str| json!({"Templates": [{"DestPath": "local/a", "EmbeddedTmpl": text}]});
    let sets_its_own =
        json!({"Env": {"MODE": "a", "COPY": "${MODE} ${NOMAD_JOB_ID} ${attr.cpu.arch} $PATH"}});
    submit(&agent, "plain", "exec", sets_its_own, Value::Null);
    submit(&agent, "raw", "raw_exec", template("{{ env `CLOUD_TOKEN` }} 169.254.169.254"), Value::Null);
    assert!(run(&agent, "operator upgrade-check").ok().contains("2 jobs. None of them"));

    let services = json!({"Services": [{"Name": "db", "Provider": "nomad"}]});
    submit(&agent, "db", "exec", services, json!({"Namespace": "shop"}));
    let file = json!({"Artifacts": [{"GetterSource": "file:///srv/a.tar"}]});
    let podman = json!({"Config": {"image": "a", "privileged": true, "volumes": ["/srv:/srv"]}});
    let on_version = |wanted: &str| json!({"Constraints": [{"LTarget": "${attr.nomad.version}", "Operand": "version", "RTarget": wanted}]});
    submit(&agent, "present", "exec", on_version(">= 1.10"), Value::Null);
    let cases = [
        ("file", "exec", file, "client.artifact.file_source_dirs"),
        ("vm", "qemu", Value::Null, "plugin \"qemu\""),
        ("pod", "podman", podman, "allow_privileged and volumes.enabled"),
        ("cloud", "exec", template("{{ env \"CLOUD_TOKEN\" }}"), "it reads CLOUD_TOKEN"),
        ("role", "docker", template("http://169.254.169.254/latest"), "client.allow_cloud_metadata"),
        ("caller", "exec", template("db.service.consul:5432"), "db.service.shop.ns.consul"),
        ("scraper", "exec", template("metrics_path: /v1/metrics"), "telemetry.public_job_metrics"),
        ("former", "exec", on_version("~> 1.10.0"), "no longer as 1.10.5"),
        ("borrower", "docker", json!({"Config": {"image": "own:1"}}), "loads from an archive"),
    ];
    submit(&agent, "loader", "docker", json!({"Config": {"image": "own:1", "load": "a.tar"}}), Value::Null);
    submit(&agent, "collector", "exec", Value::Null, json!({"Type": "system", "Priority": 70}));
    for (id, driver, task, _) in &cases {
        submit(&agent, id, driver, task.clone(), Value::Null);
    }
    agent.file("policy.hcl", "operator { policy = \"write\" }\nnamespace \"*\" { policy = \"write\" }");
    run(&agent, "acl policy apply admins policy.hcl").ok();

    let done = run(&agent, "operator upgrade-check");
    let (report, more) = (
        done.text(),
        [("collector", "-preempt-others default"), ("admins", "snapshot-save"), ("admins", "ingress")],
    );
    assert_eq!(done.exit(), Some(2), "{report}{}", done.errors());
    for (id, words) in cases.iter().map(|(id, .., words)| (*id, *words)).chain(more) {
        let names = |line: &str| line.contains(&format!("{id:?}:")) && line.contains(words);
        assert!(report.lines().any(names), "{id} with {words} is missing in {report}");
    }
    for unaffected in ["plain", "raw", "db", "loader", "present"] {
        assert!(!report.contains(&format!("{unaffected:?}")), "{unaffected} is in {report}");
    }
    assert!(agent.run(&["operator", "upgrade-check"]).failed(1).contains("management token"));

    agent.file("node.hcl", "data_dir = \"/d\"\nclient {\n enabled = true\n servers = [\"a\"]\n}");
    let validated = agent.run(&["config", "validate", "node.hcl"]);
    assert!(validated.errors().contains("ranges in trusted_networks"), "{}", validated.errors());
    assert_eq!(validated.ok(), "Configuration is valid!\n");
}
