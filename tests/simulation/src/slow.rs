//! Checks `SlowIsNotDead`: a cluster forms on a slow network and lives through one episode there.

mod catch_up;
mod outage;
mod writes;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use raft::simulation::{DiskSpeed, Draws};
use tokio::time::{Instant, sleep, timeout};

pub(crate) use self::writes::noise;
use crate::network::Link;
use crate::promise::Promise;
use crate::world::{SERVERS, World};

/// How long a cluster may take to form.
const FORMING: Duration = Duration::from_secs(60);
/// Far longer than any episode needs.
const STORY_MAX: Duration = Duration::from_secs(900);
const POLL: Duration = Duration::from_millis(100);

/// What happens to the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Episode {
    /// Many writes arrive at once.
    Burst,
    /// One write is large.
    LargeWrite,
    /// Large writes follow each other, as the parts of a restore do.
    Restore,
    /// A follower has missed entries.
    CatchUp,
    /// It has missed so many that it needs a snapshot.
    Snapshot,
    /// The leader hears no other server, or none hears it, or both.
    LeaderCutOff,
    LeaderDiskStalls,
    LeaderKilled,
    /// Only one follower is far, and the other one is killed.
    OneFar,
    /// All connections die in silence.
    ConnectionsDie,
}

const EPISODES: [Episode; 10] = [
    Episode::Burst,
    Episode::LargeWrite,
    Episode::Restore,
    Episode::CatchUp,
    Episode::Snapshot,
    Episode::LeaderCutOff,
    Episode::LeaderDiskStalls,
    Episode::LeaderKilled,
    Episode::OneFar,
    Episode::ConnectionsDie,
];

#[derive(Debug, Clone, Copy)]
pub(crate) struct Plan {
    pub(crate) episode: Episode,
    pub(crate) disk: DiskSpeed,
    link: Link,
    /// How much the episode writes.
    bytes: u64,
}

impl Plan {
    pub(crate) fn draw(draws: &mut Draws) -> Plan {
        let episode = EPISODES[usize::try_from(draws.below(EPISODES.len() as u64)).unwrap_or(0)];
        let link = Link::draw(draws);
        let longest_ms = if draws.below(8) == 0 { 150 } else { 10 };
        let latency = Duration::from_millis(draws.below(longest_ms));
        let disk = DiskSpeed { latency, bytes_per_second: (50 + draws.below(450)) * 1_000_000 };
        // Up to 4 MB, and up to a time that is longer than a proposal's own limit.
        let bytes = (300_000 + draws.below(3_700_000)).min(link.bytes_per_second() * (4 + draws.below(20)));
        Plan { episode, disk, link, bytes }
    }
}

/// Why the promise is broken.
type Checked = Result<(), String>;

pub(crate) async fn run(world: &Arc<World>, plan: Plan) {
    world.calm.store(true, Ordering::Release);
    let setting = format!("{:?} of {} kB on {}", plan.episode, plan.bytes / 1_000, plan.link);
    world.note(|| format!("{setting}, {:?}", plan.disk));
    match timeout(STORY_MAX, tell(world, plan)).await.unwrap_or_else(|_| Err("it did not end".into())) {
        Ok(()) => world.checked(Promise::SlowIsNotDead, 1),
        Err(how) => world.break_promise(Promise::SlowIsNotDead, format!("{setting}: {how}")),
    }
}

async fn tell(world: &Arc<World>, plan: Plan) -> Checked {
    // These begin on a good network, and so also show a link that gets worse under a cluster.
    if !matches!(plan.episode, Episode::CatchUp | Episode::Snapshot | Episode::OneFar) {
        world.network.set_links(plan.link);
    }
    writes::works_within(world, FORMING, None).await.map_err(|_| "no cluster formed")?;
    level(world, FORMING).await?;
    match plan.episode {
        Episode::Burst | Episode::LargeWrite | Episode::Restore => writes::run(world, plan).await?,
        Episode::CatchUp | Episode::Snapshot => catch_up::run(world, plan).await?,
        _ => outage::run(world, plan).await?,
    }
    level(world, Duration::from_secs(120)).await?;
    for (server, up) in (0..SERVERS).filter_map(|server| Some((server, world.up(server)?))) {
        world.compare(server, &up.raft.state());
    }
    Ok(())
}

/// Waits until every server has all that the leader has now.
async fn level(world: &World, limit: Duration) -> Checked {
    let has_all = async {
        let index = world.leader().await.1.raft.state().index();
        until(|| {
            (0..SERVERS).all(|server| world.up(server).is_some_and(|up| up.raft.state().index() >= index))
        })
        .await
    };
    timeout(limit, has_all).await.map(drop).map_err(|_| format!("a server is still behind after {limit:?}"))
}

/// Returns how long it has waited.
async fn until(holds: impl Fn() -> bool) -> Duration {
    let began = Instant::now();
    while !holds() {
        sleep(POLL).await;
    }
    began.elapsed()
}
