//! Faults drawn from the seed: crashes at any step, power losses, torn sectors, flipped bits, full disks, failing
//! syncs, lost, duplicated and reordered messages, slow links, connections that die in silence, one-way partitions,
//! slow leaders, slow disks, clock jumps, silent nodes and late commands.

mod counts;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use raft::simulation::{Draws, PowerLoss};
use state::{Outcome, Refusal};

pub use self::counts::FaultCounts;
use crate::network::Link;
use crate::promise::Promise;
use crate::server::propose;
use crate::world::{Damage, End, NODES, World};

/// The longest pause between two faults, ms.
const PAUSE_MS: u64 = 900;

struct FaultInjector {
    world: Arc<World>,
    draws: Draws,
    /// Only one disk may be damaged per run, because two would be a majority.
    damage_left: bool,
}

/// Injects faults for `for_ms`. Their effects last until the world is healed.
pub(crate) async fn run(world: Arc<World>, for_ms: u64) {
    let draws = Draws::new(world.draw());
    let until = world.now_ms() + for_ms;
    let damage_left = true;
    let mut injector = FaultInjector { world, draws, damage_left };
    while injector.world.now_ms() < until && !injector.world.is_broken() {
        let pause = 20 + injector.draws.below(PAUSE_MS);
        tokio::time::sleep(Duration::from_millis(pause)).await;
        injector.make().await;
    }
}

impl FaultInjector {
    async fn make(&mut self) {
        let server = usize::try_from(self.draws.below(self.world.servers() as u64)).unwrap_or(0);
        match self.draws.below(29) {
            0..=2 => self.end(server, End::Killed),
            3..=5 => self.end_with_power(server),
            6 => self.blackout(),
            7 => self.damage(server),
            8 => self.full_disk(server).await,
            9 => self.failing_sync(server),
            10..=11 => self.degrade_network(),
            12..=13 => self.one_way_cut(server),
            14..=16 => self.isolate(server),
            17..=18 => self.world.network.heal(),
            19 => self.clock_jump(server),
            20 => self.silent_node(),
            21 => self.isolate_leader(),
            22 => self.slow_leader(),
            23 => self.slow_disk(),
            24..=25 => self.slow_link(server),
            26 => self.dead_connections(server),
            _ => self.straggler().await,
        }
    }

    fn loss(&mut self) -> PowerLoss {
        match self.draws.below(3) {
            0 => PowerLoss::Everything,
            _ => PowerLoss::Sectors,
        }
    }

    /// Crashes a server now or a few steps later.
    fn end(&mut self, server: usize, end: End) {
        let down = Duration::from_millis(30 + self.draws.below(1_500));
        let server_slot = &self.world.slots[server];
        let Some(process) = server_slot.process.lock().clone().filter(raft::simulation::Process::is_alive)
        else {
            return;
        };
        *server_slot.end.lock() = (end, down);
        self.world.fault(|faults| match end {
            End::Killed => faults.kills += 1,
            End::Power(_) => faults.power_losses += 1,
        });
        match self.draws.below(4) {
            0 => process.kill(),
            1..=2 => process.die_after(1 + self.draws.below(60)),
            // A crash at a random step would rarely hit a sync.
            _ => process.die_in_sync(1 + self.draws.below(4)),
        }
        self.world.note(|| format!("s{server} will crash: {end:?}"));
    }

    fn end_with_power(&mut self, server: usize) {
        let loss = self.loss();
        self.end(server, End::Power(loss));
    }

    fn blackout(&mut self) {
        self.world.fault(|faults| faults.blackouts += 1);
        for server in 0..self.world.servers() {
            self.end_with_power(server);
        }
    }

    /// Crashes a server and flips a bit on its disk or tears its last sectors.
    fn damage(&mut self, server: usize) {
        if !std::mem::take(&mut self.damage_left) {
            return;
        }
        if self.draws.below(3) == 0 {
            // Sectors are torn at the crash, so a start in progress before it is unaffected.
            self.end(server, End::Power(PowerLoss::Torn));
        } else {
            // The bit is chosen once the server is down.
            *self.world.slots[server].damaged.lock() = Some(Damage::Wanted);
            self.end(server, End::Killed);
        }
    }

    /// Fills a disk temporarily.
    async fn full_disk(&mut self, server: usize) {
        self.world.fault(|faults| faults.full_disks += 1);
        self.world.note(|| format!("the disk of s{server} is full"));
        self.world.slots[server].disk.set_full(true);
        let full_ms = self.draws.below(1_500);
        tokio::time::sleep(Duration::from_millis(full_ms)).await;
        self.world.slots[server].disk.set_full(false);
    }

    /// A server exits when a sync fails. Cut the power too, so that no unsynced data survives by luck.
    fn failing_sync(&mut self, server: usize) {
        let loss = self.loss();
        let server_slot = &self.world.slots[server];
        *server_slot.end.lock() = (End::Power(loss), Duration::from_millis(400));
        server_slot.disk.fail_next_sync();
        self.world.note(|| format!("the next sync of s{server} fails"));
    }

    fn degrade_network(&mut self) {
        let (lost, twice, slowest) = (self.draws.below(120), self.draws.below(80), 2 + self.draws.below(40));
        self.world.network.set(lost, twice, slowest);
        self.world.note(|| format!("network: {lost} lost, {twice} twice, {slowest} ms"));
    }

    fn slow_link(&mut self, server: usize) {
        let link = Link::draw(&mut self.draws);
        self.world.fault(|faults| faults.slow_links += 1);
        self.world.network.set_link(server, link);
        self.world.note(|| format!("the link of s{server} has {link}"));
    }

    fn dead_connections(&mut self, server: usize) {
        self.world.fault(|faults| faults.dead_connections += 1);
        self.world.network.forget_connections(server);
        self.world.note(|| format!("the connections of s{server} die in silence"));
    }

    fn one_way_cut(&mut self, from: usize) {
        let to = (from + 1 + usize::try_from(self.draws.below(2)).unwrap_or(0)) % self.world.servers();
        self.world.fault(|faults| faults.one_way_cuts += 1);
        self.world.network.cut(from, to);
        self.world.note(|| format!("s{to} does not hear s{from}"));
    }

    fn isolate(&mut self, server: usize) {
        self.world.network.heal();
        self.world.fault(|faults| faults.isolations += 1);
        for other in (0..self.world.servers()).filter(|other| *other != server) {
            self.world.network.cut(server, other);
            self.world.network.cut(other, server);
        }
        self.world.note(|| format!("s{server} is cut off"));
    }

    fn isolate_leader(&mut self) {
        if let Some((leader, _)) = self.world.leading() {
            self.isolate(leader);
        }
    }

    /// Makes the leader apply later than its followers. Its reads must not be older than theirs.
    fn slow_leader(&mut self) {
        let Some((leader, _)) = self.world.leading() else { return };
        let slow_ms = 500 + self.draws.below(4_000);
        let Some(process) = self.world.slots[leader].process.lock().clone() else { return };
        process.apply_slowly_for(Duration::from_millis(slow_ms));
        self.world.fault(|faults| faults.slow_leaders += 1);
        self.world.note(|| format!("s{leader} applies slowly for {slow_ms} ms"));
    }

    /// Slows the leader's disk so that followers store entries first, then makes the leader lose them.
    fn slow_disk(&mut self) {
        let Some((leader, _)) = self.world.leading() else { return };
        let Some(process) = self.world.slots[leader].process.lock().clone() else { return };
        process.sync_slowly_for(Duration::from_secs(5));
        let down = Duration::from_millis(30 + self.draws.below(200));
        *self.world.slots[leader].end.lock() = (End::Power(PowerLoss::Everything), down);
        process.die_in_sync(1 + self.draws.below(3));
        self.world.fault(|faults| faults.slow_disks += 1);
        self.world.note(|| format!("s{leader} will crash with a slow disk"));
    }

    fn clock_jump(&mut self, server: usize) {
        let by_ms = i64::try_from(self.draws.below(7_200_000)).unwrap_or(0) - 3_600_000;
        self.world.fault(|faults| faults.clock_jumps += 1);
        self.world.checked(Promise::DamageTolerance, 1);
        self.world.slots[server].skew_ns.store(by_ms * 1_000_000, Ordering::Relaxed);
        self.world.note(|| format!("the clock of s{server} is {by_ms} ms off"));
    }

    fn silent_node(&mut self) {
        let node = usize::try_from(self.draws.below(NODES as u64)).unwrap_or(0);
        let until = self.world.now_ms() + 1_000 + self.draws.below(6_000);
        self.world.fault(|faults| faults.silent_nodes += 1);
        self.world.muted.lock().insert(node, until);
        self.world.note(|| format!("node {node} is silent until {until}"));
    }

    /// Delivers a command from an ended tenure. It must have no effect.
    async fn straggler(&mut self) {
        let kept = self.world.stragglers.lock().clone();
        let Some((server, up)) = self.world.leading() else { return };
        let tenure = up.raft.state().tenure();
        let old = kept.iter().filter(|command| tenure_of(command).is_some_and(|of| of < tenure));
        let old: Vec<_> = old.cloned().collect();
        let pick = usize::try_from(self.draws.below(old.len() as u64)).unwrap_or(0);
        let Some(command) = old.get(pick).cloned() else { return };
        self.world.fault(|faults| faults.stragglers += 1);
        let envelope = self.world.envelope(server, command);
        let raft = up.raft.clone();
        let answer = self.world.at(&up, async move { propose(&raft, envelope).await }).await;
        if let Some(Ok((index, outcome))) = answer {
            self.world.checked(Promise::Capacity, 1);
            if outcome != Outcome::Refused(Refusal::StaleTenure) {
                let how = format!("a command of an ended tenure was applied at {index}: {outcome:?}");
                self.world.break_promise(Promise::Capacity, how);
            }
        }
    }
}

fn tenure_of(command: &state::Command) -> Option<u64> {
    match command {
        state::Command::UpdateEvals { tenure, .. }
        | state::Command::ApplyPlan { tenure, .. }
        | state::Command::SetNodeStatus { tenure, .. } => Some(*tenure),
        _ => None,
    }
}

impl World {
    /// Damages a stopped server's disk: torn sectors, or a flipped bit in the newest snapshot or the synced log.
    pub(crate) fn damage_disk(&self, number: usize, end: End) {
        let server_slot = &self.slots[number];
        let mut damaged = server_slot.damaged.lock();
        if end == End::Power(PowerLoss::Torn) {
            *damaged = Some(Damage::Torn);
        }
        if *damaged != Some(Damage::Wanted) {
            return;
        }
        if end != End::Killed {
            // Recovery drops data lost in the power failure, so a flipped bit there proves nothing.
            *damaged = None;
            return;
        }
        let files = server_slot.disk.files();
        let kind = |suffix: &str| {
            let of_kind =
                files.iter().filter(|(path, _)| path.extension().is_some_and(|found| found == suffix));
            of_kind.cloned().next_back()
        };
        let snapshot = kind("snap").filter(|_| self.draw().is_multiple_of(2));
        let file = snapshot.clone().or_else(|| kind("seg")).filter(|(_, written)| *written > 0);
        let Some((path, written)) = file else {
            *damaged = None;
            return;
        };
        let offset = usize::try_from(self.draw() % written as u64).unwrap_or(0);
        let file = server_slot.disk.number_of(&path);
        server_slot.disk.flip_bit(&path, offset, u8::try_from(self.draw() % 8).unwrap_or(0));
        self.fault(|faults| faults.flipped_bits += 1);
        self.note(|| format!("a bit of {} flips at {offset}", path.display()));
        *damaged = Some(snapshot.map_or(Damage::LogBit, |_| Damage::SnapshotBit(path, file)));
    }
}
