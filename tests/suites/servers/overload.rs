//! The promise OverloadIsSafe: too much load makes a cluster slow, and never wrong.
//!
//! `DROVER_OVERLOAD_SECONDS` sets how long the load lasts, and also gives the servers their default timers.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use anyhow::ensure;
use reqwest::StatusCode;
use tests::cluster::{Cluster, Setup, Times};
use tests::eventually::eventually;
use tests::job::raw_exec;
use tests::swarm::{Options, Swarm};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;

const AGENTS: usize = 50;
/// Allocations of each job.
const COUNT: usize = 100;
/// Jobs of the burst that shows what the machine can take.
const SAMPLE: usize = 16;
/// Requests that the test keeps open at most, which is far more than the servers let wait.
const OPEN_MAX: usize = 400;

struct Site {
    cluster: Cluster,
    swarm: Swarm,
    requests: AtomicUsize,
}

impl Site {
    async fn start(usual_timers: bool) -> Site {
        // Beside other tests, a server may get no processor for longer than the default lease.
        let times =
            if usual_timers { Times::USUAL } else { Times { raft_multiplier: 10, ..Times::WATCHFUL } };
        let server_lines = "  eval_backlog_limit = 32\n".to_owned();
        let setup = Setup { server_lines, times, ..Setup::default() };
        let cluster = Cluster::start_with(tests::bin(), &std::env::temp_dir(), 3, 0, &setup).await.unwrap();
        let (servers, room) = (cluster.reached_at(), 10_000_000);
        let swarm = Swarm::begin(Options {
            servers,
            agents: AGENTS,
            cpu: room,
            memory_mb: room,
            ..Options::default()
        });
        cluster.await_ready_nodes(AGENTS).await.unwrap();
        Site { cluster, swarm, requests: AtomicUsize::new(0) }
    }

    /// Registers a new job at one of the servers. False if it is refused as the manual says.
    async fn register(&self) -> bool {
        let number = self.requests.fetch_add(1, Ordering::Relaxed);
        let job = raw_exec(&format!("load-{number}"), "service", COUNT as u64, "/bin/true", &[]);
        let request = self.cluster.client().put(format!("{}/v1/jobs", self.cluster.address(number % 3)));
        let answer = request.json(&job).send().await.unwrap();
        if answer.status() == StatusCode::TOO_MANY_REQUESTS {
            assert!(answer.headers().contains_key("retry-after"), "{answer:?}");
            return false;
        }
        assert_eq!(answer.status(), StatusCode::OK, "{}", answer.text().await.unwrap());
        true
    }

    async fn await_running(&self, jobs: usize) {
        eventually("every accepted job running", || async {
            let running = self.swarm.observations().counters.acknowledged.load(Ordering::Relaxed);
            ensure!(running >= (jobs * COUNT) as u64, "{running} allocations of {jobs} jobs");
            Ok(())
        })
        .await;
    }

    /// Evaluations that place nothing may still wait when every allocation runs.
    async fn await_no_backlog(&self) {
        eventually("no pending evaluation", || async {
            let pending = self.cluster.get(0, "/v1/evaluations?status=pending&per_page=1").await?;
            ensure!(pending == serde_json::json!([]), "{pending}");
            Ok(())
        })
        .await;
    }

    async fn term(&self) -> serde_json::Value {
        let leader = self.cluster.leader().await.unwrap();
        let term = self.cluster.get(leader, "/v1/agent/self").await.unwrap()["stats"]["raft"]["term"].take();
        assert!(!term.is_null());
        term
    }
}

/// Sends a registration at every `interval`, whatever became of the earlier ones. Returns which were accepted.
async fn flood(site: &Arc<Site>, interval: Duration, time: Duration) -> Vec<bool> {
    let (open, mut requests) = (Arc::new(Semaphore::new(OPEN_MAX)), JoinSet::new());
    let (mut ticks, start) = (tokio::time::interval(interval), Instant::now());
    while start.elapsed() < time || requests.len() < OPEN_MAX {
        // Beside other tests the sample may have been slow, so the load ends with a burst that is surely too large.
        if start.elapsed() < time {
            ticks.tick().await;
        }
        let (site, place) = (site.clone(), open.clone().acquire_owned().await.unwrap());
        requests.spawn(async move { (site.register().await, place).0 });
    }
    requests.join_all().await
}

#[tokio::test(flavor = "multi_thread")]
async fn overload_is_safe() {
    let seconds = std::env::var("DROVER_OVERLOAD_SECONDS").ok().map(|text| text.parse().unwrap());
    let site = Arc::new(Site::start(seconds.is_some()).await);
    let (term, start) = (site.term().await, Instant::now());
    let sample = futures::future::join_all((0..SAMPLE).map(|_| site.register())).await;
    assert!(sample.iter().all(|accepted| *accepted));
    site.await_running(SAMPLE).await;
    let per_job = start.elapsed() / SAMPLE as u32;

    let answers = flood(&site, per_job / 10, Duration::from_secs(seconds.unwrap_or(6))).await;
    let accepted = answers.iter().filter(|accepted| **accepted).count();
    println!("one job took {per_job:?}; {accepted} of {} were accepted", answers.len());
    assert!(accepted > 0 && accepted < answers.len(), "{accepted} of {} were accepted", answers.len());

    site.await_running(SAMPLE + accepted).await;
    site.await_no_backlog().await;
    assert!(site.register().await, "the cluster takes jobs again");
    let jobs = SAMPLE + accepted + 1;
    site.await_running(jobs).await;
    assert_eq!(site.cluster.nodes_marked_down(), 0);
    assert_eq!(site.term().await, term, "the leader stayed");
    assert_eq!(site.cluster.get(0, "/v1/jobs").await.unwrap().as_array().unwrap().len(), jobs);
    let allocs = site.swarm.observations().observed_allocs();
    assert_eq!(allocs.len(), jobs * COUNT, "no allocation was replaced");
    assert!(allocs.values().all(|alloc| alloc.running), "no allocation was stopped");
}
