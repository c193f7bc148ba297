//! A task that prints as fast as it can: its log files keep their limits, agent and supervisor stay small, and what a
//! neighbour prints meanwhile arrives.

use model::ClientStatus;

use super::remains::Remains;
use super::{DOCKER, EXEC, RAW_EXEC, TestDriver, image, isolates, output};
use crate::agent::{Home, memory_peak_mb, processes};
use crate::fake_server::FakeServer;

/// Prints for two seconds. The first bytes are counted, so that a busy machine cannot make the flood too small.
/// The lines are long, because a debug build on a busy machine needs a minute for the short lines that an engine keeps.
const FLOOD: &str = "yes $(seq -s, 900) | head -c 200000; yes $(seq -s, 900) & sleep 2; kill $!";
/// Prints a line now and then for as long.
const NEIGHBOUR: &str = "for number in $(seq 30); do echo line $number; sleep 0.05; done";
/// Log files of a task, each of them 1 MiB at most; see `jobs::task`.
const FILES: usize = 3;
/// Memory ceilings for debug builds of agent and supervisor.
const AGENT_MAX_MB: u64 = 150;
const SUPERVISOR_MAX_MB: u64 = 40;

pub(super) async fn keep_limits(kit: TestDriver) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let neighbour = kit.place(&server, "neighbour", kit.task(NEIGHBOUR)).await;
    let mut task = kit.task(FLOOD);
    if kit.driver == DOCKER.driver {
        // The task ends only when the agent has read all that the engine keeps.
        task.config.insert("logging".into(), serde_json::json!({"config": {"max-size": "2m"}}));
    }
    if kit.driver == "podman" {
        task.config.insert("logging".into(), serde_json::json!({"options": {"max-size": "2m"}}));
    }
    let flood = kit.place(&server, "flood", task).await;
    server.until(neighbour, ClientStatus::Complete).await;
    let lines: Vec<String> = (1..=30).map(|number| format!("line {number}")).collect();
    assert_eq!(output(&home, neighbour, "stdout").lines().collect::<Vec<_>>(), lines, "{}", kit.driver);
    let supervisors = processes(&format!("{flood}/.drover"));
    let supervisors: Vec<u64> = supervisors.into_iter().filter_map(memory_peak_mb).collect();
    server.until(flood, ClientStatus::Complete).await;

    let logs = home.allocs().join(format!("{flood}/alloc/logs"));
    let files = std::fs::read_dir(logs).unwrap().flatten();
    let files = files.filter(|file| file.file_name().to_str().unwrap().starts_with("t.stdout."));
    let sizes: Vec<u64> = files.map(|file| file.metadata().unwrap().len()).collect();
    assert!(sizes.len() <= FILES && sizes.iter().all(|size| *size <= 1 << 20), "{sizes:?}");
    // Podman empties its only file at the limit, so an agent that lags behind may find just the last lines.
    let least = if kit.driver == "podman" { 0 } else { 1 << 17 };
    assert!(sizes.iter().sum::<u64>() > least, "it has printed little: {sizes:?}");
    let peak = agent.memory_peak_mb();
    println!("{}: agent {peak} MB at most, supervisors {supervisors:?} MB", kit.driver);
    assert!(peak <= AGENT_MAX_MB && supervisors.iter().all(|peak| *peak <= SUPERVISOR_MAX_MB));
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &[neighbour, flood]).until_none().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn floods_of_output_keep_their_limits() {
    keep_limits(RAW_EXEC).await;
    if isolates() {
        keep_limits(EXEC).await;
    }
    if image::made() {
        keep_limits(DOCKER).await;
    }
}

/// Podman's log file of 100 kB is full every second, and the agent reads it later than that.
pub(super) async fn no_line_is_lost_when_podman_replaces_its_file(kit: TestDriver) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let _agent = home.process(&server);
    let mut task =
        kit.task("sleep 2; for tens in $(seq 100 159); do seq ${tens}000 ${tens}199; sleep 0.1; done");
    task.config.insert("logging".into(), serde_json::json!({"options": {"max-size": "100k"}}));
    let alloc = kit.place(&server, "counter", task).await;
    server.until(alloc, ClientStatus::Complete).await;
    let printed = (100..160).flat_map(|tens| (0..200).map(move |number| (tens * 1000 + number).to_string()));
    let (printed, logged) = (Vec::from_iter(printed), output(&home, alloc, "stdout"));
    let first_wrong = logged.lines().zip(&printed).find(|(logged, printed)| logged != printed);
    assert_eq!((first_wrong, logged.lines().count()), (None, printed.len()));
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &[alloc]).until_none().await;
}
