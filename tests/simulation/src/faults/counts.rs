//! How often each fault or event occurred.

use raft::simulation::DiskCounts;

macro_rules! counts {
    ($($(#[$doc:meta])* $field:ident: $label:literal,)*) => {
        /// The counts of one run or of several.
        #[derive(Debug, Clone, Copy, Default)]
        pub struct FaultCounts {
            $($(#[$doc])* pub $field: u64,)*
        }

        impl FaultCounts {
            /// All counters with their labels.
            pub fn table(&self) -> Vec<(&'static str, u64)> {
                vec![$(($label, self.$field)),*]
            }

            /// Adds another run's counts.
            pub fn add(&mut self, other: &FaultCounts) {
                $(self.$field += other.$field;)*
            }
        }
    };
}

counts! {
    /// Processes killed.
    kills: "processes killed",
    /// Processes that lost their power.
    power_losses: "power losses",
    /// Power losses of all servers at once.
    blackouts: "blackouts of all servers",
    /// Unsynced writes hit by a power loss or a failed sync.
    unsynced_writes: "unsynced writes affected",
    /// Sectors lost from those writes.
    lost_sectors: "sectors lost",
    /// Sectors that a power loss tore.
    torn_sectors: "sectors torn",
    /// Torn tails that a start dropped.
    torn_tails: "torn tails dropped",
    /// Bits flipped.
    flipped_bits: "bits flipped",
    /// Times that a disk was full.
    full_disks: "full disks",
    /// Writes refused because the disk was full.
    refused_writes: "writes refused",
    /// Syncs that failed.
    failed_syncs: "syncs failed",
    /// Servers wiped after they refused to start.
    wipes: "servers wiped",
    /// Snapshots that a leader sent and a follower installed.
    snapshots: "snapshots installed",
    /// Messages between servers.
    messages: "messages",
    /// Messages lost at random or to a partition.
    lost: "messages lost",
    /// Duplicated messages.
    twice: "messages twice",
    /// Packets that a link lost or had no room for.
    packets_lost: "packets lost",
    /// Links that became slow, far or lossy.
    slow_links: "slow links",
    /// Times that a server's connections died in silence.
    dead_connections: "times that connections died in silence",
    /// Links cut in one direction.
    one_way_cuts: "one-way cuts",
    /// Servers cut off altogether.
    isolations: "servers cut off",
    /// Leaders that applied later than their followers.
    slow_leaders: "leaders that apply slowly",
    /// Leaders whose disk was slow before they ended.
    slow_disks: "leaders crashed with a slow disk",
    /// Jumps of a server's clock.
    clock_jumps: "clock jumps",
    /// Nodes that fell silent.
    silent_nodes: "nodes silent",
    /// Client agents that died.
    agents_killed: "agents killed",
    /// Desired sets that reached an agent after newer ones.
    older_sets: "older sets",
    /// Commands of a tenure that had ended.
    stragglers: "stragglers",
    /// Elections won.
    leaders: "elections",
    /// Plans that apply trimmed.
    trimmed: "plans trimmed",
    /// Evaluations that a worker handed back.
    handed_back: "evaluations handed back",
    /// Nodes that a leader marked down.
    nodes_down: "nodes marked down",
}

impl FaultCounts {
    pub(crate) fn disk(&mut self, counts: &DiskCounts) {
        self.unsynced_writes += counts.unsynced_writes;
        self.lost_sectors += counts.lost_sectors;
        self.torn_sectors += counts.torn_sectors;
        self.refused_writes += counts.full;
        self.failed_syncs += counts.failed_syncs;
    }
}
