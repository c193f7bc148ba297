//! Hardware baselines that no program on this machine can beat.

use std::fmt;
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::Context;
use state::{Envelope, State};
use tests::job::unplaceable;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

use crate::placing::{envelope, registration};
use crate::relay::{self, ENTRY, Log};
use crate::statistics::{Times, ms};

/// Enough for about half a second, since disk speed can vary by a third between tenths of a second.
const SYNCS: usize = 5_000;
const SYNCS_APART: usize = 500;
const APART: Duration = Duration::from_millis(1);
const ROUND_TRIPS: usize = 2_000;
const REGISTRATIONS: u64 = 4_000;

/// Syncs of preallocated blocks.
pub(crate) struct Disk {
    pub(crate) p50: Duration,
    pub(crate) p99: Duration,
    /// The p50 with [`APART`] between syncs, as with a single client. It is higher because the CPU must wake up and
    /// some file systems also write the modification time.
    pub(crate) apart: Duration,
    /// The p50 of a minimal three-way replicated write; see `relay`.
    pub(crate) relayed: Duration,
}

impl fmt::Display for Disk {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let per_second = 1.0 / self.p50.as_secs_f64();
        write!(f, "fdatasync p50 {} p99 {} ({per_second:.0}/s)", ms(self.p50), ms(self.p99))?;
        write!(f, "; {} where a millisecond passes between two", ms(self.apart))?;
        write!(f, "; a write that three bare programs sync p50 {}", ms(self.relayed))
    }
}

/// Measures fdatasync on blocks that were written before, as a log with preallocated segments does.
pub(crate) fn disk(dir: &Path) -> anyhow::Result<Disk> {
    let times = syncs(dir, SYNCS, Duration::ZERO)?;
    let apart = syncs(dir, SYNCS_APART, APART)?.quantile(0.5);
    Ok(Disk { p50: times.quantile(0.5), p99: times.quantile(0.99), apart, relayed: relay::run(dir)? })
}

fn syncs(dir: &Path, count: usize, apart: Duration) -> anyhow::Result<Times> {
    let mut log = Log::create(dir, count)?;
    let mut times = Vec::with_capacity(count);
    for _ in 0..count {
        std::thread::sleep(apart);
        let start = Instant::now();
        log.append(&[1; ENTRY])?;
        times.push(start.elapsed());
    }
    Ok(Times::new(times))
}

/// Measures a round trip of one byte over loopback.
pub(crate) async fn loopback() -> anyhow::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let address = listener.local_addr()?;
    let echo = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await?;
        stream.set_nodelay(true)?;
        let mut byte = [0];
        while stream.read(&mut byte).await? == 1 {
            stream.write_all(&byte).await?;
        }
        std::io::Result::Ok(())
    });
    let mut stream = TcpStream::connect(address).await?;
    stream.set_nodelay(true)?;
    let mut times = Vec::with_capacity(ROUND_TRIPS);
    for _ in 0..ROUND_TRIPS {
        let start = Instant::now();
        stream.write_all(&[7]).await?;
        stream.read_exact(&mut [0]).await?;
        times.push(start.elapsed());
    }
    drop(stream);
    echo.await??;
    Ok(format!("loopback round trip p50 {}", ms(Times::new(times).quantile(0.5))))
}

/// Registrations per second that the CPUs can parse, decode and apply for `servers` servers, excluding connections,
/// log, tables and evaluations.
pub(crate) fn registrations(servers: usize) -> anyhow::Result<f64> {
    let (mut leader, mut follower) = (State::new(), State::new());
    let (mut led, mut followed) = (Duration::ZERO, Duration::ZERO);
    for number in 0..REGISTRATIONS {
        let body = unplaceable(&format!("limit-{number}")).to_string();
        let start = Instant::now();
        let request: api::jobs::RegisterRequest = api::json::from_slice(body.as_bytes())?;
        let job = request.job.context("a registration has a job")?;
        let job = job.into_model().map_err(|faults| anyhow::anyhow!("{faults}"))?;
        let envelope = envelope(registration(job, number).1);
        let bytes = envelope.encode();
        leader.apply(envelope);
        led += start.elapsed();
        let start = Instant::now();
        follower.apply(Envelope::decode(&bytes)?);
        followed += start.elapsed();
    }
    let others = u32::try_from(servers.saturating_sub(1))?;
    let each = (led + followed * others) / u32::try_from(REGISTRATIONS)?;
    Ok(std::thread::available_parallelism()?.get() as f64 / each.as_secs_f64())
}
