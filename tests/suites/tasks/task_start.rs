//! What the program of a `raw_exec` task finds when it starts, with and without the launcher.

use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, eventually, job};

/// Prints the same for every task that is started in the same state.
const STATE: &str = "echo $(grep -E 'Sig(Blk|Ign)' /proc/self/status) $(ls /proc/self/fd) $(readlink /proc/$$/fd/0) \
                     leads=$(($(cut -d' ' -f5 /proc/$$/stat) == $$)) ${PWD##*/}";

fn with(id: &str, script: &str, key: &str, value: Value) -> String {
    let mut job: Value = serde_json::from_str(&job(id, "batch", script, "")).unwrap();
    job["Job"]["TaskGroups"][0]["Tasks"][0][key] = value;
    job.to_string()
}

#[test]
fn a_task_starts_in_the_same_state_with_and_without_the_launcher() {
    if !can("[ $(id -u) = 0 ]") {
        return;
    }
    let agent = Agent::with_node(&["-dev"], "");
    let script = format!("{STATE} cgroups=$(grep -c $NOMAD_ALLOC_ID /proc/self/cgroup)");
    // A task with a user needs the launcher.
    for (id, user) in [("direct", ""), ("launched", "root")] {
        agent.submit(&with(id, &script, "User", json!(user)));
    }
    let direct = agent.output("direct", 1);
    assert_eq!(direct, agent.output("launched", 1));
    assert!(direct.contains(" 0 1 2 3 /dev/null leads=1 t "), "{direct}");
}

#[test]
fn a_script_without_an_interpreter_line_runs_once_in_a_shell() {
    let agent = Agent::with_node(&["-dev"], "");
    let script = agent.file("script", "echo ran\n");
    std::fs::set_permissions(&script, std::fs::Permissions::from_mode(0o755)).unwrap();
    agent.submit(&with("plain", "", "Config", json!({ "command": script })));
    eventually("the end of the task", || {
        (agent.get("/v1/job/plain/allocations")[0]["ClientStatus"] == "complete").then_some(())
    });
    assert_eq!(agent.output("plain", 1), "ran\n");
}

#[test]
fn a_program_for_another_processor_is_named_as_such() {
    let agent = Agent::with_node(&["-dev"], "");
    let program = agent.file("program", "");
    let mut bytes = std::fs::read("/bin/true").unwrap();
    // The number of a processor for which no kernel has an emulator.
    bytes[18..20].copy_from_slice(&[0xfe, 0xfe]);
    std::fs::write(&program, bytes).unwrap();
    std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();
    agent.submit(&with("foreign", "", "Config", json!({ "command": program })));
    eventually("the cause", || {
        let explained = agent.run(&["job", "explain", "foreign"]).text();
        explained.contains("it is for another CPU architecture, and this node has").then_some(())
    });
}

#[test]
fn a_template_behind_an_absolute_link_fails_and_names_the_link() {
    let agent = Agent::with_node(&["-dev"], "");
    let destination = json!({ "EmbeddedTmpl": "a", "DestPath": "../alloc/link/a" });
    let source = json!({ "SourcePath": "../alloc/link/a", "DestPath": "local/a" });
    for (id, template) in [("destination", destination), ("source", source)] {
        let linking = with(id, "ln -s $NOMAD_ALLOC_DIR/data $NOMAD_ALLOC_DIR/link", "Name", json!("first"));
        let mut job: Value = serde_json::from_str(&linking).unwrap();
        let tasks = job["Job"]["TaskGroups"][0]["Tasks"].as_array_mut().unwrap();
        tasks.push(tasks[0].clone());
        tasks[0]["Lifecycle"] = json!({ "Hook": "prestart" });
        (tasks[1]["Name"], tasks[1]["Templates"]) = (json!("second"), json!([template]));
        agent.submit(&job.to_string());
        eventually("an event that names the link", || {
            let allocs = agent.get(&format!("/v1/job/{id}/allocations")).to_string();
            allocs.contains("a symbolic link on the path is absolute").then_some(())
        });
    }
}
