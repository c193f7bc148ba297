//! The last phase: heals all faults, waits for the cluster to settle and checks the promises.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use model::{EvalStatus, Evaluation, NodeStatus, Trigger};
use state::State;

use crate::client::{JOBS, job_key, register_value};
use crate::history::{Operation, OperationKind};
use crate::network::Link;
use crate::promise::Promise;
use crate::story::Story;
use crate::world::{CLIENTS, World};

/// Time to settle, counted from when the last delayed work is due.
const SETTLE: Duration = Duration::from_secs(120);
/// Overall limit. A leader whose clock was an hour ahead can delay an evaluation by that long.
const SETTLE_MAX: Duration = Duration::from_secs(2 * 3_600);
/// A connection that has died in silence is not healed, and a server may take this long to replace it.
const SILENCE_MAX: Duration = Duration::from_secs(16);
const POLL_INTERVAL: Duration = Duration::from_millis(400);

/// Heals, waits, checks.
pub(crate) async fn run(world: &Arc<World>) {
    heal(world);
    let (healed, healed_ns) = (tokio::time::Instant::now(), world.wall_ns(0));
    loop {
        // Delayed work is not late before it is due.
        let deadline = healed + (delayed(world, healed_ns) + SETTLE).min(SETTLE_MAX);
        tokio::time::sleep(POLL_INTERVAL).await;
        world.turn(CLIENTS).await;
        if world.is_broken() {
            return;
        }
        match unsettled(world) {
            None => break,
            Some(why) if deadline.elapsed() > Duration::ZERO => {
                return world.break_promise(Promise::Convergence, format!("not settled: {why}"));
            }
            Some(_) => {}
        }
    }
    world.note(|| "settled".into());
    world.checked(Promise::Convergence, JOBS);
    for server in 0..world.servers() {
        if let Some(up) = world.up(server) {
            world.compare(server, &up.raft.state());
        }
    }
    final_reads(world, healed + SILENCE_MAX).await;
    let verdict = world.history.lock().check();
    for (promise, times) in verdict.checked {
        world.checked(promise, times);
    }
    if let Some((promise, how)) = verdict.broken {
        world.break_promise(promise, how);
    }
}

fn heal(world: &World) {
    world.calm.store(true, Ordering::Release);
    world.network.heal();
    world.network.set(0, 0, 3);
    world.network.set_links(Link::LAN);
    world.muted.lock().clear();
    for server_slot in &world.slots {
        server_slot.disk.heal();
        if let Some(process) = &*server_slot.process.lock() {
            process.spare();
        }
        server_slot.skew_ns.store(0, Ordering::Relaxed);
    }
    world.note(|| "healed".into());
}

/// The reason why the cluster has not settled, if any.
fn unsettled(world: &World) -> Option<String> {
    let ups: Vec<_> = (0..world.servers()).filter_map(|server| world.up(server)).collect();
    if ups.len() < world.servers() {
        return Some("a server is down".into());
    }
    let Some((_, leader)) = world.leading() else { return Some("no leader".into()) };
    let state = leader.raft.state();
    if ups.iter().any(|up| up.raft.state().index() != state.index()) {
        return Some("servers differ in index".into());
    }
    let wrong_votes = |members: Vec<raft::Member>| match world.story {
        Story::Zones => crate::zones::wrong_votes(&members),
        _ => (members.iter().filter(|member| member.voter).count() != world.servers())
            .then(|| "a server is not a voter".into()),
    };
    if let Some(why) = ups.iter().find_map(|up| wrong_votes(up.raft.members())) {
        return Some(why);
    }
    if let Some(node) = state.nodes().find(|node| node.status != NodeStatus::Ready) {
        return Some(format!("node {} is {}", node.name, node.status.as_str()));
    }
    // A delayed evaluation counts as pending only if allocations are missing meanwhile.
    let now_ns = world.wall_ns(0);
    let mut due = state.evals().filter(|eval| is_pending(eval) && eval.wait_until_ns <= now_ns);
    if let Some(eval) = due.next() {
        return Some(format!("evaluation {} of {} is pending", eval.id, eval.job_id));
    }
    jobs_unsettled(world, &state)
}

fn is_pending(eval: &Evaluation) -> bool {
    eval.status == EvalStatus::Pending
}

/// The longest delay of any work, counted from the end of the faults.
fn delayed(world: &World, healed_ns: i64) -> Duration {
    let Some((_, leader)) = world.leading() else { return Duration::ZERO };
    let state = leader.raft.state();
    let last = state.evals().filter(|eval| is_pending(eval)).map(|eval| eval.wait_until_ns).max();
    Duration::from_nanos(u64::try_from(last.unwrap_or(0) - healed_ns).unwrap_or(0))
}

/// Checks `Convergence`: each name runs once, and each job has its count or a blocked evaluation.
fn jobs_unsettled(world: &World, state: &State) -> Option<String> {
    let mut running: BTreeMap<String, u64> = BTreeMap::new();
    for name in world.machines.lock().running.values() {
        *running.entry(name.clone()).or_default() += 1;
    }
    if let Some((name, copies)) = running.iter().find(|(_, copies)| **copies > 1) {
        return Some(format!("{copies} copies of {name} run"));
    }
    for number in 0..JOBS {
        let key = job_key(number);
        let Some(job) = state.job(&key) else { continue };
        let wanted = if job.stop { 0 } else { job.task_groups.iter().map(|group| group.count).sum::<i64>() };
        let prefix = format!("{}.", key.id());
        let copies = running.keys().filter(|name| name.starts_with(&prefix)).count();
        let copies = i64::try_from(copies).unwrap_or(i64::MAX);
        // An evaluation blocked by plan conflicts does not show a lack of capacity.
        let waits = |eval: &Evaluation| {
            eval.status == EvalStatus::Blocked && eval.triggered_by != Trigger::MaxPlanAttempts
        };
        let blocked = state.evals_of_job(&key).any(|eval| waits(eval));
        if copies > wanted || copies < wanted && !blocked {
            return Some(format!("{copies} of {wanted} of {key} run, blocked: {blocked}"));
        }
    }
    None
}

/// Checks `Durability` with a consistent read of every register at every server. A read that fails is sent once
/// more when all are `connected`.
async fn final_reads(world: &Arc<World>, connected: tokio::time::Instant) {
    let jobs = (0..JOBS).map(|number| job_key(number).to_string());
    let registers: Vec<String> = jobs.chain((0..2).map(|number| format!("v/{number}"))).collect();
    for server in 0..world.servers() {
        let Some(up) = world.up(server) else { continue };
        let called = world.history.lock().tick();
        let mut read = world.read_at(server, &up).await;
        if read.is_none() {
            tokio::time::sleep_until(connected).await;
            read = world.read_at(server, &up).await;
        }
        let Some(state) = read else {
            return world.break_promise(
                Promise::Durability,
                format!("s{server} answers no read after all faults were healed"),
            );
        };
        for register in &registers {
            let (modified, value) = register_value(&state, register);
            let mut history = world.history.lock();
            let returned = history.tick();
            let what = OperationKind::Read { modified, value };
            history.push(Operation { client: CLIENTS, key: register.clone(), called, returned, what });
        }
    }
}
