//! Write latency: sequential registrations, compared with the disk's sync time.

use std::time::Instant;

use crate::machine::Disk;
use crate::report::Figure;
use crate::statistics::{Times, ms};
use crate::wire::Wire;
use tests::job::unplaceable;

/// Registers `count` jobs one by one.
pub(crate) async fn run(address: &str, count: usize, disk: &Disk) -> anyhow::Result<Vec<Figure>> {
    let address = address.to_owned();
    let times = tokio::task::spawn_blocking(move || measure_on_one_thread(&address, count)).await??;
    let p50 = times.quantile(0.5);
    let ratio = p50.as_secs_f64() / disk.p50.as_secs_f64();
    Ok(vec![
        Figure::cost("a registration by one client, p50", p50.as_secs_f64() * 1e3, "ms")
            .beside(format!("p99 {}", ms(times.quantile(0.99)))),
        Figure::cost("a registration by one client, in syncs of the disk", ratio, "x fdatasync")
            .beside(format!("fdatasync p50 {}", ms(disk.p50)))
            .beside(format!("{} where a millisecond passes between two", ms(disk.apart)))
            .beside(format!("three bare programs that sync a write {}", ms(disk.relayed))),
    ])
}

/// Sends and receives on one thread, so that no cross-thread wakeup counts as server time.
fn measure_on_one_thread(address: &str, count: usize) -> anyhow::Result<Times> {
    let thread = tokio::runtime::Builder::new_current_thread().enable_io().build()?;
    thread.block_on(async {
        let mut wire = Wire::connect(address).await?;
        let run = std::process::id();
        let mut times = Vec::with_capacity(count);
        for number in 0..count {
            let body = unplaceable(&format!("one-{run}-{number}")).to_string();
            let start = Instant::now();
            wire.put("/v1/jobs", body.as_bytes()).await?.success()?;
            times.push(start.elapsed());
        }
        Ok(Times::new(times))
    })
}
