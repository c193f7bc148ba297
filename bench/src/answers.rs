//! A server's processor time for a read and an event, in alternating runs of two programs.

use std::path::{Path, PathBuf};

use futures::future::try_join_all;
use tests::cluster::Cluster;

use crate::cpu_time::{of_servers, until_idle};
use crate::reading::fill;
use crate::report::{Figure, short};
use crate::wire::Wire;

const CONNECTIONS: usize = 32;
/// For each connection.
const READS: usize = 2_000;
const STREAMS: usize = 500;
const EVENTS: usize = 100;
const NAMES: [&str; 3] = ["a read of one job", "the same with gzip", "an event on each of 500 streams"];

#[derive(Debug, clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// The one to compare it with.
    #[arg(long)]
    other: PathBuf,
    /// Pairs of runs; a figure is their median.
    #[arg(long, default_value_t = 3, value_parser = clap::value_parser!(u8).range(1..))]
    pairs: u8,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let mut pairs = Vec::new();
    for _ in 0..plan.pairs {
        pairs.push([costs(&plan.bin).await?, costs(&plan.other).await?]);
    }
    let figure = |(kind, name): (usize, &str)| {
        let [own, other] = [0, 1].map(|program| {
            let mut costs: Vec<f64> = pairs.iter().map(|pair| pair[program][kind]).collect();
            costs.sort_by(f64::total_cmp);
            costs[costs.len() / 2]
        });
        Figure::cost(name, own, "µs").beside(format!("{:.2} x the other's {} µs", own / other, short(other)))
    };
    Ok(NAMES.into_iter().enumerate().map(figure).collect())
}

/// In microseconds, in the order of [`NAMES`].
async fn costs(bin: &Path) -> anyhow::Result<[f64; 3]> {
    let cluster = Cluster::start(bin, &std::env::temp_dir(), 1, 0).await?;
    let address = &cluster.address(0);
    fill(address, "read", 1).await?;
    // A new server makes an RSA key first.
    until_idle(&cluster).await?;
    Ok([
        cost(&cluster, CONNECTIONS * READS, read(address, false)).await?,
        cost(&cluster, CONNECTIONS * READS, read(address, true)).await?,
        cost(&cluster, STREAMS * EVENTS, stream(address)).await?,
    ])
}

async fn cost(
    cluster: &Cluster,
    count: usize,
    work: impl Future<Output = anyhow::Result<()>>,
) -> anyhow::Result<f64> {
    let before = of_servers(cluster);
    work.await?;
    Ok((of_servers(cluster) - before) * 1e6 / count as f64)
}

async fn read(address: &str, gzip: bool) -> anyhow::Result<()> {
    let reader = async |_| {
        let mut wire = Wire::connect(address).await?;
        if gzip {
            wire.accept_gzip();
        }
        for _ in 0..READS {
            wire.get("/v1/job/read-0").await?.success()?;
        }
        Ok(())
    };
    try_join_all((0..CONNECTIONS).map(reader)).await.map(drop)
}

/// Registers one job after another while the streams read.
async fn stream(address: &str) -> anyhow::Result<()> {
    let (client, url) =
        (reqwest::Client::new(), format!("{address}/v1/event/stream?topic=Job&index=1000000"));
    let streams = try_join_all((0..STREAMS).map(|_| client.get(&url).send())).await?;
    let reader = async |mut stream: reqwest::Response| {
        // The first line is a heartbeat.
        let mut lines = 0;
        while lines <= EVENTS {
            let piece = stream.chunk().await?.ok_or_else(|| anyhow::anyhow!("a stream has ended"))?;
            lines += memchr::memchr_iter(b'\n', &piece).count();
        }
        anyhow::Ok(())
    };
    let writer = async {
        for number in 0..EVENTS {
            fill(address, &format!("event-{number}"), 1).await?;
        }
        Ok(())
    };
    tokio::try_join!(try_join_all(streams.into_iter().map(reader)), writer).map(drop)
}
