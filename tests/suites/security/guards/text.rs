//! Users' text stays text on a terminal and in the log.

use serde_json::json;

use super::{accepted, job};
use crate::setups::agent::{Agent, Done, eventually};

/// It ends a line, begins another, and sets the terminal's title. A job's id may hold no space.
const HOSTILE: &str = "a\nFORGED\u{1b}]0;title\u{7}\u{9b}\rb";

#[track_caller]
fn assert_is_text(what: &str, shown: &str) {
    let is_forged = shown.lines().any(|line| line.trim_start().starts_with("FORGED"));
    assert!(
        !is_forged && !shown.contains(['\u{1b}', '\u{7}', '\u{9b}', '\r']),
        "{what}:\n{}",
        shown.escape_debug()
    );
}

fn register(agent: &Agent) {
    let mut web = job(HOSTILE, "service", "sleep 600");
    web["Job"]["Meta"] = json!({ HOSTILE: HOSTILE });
    web["Job"]["Update"] = json!({ "MinHealthyTime": 1 });
    let group = &mut web["Job"]["TaskGroups"][0];
    group["Services"] = json!([{ "Name": "web", "Provider": "nomad", "Tags": [HOSTILE] }]);
    (group["Name"], group["Tasks"][0]["Name"]) = (HOSTILE.into(), HOSTILE.into());
    accepted(agent, "/v1/jobs", &web);
    web["Job"]["Meta"] = json!({});
    agent.file("changed.json", &web.to_string());

    let mut failing = job("failing", "batch", "");
    let group = &mut failing["Job"]["TaskGroups"][0];
    (group["Name"], group["Tasks"][0]["Config"]) = (HOSTILE.into(), json!({ "command": HOSTILE }));
    group["RestartPolicy"] = json!({ "Attempts": 0 });
    accepted(agent, "/v1/jobs", &failing);

    let mut blocked = job("blocked", "batch", "true");
    blocked["Job"]["Constraints"] =
        json!([{ "LTarget": "${node.class}", "Operand": "=", "RTarget": HOSTILE }]);
    agent.file("blocked.json", &blocked.to_string());
    // A busy machine can take longer for the cluster's first key than one write waits.
    agent.run(&["var", "put", "first", "a=b"]);
    accepted(agent, "/v1/var/a", &json!({ "Items": { HOSTILE: HOSTILE, "item": HOSTILE } }));
    accepted(
        agent,
        "/v1/namespace/a",
        &json!({ "Name": "a", "Description": HOSTILE, "Meta": { HOSTILE: HOSTILE } }),
    );
    accepted(
        agent,
        "/v1/node/pool/a",
        &json!({ "Name": "a", "Description": HOSTILE, "Meta": { "a": HOSTILE } }),
    );
    accepted(agent, "/v1/client/metadata", &json!({ "Meta": { "a": HOSTILE } }));
}

#[test]
fn commands_and_the_log_show_control_characters_escaped() {
    let agent = Agent::with_node(&["-dev"], "");
    register(&agent);
    let alloc = |status: &str| {
        eventually(status, || {
            let all = agent.get("/v1/allocations");
            Some(
                all.as_array()?.iter().find(|alloc| alloc["ClientStatus"] == status)?["ID"]
                    .as_str()?
                    .to_owned(),
            )
        })
    };
    let (running, failed) = (alloc("running"), alloc("failed"));
    let deployment = agent.get("/v1/deployments")[0]["ID"].as_str().unwrap().to_owned();
    let commands = format!(
        "job run blocked.json;job plan -verbose changed.json;job plan blocked.json;job status;job status -verbose JOB;\
         job status blocked;job explain blocked;job explain failing;job wait failing;job allocs JOB;\
         job inspect JOB;var get -out=json a;\
         job deployments JOB;job stop -detach JOB;job history -p JOB;status JOB;eval list;deployment list;\
         deployment status -verbose {deployment};alloc status -verbose {running};alloc status {failed};\
         alloc why {running};alloc fs {running};node status -verbose -self;node meta read;var get -out=table a;\
         var get -out=hcl a;namespace list;namespace status a;node pool info a;node pool list;node pool jobs default"
    );
    for command in ["service list", "service info -verbose web"].into_iter().chain(commands.split(';')) {
        let words: Vec<_> =
            command.split(' ').map(|word| if word == "JOB" { HOSTILE } else { word }).collect();
        let shown = |done: Done| Some(done.text() + &done.errors()).filter(|shown| shown.contains("FORGED"));
        // The stop is not repeated, and prints only an id.
        let shown = match command {
            "job stop -detach JOB" => agent.run(&words).ok(),
            _ => eventually(command, || shown(agent.run(&words))),
        };
        assert_is_text(command, &shown);
    }
    let inspected: serde_json::Value =
        serde_json::from_str(&agent.run(&["job", "inspect", HOSTILE]).ok()).unwrap();
    assert_eq!(inspected["Job"]["ID"], HOSTILE);
    assert_eq!(agent.run(&["var", "get", "-item", "item", "a"]).ok(), HOSTILE);
    assert_eq!(
        agent.run(&["namespace", "status", "-t", "{{.Description}}", "a"]).ok(),
        format!("{HOSTILE}\n")
    );
    agent.wait_for_log("FORGED");
    assert_is_text("the log", &agent.log());
}
