//! Command lines for a cluster, run in the directory of the suite's job files.

use std::process::Stdio;

use tests::cluster::Cluster;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::process::Command;

/// The command of a line whose words are separated by single blanks.
pub(crate) fn command(cluster: &Cluster, line: &str) -> Command {
    let mut command = Command::new(tests::bin());
    command.args(line.split(' ')).env("NOMAD_ADDR", cluster.address(0));
    command.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/suites/setups/jobs"));
    command.stdout(Stdio::piped()).kill_on_drop(true);
    command
}

/// Runs a line, asserts its exit status and returns both outputs.
pub(crate) async fn run(cluster: &Cluster, line: &str, status: i32) -> String {
    let output = command(cluster, line).output().await.unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    assert_eq!(output.status.code(), Some(status), "{line}: {text}");
    text
}

/// Asserts a line's exit status and that its output contains `part`.
pub(crate) async fn prints(cluster: &Cluster, line: &str, status: i32, part: &str) {
    let text = run(cluster, line, status).await;
    assert!(text.contains(part), "{line} does not print {part:?}:\n{text}");
}

/// Runs a line at a terminal in the cluster's directory, and types an answer. Returns the exit status and the screen.
pub(crate) async fn at_terminal(cluster: &Cluster, line: &str, answer: &str) -> (i32, String) {
    let (mut terminal, other_end) = pty_process::open().unwrap();
    let command =
        pty_process::Command::new(tests::bin()).args(line.split(' ')).env("NOMAD_ADDR", cluster.address(0));
    let mut child =
        command.env("NO_COLOR", "1").current_dir(cluster.dir()).kill_on_drop(true).spawn(other_end).unwrap();
    terminal.write_all(format!("{answer}\n").as_bytes()).await.unwrap();
    let mut screen = Vec::new();
    // A terminal whose program has ended cannot be read.
    let _ended = terminal.read_to_end(&mut screen).await;
    (child.wait().await.unwrap().code().unwrap(), String::from_utf8_lossy(&screen).into_owned())
}
