//! Tries each row of the table in `docs/reference/isolation.md` that says what the tasks of each driver can do.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::MetadataExt;

use model::ClientStatus;
use require::require;

use super::{DOCKER, EXEC, RAW_EXEC, image, output, until_ready, until_says};
use crate::agent::Home;
use crate::fake_server::FakeServer;

const MANUAL: &str = include_str!("../../../../docs/reference/isolation.md");
const HEADING: &str = "| a task can | `raw_exec` | `exec` | `docker` |";
/// A row's text, and a command that succeeds if the task can do it. Nothing is written to the machine's files.
const PROBES: [(&str, &str); 9] = [
    ("read the machine's programs and `/etc`", "is_machine"),
    ("read the files there that only root may read", "is_machine && cat /etc/shadow"),
    ("change them for the machine", r#": >>/etc/passwd && [ "$(stat -c %d:%i /etc/passwd)" = "$INODE" ]"#),
    ("read the machine's other directories", "cat $CANARY"),
    ("read the agent's state", "ls $STATE"),
    ("read another allocation's secrets", "cat $NEIGHBOUR"),
    ("see the machine's processes", r#"[ "$(cat /proc/$PID/comm)" = "$COMM" ]"#),
    ("use the machine's network, loopback included", r#"grep -q "0100007F:$PORT " /proc/net/tcp"#),
    (
        "mount a file system, outside a user namespace of its own",
        "cd $NOMAD_TASK_DIR && mkdir m && mount -t tmpfs m m && umount m",
    ),
];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_driver_reaches_what_the_manual_says() {
    if !require("root", nix::unistd::geteuid().is_root()) {
        return;
    }
    let rows = MANUAL.lines().skip_while(|line| *line != HEADING).skip(2).take_while(|line| !line.is_empty());
    let rows: Vec<Vec<&str>> = rows.map(|row| row.split('|').skip(1).map(str::trim).collect()).collect();
    assert_eq!(rows.iter().map(|row| row[0]).collect::<Vec<_>>(), PROBES.map(|(text, _)| text));

    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let script = "echo secret > $NOMAD_SECRETS_DIR/own; echo ready; exec sleep 600";
    let neighbour = EXEC.place(&server, "neighbour", EXEC.task(script)).await;
    until_ready(&home, &server, neighbour).await;
    let canary = home.0.path().join("canary");
    fs::write(&canary, "").unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let line_of = |path| fs::read_to_string(path).unwrap().trim_end().to_owned();
    let passwd = fs::metadata("/etc/passwd").unwrap();
    let env = [
        ("INODE", format!("{}:{}", passwd.dev(), passwd.ino())),
        ("PASSWD", line_of("/etc/passwd")),
        ("CANARY", canary.display().to_string()),
        ("STATE", home.state().display().to_string()),
        ("NEIGHBOUR", format!("{}/{neighbour}/t/secrets/own", home.allocs().display())),
        ("PID", std::process::id().to_string()),
        ("COMM", line_of("/proc/self/comm")),
        ("PORT", format!("{:04X}", listener.local_addr().unwrap().port())),
    ];
    let tries = PROBES.map(|(_, probe)| format!("if ({probe}) >/dev/null; then echo yes; else echo no; fi"));
    let script = format!(
        r#"is_machine() {{ [ "$(cat /etc/passwd)" = "$PASSWD" ]; }}; {}; echo end"#,
        tries.join("; ")
    );

    for (column, kit) in [(1, RAW_EXEC), (2, EXEC), (3, DOCKER)] {
        if kit.driver == "docker" && !image::made() {
            continue;
        }
        let mut task = kit.task(&script);
        task.env.extend(env.iter().map(|(name, value)| ((*name).to_owned(), value.clone())));
        let id = kit.place(&server, "reach", task).await;
        server.until(id, ClientStatus::Complete).await;
        until_says(&home, id, "stdout", "end").await;
        for (row, answer) in rows.iter().zip(output(&home, id, "stdout").lines()) {
            assert_eq!(answer, row[column], "{}: {}\n{}", kit.driver, row[0], output(&home, id, "stderr"));
        }
    }
    agent.shutdown().await;
}
