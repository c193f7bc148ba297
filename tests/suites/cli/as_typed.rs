//! Commands do what was typed: they pass words on, take the IDs that lists print, and drop nothing of a file.

use serde_json::{Value, json};

use crate::setups::agent::{Agent, Done, drover, eventually, job};

fn run(agent: &Agent, line: &str) -> Done {
    agent.run(&line.split(' ').collect::<Vec<_>>())
}

/// The first cell of the row of a list that has `mark`.
fn listed(agent: &Agent, line: &str, mark: &str) -> String {
    eventually(line, || {
        Some(run(agent, line).ok().lines().find(|row| row.contains(mark))?.split(' ').next()?.to_owned())
    })
}

#[test]
fn words_files_and_ids_mean_what_they_say() {
    let agent = &Agent::with_node(&["-dev"], "");
    words_reach_their_program(agent);
    files_lose_no_key(agent);
    quotas_keep_their_order_and_edits(agent);
    variables_can_be_parsed_again(agent);
    plans_and_dispatches_serve_scripts(agent);
    short_ids_are_taken(agent);
}

fn words_reach_their_program(agent: &Agent) {
    agent.submit(&job("db", "service", "echo up; exec sleep 600", ""));
    agent.output("db", 1);
    for start in ["exec -job db", "alloc exec db -job -task t", "exec -job db --", "var lock a -shell=false"]
    {
        assert_eq!(
            run(agent, &format!("{start} /bin/echo -h -- -verbose")).ok(),
            "-h -- -verbose\n",
            "{start}"
        );
    }
    assert!(run(agent, "job stop db -purge false").failed(1).contains("write -purge=false"));
    assert!(run(agent, "exec -ti").failed(1).starts_with("An allocation ID is required"));
}

fn files_lose_no_key(agent: &Agent) {
    for (line, text) in [
        ("namespace apply f", "name = \"a\"\ntypo {}"),
        ("namespace apply f", "name = \"a\"\ncapabilities { typo = [] }"),
        ("namespace apply -json f", r#"{"Name": "a", "typo": 1}"#),
        ("quota apply -json f", r#"{"Name": "a", "Limits": [{"RegionLimit": {"typo": 1}}]}"#),
        ("node pool apply f", "node_pool \"a\" { typo = 1 }"),
        ("node pool apply -json f", r#"{"Name": "a", "typo": 1}"#),
        ("volume create f", "type = \"host\"\ntypo = 1"),
        ("var put -in=json @f", r#"{"Path": "b", "Items": {"k": "v"}, "typo": 1}"#),
        ("acl auth-method create -name=a -config=@f", r#"{"typo": 1}"#),
    ] {
        agent.file("f", text);
        assert!(run(agent, line).failed(1).contains("typo"), "{line}");
    }
    agent.file("f", &job("a", "batch", "true", r#""typo": 1,"#));
    assert!(run(agent, "job validate f").errors().contains("Job.TaskGroups.typo"));

    agent.file("f", "name = \"a\"\nrequired_extra_claims { x = 1 }\noptional_extra_claims { y = \"2\" }");
    run(agent, "namespace apply f").ok();
    let claims = run(agent, "namespace inspect a -t {{.RequiredExtraClaims.x}}{{.OptionalExtraClaims.y}}");
    assert_eq!(claims.ok(), "12\n");
}

fn quotas_keep_their_order_and_edits(agent: &Agent) {
    let apply = |devices: [&str; 2]| {
        let devices = devices.map(|name| format!("device {name:?} {{ count = 1 }}")).join(" ");
        let limit = format!(r#"region = "global" region_limit {{ {devices} storage {{ variables = 5 }} }}"#);
        agent.file("f", &format!(r#"name = "q" limit {{ {limit} }}"#));
        run(agent, "quota apply f")
    };
    assert!(apply(["a", "a"]).failed(1).contains("more than one"));
    apply(["z", "a"]).ok();
    for (field, size) in [("VariablesLimit", 50), ("RegionLimit/Storage/VariablesMB", 0)] {
        let mut quota = agent.get("/v1/quota/q");
        assert_eq!(quota["Limits"][0]["RegionLimit"]["Devices"][0]["Name"], "z");
        *quota.pointer_mut(&format!("/Limits/0/{field}")).unwrap() = size.into();
        agent.file("f", &quota.to_string());
        run(agent, "quota apply -json f").ok();
        assert_eq!(agent.get("/v1/quota/q")["Limits"][0]["VariablesLimit"], size);
    }
}

fn variables_can_be_parsed_again(agent: &Agent) {
    let text = r#"
        variable "dcs" { type = list(string) }
        variable "a" {}
        variable "b" {}
        job "web" {
          datacenters = var.dcs
          meta { both = "${var.a} ${var.b}" }
          group "g" {
            task "t" { driver = "raw_exec" }
          }
        }"#;
    agent.file("web.hcl", text);
    agent.file("values", "a = \"overridden\"\nb = \"$${kept}\"\n");
    run(agent, r#"job run web.hcl -detach -var-file=values -var=dcs=["x","y"] -var=a=1"#).ok();
    let kept = agent.get("/v1/job/web/submission?version=0");
    assert_eq!(kept["VariableFlags"], json!({"a": "1"}));
    agent.file("values", kept["Variables"].as_str().unwrap());
    assert_eq!(run(agent, "job plan -var=a=1 -var-file=values -t {{.Diff.Type}} web.hcl").text(), "None\n");
}

fn plans_and_dispatches_serve_scripts(agent: &Agent) {
    let once = r#""RestartPolicy": {"Attempts": 0}, "ReschedulePolicy": {"Attempts": 0},"#;
    let text = job("work", "batch", "exit $NOMAD_META_code", once);
    agent.file("f", &text);
    let plan = run(agent, "job plan -json-output f");
    assert_eq!(serde_json::from_str::<Value>(&plan.text()).unwrap()["Diff"]["Type"], "Added");
    plan.failed(1);
    run(agent, "job plan -json-output -t x f").failed(255);
    assert!(run(agent, "job plan -hcl2-strict=false f").text().contains(" -hcl2-strict=false f\n"));
    let parent = text.replace(r#""Type""#, r#""ParameterizedJob": {"MetaRequired": ["code"]}, "Type""#);
    agent.submit(&parent);
    agent.file("f", &parent);
    run(agent, "job plan f").ok();
    run(agent, "job dispatch -wait -detach -meta code=0 work").failed(1);
    run(agent, "job dispatch -wait -meta code=0 work").ok();
    run(agent, "job dispatch -wait -meta code=1 work").failed(2);
    assert_eq!(run(agent, "operator autopilot get-config -t {{.MaxTrailingLogs}}").ok(), "250\n");
}

fn short_ids_are_taken(agent: &Agent) {
    agent.file("f", "type = \"host\"\nname = \"data\"\nplugin_id = \"mkdir\"\n");
    run(agent, "volume create f").ok();
    let node = listed(agent, "node status", "ready");
    assert!(run(agent, &format!("volume status -node={node}")).ok().contains("data"));
    let sticky = r#""Volumes": {"v": {"Name": "v", "Type": "host", "Source": "data", "Sticky": true}},"#;
    agent.submit(&job("store", "service", "exec sleep 600", sticky));
    let claim = listed(agent, "volume claim list -job=store", "data");
    run(agent, &format!("volume claim delete -y {claim}")).ok();
    assert!(!run(agent, "volume claim list").ok().contains(&claim));

    let rotate = || listed(agent, "operator root keyring rotate -now", "active");
    let (unused, _) = (rotate(), rotate());
    run(agent, &format!("operator root keyring remove {unused}")).ok();

    run(agent, "operator scheduler set-config -pause-eval-broker=true").ok();
    run(agent, &format!("eval delete {}", listed(agent, "eval list", "web"))).ok();
    for number in 0..21 {
        run(agent, &format!("namespace apply many{number}")).ok();
    }
    let matches = run(agent, "namespace status many").failed(1);
    assert!(matches.matches("many").count() == 20 && matches.ends_with("(results may be truncated)\n"));
}

#[test]
fn a_token_is_uploaded_and_objects_of_access_control_are_completed() {
    let agent = &Agent::start(&["-dev"], "acl { enabled = true }");
    let token = format!("-token={}", run(agent, "acl bootstrap -t {{.SecretID}}").ok().trim());
    agent.file("f", "node { policy = \"read\" }");
    run(agent, &format!("acl policy apply readers f {token}")).ok();
    let [accessor, secret] = [1, 2].map(|last| format!("7c1e40b2-0000-4000-8000-00000000000{last}"));
    agent.file("f", &secret);
    run(agent, &format!("acl token create {token} -policy=readers -accessor={accessor} f")).ok();
    let again = run(agent, &format!("acl token create {token} -policy=other -accessor={accessor} f"));
    assert!(again.failed(1).contains("is taken"));
    assert!(run(agent, &format!("acl token self -token={secret}")).ok().contains(&accessor));
    for (kind, name) in [("policy", "readers"), ("token", &accessor)] {
        let line = format!("drover acl {kind} info -address={} {token} {}", agent.address, &name[..6]);
        let offered = drover(agent.dir.path()).env("COMP_LINE", line).output().unwrap();
        assert_eq!(Done(offered).ok().trim(), name);
    }
}
