//! Reads: throughput, and the time for one write to wake all blocking queries.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::ensure;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::report::Figure;
use crate::statistics::{Times, ms};
use crate::waking;
use crate::wire::Wire;
use tests::job::unplaceable;

/// Connections that register the jobs that are read.
const WRITERS: usize = 64;

/// Timeout and polling interval for pending evaluations.
const SETTLE_LIMIT: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

pub(crate) struct Plan {
    /// Jobs in the list.
    pub(crate) jobs: usize,
    /// Connections that read one job, or a page.
    pub(crate) connections: usize,
    /// Blocking queries that one write wakes.
    pub(crate) waiters: usize,
    /// How long each kind of read goes on.
    pub(crate) time: Duration,
}

/// Registers the jobs, then reads them in every way.
pub(crate) async fn run(address: &str, plan: &Plan) -> anyhow::Result<Vec<Figure>> {
    let run = format!("read-{}", std::process::id());
    fill(address, &run, plan.jobs).await?;
    settle(address).await?;
    let one = format!("/v1/job/{run}-0");
    let page = format!("/v1/jobs?prefix={run}-&per_page=50");
    let list = format!("/v1/jobs?prefix={run}-");
    let mut figures = Vec::new();
    let kinds = [
        ("one job".to_owned(), one.as_str(), plan.connections),
        ("a page of 50 jobs".to_owned(), page.as_str(), plan.connections),
        (format!("a list of {} jobs", plan.jobs), list.as_str(), 4),
    ];
    for (name, path, connections) in kinds {
        let read = read(address, path, connections, plan.time).await?;
        let limit = echo(read.bytes, connections, plan.time / 4).await?;
        let figure = Figure::rate(format!("reads of {name} over {connections} connections"), read.rate, "/s");
        figures.push(
            figure
                .beside(format!("{:.1} MB/s", read.rate * read.bytes as f64 / 1e6))
                .beside(format!("p50 {} p99 {}", ms(read.times.quantile(0.5)), ms(read.times.quantile(0.99))))
                .beside(format!("{:.2} x the same bytes over loopback, {limit:.0}/s", read.rate / limit)),
        );
    }
    let job = format!("{run}-0");
    for (name, path, gzip) in [("one job", &one, false), ("a page of 50 jobs with gzip", &page, true)] {
        let queries = waking::Queries { name, path, gzip, count: plan.waiters };
        figures.push(waking::run(address, &job, &queries).await?);
    }
    Ok(figures)
}

/// Waits until all evaluations are processed, so that scheduling does not disturb the measurement.
pub(crate) async fn settle(address: &str) -> anyhow::Result<()> {
    let mut wire = Wire::connect(address).await?;
    let since = Instant::now();
    loop {
        let pending = wire.get("/v1/evaluations?per_page=1&filter=Status%20%3D%3D%20%22pending%22").await?;
        pending.success()?;
        if pending.body == b"[]" {
            return Ok(());
        }
        ensure!(since.elapsed() < SETTLE_LIMIT, "evaluations are still pending after {SETTLE_LIMIT:?}");
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

pub(crate) async fn fill(address: &str, run: &str, jobs: usize) -> anyhow::Result<()> {
    let next = Arc::new(AtomicU64::new(0));
    let writers = (0..WRITERS.min(jobs)).map(|_| {
        let (next, address, run) = (next.clone(), address.to_owned(), run.to_owned());
        tokio::spawn(async move {
            let mut wire = Wire::connect(&address).await?;
            loop {
                let number = next.fetch_add(1, Ordering::Relaxed);
                if number >= jobs as u64 {
                    return anyhow::Ok(());
                }
                let body = unplaceable(&format!("{run}-{number}")).to_string();
                wire.put("/v1/jobs", body.as_bytes()).await?.success()?;
            }
        })
    });
    for writer in futures::future::join_all(writers).await {
        writer??;
    }
    Ok(())
}

/// The result of repeating one read.
struct Read {
    rate: f64,
    bytes: usize,
    times: Times,
}

async fn read(address: &str, path: &str, connections: usize, time: Duration) -> anyhow::Result<Read> {
    let until = Instant::now() + time;
    let readers = (0..connections).map(|_| {
        let (address, path) = (address.to_owned(), path.to_owned());
        tokio::spawn(async move {
            let mut wire = Wire::connect(&address).await?;
            let (mut times, mut bytes) = (Vec::new(), 0);
            // Take at least one sample, however slow the machine.
            while times.is_empty() || Instant::now() < until {
                let start = Instant::now();
                let answer = wire.get(&path).await?;
                answer.success()?;
                bytes = answer.body.len();
                times.push(start.elapsed());
            }
            anyhow::Ok((times, bytes))
        })
    });
    let start = Instant::now();
    let (mut all, mut bytes) = (Vec::new(), 0);
    for reader in futures::future::join_all(readers).await {
        let (times, length) = reader??;
        all.extend(times);
        bytes = length;
    }
    let times = Times::new(all);
    Ok(Read { rate: times.len() as f64 / start.elapsed().as_secs_f64(), bytes, times })
}

/// The baseline: responses of this size per second from a trivial server on loopback.
async fn echo(bytes: usize, connections: usize, time: Duration) -> anyhow::Result<f64> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let answering = tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            tokio::spawn(async move {
                stream.set_nodelay(true)?;
                let (answer, mut question) = (vec![7; bytes.max(1)], [0; 256]);
                while stream.read(&mut question).await? > 0 {
                    stream.write_all(&answer).await?;
                }
                std::io::Result::Ok(())
            });
        }
    });
    let until = Instant::now() + time;
    let asking = (0..connections).map(|_| {
        tokio::spawn(async move {
            let mut stream = TcpStream::connect(address).await?;
            stream.set_nodelay(true)?;
            let (mut answer, mut count) = (vec![0; bytes.max(1)], 0u64);
            while count == 0 || Instant::now() < until {
                stream.write_all(&[1; 128]).await?;
                stream.read_exact(&mut answer).await?;
                count += 1;
            }
            std::io::Result::Ok(count)
        })
    });
    let start = Instant::now();
    let mut count = 0;
    for asker in futures::future::join_all(asking).await {
        count += asker??;
    }
    answering.abort();
    Ok(count as f64 / start.elapsed().as_secs_f64())
}
