//! A command whose node's agent dies does not take half of its input for all of it.

use std::io::Write;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use super::hosts::can;
use crate::setups::agent::{Agent, Done, drover, eventually};

/// `config` is that of a task that sleeps, and `shell` runs a script in it.
fn kill_the_agent_during_an_import(driver: &str, config: &Value, shell: &[&str]) {
    let files = tempfile::tempdir().unwrap();
    let allocs = files.path().join("alloc");
    let mut agent = Agent::with_node(&["-dev", &format!("-alloc-dir={}", allocs.display())], "");
    let task = json!({"Name": "t", "Driver": driver, "Config": config});
    agent.submit(&json!({"Job": {"ID": "db", "TaskGroups": [{"Name": "g", "Tasks": [task]}]}}).to_string());
    let alloc = || agent.get("/v1/job/db/allocations")[0].clone();
    eventually("the task", || alloc()["ClientStatus"] == "running");
    let id = alloc()["ID"].as_str().unwrap().to_owned();
    let data = allocs.join(&id).join("alloc/data");
    let script = format!(
        "cd $NOMAD_ALLOC_DIR/data; (while read line; do echo $line; done) >rows; echo >committed # {id}"
    );
    let mut import = drover(files.path())
        .args(["alloc", "exec", "-address", &agent.address, "-task", "t", &id])
        .args(shell.iter().chain([&"-c", &script.as_str()]))
        .stdin(Stdio::piped())
        .spawn()
        .unwrap();
    let mut rows = import.stdin.take().unwrap();
    rows.write_all(b"half\n").unwrap();
    eventually("the first row", || std::fs::read(data.join("rows")).is_ok_and(|read| read == b"half\n"));
    agent.kill();
    assert!(!import.wait().unwrap().success());
    let runs = || Command::new("pgrep").args(["-f", &format!("# {id}")]).output().unwrap().status.success();
    eventually("the end of the command", || !runs());
    let has_committed = data.join("committed").exists();
    let clean_up = format!(
        "docker rm -f t-{id}; pkill -KILL -P $(pgrep -f '[/]{id}/.drover'); umount {}/*/t/*",
        allocs.display()
    );
    Command::new("sh").args(["-c", &clean_up]).output().unwrap();
    assert!(!has_committed, "{driver}");
}

#[test]
fn a_process_is_killed_before_its_input_ends() {
    if can("which pgrep") {
        kill_the_agent_during_an_import(
            "raw_exec",
            &json!({"command": "/bin/sleep", "args": ["300"]}),
            &["/bin/sh"],
        );
    }
}

#[test]
fn a_command_in_a_container_is_killed_before_its_input_ends() {
    if !can("docker info && test $(id -u) = 0 && test -x /bin/busybox && ! ldd /bin/busybox && which pgrep") {
        return;
    }
    let image = format!("drover-test-sessions:{}", std::process::id());
    let docker = |script: String| Done(Command::new("sh").args(["-c", &script]).output().unwrap());
    docker(format!("tar -c -h -C /bin busybox | docker import - {image}")).ok();
    let config = json!({"image": image, "command": "/busybox", "args": ["sleep", "300"]});
    kill_the_agent_during_an_import("docker", &config, &["/busybox", "sh"]);
    docker(format!("docker rmi -f {image}"));
}
