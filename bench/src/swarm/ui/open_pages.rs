//! What many open pages cost a server while their jobs change.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use futures::StreamExt;
use tokio::task::JoinSet;

use super::{Plan, URLS, change_a_job};
use crate::report::Figure;
use crate::swarm::fleet::{Fleet, until};

const CHANGE_INTERVAL: Duration = Duration::from_millis(200);
/// Pairs of measurements without and with pages. The scheduler's own share varies by more than the pages cost.
const PAIRS: usize = 7;

/// The URLs are `paths`, and those of single jobs.
pub(super) async fn measure(fleet: &Fleet, plan: &Plan, paths: &[&str]) -> anyhow::Result<Vec<Figure>> {
    // The first round still pays for the deployments of the setup, which would make the pages look cheap.
    processor_share(fleet, plan).await?;
    let before_mib = fleet.cluster.largest_memory_mib();
    let (mut shares, mut memory_mib, mut sent) = (Vec::new(), None, 0);
    for _ in 0..PAIRS {
        let without = processor_share(fleet, plan).await?;
        let (mut viewers, patches) = open(fleet, plan, paths).await?;
        shares.push(processor_share(fleet, plan).await? - without);
        anyhow::ensure!(viewers.try_join_next().is_none(), "the server closed a page's socket");
        // Later pairs would also count the versions and allocations that the changes leave behind.
        memory_mib.get_or_insert(fleet.cluster.largest_memory_mib() - before_mib);
        sent += patches.load(Ordering::Relaxed) - plan.pages;
        viewers.shutdown().await;
        tokio::time::sleep(CHANGE_INTERVAL).await;
    }
    shares.sort_by(f64::total_cmp);
    let what = |cost: &str| format!("{} open pages, 5 job changes a second: {cost}", plan.pages);
    let range =
        format!("{PAIRS} pairs from {:.1} to {:.1} %; {sent} updates sent", shares[0], shares[PAIRS - 1]);
    Ok(vec![
        Figure::cost(what("CPU"), shares[PAIRS / 2], "% of a core").beside(range),
        Figure::cost(what("memory"), memory_mib.unwrap_or_default(), "MiB"),
    ])
}

/// Opens the sockets and waits for their pages. Returns their readers, and the count of the updates that they get.
async fn open(fleet: &Fleet, plan: &Plan, paths: &[&str]) -> anyhow::Result<(JoinSet<()>, Arc<AtomicUsize>)> {
    let (patches, mut viewers) = (Arc::new(AtomicUsize::new(0)), JoinSet::new());
    for number in (0..URLS).cycle().take(plan.pages) {
        let page =
            paths.get(number).map_or_else(|| format!("jobs/job-{number}"), |page| page.replace('&', "%26"));
        let url =
            format!("{}/ui/socket/live?page=/ui/{page}", fleet.cluster.address(0).replacen("http", "ws", 1));
        let (mut socket, patches) = (tokio_tungstenite::connect_async(url).await?.0, patches.clone());
        viewers.spawn(async move {
            while let Some(Ok(message)) = socket.next().await {
                patches.fetch_add(usize::from(message.into_data().starts_with(b"[")), Ordering::Relaxed);
            }
        });
    }
    until("the first rendering of each page", || patches.load(Ordering::Relaxed) >= plan.pages).await?;
    Ok((viewers, patches))
}

/// The server's share of a core in percent, while the watched jobs change.
async fn processor_share(fleet: &Fleet, plan: &Plan) -> anyhow::Result<f64> {
    let (began, before) = (Instant::now(), fleet.server_cpu());
    let mut ticks = tokio::time::interval(CHANGE_INTERVAL);
    while began.elapsed().as_secs() < plan.seconds {
        ticks.tick().await;
        change_a_job(fleet).await?;
    }
    Ok((fleet.server_cpu() - before) / began.elapsed().as_secs_f64() * 100.0)
}
