//! Registration throughput: commits per second over many connections.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use crate::machine;
use crate::report::Figure;
use crate::statistics::{Times, ms};
use crate::wire::Wire;
use tests::job::unplaceable;

/// Placeholder for the job ID in the request body.
const ID: &str = "id-of-the-job";
/// How long one registration may take.
const LIMIT: Duration = Duration::from_secs(30);

/// Registers new jobs from every connection until the time is up.
pub(crate) async fn run(
    addresses: &[String],
    connections: usize,
    time: Duration,
) -> anyhow::Result<Vec<Figure>> {
    // Do this before the load, after which the servers are busy with evaluations.
    let servers = servers(&addresses[0]).await?;
    let limit = machine::registrations(servers)?;
    let run = std::process::id();
    // Serialize once, to leave the CPUs to the servers.
    let template: Arc<str> = unplaceable(ID).to_string().into();
    let failed = Arc::new(AtomicU64::new(0));
    let until = Instant::now() + time;
    let workers = (0..connections).map(|number| {
        let address = addresses[number % addresses.len()].clone();
        let (failed, template) = (failed.clone(), template.clone());
        tokio::spawn(async move {
            let mut times = Vec::new();
            let mut count = 0u64;
            let mut wire = Wire::connect(&address).await?;
            while Instant::now() < until {
                let body = template.replace(ID, &format!("bench-{run}-{number}-{count}"));
                let start = Instant::now();
                let sent = tokio::time::timeout(LIMIT, wire.put("/v1/jobs", body.as_bytes())).await;
                if matches!(sent, Ok(Ok(answer)) if answer.success().is_ok()) {
                    times.push(start.elapsed());
                } else {
                    failed.fetch_add(1, Ordering::Relaxed);
                    // Reconnect, or leftover bytes would be read as the next response.
                    wire = Wire::connect(&address).await?;
                }
                count += 1;
            }
            anyhow::Ok(times)
        })
    });
    let start = Instant::now();
    let mut all = Vec::new();
    for worker in futures::future::join_all(workers).await {
        all.extend(worker??);
    }
    let seconds = start.elapsed().as_secs_f64();
    let times = Times::new(all);
    let what = format!("registrations over {connections} connections to {servers} servers");
    let p99 = times.quantile(0.99).as_secs_f64() * 1e3;
    let rate = times.len() as f64 / seconds;
    let share = rate / limit;
    Ok(vec![
        Figure::rate(what, rate, "/s")
            .beside(format!("{share:.2} x what the CPUs can decode and apply, {limit:.0}/s"))
            .beside(format!("{} failed", failed.load(Ordering::Relaxed))),
        Figure::cost(format!("a registration among {connections} connections, p99"), p99, "ms")
            .beside(format!("p50 {}", ms(times.quantile(0.5)))),
    ])
}

/// The number of servers in the cluster, which may exceed the number of addresses.
async fn servers(address: &str) -> anyhow::Result<usize> {
    let mut wire = Wire::connect(address).await?;
    let answer = wire.get("/v1/status/peers").await?;
    answer.success()?;
    Ok(serde_json::from_slice::<Vec<String>>(answer.body)?.len())
}
