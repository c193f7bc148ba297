//! A short fault run: real servers, faults, and every promise that a minute can check.

use tests::chaos::loopback::{Loopback, Options};
use tests::chaos::{Kind, Plan, run};

/// One fault of each category. The `chaos` program runs all kinds.
const KINDS: [Kind; 6] =
    [Kind::KillLeader, Kind::MinorityLeads, Kind::KillAgent, Kind::TornTail, Kind::Wipe, Kind::PauseLeader];

/// Operations a second. The rate of the `chaos` program would take all processors from the quick build and the other tests.
const RATE: f64 = 40.0;
/// A busy machine cannot schedule at that rate, so the load slows down when the scheduler is this many evaluations behind.
const BACKLOG_MAX: usize = 64;
/// Ten seconds of the load, which is more than a fault and its recovery take on an idle machine.
const OPERATIONS_PER_FAULT: u64 = 400;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn faults_under_load_break_no_promise() {
    let plan = Plan { rate: RATE, operations_per_fault: Some(OPERATIONS_PER_FAULT), ..Plan::of(1, &KINDS) };
    let options = Options {
        bin: tests::bin().to_owned(),
        dir: std::env::temp_dir(),
        servers: plan.servers,
        clients: 5,
        planted: None,
        seed: plan.seed,
        backlog_max: BACKLOG_MAX,
    };
    let mut site = Loopback::start(&options).await.unwrap();
    let outcome = run::run(&mut site, &plan).await.unwrap();
    // Machine speed must not fail this test. The `chaos` program does check the rate.
    let found = outcome.faults_found(0.0);
    assert!(found.is_empty(), "{found:?}\n{outcome}");
    assert!(outcome.acknowledged > 0 && outcome.faults[&Kind::KillLeader].pause.is_some(), "{outcome}");
}
