//! A job with a static port on two machines. Each task notes in a file when it starts and ends, and where.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Stdio;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::{Value, json};

use super::moves::noted;
use super::{Pair, Side, service, with};
use crate::setups::agent::{Agent, eventually};

#[test]
fn a_static_port_moves_one_machine_at_a_time() {
    let (pair, dir) = (Pair::start(), tempfile::tempdir().unwrap());
    let (pair, dir) = (&pair, dir.path());
    let _nodes = [second_node(&pair.old, "old", dir), second_node(&pair.new, "new", dir)];
    let stories: [fn(&Pair, &Path, &str); 3] =
        [there_and_back, the_last_machine_fails, interrupted_and_killed];
    let kinds = stories.into_iter().flat_map(|story| [("service", story), ("system", story)]);
    let jobs = Vec::from_iter((19011..).zip(kinds).map(|(port, (kind, story))| {
        let id = format!("{kind}-{port}");
        pair.old.put("/v1/jobs", proxy(dir, &id, kind, port));
        (id, story)
    }));
    for (id, _) in &jobs {
        eventually(id, || pair.old.get(&format!("/v1/job/{id}/deployment"))["Status"] == "successful");
    }
    pair.import("").ok();

    for (side, words) in [(&pair.old, "-move"), (&pair.new, "-force -dry-run -move")] {
        let node = format!("/v1/node/{}/eligibility", side.get("/v1/nodes")[0]["ID"].as_str().unwrap());
        side.put(&node, json!({"Eligibility": "ineligible"}));
        let told = pair.import(&format!("{words} system-19012")).errors();
        assert!(told.contains("cannot move one machine at a time"), "{told}");
        side.put(&node, json!({"Eligibility": "eligible"}));
    }
    std::thread::scope(|scope| {
        for (id, story) in &jobs {
            scope.spawn(move || story(pair, dir, id));
        }
    });
}

fn second_node(side: &Side, name: &str, dir: &Path) -> Agent {
    let config = format!(
        "name = \"two\"\ndata_dir = {:?}\nbind_addr = \"127.0.0.1\"\nacl {{ enabled = true }}\n\
         client {{\nenabled = true\nservers = [{}]\nmeta {{ side = \"{name}\" }}\n\
         options {{ \"drover.end_tasks_with_agent\" = \"true\" }}\n}}\n\
         plugin \"raw_exec\" {{ config {{ enabled = true }} }}\n",
        dir.join(name),
        side.get("/v1/status/leader")
    );
    let agent = Agent::start(&[], &config);
    eventually("two nodes", || (0..2).all(|at| side.get("/v1/nodes")[at]["Status"] == "ready"));
    agent
}

/// The file `ID.fail` lets only one task start in the new cluster, and `ID.hold` keeps the tasks from ending.
/// A task ends by itself when the test has removed its directory.
fn proxy(dir: &Path, id: &str, kind: &str, port: u16) -> Value {
    let file = dir.join(id).display().to_string();
    let script = format!(
        "[ $SIDE = new ] && [ -e {file}.fail ] && ! mkdir {file}.first && exit 3; \
         trap 'while [ -e {file}.hold ]; do touch {file}.held; sleep 0.1; done; echo -$NODE >> {file}; exit' INT TERM; \
         echo +$NODE >> {file}; while [ -e {file} ]; do sleep 1 & wait; done"
    );
    let fields = [
        ("/Type", json!(kind)),
        ("/TaskGroups/0/Count", json!(if kind == "system" { 1 } else { 2 })),
        ("/TaskGroups/0/Networks", json!([{"ReservedPorts": [{"Label": "a", "Value": port}]}])),
        ("/TaskGroups/0/Update/AutoRevert", json!(true)),
        ("/TaskGroups/0/Tasks/0/KillTimeout", json!(30_000_000_000_u64)),
        ("/TaskGroups/0/Tasks/0/Env", json!({"SIDE": "${meta.side}", "NODE": "${node.unique.name}"})),
    ];
    fields.into_iter().fold(service(id, &script), |body, (place, value)| with(body, place, value))
}

/// The whole job runs on `side` alone. It has always run somewhere, and never twice on a machine.
#[track_caller]
fn assert_on(side: &Side, other: &Side, dir: &Path, id: &str) {
    assert_eq!((side.running(id), other.running(id)), (2, 0), "{id}");
    for (side, is_stopped) in [(side, false), (other, true)] {
        let job = side.get(&format!("/v1/job/{id}"));
        assert!(job["Stop"] == is_stopped && !job.to_string().contains("drover-import,"), "{job}");
        assert_eq!(job["TaskGroups"][0]["Update"]["AutoRevert"], true);
    }
    let (notes, mut serving) = (noted(dir, id), BTreeSet::new());
    for (sign, node) in notes.split(' ').map(|note| note.split_at(1)) {
        let is_right = if sign == "+" { serving.insert(node) } else { serving.remove(node) };
        assert!(is_right && !serving.is_empty(), "{id}: {notes}");
    }
}

fn there_and_back(pair: &Pair, dir: &Path, id: &str) {
    assert!(pair.import(&format!("-dry-run -move {id}")).ok().contains("one machine at a time"));
    assert!(
        pair.import(&format!("-dry-run -stop-first -move {id}")).ok().contains("would stop on Nomad first")
    );
    pair.import(&format!("-move {id}")).ok();
    assert_on(&pair.new, &pair.old, dir, id);
    pair.import(&format!("-back {id}")).ok();
    assert_on(&pair.old, &pair.new, dir, id);
    assert_eq!(noted(dir, id).matches('+').count(), 6, "a task was restarted");
}

fn the_last_machine_fails(pair: &Pair, dir: &Path, id: &str) {
    let fail = dir.join(format!("{id}.fail"));
    std::fs::write(&fail, "").unwrap();
    let error = pair.import(&format!("-move {id}")).failed(1);
    assert!(error.contains("Exit Code: 3") && error.contains("It runs on Nomad as before."), "{error}");
    assert_on(&pair.old, &pair.new, dir, id);
    std::fs::remove_file(fail).unwrap();
    pair.import(&format!("-move {id}")).ok();
    assert_on(&pair.new, &pair.old, dir, id);
}

fn interrupted_and_killed(pair: &Pair, dir: &Path, id: &str) {
    let [hold, held] = ["hold", "held"].map(|end| dir.join(format!("{id}.{end}")));
    let end_with = |signal| {
        std::fs::write(&hold, "").unwrap();
        let mut child = pair.command(&format!("-move {id}")).stdout(Stdio::null()).spawn().unwrap();
        eventually("the first stop", || held.exists());
        kill(Pid::from_raw(child.id().try_into().unwrap()), signal).unwrap();
        std::fs::remove_file(&hold).unwrap();
        assert!(!child.wait().unwrap().success());
    };
    end_with(Signal::SIGINT);
    assert_on(&pair.old, &pair.new, dir, id);
    for (direction, side, other) in [("-back", &pair.old, &pair.new), ("-move", &pair.new, &pair.old)] {
        std::fs::remove_file(&held).unwrap();
        end_with(Signal::SIGKILL);
        pair.import(&format!("{direction} {id}")).ok();
        assert_on(side, other, dir, id);
    }
}
