//! A server allocates no more for its usual work than `costs.txt` says. See `contributing/costs.md`.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use tests::counts::{Counted, Counts};
use tests::eventually::eventually;
use tests::job::{raw_exec, unplaceable};
use tests::swarm::{Options, Swarm};

const RECORDED: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/suites/costs.txt");
/// Timers and a busy machine only add to a count, so the lowest of this many rounds is taken.
const ROUNDS: usize = 7;
/// How far a count may be above the recorded one.
const RISE_MAX: f64 = 1.15;
const REQUESTS: usize = 20;
const ALLOCS: usize = 200;

async fn lowest(mut round: impl AsyncFnMut(usize) -> anyhow::Result<Vec<Counts>>) -> [f64; 2] {
    let mut lowest = [f64::MAX; 2];
    for number in 0..ROUNDS {
        let [allocations, bytes, _] = round(number).await.unwrap()[0];
        lowest = [lowest[0].min(allocations), lowest[1].min(bytes)];
    }
    lowest
}

async fn idle_second(server: &Counted) -> anyhow::Result<Vec<Counts>> {
    let began = Instant::now();
    // This time is what is measured, and no wait for a condition.
    let second = async {
        tokio::time::sleep(Duration::from_secs(1)).await;
        Ok(())
    };
    let counts = server.during(1, second).await?;
    Ok(vec![counts[0].map(|count| count / began.elapsed().as_secs_f64())])
}

async fn registration(server: &Counted, round: usize) -> anyhow::Result<Vec<Counts>> {
    let work = async {
        for number in 0..REQUESTS {
            server.register(0, &unplaceable(&format!("job-{round}-{number}"))).await?;
        }
        Ok(())
    };
    server.during(REQUESTS, work).await
}

/// The cheapest of single reads. On a busy machine, the server's timers would fall into every longer series.
async fn read(server: &Counted) -> anyhow::Result<Vec<Counts>> {
    let mut counts = Vec::new();
    for number in 0..REQUESTS {
        let work = async {
            server.cluster.get(0, &format!("/v1/job/job-0-{number}")).await?;
            Ok(())
        };
        counts.extend(server.during(1, work).await?);
    }
    Ok(counts.into_iter().min_by(|one, other| one[0].total_cmp(&other[0])).into_iter().collect())
}

/// From the registration until the server knows that it runs.
async fn placement(server: &Counted, swarm: &Swarm, round: usize) -> anyhow::Result<Vec<Counts>> {
    let work = async {
        let job = raw_exec(&format!("placed-{round}"), "service", ALLOCS as u64, "/bin/true", &[]);
        server.register(0, &job).await?;
        let reported = || swarm.observations().counters.acknowledged.load(Ordering::Relaxed) as usize;
        eventually("all reports", async || (reported() >= (round + 1) * ALLOCS).then_some(())).await;
        Ok(())
    };
    server.during(ALLOCS, work).await
}

#[tokio::test]
async fn a_server_allocates_no_more_than_is_recorded() {
    let server = Counted::start(tests::bin(), &std::env::temp_dir(), 1, 0).await.unwrap();
    let mut found = BTreeMap::new();
    found.insert("idle-second", lowest(async |_| idle_second(&server).await).await);
    let servers = vec![server.cluster.rpc_listens(0).to_string()];
    let swarm = Swarm::begin(Options { servers, agents: 10, task_events: true, ..Options::default() });
    server.cluster.await_ready_nodes(10).await.unwrap();
    found.insert("placement", lowest(async |round| placement(&server, &swarm, round).await).await);
    found.insert("registration", lowest(async |round| registration(&server, round).await).await);
    // On a busy machine, the scheduler would still be at work on those jobs during all the reads.
    eventually("the end of the evaluations", async || {
        server.cluster.get(0, "/v1/evaluations?status=pending&per_page=1").await.unwrap()
            == serde_json::json!([])
    })
    .await;
    found.insert("read", lowest(async |_| read(&server).await).await);

    let line =
        |(name, [allocations, bytes]): (&&str, &[f64; 2])| format!("{name} {allocations:.0} {bytes:.0}\n");
    let text: String = found.iter().map(line).collect();
    if std::env::var("DROVER_COSTS").is_ok_and(|mode| mode == "write") {
        std::fs::write(RECORDED, &text).unwrap();
    }
    let recorded = std::fs::read_to_string(RECORDED).unwrap();
    assert_eq!(recorded.lines().count(), found.len());
    for line in recorded.lines() {
        let mut words = line.split(' ');
        let counts = found[words.next().unwrap()];
        assert!(
            words.zip(counts).all(|(most, count)| count <= most.parse::<f64>().unwrap() * RISE_MAX),
            "more allocations or bytes than `{line}`:\n{text}\
             If that has a reason, run this test with DROVER_COSTS=write, and give the reason in the commit."
        );
    }
}

#[tokio::test]
async fn a_scrape_costs_no_more_with_more_allocations_and_still_tells_what_is_evident() {
    const COUNTS: [usize; 2] = [200, 4_400];
    let server = Counted::start(tests::bin(), &std::env::temp_dir(), 1, 0).await.unwrap();
    let servers = vec![server.cluster.rpc_listens(0).to_string()];
    let swarm = Swarm::begin(Options { servers, agents: 30, ..Options::default() });
    server.cluster.await_ready_nodes(30).await.unwrap();
    let scrape = async || server.cluster.get(0, "/v1/metrics").await;
    let mut bytes = Vec::new();
    for count in COUNTS {
        server.register(0, &raw_exec("many", "service", count as u64, "/bin/true", &[])).await.unwrap();
        let reported = || swarm.observations().counters.acknowledged.load(Ordering::Relaxed) as usize;
        eventually("all reports", async || reported() >= count).await;
        let mut least = f64::MAX;
        for _ in 0..4 {
            least = least
                .min(lowest(async |_| server.during(1, async { scrape().await.map(drop) }).await).await[1]);
        }
        bytes.push(least);
    }
    let for_each = (bytes[1] - bytes[0]) / (COUNTS[1] - COUNTS[0]) as f64;
    assert!(
        for_each < size_of::<usize>() as f64,
        "a scrape allocates {for_each:.0} bytes for each allocation"
    );

    server.register(0, &unplaceable("nowhere")).await.unwrap();
    eventually("its series", async || scrape().await.unwrap().to_string().contains("nomad.attention.job"))
        .await;
}
