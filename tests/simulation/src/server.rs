//! A server of the simulation: the real raft over a simulated disk and network, started again whenever it ends.

use std::error::Error;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use raft::simulation::{DiskCounts, Process, Simulated};
use raft::{Options, Raft, StartError};
use state::{Command, Outcome};

use crate::leader;
use crate::network::carrier;
use crate::promise::Promise;
use crate::story::Story;
use crate::world::{Damage, End, SERVERS, Up, World};

/// How long a client waits for a server.
const CLIENT_LIMIT: Duration = Duration::from_secs(8);
/// How long a forwarded request may take.
const FORWARD_LIMIT: Duration = Duration::from_secs(6);

/// A command's index and outcome.
pub(crate) type Committed = (u64, Outcome);

/// Why a command has no outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NoOutcome {
    /// Nothing happened.
    Nothing,
    /// It may have happened or may still happen.
    Unknown,
}

/// Restarts a server whenever it exits, as a service manager would.
pub(crate) async fn run(world: Arc<World>, number: usize) {
    loop {
        let process = Process::new(world.draw());
        if let Some(speed) = world.story.disk_speed() {
            process.set_disk_speed(speed);
        }
        world.begins(number);
        let met = world.slots[number].disk.counts();
        *world.slots[number].process.lock() = Some(process.clone());
        let start = process.live(raft::start(options(&world, number, &process)));
        let started = tokio::select! {
            biased;
            () = process.died() => None,
            started = start => Some(started),
        };
        match started {
            None => world.note(|| format!("s{number} died while it started")),
            Some(Ok(raft)) => {
                has_started(&world, number, &raft);
                *world.slots[number].up.lock() = Some(Up { process: process.clone(), raft: raft.clone() });
                tokio::spawn(process.live(observe(Arc::clone(&world), number, raft.clone())));
                let leadership = raft.leadership();
                tokio::spawn(process.live(leader::watch(Arc::clone(&world), number, raft)));
                process.died().await;
                let term = leadership.borrow().term;
                world.slots[number].term.fetch_max(term, Ordering::AcqRel);
            }
            Some(Err(error)) => {
                process.kill();
                refused(&world, number, (&error, met));
            }
        }
        world.drop_server(number);
        let server_slot = &world.slots[number];
        let (end, down) =
            std::mem::replace(&mut *server_slot.end.lock(), (End::Killed, Duration::from_millis(200)));
        match end {
            End::Killed => server_slot.disk.process_ended(),
            End::Power(loss) => {
                let mut draws = raft::simulation::Draws::new(world.draw());
                server_slot.disk.power_lost(loss, &mut draws);
            }
        }
        world.note(|| format!("s{number} ended: {end:?}"));
        world.damage_disk(number, end);
        tokio::time::sleep(down).await;
    }
}

fn options(world: &Arc<World>, number: usize, process: &Process) -> Options {
    let server_slot = &world.slots[number];
    let fatal = process.clone();
    let noted = Arc::clone(world);
    let zone = matches!(world.story, Story::Zones).then(|| crate::zones::ZONES[number]);
    Options {
        zone: zone.unwrap_or_default().to_owned(),
        abstains: zone == Some(""),
        data_dir: PathBuf::from("/data").join(&server_slot.name),
        name: server_slot.name.clone(),
        rpc_advertise: server_slot.addr.clone(),
        http_advertise: server_slot.addr.clone(),
        bootstrap_expect: SERVERS,
        retry_join: world.slots.iter().map(|server_slot| server_slot.addr.clone()).collect(),
        fatal: Arc::new(move |reason| {
            noted.note(|| format!("s{number} ends itself: {reason}"));
            fatal.kill();
        }),
        simulated: Some(Simulated {
            disk: server_slot.disk.clone(),
            carrier: carrier(Arc::clone(world), number),
        }),
        ..world.story.options()
    }
}

/// Checks `ServerRestart` and `DamageTolerance` after a successful start: no damage may go unnoticed.
fn has_started(world: &World, number: usize, raft: &Raft) {
    let stats = raft.stats();
    world.checked(Promise::ServerRestart, 1);
    world.note(|| {
        format!("s{number} started from {:?}, replayed {}", stats.state_source, stats.replayed_on_start)
    });
    if stats.torn_tail_bytes.is_some() {
        world.checked(Promise::DamageTolerance, 1);
        world.fault(|faults| faults.torn_tails += 1);
    }
    let server_slot = &world.slots[number];
    let announced = server_slot.term.load(Ordering::Acquire);
    if stats.term < announced {
        let how =
            format!("s{number} has forgotten its vote: it was in term {announced} and is in {}", stats.term);
        world.break_promise(Promise::ServerRestart, how);
    }
    match server_slot.damaged.lock().take_if(|damage| *damage != Damage::Wanted) {
        Some(Damage::LogBit) => {
            let how = format!("s{number} started over a log with a flipped bit");
            world.break_promise(Promise::DamageTolerance, how);
        }
        Some(Damage::SnapshotBit(path, file)) => {
            world.checked(Promise::DamageTolerance, 1);
            // Compare file numbers, because the start may have created a new file with the same name.
            if file.is_some() && server_slot.disk.number_of(&path) == file {
                let how = format!("s{number} started over a snapshot with a flipped bit");
                world.break_promise(Promise::DamageTolerance, how);
            }
        }
        Some(Damage::Torn | Damage::Wanted) | None => {}
    }
}

/// Checks a failed start. It must be caused by damage or by a full or failing disk, and must name one of the server's
/// files.
fn refused(world: &World, number: usize, (error, met): (&StartError, DiskCounts)) {
    let server_slot = &world.slots[number];
    let text = error.to_string();
    world.note(|| format!("s{number} refuses to start: {text}"));
    let named = text.contains(&format!("/data/{}", server_slot.name));
    if is_disk_error(error, met, server_slot.disk.counts()) {
        // The data is not at fault. The server is restarted until the disk works again, and any earlier damage is
        // checked then.
        match named {
            true => world.checked(Promise::ServerRestart, 1),
            false => world.break_promise(
                Promise::ServerRestart,
                format!("s{number} refuses to start without naming a file: {text}"),
            ),
        }
        return;
    }
    let damage = server_slot.damaged.lock().take_if(|damage| *damage != Damage::Wanted);
    match damage {
        Some(damage) => {
            let placed = named && (damage != Damage::LogBit || text.contains("offset"));
            if placed {
                world.checked(Promise::DamageTolerance, 1);
                world.checked(Promise::ServerRestart, 1);
            } else {
                world.break_promise(
                    Promise::DamageTolerance,
                    format!("s{number} refuses to start without naming an offset: {text}"),
                );
            }
        }
        None => world.break_promise(Promise::ServerRestart, format!("s{number} refuses to start: {text}")),
    }
    // Wipe the data directory as an operator would, so that the server rejoins as a new member.
    server_slot.disk.wipe();
    server_slot.term.store(0, Ordering::Release);
    world.fault(|faults| faults.wipes += 1);
}

/// Whether the start hit a disk fault and its error reports that.
fn is_disk_error(error: &StartError, before: DiskCounts, after: DiskCounts) -> bool {
    let met = after.full > before.full || after.failed_syncs > before.failed_syncs;
    let mut cause = error.source();
    while let Some(found) = cause {
        if found.is::<std::io::Error>() {
            return met;
        }
        cause = found.source();
    }
    false
}

/// Checks every state that the server publishes.
async fn observe(world: Arc<World>, number: usize, raft: Raft) {
    loop {
        let mut batches = raft.subscribe(65_536);
        world.check_state(number, batches.start());
        while let Ok(batch) = batches.next().await {
            world.check_state(number, &batch.state);
        }
        tokio::task::yield_now().await;
    }
}

impl World {
    /// Runs a client's request on a server. There is no result if the server dies or times out.
    pub(crate) async fn at<T: Send + 'static>(
        &self,
        up: &Up,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        let task = tokio::spawn(up.process.live(work));
        tokio::select! {
            biased;
            () = up.process.died() => None,
            answer = tokio::time::timeout(CLIENT_LIMIT, task) => answer.ok()?.ok(),
        }
    }

    /// Proposes a command at a server, which forwards it to the leader as `server/app/forward` does: at most once.
    pub(crate) async fn propose(
        self: &Arc<Self>,
        number: usize,
        command: Command,
    ) -> Result<Committed, NoOutcome> {
        let up = self.up(number).ok_or(NoOutcome::Nothing)?;
        let world = Arc::clone(self);
        let here = up.raft.clone();
        let handled = self.at(&up, async move { world.handle(number, &here, command).await }).await;
        handled.unwrap_or(Err(NoOutcome::Unknown))
    }

    async fn handle(
        self: &Arc<Self>,
        number: usize,
        raft: &Raft,
        command: Command,
    ) -> Result<Committed, NoOutcome> {
        let leadership = raft.leadership().borrow().clone();
        if leadership.is_leader {
            return propose(raft, self.envelope(number, command)).await;
        }
        let leader = leadership.leader.and_then(|leader| self.server_at(&leader.rpc_addr));
        let leader = leader.filter(|leader| *leader != number).ok_or(NoOutcome::Nothing)?;
        tokio::time::timeout(FORWARD_LIMIT, self.forward(number, leader, command))
            .await
            .unwrap_or(Err(NoOutcome::Unknown))
    }

    async fn forward(
        self: &Arc<Self>,
        from: usize,
        to: usize,
        command: Command,
    ) -> Result<Committed, NoOutcome> {
        let way = self.network.cross(from, to);
        tokio::time::sleep(Duration::from_millis(way.delay_ms)).await;
        if way.lost || self.network.is_cut(from, to) {
            return futures::future::pending().await;
        }
        let up = self.up(to).ok_or(NoOutcome::Nothing)?;
        let envelope = self.envelope(to, command);
        let raft = up.raft.clone();
        let answer = self.at(&up, async move { propose(&raft, envelope).await }).await;
        let back = self.network.cross(to, from);
        tokio::time::sleep(Duration::from_millis(back.delay_ms)).await;
        if back.lost {
            return futures::future::pending().await;
        }
        answer.unwrap_or(Err(NoOutcome::Unknown))
    }
}

/// Proposes at the leader itself.
pub(crate) async fn propose(raft: &Raft, envelope: state::Envelope) -> Result<Committed, NoOutcome> {
    match raft.propose(envelope).await {
        Ok(committed) => Ok((committed.index, committed.outcome)),
        Err(raft::ProposeError::Unknown(_)) => Err(NoOutcome::Unknown),
        Err(_) => Err(NoOutcome::Nothing),
    }
}
