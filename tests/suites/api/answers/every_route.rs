//! Sends a crowd to each route of the OpenAPI document. `DROVER_CROWDED` names an optimized program, for the full size.

use std::collections::BTreeMap;
use std::fs;
use std::time::{Duration, Instant};

use tests::eventually::eventually;

use super::calls::{self, Call};
use super::crowd::{self, Reader};
use super::large::{CLIENT, Large, SERVER, Size};
use super::peak::Peak;

/// A health check that takes longer counts as unanswered.
const PATIENCE: Duration = Duration::from_secs(20);
/// A response of up to this many bytes is never refused.
const SMALL: usize = 64 << 10;
/// The test would prove little if these failed for every caller.
const MUST_SUCCEED: [&str; 10] = [
    "/explain?",
    "/plan?",
    "/versions?",
    "/allocations?",
    "/whatif?",
    "/statuses?",
    "/metrics?",
    "/logs/",
    "/match?",
    "/kv/",
];

#[tokio::test(flavor = "multi_thread")]
async fn no_route_takes_more_memory_than_the_budget() {
    let (program, size, count) = match std::env::var_os("DROVER_CROWDED") {
        Some(program) => (program.into(), Size::FULL, 90),
        None => (tests::bin().to_owned(), Size::SMALL, 15),
    };
    let large = Large::of_program(&program, size).await;
    large.fill_the_catalog(size).await;
    let calls = calls::of_all_routes(&large, size).await;
    assert!(calls.len() > 200);
    if size.allocs == Size::FULL.allocs {
        let groups = fs::read_to_string(process(&large, SERVER) + "/cgroup").unwrap();
        assert!(groups.contains("drover-capped"), "run this through tests/runs/with-capped-server");
        await_tables(&large).await;
    }
    let mut trial = Trial::new(&large, size, count);
    for call in &calls {
        trial.try_route(call).await;
    }
    assert!(trial.faults.is_empty(), "{:#?}\n{}", trial.faults, trial.lines.join("\n"));
    let areas = fs::read_to_string(process(&large, SERVER) + "/smaps").unwrap();
    let asks_for_huge_pages = |line: &str| line.starts_with("VmFlags:") && line.contains(" hg");
    assert!(!areas.lines().any(asks_for_huge_pages), "huge pages can take more than this budget");
    // A thread's stack may have the flag too, but the allocator's area has a gigabyte.
    let mut largest = areas.split("\nSize:").filter(|area| {
        area.split_whitespace().next().is_some_and(|kib| kib.parse().is_ok_and(|kib: u64| kib >= 1 << 19))
    });
    assert!(
        largest.any(|area| area.contains(" nh")),
        "some kernels use huge pages unless they are forbidden"
    );
    large.await_no_answers().await;
    // Printed last, so that the output of a failure begins with its reason.
    println!("{}", trial.lines.join("\n"));
}

#[tokio::test(flavor = "multi_thread")]
async fn the_crowds_find_a_server_whose_budget_is_turned_off() {
    let size = Size { allocs: 10, budget_mb: 0, ..Size::SMALL };
    let large = Large::start(size).await;
    large.fill_the_catalog(size).await;
    let calls = calls::of_all_routes(&large, size).await;
    let mut trial = Trial::new(&large, Size::SMALL, 15);
    trial.try_route(calls.iter().find(|call| call.target.contains("/match?")).unwrap()).await;
    assert!(trial.faults.iter().any(|fault| fault.starts_with("above the limit")), "{:#?}", trial.lines);
}

struct Trial<'a> {
    large: &'a Large,
    /// The size of a crowd.
    count: usize,
    /// For each agent, what it took before the first crowd, and its budget.
    limits_mib: [usize; 2],
    peaks: [Peak; 2],
    lines: Vec<String>,
    faults: Vec<String>,
}

impl<'a> Trial<'a> {
    fn new(large: &'a Large, size: Size, count: usize) -> Self {
        let mut peaks = [SERVER, CLIENT].map(|agent| Peak::of(process(large, agent)));
        let before = peaks.each_mut().map(Peak::take_mib);
        let lines = vec![format!("{before:?} MiB before the first crowd")];
        Trial {
            large,
            count,
            limits_mib: [(before[SERVER] + size.budget_mb).min(512), before[CLIENT] + size.client_budget_mb],
            peaks,
            lines,
            faults: Vec::new(),
        }
    }

    /// Each variant is sent once, and gets a crowd if it makes the response grow. A large response also gets one at the
    /// client agent.
    async fn try_route(&mut self, call: &Call) {
        let (status, length) = self.alone(call.callers()[0], call).await;
        if status != 200 && call.is_read() && MUST_SUCCEED.iter().any(|part| call.target.contains(part)) {
            self.faults.push(format!("status {status}: {call}"));
        }
        self.send_crowds(if length > SMALL { &[SERVER, CLIENT] } else { &[SERVER] }, call).await;
        for variant in call.variants() {
            let (status, grown) = self.alone(call.callers()[0], &variant).await;
            self.check_memory(&variant);
            if status == 200 && grown / 2 > length.max(SMALL) {
                self.send_crowds(&[SERVER], &variant).await;
            }
        }
    }

    /// The status and the length of the response, which for a stream is `usize::MAX`.
    async fn alone(&mut self, caller: &str, call: &Call) -> (u16, usize) {
        // A node has no metric that says when the readers before this one have given their memory back.
        let large = self.large;
        let ask = async || {
            Some(Reader::ask(large, SERVER, caller, call).await.head().await)
                .filter(|(status, _)| *status != 429)
        };
        let (status, head) = eventually(&format!("room for {call}"), ask).await;
        // Nomad's API has 500 for many mistakes of the caller, and 501 for what it lacks.
        if status > 501 {
            self.faults.push(format!("status {status} for {caller} alone: {call}"));
        }
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
        (status, length.unwrap_or(if head.contains("chunked") { usize::MAX } else { 0 }))
    }

    /// In a crowd, each caller gets the status that it gets alone, or 429 instead of a success. Not all get 429.
    async fn send_crowds(&mut self, agents: &[usize], call: &Call) {
        let mut expected = BTreeMap::new();
        for &caller in call.callers() {
            expected.insert(caller, self.alone(caller, call).await.0);
        }
        for &agent in agents {
            let (began, mut slowest) = (Instant::now(), Duration::ZERO);
            let seen = tokio::select! {
                seen = crowd::send(self.large, agent, self.count, call) => seen,
                () = check_health(self.large, &mut slowest) => panic!("no health check was answered beside {call}"),
            };
            let is_wrong = |(caller, status): &(&str, u16)| {
                *status != expected[caller] && (*status, expected[caller]) != (429, 200)
            };
            let count_of = |wanted| seen.iter().filter(|(_, status)| *status == wanted).count();
            let refused = count_of(429);
            // A client agent has metrics of its own.
            let is_comparable = agent == SERVER || !call.target.starts_with("/v1/metrics");
            if is_comparable && seen.iter().any(is_wrong) || refused > 0 && count_of(200) == 0 {
                self.faults.push(format!("agent {agent} gave {seen:?} instead of {expected:?}: {call}"));
            }
            if refused > 0 || agents.len() > 1 {
                self.large.await_no_answers().await;
            }
            let peaks = self.check_memory(call);
            let time = began.elapsed();
            self.lines.push(format!(
                "{peaks:?} MiB, {refused} refused by agent {agent}, {time:.1?}, health {slowest:.0?}: {call}"
            ));
        }
    }

    /// Returns the peaks of both agents since the last check.
    fn check_memory(&mut self, call: &Call) -> [usize; 2] {
        [SERVER, CLIENT].map(|agent| {
            let (peak, limit) = (self.peaks[agent].take_mib(), self.limits_mib[agent]);
            if peak > limit {
                self.faults
                    .push(format!("above the limit of {limit} MiB, agent {agent} took {peak}: {call}"));
            }
            peak
        })
    }
}

fn process(large: &Large, agent: usize) -> String {
    format!("/proc/{}", large.cluster.pid(agent).unwrap())
}

/// The cache of the tables belongs to the state, and their writer may wait for ten seconds.
async fn await_tables(large: &Large) {
    let mut before = f64::NAN;
    loop {
        let written = large.metric("nomad_raft_tables_rows_written").await;
        if written == std::mem::replace(&mut before, written) {
            return;
        }
        tokio::time::sleep(Duration::from_secs(12)).await;
    }
}

/// Ends when a check fails.
async fn check_health(large: &Large, slowest: &mut Duration) {
    loop {
        let (began, check) =
            (Instant::now(), large.request("stranger", "/v1/agent/health").timeout(PATIENCE));
        if !check.send().await.is_ok_and(|answer| answer.status() == 200) {
            return;
        }
        *slowest = began.elapsed().max(*slowest);
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
