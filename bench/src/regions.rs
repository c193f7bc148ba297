//! What another region costs: the round trips of a request that goes through one, and how soon a write is copied.
//!
//! The links between the two regions are delayed, so that their round trips stand out from everything else.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use serde_json::json;
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::fault::proxy::Links;
use tests::job::unplaceable;
use tests::region::{Region, links_between};

use crate::report::Figure;
use crate::statistics::{Times, ms};
use crate::wire::Wire;

const SERVERS: usize = 3;

#[derive(clap::Args)]
pub(crate) struct Plan {
    /// The drover binary.
    #[arg(long)]
    bin: PathBuf,
    /// Parent of the temporary directory for the servers' data.
    #[arg(long, default_value = ".")]
    dir: PathBuf,
    /// The round trip between the regions, in milliseconds.
    #[arg(long, default_value_t = 100)]
    round_trip_ms: u64,
    /// Requests of each kind.
    #[arg(long, default_value_t = 30)]
    requests: usize,
}

pub(crate) async fn run(plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    anyhow::ensure!(plan.round_trip_ms > 0 && plan.requests > 0, "every number must be greater than zero");
    let (links, round_trip) = (Links::default(), Duration::from_millis(plan.round_trip_ms));
    links.delay(links_between(0..SERVERS, SERVERS..2 * SERVERS), round_trip / 2);
    let start = async |name, lines: &str, first| {
        let region = Region { name, servers: SERVERS, clients: 0, lines, behind: Some((&links, first)) };
        region.start(&plan.bin, &plan.dir).await
    };
    let mut east = start("east", "acl { enabled = true }", 0).await?;
    let token = east.bootstrap_acls().await?;
    let following = format!(
        "acl {{ enabled = true, replication_token = {token:?} }}\nserver {{ authoritative_region = \"east\" }}"
    );
    let west = start("west", &following, SERVERS).await?;
    east.put(0, &format!("/v1/agent/join?address={}", west.reached_at()[0]), &json!(null)).await?;
    let leader = east.leader().await?;
    let (mut direct, mut through) = (connect(&east, leader, &token).await?, connect(&west, 0, &token).await?);
    eventually("the first copy", async || {
        connect(&west, 0, &token).await?.get("/v1/jobs").await?.success().map(drop)
    })
    .await;

    let mut figures = Vec::new();
    for (what, writes) in [("a registration", true), ("a read", false)] {
        let (near, far) =
            (median(&mut direct, writes, plan).await?, median(&mut through, writes, plan).await?);
        let trips = far.saturating_sub(near).as_secs_f64() / round_trip.as_secs_f64();
        let beside = format!(
            "{} directly, {} through another region; a round trip takes {}",
            ms(near),
            ms(far),
            ms(round_trip)
        );
        figures.push(
            Figure::cost(format!("{what} through another region, p50"), trips, "more round trips")
                .beside(beside),
        );
    }
    let mut lags = Vec::new();
    for number in 0..plan.requests {
        let path = format!("/v1/namespace/n{number}");
        direct.put(&path, json!({ "Name": format!("n{number}") }).to_string().as_bytes()).await?.success()?;
        let written = Instant::now();
        while through.get(&path).await?.success().is_err() {
            anyhow::ensure!(written.elapsed() < Duration::from_secs(30), "{path} was not copied");
        }
        lags.push(written.elapsed());
    }
    let longest = Times::new(lags).quantile(1.0).as_secs_f64() * 1e3;
    let beside = format!("one way takes {}", ms(round_trip / 2));
    figures.push(
        Figure::cost("until another region has a new namespace, at most", longest, "ms").beside(beside),
    );
    Ok(figures)
}

async fn connect(region: &Cluster, server: usize, token: &str) -> anyhow::Result<Wire> {
    let mut wire = Wire::connect(&region.address(server)).await?;
    wire.use_token(token);
    Ok(wire)
}

/// The median time of a request for the region east.
async fn median(wire: &mut Wire, writes: bool, plan: &Plan) -> anyhow::Result<Duration> {
    let (body, mut times) = (unplaceable("far").to_string(), Vec::new());
    for _ in 0..plan.requests {
        let start = Instant::now();
        match writes {
            true => wire.put("/v1/jobs?region=east", body.as_bytes()).await?.success()?,
            false => wire.get("/v1/job/far?region=east").await?.success()?,
        };
        times.push(start.elapsed());
    }
    Ok(Times::new(times).quantile(0.5))
}
