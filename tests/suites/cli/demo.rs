//! The demo, from startup to cleanup.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use serde_json::Value;
use tests::agent_process::AgentProcess;
use tests::eventually::eventually;
use tokio::net::TcpSocket;

use crate::setups::agent::{Done, drover};

/// The command line of a process that names `dir`.
fn process_in(dir: &std::path::Path) -> Option<String> {
    let processes = std::fs::read_dir("/proc").unwrap().flatten();
    let mut commands =
        processes.filter_map(|process| std::fs::read_to_string(process.path().join("cmdline")).ok());
    commands.find(|command| command.contains(dir.to_str().unwrap()))
}

#[tokio::test]
async fn a_killed_demo_leaves_no_process() {
    let dir = tempfile::tempdir().unwrap();
    let mut demo = drover(dir.path()).arg("demo").stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(demo.stdout.take().unwrap()).lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains("demo-service is healthy")) && process_in(dir.path()).is_some());
    demo.kill().and_then(|()| demo.wait()).unwrap();
    eventually("the end of all agents and tasks", async || process_in(dir.path()).map_or(Ok(()), Err)).await;
}

#[tokio::test]
async fn an_agent_that_the_user_has_started_again_keeps_its_ports_and_its_directory() {
    let dir = tempfile::tempdir().unwrap();
    let mut demo =
        drover(dir.path()).arg("demo").stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(demo.stdout.take().unwrap()).lines().map_while(Result::ok);
    let kill_client = lines.find(|line| line.contains("# a client agent")).unwrap();
    let run = |script: &str| assert!(Command::new("sh").args(["-ec", script]).status().unwrap().success());
    run(&kill_client);
    assert!(lines.any(|line| line == "--> client-1 has stopped."));
    let home = std::fs::read_dir(dir.path()).unwrap().next().unwrap().unwrap().path().join("client-1");
    let (config, log) = (home.join("agent.json"), home.join("again.log"));
    let written: Value = serde_json::from_slice(&std::fs::read(&config).unwrap()).unwrap();
    for name in ["http", "rpc", "serf"] {
        // This is how the kernel would use the port for another program's connection.
        let address = format!("127.0.0.1:{}", written["ports"][name]).parse().unwrap();
        assert!(TcpSocket::new_v4().unwrap().bind(address).is_err(), "the demo has let go of {address}");
    }
    let mut again = AgentProcess::start(&mut drover(dir.path()), &[], &config, log).unwrap();
    eventually("its start", async || again.log().contains("agent started!")).await;
    run(&format!("kill -INT {}", demo.id()));
    let said = String::from_utf8(demo.wait_with_output().unwrap().stderr).unwrap();
    assert!(said.contains("You have started client-1 yourself") && config.exists(), "{said}");
    run(&format!("kill -TERM {}", again.pid()));
    eventually("its end", || std::future::ready(again.ended())).await;
}

#[test]
fn the_demo_exits_and_cleans_up() {
    let dir = tempfile::tempdir().unwrap();
    let output = drover(dir.path()).args(["demo", "-exit", "-verbose"]).output().unwrap();
    let text = Done(output).ok();
    for part in [
        "==> Starting 3 servers and 2 client agents in ",
        "state=leader",
        "==> Registered job demo-service through server-",
        "job id=demo-batch type=batch status=dead running=0 complete=1 failed=0",
        "==> demo-service is healthy and demo-batch is complete, after ",
        " with exit code 1.",
        "==> The update was stopped: Failed due to unhealthy allocations - rolling back to job version 0.",
        "==> Version 2 is the good one again, and healthy.",
        "==> The service answered ",
    ] {
        assert!(text.contains(part), "{part}: {text}");
    }
    let left: Vec<_> = std::fs::read_dir(dir.path()).unwrap().collect();
    assert!(left.is_empty(), "{left:?}");
}

#[test]
fn tasks_of_a_killed_agent_end_even_if_a_build_has_replaced_the_program() {
    let (dir, bin) =
        (tempfile::tempdir().unwrap(), tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap());
    let program = bin.path().join("drover");
    std::fs::hard_link(tests::bin(), &program).unwrap();
    let mut command = Command::new(program);
    command.arg("demo").env("TMPDIR", dir.path()).stdin(Stdio::null()).stdout(Stdio::piped());
    let mut demo = command.spawn().unwrap();
    let mut lines = BufReader::new(demo.stdout.take().unwrap()).lines().map_while(Result::ok);
    let story: Vec<_> =
        lines.by_ref().take_while(|line| !line.starts_with("The web interface: http://")).collect();
    assert!(story.len() < 25, "{story:#?}");
    let kill_client = story.iter().find(|line| line.contains("# a client agent")).unwrap();
    drop(bin);
    let run = |script: &str| assert!(Command::new("sh").args(["-ec", script]).status().unwrap().success());
    run(kill_client);
    assert!(lines.any(|line| line == "--> client-1 has stopped."));
    run(&format!("kill -INT {}", demo.id()));
    assert!(lines.any(|line| line.starts_with("Ending the cluster")));
    run(&format!("kill -INT {}", demo.id()));
    assert!(demo.wait().unwrap().success());
    assert_eq!(process_in(dir.path()), None);
}

#[test]
fn a_full_or_closed_output_ends_the_cluster() {
    let dir = tempfile::tempdir().unwrap();
    let full = std::fs::File::create("/dev/full").unwrap();
    let failed = drover(dir.path()).arg("demo").stdout(full).output().unwrap();
    let said = String::from_utf8_lossy(&failed.stderr);
    assert_eq!(
        (failed.status.code(), said.matches("Error writing the output").count()),
        (Some(1), 1),
        "{said}"
    );

    let mut demo = drover(dir.path()).arg("demo").stdout(Stdio::piped()).spawn().unwrap();
    let first = BufReader::new(demo.stdout.take().unwrap()).lines().next().unwrap().unwrap();
    assert!(first.starts_with("==> Starting") && demo.wait().unwrap().success(), "{first}");
    let left: Vec<_> = std::fs::read_dir(dir.path()).unwrap().collect();
    assert!(left.is_empty(), "{left:?}");
}
