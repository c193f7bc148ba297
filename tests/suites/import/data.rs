//! A container on a bind mount has one writer at a time, however its move goes. It notes its starts and ends there.

use std::path::Path;

use serde_json::{Value, json};

use super::moves::noted;
use super::{Pair, service, with};
use crate::setups::agent::eventually;

#[test]
fn a_bind_mount_never_gets_a_second_writer() {
    if !tests::image::made() {
        return;
    }
    let pair = Pair::start();
    let dir = tempfile::tempdir().unwrap();
    let dir = dir.path();
    for id in ["moved", "undone", "stopped"] {
        pair.old.deploy(writer(dir, id));
        eventually("the first note", || dir.join(id).exists());
    }
    eventually("Docker", || pair.new.get("/v1/nodes")[0]["Drivers"]["docker"]["Healthy"] == true);
    pair.import("").ok();
    std::thread::scope(|scope| {
        scope.spawn(|| there_and_back(&pair, dir));
        scope.spawn(|| a_stop_that_is_undone_ends_first(&pair, dir));
        scope.spawn(|| a_job_that_the_user_has_stopped_ends_first(&pair, dir));
    });
}

/// After its signal, it goes on for as long as the file `ID.busy` exists.
fn writer(dir: &Path, id: &str) -> Value {
    let script = format!(
        "trap 'while [ -e /data/{id}.busy ]; do sleep 0.1; done; echo -$SIDE >>/data/{id}; exit' INT TERM; \
         echo +$SIDE >>/data/{id}; sleep 600 & wait"
    );
    let mut body = with(service(id, ""), "/TaskGroups/0/Tasks/0/Env", json!({"SIDE": "${meta.side}"}));
    let task = &mut body["Job"]["TaskGroups"][0]["Tasks"][0];
    let volumes = [format!("{}:/data", dir.display())];
    task["Driver"] = json!("docker");
    task["Config"] =
        json!({"image": tests::image::NAME, "command": "sh", "args": ["-c", script], "volumes": volumes});
    task["KillTimeout"] = json!(30_000_000_000_u64);
    body
}

fn notes(dir: &Path, id: &str, count: usize) -> String {
    eventually("the notes", || Some(noted(dir, id)).filter(|notes| notes.split(' ').count() >= count))
}

fn there_and_back(pair: &Pair, dir: &Path) {
    pair.import("-move moved").ok();
    assert_eq!(notes(dir, "moved", 3), "+old -old +new");
    pair.import("-back moved").ok();
    assert_eq!(notes(dir, "moved", 5), "+old -old +new -new +old");

    pair.new.deploy(writer(dir, "moved"));
    notes(dir, "moved", 6);
    let error = pair.import("-move moved").failed(1);
    assert!(error.contains("both write its host path"), "{error}");
}

fn a_stop_that_is_undone_ends_first(pair: &Pair, dir: &Path) {
    let [busy, log] = ["undone.busy", "undone.log"].map(|name| dir.join(name));
    std::fs::write(&busy, "").unwrap();
    let mut command = pair.command("-timeout=100ms -move undone");
    let mut child = command.stderr(std::fs::File::create(&log).unwrap()).spawn().unwrap();
    eventually("the wait", || {
        assert_eq!(noted(dir, "undone"), "+old");
        std::fs::read_to_string(&log).unwrap().contains("waiting for its tasks on Nomad to end")
    });
    assert_eq!(pair.old.get("/v1/job/undone")["Stop"], true);
    std::fs::remove_file(busy).unwrap();
    assert!(!child.wait().unwrap().success());
    assert_eq!(notes(dir, "undone", 3), "+old -old +old");
}

fn a_job_that_the_user_has_stopped_ends_first(pair: &Pair, dir: &Path) {
    let busy = dir.join("stopped.busy");
    std::fs::write(&busy, "").unwrap();
    pair.old.delete("/v1/job/stopped?purge=true");
    let error = pair.import("-force -timeout=100ms -move stopped").failed(1);
    std::fs::remove_file(busy).unwrap();
    assert!(error.contains("1 of its allocations have not ended on Nomad. Nothing has changed"), "{error}");
    pair.import("-force -move stopped").ok();
    assert_eq!(notes(dir, "stopped", 3), "+old -old +new");
}
