//! Runs many allocations that end in different ways, and checks that the host and the agent leak nothing.
//!
//! Set `DROVER_ALLOCS` for a longer run.

use std::sync::Arc;

use model::job::NetworkAsk;
use model::{AllocId, ClientStatus, Job};
use require::require;
use serde_json::{Value, json};

use super::remains::Remains;
use super::{DOCKER, EXEC, RAW_EXEC, TestDriver, image, isolates};
use crate::agent::{AgentProcess, Home, children};
use crate::fake_server::FakeServer;
use crate::jobs::{batch, task};
use crate::{eventually, until_none};

/// Allocations of a driver that starts quickly.
const ALLOCS: usize = 50;
/// Allocations of a driver that starts slowly.
const ALLOCS_SLOW: usize = 4;
/// Allocations at a time.
const WAVE: usize = 25;

/// How an allocation comes to its end.
#[derive(Clone, Copy, PartialEq)]
enum End {
    /// The task exits successfully.
    Done,
    /// It fails, is started again, and fails.
    Failed,
    /// The servers stop it while it runs, with a child that has left its session.
    Stopped,
    /// The servers forget it at whatever step it is.
    Forgotten,
    /// The servers stop it while it runs in a network of its own.
    Networked,
}

const ENDS: [End; 4] = [End::Done, End::Failed, End::Stopped, End::Forgotten];
const STAYS: &str = "trap 'exit 0' INT TERM; setsid sleep 600 & sleep 600 & wait";

impl End {
    fn job(self, kit: TestDriver, number: usize) -> Arc<Job> {
        let script = match self {
            End::Done => "echo done",
            End::Failed => "echo wrong >&2; exit 3",
            End::Stopped | End::Forgotten | End::Networked => STAYS,
        };
        let mut task = kit.task(script);
        task.restart_policy.attempts = i64::from(self == End::Failed);
        task.restart_policy.delay_ns = 1_000_000;
        let mut job = (*batch(&format!("many{number}-{}", kit.driver), vec![task])).clone();
        if self == End::Networked {
            job.task_groups[0].networks = vec![NetworkAsk { mode: "none".into(), ..NetworkAsk::default() }];
        }
        Arc::new(job)
    }

    async fn await_it(self, server: &FakeServer, id: AllocId) {
        match self {
            End::Done => drop(server.until(id, ClientStatus::Complete).await),
            End::Failed => drop(server.until(id, ClientStatus::Failed).await),
            End::Stopped | End::Networked => {
                server.until(id, ClientStatus::Running).await;
                server.stop(id);
                server.until(id, ClientStatus::Complete).await;
            }
            End::Forgotten => server.remove(id),
        }
    }
}

/// How many allocations run in all, and at a time. Docker 20.10 can lock up for good when containers leave a network at
/// the same moment (moby issue 46661), and all later tests with it. So only a longer run has many containers at once.
fn asked(kit: TestDriver) -> (usize, usize) {
    let usual = if kit.driver == DOCKER.driver { (10, 2) } else { (ALLOCS, WAVE) };
    std::env::var("DROVER_ALLOCS").map_or(usual, |text| (text.parse().unwrap(), WAVE))
}

/// Descriptors (counted by target) and children that the agent has in addition to `before`.
fn beyond(agent: &AgentProcess, before: &[String]) -> Vec<String> {
    let open = agent.descriptors();
    let more = if open.len() > before.len() { open } else { Vec::new() };
    more.into_iter().chain(children(agent.pid())).collect()
}

async fn leave_nothing(kit: TestDriver, ends: &[End]) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let (mut before, (count, at_once)) = (None, asked(kit));
    for wave in (0..count).step_by(at_once) {
        let numbers = wave..count.min(wave + at_once);
        let mut begun = Vec::new();
        for number in numbers {
            let end = ends[number % ends.len()];
            begun.push((end, server.place(&end.job(kit, number)).await));
        }
        for (end, id) in &begun {
            end.await_it(&server, *id).await;
        }
        server.change(|inner| inner.allocs.clear());
        let ids: Vec<AllocId> = begun.into_iter().map(|(_, id)| id).collect();
        Remains::of(&home, &ids).until_none().await;
        // The first wave sets the baseline: the store, connections and runtime descriptors stay open.
        before.get_or_insert_with(|| agent.descriptors());
    }
    let before = before.unwrap();
    until_none("in the agent's hands", || beyond(&agent, &before)).await;
    assert_eq!(std::fs::read_dir(home.allocs()).unwrap().count(), 0);
    println!("{count} allocations of {}: {} MB at most", kit.driver, agent.memory_peak_mb());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_raw_exec_tasks_leave_nothing() {
    leave_nothing(RAW_EXEC, &ENDS).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_exec_tasks_leave_nothing() {
    if isolates() {
        leave_nothing(EXEC, &ENDS).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn many_containers_leave_nothing() {
    if image::made() {
        leave_nothing(DOCKER, &[&ENDS[..], &[End::Networked]].concat()).await;
    }
}

/// For slow drivers that cannot run scripts. Half of the tasks are stopped as soon as they run.
async fn few_leave_nothing(driver: &str, config: &Value, settings: &Value) {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process_with(&server, settings);
    let node = server.node_id().await;
    if !require(driver, server.inspect(|inner| inner.nodes[&node].driver_healthy(driver))) {
        return;
    }
    let mut ids = Vec::new();
    for number in 0..ALLOCS_SLOW {
        let mut task = task("t", driver, config.clone());
        task.resources.memory_mb = 256;
        ids.push(server.place(&batch(&format!("few{number}-{driver}"), vec![task])).await);
    }
    for id in &ids {
        eventually("it has started", || server.task(*id, "t").filter(|task| task.started_at_ns > 0)).await;
    }
    ids.iter().step_by(2).for_each(|id| server.stop(*id));
    for id in &ids {
        let ended = || server.status(*id).filter(|status| status.terminal());
        eventually("it has ended", ended).await;
    }
    server.change(|inner| inner.allocs.clear());
    Remains::of(&home, &ids).until_none().await;
    until_none("children of the agent", || children(agent.pid())).await;
}

/// There is no such class, so those that are left alone end by themselves.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn java_tasks_leave_nothing() {
    if isolates() {
        few_leave_nothing("java", &json!({"class": "Absent"}), &json!({"java": true})).await;
    }
}

/// The disk is empty, so a machine that is left alone ends when it has found nothing to boot.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn virtual_machines_leave_nothing() {
    let images = tempfile::tempdir().unwrap();
    let image = images.path().join("empty.img");
    std::fs::write(&image, vec![0; 1 << 20]).unwrap();
    let ends = ["-no-reboot", "-boot", "reboot-timeout=0"];
    let config = json!({"image_path": image, "args": ends});
    few_leave_nothing("qemu", &config, &json!({"images": images.path()})).await;
}
