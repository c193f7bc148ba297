//! Moves volumes between two nodes while agents, plugins and leaders die and calls fail at random. Only the soak runs
//! it: `DROVER_CSI_SECONDS` says for how long, and `DROVER_CSI_SEED` chooses the steps.

use std::time::{Duration, Instant};

use require::require_some;
use runtime::Mint;
use serde_json::json;
use tests::cluster::Times;
use tests::csi::{DOWN, UP, user_job, volume};

use super::site::{ONE_WRITER, SIGN, Site, group};

const VOLUMES: [&str; 4] = ["v0", "v1", "v2", "v3"];
const SERVERS: usize = 3;
const FAULTS: [&str; 8] = ["fail 10", "fail 14", "hang", "stall", "", "", "", ""];

#[tokio::test]
async fn random_faults_break_no_rule_and_leave_nothing_attached() {
    let number = |name| std::env::var(name).ok().map(|text: String| text.parse::<u64>().unwrap());
    let Some(seconds) = require_some("DROVER_CSI_SECONDS", number("DROVER_CSI_SECONDS")) else { return };
    if !super::may_mount() {
        return;
    }
    let seed = number("DROVER_CSI_SEED").unwrap_or(1);
    println!("DROVER_CSI_SEED={seed}");
    // No node is away for long enough to be lost, so every detach has to follow the unmount.
    let (site, mint) = (&mut Site::start("", SERVERS, 2, Times::PATIENT).await, Mint::seeded(seed));
    for name in VOLUMES {
        site.create(&volume(name, "dirs", ONE_WRITER)).await;
        run(site, name, SERVERS).await;
    }
    let end = Instant::now() + Duration::from_secs(seconds);
    while Instant::now() < end {
        for _ in 0..30 {
            step(site, &mint).await;
            // The pause decides which call a step meets.
            tokio::time::sleep(Duration::from_millis(mint.below(200))).await;
        }
        for name in VOLUMES {
            UP.iter().chain(&DOWN).for_each(|call| site.fault(call, name, ""));
            run(site, name, SERVERS + mint.below(2) as usize).await;
        }
        for name in VOLUMES {
            site.signed(name, name, 1).await;
        }
    }
    for name in VOLUMES {
        site.stop(name).await;
        site.released(name).await;
        println!("{name}: {} calls", site.storage.calls(name).len());
    }
}

async fn step(site: &mut Site, mint: &Mint) {
    let pick = |count: usize| mint.below(count as u64) as usize;
    let (name, client) = (VOLUMES[pick(VOLUMES.len())], SERVERS + pick(2));
    match pick(20) {
        0 => site.restart(site.cluster.leader().await.unwrap()),
        1 | 2 => site.restart(client),
        3 | 4 => site.kill_plugin(client),
        5 | 6 => site.stop(name).await,
        7..13 => run(site, name, client).await,
        _ => site.fault([UP, DOWN].concat()[pick(6)], name, FAULTS[pick(FAULTS.len())]),
    }
}

async fn run(site: &Site, name: &str, client: usize) {
    let mut job = user_job(name, name, ONE_WRITER, SIGN);
    let node = format!("client{client}");
    group(&mut job)["Constraints"] =
        json!([{ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": node }]);
    site.submit(&job).await;
}
