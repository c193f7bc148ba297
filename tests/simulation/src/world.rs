//! The shared state of a simulation: server slots, network, clock, events, and the checks on every published state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use model::NodeId;
use model::id::Seed;
use parking_lot::Mutex;
use raft::Raft;
use raft::simulation::{Draws, PowerLoss, Process, SimulatedDisk};
use state::{Command, Envelope, State};
use tokio::time::Instant;
use uuid::Uuid;

use crate::Report;
use crate::faults::FaultCounts;
use crate::history::History;
use crate::network::Network;
use crate::promise::{Broken, Promise};
use crate::story::Story;

/// The servers of a story without zones, and the founders of every cluster.
pub(crate) const SERVERS: usize = 3;
pub(crate) const SERVERS_MAX: usize = crate::zones::ZONES.len();
pub(crate) const NODES: usize = 3;
pub(crate) const CLIENTS: usize = 3;
/// The cluster's time begins here, ns since 1970.
const EPOCH_NS: i64 = 1_700_000_000_000_000_000;
/// Rows are hashed at multiples of this index.
const HASH_EVERY: u64 = 8;

/// How a server ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum End {
    /// The process ends; what it wrote is in the page cache.
    Killed,
    /// The machine loses power.
    Power(PowerLoss),
}

/// A server that runs.
#[derive(Clone)]
pub(crate) struct Up {
    pub(crate) process: Process,
    pub(crate) raft: Raft,
}

/// A server's machine. Its disk outlives the process.
pub(crate) struct ServerSlot {
    pub(crate) name: String,
    pub(crate) addr: String,
    pub(crate) disk: SimulatedDisk,
    pub(crate) process: Mutex<Option<Process>>,
    pub(crate) up: Mutex<Option<Up>>,
    /// The kind and downtime of the next crash.
    pub(crate) end: Mutex<(End, Duration)>,
    /// Damage done to the disk while the server was down.
    pub(crate) damaged: Mutex<Option<Damage>>,
    pub(crate) skew_ns: AtomicI64,
    /// The newest term that the server has announced. Its vote for that term must be on disk.
    pub(crate) term: AtomicU64,
    /// Nodes that sent a heartbeat since the leader last checked.
    pub(crate) heard: Mutex<BTreeSet<NodeId>>,
    /// These locks admit one waiter at a time, for read barriers and for blocking queries.
    pub(crate) reading: tokio::sync::Mutex<()>,
    pub(crate) waiting: tokio::sync::Mutex<()>,
    /// The newest index that this process has applied, and the newest that it has answered with.
    shown: AtomicU64,
    served: AtomicU64,
}

/// Disk damage beyond the loss of unsynced writes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Damage {
    /// A bit will be flipped at the next crash. A server that is already down may start before that.
    Wanted,
    /// A flipped bit in the log.
    LogBit,
    /// A flipped bit in the snapshot with this path and file number.
    SnapshotBit(std::path::PathBuf, Option<u64>),
    /// Sectors torn in two.
    Torn,
}

pub(crate) struct World {
    pub(crate) seed: u64,
    pub(crate) story: Story,
    pub(crate) slots: Vec<ServerSlot>,
    pub(crate) network: Network,
    pub(crate) history: Mutex<History>,
    pub(crate) faults: Mutex<FaultCounts>,
    /// Leaders' commands with their tenures, kept for late delivery.
    pub(crate) stragglers: Mutex<Vec<Command>>,
    /// The time in ms until which each node's agent is unreachable.
    pub(crate) muted: Mutex<BTreeMap<usize, u64>>,
    pub(crate) machines: Mutex<crate::agent::Machines>,
    /// The faults are over.
    pub(crate) calm: std::sync::atomic::AtomicBool,
    draws: Mutex<Draws>,
    log: Mutex<Log>,
    seen: Mutex<Seen>,
    start: Instant,
    keep: bool,
}

struct Log {
    hash: u64,
    events: Vec<String>,
    checked: [u64; Promise::COUNT],
    broken: Option<Broken>,
}

#[derive(Default)]
struct Seen {
    /// Hash of the rows at an index.
    rows: BTreeMap<u64, u64>,
    /// The newest index whose state was checked.
    newest: u64,
    /// The time at which each server first published an index.
    first: BTreeMap<(usize, u64), u64>,
}

impl World {
    pub(crate) fn new(seed: u64, keep: bool) -> Arc<World> {
        let mut draws = Draws::new(seed);
        let network = Network::new(draws.next_number());
        let server_slot = |number: usize| ServerSlot {
            name: format!("s{number}"),
            addr: format!("10.0.0.{}:4647", number + 1),
            disk: SimulatedDisk::default(),
            process: Mutex::new(None),
            up: Mutex::new(None),
            end: Mutex::new((End::Killed, Duration::from_millis(300))),
            damaged: Mutex::new(None),
            skew_ns: AtomicI64::new(0),
            term: AtomicU64::new(0),
            heard: Mutex::default(),
            reading: tokio::sync::Mutex::default(),
            waiting: tokio::sync::Mutex::default(),
            shown: AtomicU64::new(0),
            served: AtomicU64::new(0),
        };
        let log = Log {
            hash: 0xCBF2_9CE4_8422_2325,
            events: Vec::new(),
            checked: [0; Promise::COUNT],
            broken: None,
        };
        let story = Story::draw(seed, &mut draws);
        Arc::new(World {
            seed,
            story,
            slots: (0..if matches!(story, Story::Zones) { SERVERS_MAX } else { SERVERS })
                .map(server_slot)
                .collect(),
            network,
            history: Mutex::default(),
            faults: Mutex::default(),
            stragglers: Mutex::default(),
            muted: Mutex::default(),
            machines: Mutex::default(),
            calm: std::sync::atomic::AtomicBool::new(false),
            draws: Mutex::new(draws),
            log: Mutex::new(log),
            seen: Mutex::default(),
            start: Instant::now(),
            keep,
        })
    }

    /// Draws a random number. Each component seeds its own generator with one.
    pub(crate) fn draw(&self) -> u64 {
        self.draws.lock().next_number()
    }

    pub(crate) fn mint(&self) -> Uuid {
        uuid::Builder::from_random_bytes(
            (u128::from(self.draw()) << 64 | u128::from(self.draw())).to_be_bytes(),
        )
        .into_uuid()
    }

    pub(crate) fn seed(&self) -> Seed {
        Seed(self.mint())
    }

    /// Monotonic time since the start of the simulation.
    pub(crate) fn now_ms(&self) -> u64 {
        u64::try_from(self.start.elapsed().as_millis()).unwrap_or(u64::MAX)
    }

    /// A server's wall clock.
    pub(crate) fn wall_ns(&self, server: usize) -> i64 {
        let since = i64::try_from(self.start.elapsed().as_nanos()).unwrap_or(i64::MAX);
        EPOCH_NS + since + self.slots[server].skew_ns.load(Ordering::Relaxed)
    }

    pub(crate) fn envelope(&self, server: usize, command: Command) -> Envelope {
        Envelope { trace: String::new(), now_ns: self.wall_ns(server), command }
    }

    pub(crate) fn servers(&self) -> usize {
        self.slots.len()
    }

    pub(crate) fn up(&self, server: usize) -> Option<Up> {
        self.slots[server].up.lock().clone().filter(|up| up.process.is_alive())
    }

    /// The server that considers itself leader, if any.
    pub(crate) fn leading(&self) -> Option<(usize, Up)> {
        let leads = |up: &Up| up.raft.leadership().borrow().is_leader;
        (0..self.servers()).find_map(|number| self.up(number).filter(leads).map(|up| (number, up)))
    }

    /// Waits for a leader.
    pub(crate) async fn leader(&self) -> (usize, Up) {
        loop {
            if let Some(found) = self.leading() {
                return found;
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    }

    pub(crate) fn server_at(&self, addr: &str) -> Option<usize> {
        self.slots.iter().position(|server_slot| server_slot.addr == addr)
    }

    /// Adds an event to the trace hash and, if events are kept, to the list.
    pub(crate) fn note(&self, event: impl FnOnce() -> String) {
        let text = format!("{:>7} {}", self.now_ms(), event());
        let mut log = self.log.lock();
        log.hash = fnv(log.hash, text.as_bytes());
        if self.keep {
            log.events.push(text);
        }
    }

    /// Counts successful checks of a promise.
    pub(crate) fn checked(&self, promise: Promise, times: u64) {
        self.log.lock().checked[promise as usize] += times;
    }

    /// Records a violation. Only the first is kept.
    pub(crate) fn break_promise(&self, promise: Promise, how: String) {
        self.note(|| format!("BROKEN {promise}: {how}"));
        let at_ms = self.now_ms();
        self.log.lock().broken.get_or_insert(Broken { promise, how, at_ms });
    }

    pub(crate) fn is_broken(&self) -> bool {
        self.log.lock().broken.is_some()
    }

    /// Checks a state that a server has just published.
    pub(crate) fn check_state(&self, server: usize, state: &State) {
        let index = state.index();
        let before = self.slots[server].shown.swap(index, Ordering::AcqRel);
        if index < before {
            let how = format!("the index of s{server} fell from {before} to {index}");
            self.break_promise(Promise::MonotonicIndex, how);
        }
        self.checked(Promise::MonotonicIndex, 1);
        let now_ms = self.now_ms();
        let mut seen = self.seen.lock();
        seen.first.entry((server, index)).or_insert(now_ms);
        let fresh = index > seen.newest;
        seen.newest = seen.newest.max(index);
        drop(seen);
        if fresh {
            self.checked(Promise::Capacity, 1);
            if let Err(why) = state.check() {
                self.break_promise(Promise::Capacity, format!("at index {index}: {why}"));
            }
        }
        // A slow story has megabytes of rows, and compares them once at its end.
        if !matches!(self.story, Story::Slow(_)) && index.is_multiple_of(HASH_EVERY) {
            self.compare(server, state);
        }
        self.note(|| format!("s{server} applied {index}"));
    }

    /// Checks `MonotonicIndex` for the index of a response.
    pub(crate) fn serves(&self, server: usize, index: u64) {
        let before = self.slots[server].served.fetch_max(index, Ordering::AcqRel);
        self.checked(Promise::MonotonicIndex, 1);
        if index < before {
            let how = format!("s{server} answered with index {index} after {before}");
            self.break_promise(Promise::MonotonicIndex, how);
        }
    }

    /// Checks `ReplicaEquality`: all servers have the same rows at the same index.
    pub(crate) fn compare(&self, server: usize, state: &State) {
        let mut hash = 0xCBF2_9CE4_8422_2325;
        for (key, value) in state.rows() {
            hash = fnv(fnv(hash, key.as_bytes()), &value);
        }
        let index = state.index();
        let known = *self.seen.lock().rows.entry(index).or_insert(hash);
        self.checked(Promise::ReplicaEquality, 1);
        if known != hash {
            self.break_promise(
                Promise::ReplicaEquality,
                format!("s{server} has other rows at index {index} than others had"),
            );
        }
    }

    /// Resets a server's index tracking when a new process starts.
    pub(crate) fn begins(&self, server: usize) {
        self.slots[server].shown.store(0, Ordering::Release);
        self.slots[server].served.store(0, Ordering::Release);
        // Forget publication times too, because a wiped server starts from index 0 again.
        self.seen.lock().first.retain(|(other, _), _| *other != server);
    }

    /// The time in ms at which a server first published an index above `index`.
    pub(crate) fn shown_above(&self, server: usize, index: u64) -> Option<u64> {
        let seen = self.seen.lock();
        seen.first.range((server, index + 1)..=(server, u64::MAX)).map(|(_, at)| *at).min()
    }

    pub(crate) fn fault(&self, count: impl FnOnce(&mut FaultCounts)) {
        count(&mut self.faults.lock());
    }

    /// Drops all servers at the end of a run.
    pub(crate) fn leave(&self) {
        for number in 0..self.slots.len() {
            self.drop_server(number);
        }
    }

    /// Drops a server's running instance.
    pub(crate) fn drop_server(&self, number: usize) {
        if let Some(up) = self.slots[number].up.lock().take() {
            self.fault(|faults| faults.snapshots += up.raft.stats().installed_snapshots);
        }
    }

    pub(crate) fn report(&self) -> Report {
        let mut faults = *self.faults.lock();
        let network = self.network.counts();
        (faults.lost, faults.twice, faults.messages) =
            (network.lost + network.cut, network.twice, network.sent);
        faults.packets_lost = network.packets_lost;
        for server_slot in &self.slots {
            faults.disk(&server_slot.disk.counts());
        }
        let log = self.log.lock();
        Report {
            seed: self.seed,
            broken: log.broken.clone(),
            checked: log.checked,
            faults,
            trace: log.hash,
            events: log.events.clone(),
            acknowledged: self.history.lock().acknowledged(),
        }
    }
}

fn fnv(hash: u64, bytes: &[u8]) -> u64 {
    bytes.iter().fold(hash, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01B3))
}
