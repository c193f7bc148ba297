//! The service mesh: Nomad's recorded jobs, two containers, and some cases of `tests/mesh`. The soak runs all of those.

use std::process::Command;

use serde_json::{Value, json};

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, Done, eventually};

const DIR: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/mesh");

fn case(name: &str) {
    if can("test -x /usr/lib/cni/portmap && which python3 openssl && unshare --net iptables -S") {
        Done(
            Command::new("python3")
                .args(["-B", &format!("{DIR}/run.py")])
                .arg(tests::bin())
                .arg(name)
                .output()
                .unwrap(),
        )
        .ok();
    }
}

#[test]
fn a_refused_call_says_why() {
    case("says_why");
}

#[test]
fn calls_that_keep_failing_need_attention() {
    case("failing_calls");
}

#[test]
fn strangers_do_not_reach_a_task() {
    case("strangers");
}

#[test]
fn an_exposed_check_opens_only_its_path() {
    case("exposed_check");
}

#[test]
fn a_team_has_rights_only_over_its_own_services() {
    case("teams");
}

#[test]
fn a_call_passes_a_gateway_and_a_deny_stops_it() {
    case("gateway");
}

#[test]
fn a_frozen_proxy_fails_its_check_and_is_restarted() {
    case("frozen_proxy");
}

#[test]
fn a_lost_instance_is_called_while_only_its_agent_is_away() {
    case("agent_stays_away");
}

#[test]
fn the_restart_of_a_proxy_fails_no_new_call() {
    case("proxy_restarts");
}

#[test]
fn a_proxy_follows_its_service_at_each_registration() {
    case("derived_proxy");
}

#[test]
fn a_registration_names_what_will_not_work() {
    case("warnings");
}

#[test]
fn no_team_becomes_the_allowed_caller_of_another() {
    case("held_names");
}

#[test]
fn a_name_in_the_mesh_follows_its_use() {
    case("names_change_hands");
}

#[test]
fn a_denied_call_stays_denied() {
    if can("which consul-1.8") {
        case("denied_stays_denied");
    }
}

#[test]
fn a_deny_holds_when_the_cluster_begins_to_use_consul() {
    if can("which consul-1.8") {
        case("joining_consul");
    }
}

#[test]
fn jobs_are_stored_or_refused_as_by_nomad() {
    let (agent, mut faults) =
        (Agent::with_node(&["-dev", "-dc=elsewhere", "-node-pool=other"], ""), Vec::new());
    let unbuilt = [
        "gateway-mesh",
        "gateway-terminating",
        "mesh-gateway",
        "transparent",
        "-elsewhere",
        "-socket",
        "task-driver",
        "task-image",
        "name-of-node",
    ];
    let files = std::fs::read_dir(format!("{DIR}/jobs")).unwrap().map(|entry| entry.unwrap().file_name());
    for name in files.filter_map(|file| Some(file.to_str()?.strip_suffix(".json")?.to_owned())) {
        let recorded: Value =
            serde_json::from_slice(&std::fs::read(format!("{DIR}/jobs/{name}.json")).unwrap()).unwrap();
        let ran = agent.run(&["job", "run", "-detach", &format!("{DIR}/jobs/{name}.nomad.hcl")]);
        let refusal = recorded
            .as_object()
            .unwrap()
            .values()
            .find_map(Value::as_str)
            .filter(|_| name.starts_with("bad-"));
        let refusal =
            unbuilt.iter().any(|part| name.contains(part)).then_some("is not supported").or(refusal);
        let differs = match refusal.and_then(|text| text.trim().rsplit("* ").next()) {
            // The manual names this difference.
            Some(_) if name == "bad-expose-check-port-label" => ran.exit() != Some(0),
            Some(words) => !ran.errors().contains(words),
            None if ran.exit() != Some(0) => true,
            None => {
                outline(&agent.get(&format!("/v1/job/{name}"))["TaskGroups"][0])
                    != outline(recorded.get("group").unwrap_or(&recorded))
            }
        };
        faults.extend(differs.then(|| format!("{name}: {}", ran.errors())));
    }
    assert!(faults.is_empty(), "{faults:#?}");
}

/// The kinds of a group's tasks, its ports without the suffix of a check's, and its exposed paths.
fn outline(group: &Value) -> Vec<Value> {
    let items = |list: &Value| list.as_array().cloned().unwrap_or_default().into_iter();
    let tasks = items(&group["Tasks"])
        .map(|task| json!([task["Kind"].as_str().unwrap_or(""), task["Lifecycle"]["Hook"]]));
    let ports = items(&group["Networks"][0]["DynamicPorts"]).map(|port| {
        json!([port["Label"].as_str().unwrap().split("_ck_").next(), port["To"].as_i64().unwrap_or(0)])
    });
    let paths = items(&group["Services"][0]["Connect"]["SidecarService"]["Proxy"]["Expose"]["Paths"]);
    tasks.chain(ports).chain(paths.map(|path| json!([path["Path"], path["LocalPathPort"]]))).collect()
}

#[test]
fn two_containers_talk_in_dockers_bridge() {
    let image = format!("drover-test-mesh:{}", std::process::id());
    if !can("docker info && test $(id -u) = 0 && test -x /bin/busybox && ! ldd /bin/busybox") {
        return;
    }
    let docker = |script: String| Done(Command::new("sh").args(["-c", &script]).output().unwrap());
    docker(format!("tar -c -h -C /bin busybox | docker import - {image}")).ok();
    let agent = Agent::with_node(&["-dev"], "");
    let upstream = json!([{"DestinationName": "api", "LocalBindPort": 9000}]);
    let serves = "echo hello >/local/index.html; exec /busybox httpd -f -p 127.0.0.1:8080 -h /local";
    let calls =
        "until /busybox wget -Y off -q -O - http://$NOMAD_UPSTREAM_ADDR_api; do /busybox sleep 1; done";
    for (name, upstreams, script) in [("api", json!([]), serves), ("web", upstream, calls)] {
        let config = json!({"image": image, "command": "/busybox", "args": ["sh", "-c", script]});
        let connect = json!({"SidecarService": {"Proxy": {"Upstreams": upstreams}}});
        let group = json!({
            "Name": "g", "Networks": [{"Mode": "bridge"}], "Services": [{"Name": name, "PortLabel": "8080", "Connect": connect}],
            "Tasks": [{"Name": "t", "Driver": "docker", "Config": config, "KillTimeout": 100_000_000}],
        });
        agent.submit(&json!({"Job": {"ID": name, "Type": "batch", "TaskGroups": [group]}}).to_string());
    }
    let has_ended =
        |job: &str| agent.get(&format!("/v1/job/{job}/allocations"))[0]["ClientStatus"] == "complete";
    eventually("the call, and the end of the proxy after it", || has_ended("web"));
    assert_eq!(agent.run(&["alloc", "logs", "-task", "t", "-job", "web"]).ok(), "hello\n");
    agent.run(&["job", "stop", "-detach", "api"]).ok();
    eventually("the stop", || has_ended("api"));
    docker(format!("docker rmi -f {image}"));
}
