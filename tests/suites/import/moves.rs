//! `-move` and `-back`. Each task notes in a file when it starts and ends, and on which side.

use std::io::Read;
use std::path::Path;
use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

use super::{Pair, batch, service, with};
use crate::setups::agent::eventually;

const FAILS_IF_NEW: &str = "[ $SIDE = new ] && exit 3;";

#[test]
fn a_job_moves_or_stays_where_it_was() {
    let (pair, dir) = (Pair::start(), tempfile::tempdir().unwrap());
    let dir = dir.path();
    let only_old = json!([{"LTarget": "${meta.side}", "Operand": "=", "RTarget": "old"}]);
    let port = |number: u16| json!([{"ReservedPorts": [{"Label": "a", "Value": number}]}]);
    for body in [
        noting(dir, "web", ""),
        with(noting(dir, "db", ""), "/TaskGroups/0/Networks", port(19001)),
        with(noting(dir, "bound", ""), "/Constraints", only_old),
        noting(dir, "broken", FAILS_IF_NEW),
        with(noting(dir, "broken-db", FAILS_IF_NEW), "/TaskGroups/0/Networks", port(19002)),
        noting(dir, "slow", ""),
        noting(dir, "mixed", ""),
        with(noting(dir, "agent", ""), "/Type", json!("system")),
    ] {
        pair.old.deploy(body);
    }
    let yearly = json!({"Spec": "@yearly", "SpecType": "cron", "Enabled": true, "ProhibitOverlap": true});
    pair.old.put("/v1/jobs", with(batch("nightly", "sleep 600"), "/Periodic", yearly));
    pair.old.put("/v1/jobs", with(batch("report", "true"), "/ParameterizedJob", json!({})));
    pair.old.put("/v1/var/nomad/jobs/report", json!({"Items": {"key": "first"}}));
    pair.import("").ok();
    // The commands share the record, as they do when an operator runs several at once.
    std::thread::scope(|scope| {
        scope.spawn(|| there_and_back(&pair, dir));
        scope.spawn(|| a_static_port_is_never_used_twice(&pair, dir));
        scope.spawn(|| a_failed_move_is_undone(&pair, dir));
        scope.spawn(|| an_interrupted_move_is_undone_or_finished(&pair, dir));
        scope.spawn(|| a_version_that_does_not_serve_is_not_started(&pair, dir));
        scope.spawn(|| nothing_is_lost_in_silence(&pair));
        scope.spawn(|| a_schedule_waits_for_its_child(&pair));
    });
}

fn noting(dir: &Path, id: &str, first: &str) -> Value {
    let file = dir.join(id).display().to_string();
    let script = format!(
        "{first} trap 'sleep 0.2; echo -$SIDE >> {file}; exit' INT TERM; echo +$SIDE >> {file}; sleep 600 & wait"
    );
    with(service(id, &script), "/TaskGroups/0/Tasks/0/Env", json!({"SIDE": "${meta.side}"}))
}

pub(super) fn noted(dir: &Path, id: &str) -> String {
    Vec::from_iter(std::fs::read_to_string(dir.join(id)).unwrap().lines()).join(" ")
}

/// Whether the job is stopped in the old and in the new cluster.
fn stops(Pair { old, new }: &Pair, id: &str) -> [Value; 2] {
    [old, new].map(|side| side.get(&format!("/v1/job/{id}"))["Stop"].clone())
}

fn there_and_back(pair @ Pair { old, new }: &Pair, dir: &Path) {
    assert!(pair.import("-move web wbe").failed(1).contains("Drover has no job \"wbe\""));
    assert_eq!(
        pair.import("-dry-run -move web").ok(),
        "Job \"web\" would start on Drover, and then stop on Nomad\n"
    );
    assert_eq!(
        pair.import("-move web agent").ok(),
        "Job \"web\" runs on Drover\nJob \"agent\" runs on Drover\n"
    );
    assert_eq!([noted(dir, "web"), noted(dir, "agent")], ["+old +new -old"; 2]);
    assert_eq!(stops(pair, "web"), [true, false]);
    let versions = new.get("/v1/job/web/versions");
    assert!(versions["Versions"].as_array().unwrap().iter().all(|version| version["VersionTag"].is_null()));
    assert_eq!(pair.import("-move web").ok(), "Job \"web\" already runs on Drover\n");

    old.delete("/v1/job/web?purge=true");
    new.scale_web("", 2);
    eventually("the second allocation", || noted(dir, "web").ends_with("-old +new"));
    assert_eq!(pair.import("-back web").ok(), "Job \"web\" runs on Nomad\n");
    assert_eq!(noted(dir, "web"), "+old +new -old +new +old +old -new -new");
    assert_eq!(new.get("/v1/job/web")["VersionTag"]["Name"], "imported");

    // A move starts what Nomad runs now, not what the import saw.
    old.scale_web("", 1);
    pair.import("-move web").ok();
    assert_eq!((old.running("web"), new.running("web")), (0, 1));
}

fn a_static_port_is_never_used_twice(pair: &Pair, dir: &Path) {
    pair.import("-move db").ok();
    pair.import("-back db").ok();
    assert_eq!(noted(dir, "db"), "+old -old +new -new +old");
    pair.old.delete("/v1/job/db");
    assert!(
        pair.import("-move db").failed(1).contains("it runs in neither cluster; -force starts it on Drover")
    );
    pair.import("-force -move db").ok();
    assert_eq!(stops(pair, "db"), [true, false]);
}

fn a_failed_move_is_undone(pair: &Pair, dir: &Path) {
    let error = pair.import("-move bound broken").failed(1);
    assert!(error.contains("group \"g\" finds no place (Constraint \"${meta.side} = old\""), "{error}");
    assert!(error.contains("Nothing has changed. Not tried: \"broken\""), "{error}");
    for (id, starts) in [("broken", "+old"), ("broken-db", "+old -old +old")] {
        let error = pair.import(&format!("-move {id}")).failed(1);
        assert!(error.contains("Exit Code: 3") && error.contains("It runs on Nomad as before."), "{error}");
        assert_eq!((noted(dir, id).as_str(), stops(pair, id)), (starts, [json!(false), json!(true)]));
        assert_eq!(pair.new.get(&format!("/v1/job/{id}"))["VersionTag"]["Name"], "imported");
    }
    assert_eq!(noted(dir, "bound"), "+old");
    pair.old.deploy(noting(dir, "broken", ""));
    pair.import("-move broken").ok();
}

fn an_interrupted_move_is_undone_or_finished(pair: &Pair, dir: &Path) {
    let slow = |ns: u64| with(noting(dir, "slow", ""), "/TaskGroups/0/Update/MinHealthyTime", json!(ns));
    pair.old.deploy(slow(120_000_000_000));
    let interrupted = |signal| {
        let mut child =
            pair.command("-move slow").stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
        eventually("the start on Drover", || pair.new.running("slow") == 1);
        kill(Pid::from_raw(child.id().try_into().unwrap()), signal).unwrap();
        let mut errors = String::new();
        child.stderr.take().unwrap().read_to_string(&mut errors).unwrap();
        assert!(!child.wait().unwrap().success());
        errors.trim_end().to_owned()
    };
    assert!(interrupted(Signal::SIGINT).ends_with("interrupted. It runs on Nomad as before."));
    assert_eq!(stops(pair, "slow"), [false, true]);

    interrupted(Signal::SIGKILL);
    assert_eq!(stops(pair, "slow"), [false, false]);
    assert!(
        pair.import("-timeout=100ms -move slow")
            .failed(1)
            .contains("after 0.1 s, its deployment is not done")
    );
    pair.new.deploy(with(slow(1), "/Meta", json!({"mended": "yes"})));
    pair.import("-move slow").ok();
    assert_eq!(stops(pair, "slow"), [true, false]);
}

fn a_version_that_does_not_serve_is_not_started(pair: &Pair, dir: &Path) {
    pair.old.put("/v1/jobs", with(noting(dir, "mixed", "true;"), "/TaskGroups/0/Update/Canary", json!(1)));
    eventually("the canary", || pair.old.running("mixed") == 2);
    let error = pair.import("-timeout=100ms -move mixed").failed(1);
    assert!(
        error.contains("is 1, but version 0 still runs") && error.contains("Nothing has changed"),
        "{error}"
    );
    pair.import("-force -move mixed").ok();
}

fn a_schedule_waits_for_its_child(pair: &Pair) {
    pair.old.put("/v1/job/nightly/periodic/force", Value::Null);
    let error = pair.import("-timeout=100ms -move nightly").failed(1);
    assert!(
        error.contains("1 of its children have not ended on Nomad. It runs on Nomad as before."),
        "{error}"
    );
    assert_eq!(stops(pair, "nightly"), [false, true]);
    let child = pair.old.get("/v1/jobs?prefix=nightly/")[0]["ID"].clone();
    pair.old.delete(&format!("/v1/job/{}", child.as_str().unwrap()));
    pair.import("-move nightly").ok();
    assert_eq!(stops(pair, "nightly"), [true, false]);
}

fn nothing_is_lost_in_silence(pair @ Pair { old, new }: &Pair) {
    let refused = |words: &str, why: &str| {
        let error = pair.import(words).failed(1);
        assert!(error.contains(why) && !error.contains("second"), "{error}");
    };
    refused("-namespace=other -move report", "it has one with -namespace=default");
    let (path, second) = ("/v1/var/nomad/jobs/report", json!({"Items": {"key": "second"}}));
    old.put(path, second.clone());
    refused("-move report", "have changed on Nomad since the import: \"nomad/jobs/report\"");
    new.put(path, second);
    pair.import("-move report").ok();
    new.delete(path);
    refused("-back report", "have changed on Drover");
    new.put("/v1/jobs", with(batch("report", "true"), "/ParameterizedJob", json!({"MaxRunning": 2})));
    refused("-back report", "Nomad does not have parameterized.max_running");
    assert_eq!(stops(pair, "report"), [true, false]);
    pair.import("-force -back report").ok();
    assert_eq!(old.get("/v1/job/report")["ParameterizedJob"]["MaxRunning"], Value::Null);
}
