//! The web interface on a large cluster: the time and size of pages, and the cost of many open ones.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use futures::{StreamExt, TryStreamExt};
use tests::cluster::{Cluster, Setup, Times};
use tests::job::{raw_exec, unplaceable};
use tokio::task::JoinSet;

use super::fleet::{Fleet, until};
use crate::pages::median_ms;
use crate::reading::settle;
use crate::report::Figure;

const ROW: &str = "ui";
const URLS: usize = 100;
/// Slow heartbeats, so that their cost does not hide that of the pages.
const TIMES: Times = Times { silent_ms: 120_000, away_ms: 120_000 };
const CHANGE_INTERVAL: Duration = Duration::from_millis(200);
const PAGES: [&str; 10] = [
    "jobs",
    "jobs?search=77",
    "jobs?sort=submitted&desc=true",
    "jobs/job-1",
    "jobs/job-0",
    "clients",
    "topology",
    "evaluations",
    "activity",
    "search?suggest=true&search=77",
];
/// What a browser with an empty cache fetches for the list of jobs. Any version in an asset's path is answered.
const FIRST_LOAD: [&str; 7] = [
    "jobs",
    "assets/0/style.css",
    "assets/0/icon.svg",
    "assets/0/main.js",
    "assets/0/live.js",
    "assets/0/patch.js",
    "assets/0/keys.js",
];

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
    /// Jobs with one allocation each. One in a thousand cannot be placed.
    #[arg(long, default_value_t = 20_000)]
    jobs: usize,
    /// Open pages, spread over 100 URLs.
    #[arg(long, default_value_t = 1_000)]
    pages: usize,
    /// Duration of each measurement of the processor.
    #[arg(long, default_value_t = 20)]
    seconds: u64,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let cluster =
        Cluster::start_with(&plan.bin, &plan.dir, 1, 0, &Setup { times: TIMES, ..Setup::default() }).await?;
    let fleet = Fleet::on(cluster, 1, plan.agents).await?;
    let register = async |number: usize| {
        let id = format!("job-{number}");
        let body = if number.is_multiple_of(1_000) {
            unplaceable(&id)
        } else {
            raw_exec(&id, "service", 1, "/bin/true", &[])
        };
        fleet.cluster.put(0, "/v1/jobs", &body).await.map(drop)
    };
    futures::stream::iter(0..plan.jobs).map(&register).buffer_unordered(32).try_collect::<()>().await?;
    settle(&fleet.cluster.address(0)).await?;
    let mut figures = single_pages(&fleet, plan).await?;
    figures.extend(open_pages(&fleet, plan).await?);
    Ok(figures)
}

async fn single_pages(fleet: &Fleet, plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let http = reqwest::Client::new();
    let get = |path: &str| {
        http.get(format!("{}/ui/{path}", fleet.cluster.address(0))).header("accept-encoding", "gzip")
    };
    let kilobytes = async |path| {
        anyhow::Ok(get(path).send().await?.error_for_status()?.bytes().await?.len() as f64 / 1e3)
    };
    let least = median_ms(|| get("assets/0/icon.svg")).await?;
    let mut figures = Vec::new();
    for path in PAGES {
        let what = format!("{} nodes, {} jobs: /ui/{path}", plan.agents, plan.jobs);
        let beside = format!("{:.1} KB; an empty request {least:.2} ms", kilobytes(path).await?);
        figures.push(Figure::cost(ROW, what, median_ms(|| get(path)).await?, "ms").must(5.0).beside(beside));
    }
    // After a change, the server judges the health of all jobs again.
    change_a_job(fleet, 0).await?;
    let (began, mut total) = (Instant::now(), 0.0);
    for path in FIRST_LOAD {
        total += kilobytes(path).await?;
    }
    let ms = began.elapsed().as_secs_f64() * 1e3;
    // The socket's first message repeats the page's content, without compression.
    total += reqwest::get(fleet.cluster.address(0) + "/ui/jobs").await?.bytes().await?.len() as f64 / 1e3;
    figures.push(
        Figure::cost(ROW, "first load after a change, without the browser's time", ms, "ms").must(300.0),
    );
    figures
        .push(Figure::cost(ROW, "first load and first live update", total, "KB").must(60.0).nomad(1_100.0));
    Ok(figures)
}

async fn open_pages(fleet: &Fleet, plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let mut changes = 0;
    // The first round still pays for the deployments of the setup, which would make the pages look cheap.
    processor_share(fleet, plan, &mut changes).await?;
    let without = processor_share(fleet, plan, &mut changes).await?;
    let memory = fleet.cluster.largest_memory_mib();
    let (patches, mut viewers) = (Arc::new(AtomicUsize::new(0)), JoinSet::new());
    for number in (0..URLS).cycle().take(plan.pages) {
        let page =
            PAGES.get(number).map_or_else(|| format!("jobs/job-{number}"), |page| page.replace('&', "%26"));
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
    let with = processor_share(fleet, plan, &mut changes).await?;
    anyhow::ensure!(viewers.try_join_next().is_none(), "the server closed a page's socket");
    let what = |cost: &str| format!("{} open pages, 5 job changes a second: {cost}", plan.pages);
    let sent = patches.load(Ordering::Relaxed) - plan.pages;
    Ok(vec![
        Figure::cost(ROW, what("processor"), with - without, "% of a core")
            .must(10.0)
            .beside(format!("beyond {without:.1} % without pages; {sent} updates sent")),
        Figure::cost(ROW, what("memory"), fleet.cluster.largest_memory_mib() - memory, "MiB").must(64.0),
    ])
}

/// The server's share of a core in percent, while the watched jobs change.
async fn processor_share(fleet: &Fleet, plan: &Plan, changes: &mut usize) -> anyhow::Result<f64> {
    let (began, before) = (Instant::now(), fleet.server_cpu());
    let mut ticks = tokio::time::interval(CHANGE_INTERVAL);
    while began.elapsed().as_secs() < plan.seconds {
        ticks.tick().await;
        *changes += 1;
        change_a_job(fleet, *changes).await?;
    }
    Ok((fleet.server_cpu() - before) / began.elapsed().as_secs_f64() * 100.0)
}

async fn change_a_job(fleet: &Fleet, change: usize) -> anyhow::Result<()> {
    let body =
        raw_exec(&format!("job-{}", 1 + change % URLS), "service", 1, "/bin/true", &[&change.to_string()]);
    fleet.cluster.put(0, "/v1/jobs", &body).await.map(drop)
}
