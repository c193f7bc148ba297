//! Short fault runs: real servers, faults, every promise that a minute can check, and a user's clients beside them.

use std::collections::BTreeSet;
use std::process::{Command, Output};

use require::require;
use runtime::Mint;
use tests::chaos::loopback::{Loopback, Options};
use tests::chaos::{Kind, Plan, run};
use tests::history::{Call, Outcome};
use tests::workload::chooser::Chooser;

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
        nodes: 0,
        planted: None,
        seed: plan.seed,
        backlog_max: BACKLOG_MAX,
    };
    let mut site = Loopback::start(&options).await.unwrap();
    let outcome = run::run(&mut site, &plan, None).await.unwrap();
    // Machine speed must not fail this test. The `chaos` program does check the rate.
    let found = outcome.faults_found(0.0);
    assert!(found.is_empty(), "{found:?}\n{outcome}");
    assert!(outcome.acknowledged > 0 && outcome.faults[&Kind::KillLeader].pause.is_some(), "{outcome}");
}

/// A run fails if it never checks a promise, and a short one on a busy machine gives each worker only a few turns.
#[test]
fn a_worker_begins_with_a_check_and_set_and_repeats_one_without_an_answer() {
    for seed in 0..100 {
        let (mint, mut chooser) = (Mint::seeded(seed), Chooser::new(3, 12));
        let mut turn = |outcome: Outcome| {
            let (key, call) = chooser.choose(&mint);
            chooser.learn(key, &outcome);
            (key, call)
        };
        for (index, outcome) in [(5, Outcome::Unknown), (8, Outcome::Refused(9))] {
            let (read_key, read) = turn(Outcome::Read(index, None));
            let (written_key, write) = turn(outcome);
            assert_eq!((read, read_key), (Call::Read, written_key), "seed {seed}");
            assert!(matches!(write, Call::Write { expected, .. } if expected == Some(index)), "{write:?}");
        }
        let later_keys: BTreeSet<u64> = (0..200).map(|_| turn(Outcome::Unknown).0).collect();
        assert_eq!(later_keys.len(), 12, "seed {seed}");
    }
}

const CLIENT: &str = include_str!("../../deploy/examples/clients/client.py");

/// Runs a shell's line under two faults, with Python's client in `$0`. Returns the output and the timeline.
fn under_faults(client: &str, line: &str) -> (Output, String) {
    let dir = tempfile::tempdir().unwrap();
    std::fs::write(dir.path().join("client.py"), client).unwrap();
    let mut chaos = Command::new(env!("CARGO_BIN_EXE_chaos"));
    chaos.args([
        "--faults=DropResponse,KillLeader",
        "--rate=5",
        "--min-rate=0",
        "--timeline=timeline",
        "--bin",
    ]);
    chaos.arg(tests::bin()).args(["--", "sh", "-c", line, "client.py"]).current_dir(dir.path());
    let output = chaos.env("RUST_CLIENT", env!("CARGO_BIN_EXE_example-client")).output().unwrap();
    (output, std::fs::read_to_string(dir.path().join("timeline")).unwrap())
}

fn has_python() -> bool {
    require("python3", Command::new("python3").arg("--version").output().is_ok())
}

#[test]
fn both_example_clients_stay_correct_under_faults() {
    if !has_python() {
        return;
    }
    // They go on until both faults have come, however slow the machine is.
    let line = r#"until grep -q 'KillLeader has ended' timeline && grep -q 'is dropped' timeline; do
        python3 "$0" 4 & "$RUST_CLIENT" 4 && wait $! || exit
    done"#;
    let (output, timeline) = under_faults(CLIENT, line);
    let (own, report) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(output.status.success() && report.contains("of which 0 broken"), "{own}{report}{timeline}");
    assert!(own.contains("trying again") && own.lines().all(|line| line.contains("Z client: ")), "{own}");
}

#[test]
fn a_client_that_repeats_a_dispatch_without_its_token_is_caught() {
    if !has_python() {
        return;
    }
    let careless = CLIENT.replace("?idempotency_token={runs}", "");
    let (output, timeline) = under_faults(&careless, r#"python3 "$0" 200 || exit 7"#);
    let report = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(7) && report.contains("dispatches have launched"), "{report}");
    assert!(timeline.contains("/dispatch has succeeded, and its response is dropped"), "{timeline}");
}

#[test]
fn an_interrupted_command_has_the_time_to_clean_up() {
    let (output, timeline) = under_faults("", "kill -INT $PPID; sleep 1; echo cleaned");
    assert_eq!((output.status.code(), &output.stdout[..]), (Some(130), &b"cleaned\n"[..]), "{output:?}");
    assert!(timeline.contains("the command has ended"), "{timeline}");
}
