//! The machine's shutdown. A stand-in for `systemctl` announces it; `tests/machine/systemd` has a real systemd.

use std::fs;

use serde_json::{Value, json};
use tests::eventually::eventually;
use tests::fault::process::{Signal, send};

use super::node_bad_days::await_lines;
use crate::setups::job_file::{NEVER, NO_RESTART, block, of_type, service};
use crate::setups::site::Site;
use crate::tasks::node_tasks::{executable, is_root};

const START: [&str; 2] = ["prepare", "start"];
/// The sidecar ignores its signal, so only its `kill_timeout` ends it.
const STOP: [&str; 3] = ["pre_stop", "signal", "sidecar"];

/// Starts the agent again as systemd would, and has `systemctl` report this state of the machine from then on.
async fn restart_under_systemd(site: &mut Site, agent: usize, state: &str) {
    site.cluster.stop(agent).await.unwrap();
    let script = format!("#!/bin/sh\n[ \"$*\" = is-system-running ] && echo {state}\nexit 1\n");
    executable(site, "systemctl", &script);
    let path = format!("{}:{}", site.file(""), std::env::var("PATH").unwrap());
    site.cluster.spawn_with(agent, &[("PATH", &path), ("NOTIFY_SOCKET", &site.file("notify"))]).unwrap();
    eventually("the agent", async || site.cluster.get(agent, "/v1/agent/self").await).await;
}

/// A batch job without a second attempt, whose main task exits with 0 on its signal.
fn job(driver: &str) -> Value {
    let shell = |script: &str| json!(["-c", format!("exec >>$NOMAD_ALLOC_DIR/data/steps; {script}")]);
    let task = |name: &str, lifecycle: Value, script: &str| {
        let mut config = json!({ "command": "/bin/sh", "args": shell(script) });
        if driver == "docker" {
            config["image"] = json!(tests::image::NAME);
        }
        json!({ "Name": name, "Driver": driver, "Config": config, "Lifecycle": lifecycle, "KillSignal": "SIGUSR1",
                "Resources": { "CPU": 20, "MemoryMB": 32 } })
    };
    let (ready, waits) =
        ("$NOMAD_ALLOC_DIR/data/ready", "while [ -d $NOMAD_ALLOC_DIR/data ]; do sleep 1 & wait; done");
    let script =
        format!("trap 'echo signal; exit 0' USR1; until rm {ready}; do sleep 0.1; done; echo start; {waits}");
    let mut main = task("main", Value::Null, &script);
    main["PreStop"] = json!({ "Command": "/bin/sh", "Args": shell("sleep 0.5; echo pre_stop") });
    let script = format!("trap 'echo sidecar' USR1; touch {ready}; {waits}");
    let tasks = [
        main,
        task("sidecar", json!({ "Hook": "prestart", "Sidecar": true }), &script),
        task("prepare", json!({ "Hook": "prestart" }), "echo prepare"),
        task("clean", json!({ "Hook": "poststop" }), "echo poststop"),
    ];
    let group = json!({ "Name": "g", "Tasks": tasks, "RestartPolicy": { "Attempts": 0, "Mode": "fail" } });
    json!({ "Job": { "ID": "work", "Type": "batch", "TaskGroups": [group] } })
}

/// Takes the job through a restart of the agent, a shutdown and a boot. A server of its own is down at the shutdown.
async fn reboot(mut site: Site, agent: usize, driver: &str) {
    restart_under_systemd(&mut site, agent, "degraded").await;
    site.put("/v1/jobs", job(driver)).await;
    let allocs = "/v1/job/work/allocations";
    let runs = |allocs: &Value| allocs[0]["TaskStates"]["main"]["State"] == "running";
    let before = site.cluster.until(0, allocs, runs).await[0].clone();
    let id = before["ID"].as_str().unwrap();
    let steps = site.cluster.data_dir(agent).join(format!("alloc/{id}/alloc/data/steps"));
    std::os::unix::fs::symlink(steps, site.file("steps")).unwrap();
    await_lines(&site, "steps", &START).await;
    restart_under_systemd(&mut site, agent, "stopping").await;
    assert_eq!(site.words("steps"), START);

    site.cluster.stop(0).await.unwrap();
    site.cluster.stop(agent).await.unwrap();
    assert_eq!(site.words("steps"), [&START[..], &STOP].concat());
    assert!(!site.cluster.log(agent).contains("timed out waiting"));

    fs::write(site.file("steps"), "").unwrap();
    (0..=agent).for_each(|number| site.cluster.spawn(number).unwrap());
    await_lines(&site, "steps", &["start"]).await;
    let started = |alloc: &Value| alloc["TaskStates"]["main"]["StartedAt"].clone();
    let after = site.cluster.until(0, allocs, |now| runs(now) && started(&now[0]) != started(&before)).await;
    assert_eq!((&after[0]["ID"], &after[1]), (&before["ID"], &Value::Null));
    assert!(
        after[0]["TaskStates"].as_object().unwrap().values().all(|task| task["Restarts"] == 0),
        "{after}"
    );
    site.stop("work").await;
    site.cluster.until(0, allocs, |now| now[0]["ClientStatus"] == "complete").await;
    assert_eq!(site.words("steps"), [&["start"][..], &STOP, &["poststop"]].concat());
}

#[tokio::test]
async fn the_only_server_stops_its_tasks_in_order_and_starts_them_after_the_boot() {
    let mut site = Site::start(0).await;
    let node = "client { enabled = true }\nplugin \"raw_exec\" {\nconfig { enabled = true }\n}";
    site.cluster.restart_with(0, node).await.unwrap();
    reboot(site, 0, "raw_exec").await;
}

#[tokio::test]
async fn isolated_tasks_stop_in_order_without_a_server() {
    if is_root() {
        reboot(Site::start(1).await, 1, "exec").await;
    }
}

#[tokio::test]
async fn containers_stop_in_order_without_a_server() {
    if tests::image::made() {
        reboot(Site::start(1).await, 1, "docker").await;
    }
}

#[tokio::test]
async fn a_long_shutdown_withdraws_services_and_only_what_is_still_wanted_returns() {
    let mut site = Site::watchful(1).await;
    restart_under_systemd(&mut site, 1, "stopping").await;
    let offered = block("service", r#"name = "db", provider = "nomad""#);
    for job in [service("kept").with(offered), of_type("batch", "stale")] {
        let (go, starts) = (site.file("go"), site.file(job.id));
        let script = format!(
            "trap 'until [ -e {go} ]; do sleep 0.1; done; exit 1' INT; echo start >>{starts}; sleep 3600 & wait"
        );
        let job = job.with_on_task(r#"kill_timeout = "30s""#);
        let waits = block("disconnect", r#"lost_after = "1h""#);
        site.run(&job.with(NO_RESTART).with(NEVER).with(waits).runs(script)).await;
        site.until(job.id, "its start", |seen| seen.count("running") == 1).await;
        await_lines(&site, job.id, &["start"]).await;
    }
    send(site.cluster.pid(1).unwrap(), Signal::Terminate).unwrap();
    site.cluster.until(0, "/v1/service/db", |found| found[0].is_null()).await;
    assert!(site.cluster.ended(1).is_none(), "the agent has not waited for its tasks");
    site.write("go", "");
    eventually("the agent's end", || std::future::ready(site.cluster.ended(1))).await;
    site.until("kept", "the wait for its node", |seen| seen.count("unknown") == 1).await;
    site.stop("stale").await;
    site.until("stale", "the servers' decision", |seen| seen.allocs[0].desired == "stop").await;

    site.cluster.spawn(1).unwrap();
    await_lines(&site, "kept", &["start", "start"]).await;
    assert_eq!(site.until("kept", "its return", |seen| seen.count("running") == 1).await.allocs.len(), 1);
    site.cluster.until(0, "/v1/service/db", |found| found[0].is_object()).await;
    site.cluster
        .until(0, "/v1/job/stale/allocations", |allocs| allocs[0]["TaskStates"]["t"]["State"] == "dead")
        .await;
    assert_eq!(site.words("stale"), ["start"]);
}

#[tokio::test]
async fn the_next_agent_says_that_an_ended_allocation_cannot_restart() {
    let mut site = Site::start(1).await;
    site.run(&of_type("batch", "work").runs("true")).await;
    let path = "/v1/job/work/allocations";
    let allocs = site.cluster.until(0, path, |allocs| allocs[0]["ClientStatus"] == "complete").await;
    site.cluster.restart_with(1, "").await.unwrap();
    let restart = format!("alloc restart {}", allocs[0]["ID"].as_str().unwrap());
    eventually("the refusal", async || match site.command(&restart).await {
        (1, text) if text.contains("not running") => Ok(()),
        other => Err(other),
    })
    .await;
}
