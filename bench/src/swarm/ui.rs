//! The web interface on a large cluster: the time and size of pages, and the cost of many open ones.

mod first_load;
mod open_pages;
mod single_pages;

use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::StreamExt;
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::job::raw_exec;

use super::fleet::Fleet;
use crate::reading::settle;
use crate::report::Figure;

const URLS: usize = 100;
/// Slow heartbeats, so that their cost does not hide that of the pages.
const TIMES: Times = Times { silent_ms: 120_000, away_ms: 120_000, ..Times::USUAL };
/// The pages whose work can grow with the cluster. `job-0` fits on no node, and `everywhere` runs on each.
const PAGES: &str = "jobs jobs?search=77 jobs?sort=submitted&desc=true jobs?sort=name&page=200
    jobs?filter=Type==system jobs/job-1 jobs/job-0 jobs/everywhere jobs/everywhere/g jobs/everywhere/clients
    jobs/everywhere/allocations?search=77 jobs/everywhere/services exec/everywhere
    clients clients?search=77 topology whatif whatif?change=drain&client=sim-1 storage
    evaluations evaluations?status=blocked evaluations?search=77 activity search?suggest=true&search=77";

#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Parent of the temporary directory for the server's data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// Simulated client agents.
    #[arg(long, default_value_t = 10_000)]
    agents: usize,
    /// Jobs with one allocation each, beside one system job. One in a thousand cannot be placed.
    #[arg(long, default_value_t = 20_000)]
    jobs: usize,
    /// Open pages, spread over 100 URLs.
    #[arg(long, default_value_t = 1_000)]
    pages: usize,
    /// Duration of each measurement of the processor.
    #[arg(long, default_value_t = 10)]
    seconds: u64,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let cluster =
        Cluster::start_with(&plan.bin, &plan.dir, 1, 0, &Setup { times: TIMES, ..Setup::default() }).await?;
    let fleet = Fleet::on(cluster, 1, plan.agents).await?;
    let register = async |number: usize| {
        let mut body = raw_exec(&format!("job-{number}"), "service", 1, "/bin/true", &[]);
        if number.is_multiple_of(1_000) {
            body["Job"]["TaskGroups"][0]["Tasks"][0]["Resources"]["MemoryMB"] = 1_000_000.into();
        }
        // The server answers 429 while all agents report the system job at once.
        eventually("a registration", || fleet.cluster.put(0, "/v1/jobs", &body)).await;
    };
    fleet.cluster.put(0, "/v1/jobs", &raw_exec("everywhere", "system", 1, "/bin/true", &[])).await?;
    futures::stream::iter(0..plan.jobs).map(&register).buffer_unordered(32).collect::<()>().await;
    settle(&fleet.cluster.address(0)).await?;
    let paths: Vec<_> = PAGES.split_whitespace().collect();
    let mut figures = single_pages::measure(&fleet, &paths).await?;
    let is_live = |path: &&str| !["exec", "search", "whatif"].iter().any(|page| path.starts_with(page));
    let live: Vec<_> = paths.iter().copied().filter(is_live).collect();
    figures.extend(open_pages::measure(&fleet, plan, &live).await?);
    figures.extend(first_load::measure(&fleet, &paths).await?);
    Ok(figures)
}

/// Submits a new version of one of the watched jobs.
async fn change_a_job(fleet: &Fleet) -> anyhow::Result<()> {
    static CHANGES: AtomicUsize = AtomicUsize::new(0);
    let change = CHANGES.fetch_add(1, Ordering::Relaxed);
    let body =
        raw_exec(&format!("job-{}", 1 + change % URLS), "service", 1, "/bin/true", &[&change.to_string()]);
    fleet.cluster.put(0, "/v1/jobs", &body).await.map(drop)
}
