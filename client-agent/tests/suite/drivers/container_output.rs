//! A container's log is what it has printed: with a terminal, in a burst at its end, and while no agent runs.

use std::process::Command;

use model::job::LogConfig;
use model::{AllocId, ClientStatus, Task};
use serde_json::{Value, json};

use super::{DOCKER, Remains, image, output, until_ready};
use crate::agent::Home;
use crate::fake_server::FakeServer;

/// Waits for the test's sign.
const WAIT: &str = "until [ -e /alloc/data/go ]; do sleep 0.1; done";
const GAP: &str = "[drover: output may be missing here";

fn task(script: &str, logging: Value) -> Task {
    let mut task = DOCKER.task(script);
    task.config.extend([("network_mode".to_owned(), json!("none")), ("logging".to_owned(), logging)]);
    task.log_config = LogConfig { max_files: 2, max_file_size_mb: 10, disabled: false, stays_on_node: false };
    task
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_terminal_and_a_last_burst_leave_the_output_whole() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task = task("head -c 40000 /dev/zero | tr '\\0' a; echo; seq 1 3000; printf end", Value::Null);
    task.config.insert("tty".into(), json!(true));
    let id = DOCKER.place(&server, "terminal", task).await;
    server.until(id, ClientStatus::Complete).await;
    let numbers: String = (1..=3000).map(|number| format!("{number}\r\n")).collect();
    let said = output(&home, id, "stdout");
    assert!(said == format!("{}\r\n{numbers}end", "a".repeat(40_000)), "{} bytes", said.len());
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_local_log_driver_leaves_long_lines_whole() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    // The engine splits a line after 16,384 bytes. The last line has a stamp of its own, which must stay.
    let (lengths, own) = ([1, 40_000, 16_384, 16_383, 20_000], "a 2999-01-01T00:00:00.000000000Z b");
    let script = lengths.map(|length| format!("head -c {length} /dev/zero | tr '\\0' a; echo; ")).concat();
    // One of these characters lies across the split.
    let wide = "€".repeat(6000);
    let mut ids = Vec::new();
    for (tty, end) in [(true, "\r\n"), (false, "\n")] {
        let mut task =
            task(&format!("{script} echo {wide}; echo {own}; printf end"), json!({"type": "local"}));
        task.config.insert("tty".into(), json!(tty));
        let id = DOCKER.place(&server, &format!("local-{tty}"), task).await;
        server.until(id, ClientStatus::Complete).await;
        let (said, lines) = (output(&home, id, "stdout"), lengths.map(|length| "a".repeat(length)).join(end));
        assert!(
            said == format!("{lines}{end}{wide}{end}{own}{end}end"),
            "{tty}: {:?}",
            said.replace("aaaa", "")
        );
        ids.push(id);
    }
    Remains::of(&home, &ids).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn output_without_an_agent_is_kept_or_its_gap_is_marked() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let print = |padding: usize| {
        format!("awk 'BEGIN {{ for (n = 1; n <= 600; n++) printf \"%d %{padding}s\\n\", n, \"\" }}'")
    };
    let small = json!({"config": {"max-size": "8k"}});
    let kept = task(&format!("echo ready; {WAIT}; {}", print(9000)), Value::Null);
    let dropped = task(&format!("echo ready; {WAIT}; {}", print(1)), small);
    let ids = [DOCKER.place(&server, "kept", kept).await, DOCKER.place(&server, "dropped", dropped).await];
    for id in ids {
        until_ready(&home, &server, id).await;
    }
    agent.kill();
    for id in ids {
        std::fs::write(home.allocs().join(format!("{id}/alloc/data/go")), "").unwrap();
        assert!(Command::new("docker").args(["wait", &format!("t-{id}")]).output().unwrap().status.success());
    }
    let _agent = home.process(&server);
    let lines = async |id: AllocId| {
        server.until(id, ClientStatus::Complete).await;
        let said = output(&home, id, "stdout");
        // The agent may have been killed before the checkpoint of this line.
        said.trim_start_matches("ready\n").lines().map(|line| line.trim_end().to_owned()).collect::<Vec<_>>()
    };
    let numbers: Vec<String> = (1..=600).map(|number| number.to_string()).collect();
    assert_eq!(lines(ids[0]).await, numbers);
    let rest = lines(ids[1]).await;
    assert!(rest[0].starts_with(GAP) && rest.len() > 1 && numbers.ends_with(&rest[1..]), "{rest:?}");
    Remains::of(&home, &ids).until_idle().await;
}
