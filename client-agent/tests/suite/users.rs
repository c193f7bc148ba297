//! Which users of the machine reach the files of a task.

use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::Command;

use model::{ClientStatus, Task};
use nix::unistd::User;
use require::require;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell, task};

const SCRIPT: &str = "echo secret > $NOMAD_SECRETS_DIR/own; stat -c %a $NOMAD_SECRETS_DIR; exec sleep 600";

fn as_user(user: &str, program: &str) -> Command {
    let (user, mut command) = (User::from_name(user).unwrap().unwrap(), Command::new(program));
    command.uid(user.uid.as_raw()).gid(user.gid.as_raw());
    command
}

fn reads(user: &str, path: &Path) -> bool {
    as_user(user, "cat").arg(path).output().unwrap().status.success()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn only_its_own_user_reaches_the_secrets_of_a_task() {
    if !require("root", nix::unistd::geteuid().is_root()) {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    for dir in [home.0.path(), &home.allocs()] {
        std::fs::set_permissions(dir, std::fs::Permissions::from_mode(0o711)).unwrap();
    }
    let of = |user: &str| Task { user: user.into(), ..shell(user, SCRIPT) };
    let isolated = || task("isolated", "exec", json!({"command": "/bin/sh", "args": ["-c", SCRIPT]}));
    let mixed =
        server.place(&batch("mixed", vec![of("daemon"), of("bin"), shell("root", SCRIPT), isolated()])).await;
    let alone = server.place(&batch("alone", vec![isolated()])).await;
    let tasks =
        [(mixed, "daemon"), (mixed, "bin"), (mixed, "root"), (mixed, "isolated"), (alone, "isolated")];
    let root = |id: model::AllocId| home.allocs().join(id.to_string());
    for (id, task) in tasks {
        server.until(id, ClientStatus::Running).await;
        let said = || std::fs::read_to_string(root(id).join(format!("alloc/logs/{task}.stdout.0"))).ok();
        assert_eq!(eventually("it has written", || said().filter(|said| !said.is_empty())).await, "777\n");
    }
    for (id, task) in tasks {
        for user in ["daemon", "bin", "nobody"] {
            assert_eq!(
                reads(user, &root(id).join(task).join("secrets/own")),
                user == task,
                "{user} at {task}"
            );
        }
    }
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_group_of_the_logs_reads_them_and_nothing_else() {
    const WRITES: &str = "cd $NOMAD_ALLOC_DIR; mkdir $NOMAD_TASK_NAME; \
        for dir in $NOMAD_SECRETS_DIR $NOMAD_TASK_DIR . data tmp $NOMAD_TASK_NAME; do \
        echo secret > $dir/$NOMAD_TASK_NAME.txt || exit; done; echo written; exec sleep 600";
    if !require("root", nix::unistd::geteuid().is_root()) {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let group = User::from_name("daemon").unwrap().unwrap().gid.as_raw();
    let agent = async |task_log_group, dev| {
        let options = client_agent::Options { task_log_group, dev, ..home.options(&server) };
        client_agent::start(options, CancellationToken::new()).await.unwrap()
    };
    let root = |id: model::AllocId| home.allocs().join(id.to_string());
    let log = |id, task: &str| root(id).join(format!("alloc/logs/{task}.stdout.0"));
    let place = async |name: &str, tasks: Vec<Task>| {
        let names: Vec<String> = tasks.iter().map(|task| task.name.clone()).collect();
        let id = server.place(&batch(name, tasks)).await;
        for task in &names {
            eventually("it has written", || {
                std::fs::read(log(id, task)).is_ok_and(|said| said == b"written\n")
            })
            .await;
        }
        id
    };
    let isolated = || task("isolated", "exec", json!({"command": "/bin/sh", "args": ["-c", WRITES]}));
    let first = agent(None, false).await;
    for dir in [home.0.path(), &home.allocs()] {
        std::fs::set_permissions(dir, std::fs::Permissions::from_mode(0o711)).unwrap();
    }
    let before = place("before", vec![shell("plain", WRITES), isolated()]).await;
    assert!(!reads("daemon", &log(before, "plain")));
    first.shutdown().await;
    drop(first);

    let second = agent(Some(group), false).await;
    let after = place("after", vec![shell("plain", WRITES), isolated()]).await;
    // The collector may itself be a task, and its user keeps its own directories.
    place("collector", vec![Task { user: "daemon".into(), ..shell("plain", WRITES) }]).await;
    for (id, task) in [(before, "plain"), (before, "isolated"), (after, "plain"), (after, "isolated")] {
        eventually("the open log", || reads("daemon", &log(id, task))).await;
        assert!(!reads("bin", &log(id, task)));
        for dir in ["TASK/secrets", "TASK/local", "alloc", "alloc/data", "alloc/tmp", "alloc/TASK"] {
            let file = root(id).join(dir.replace("TASK", task)).join(format!("{task}.txt"));
            assert!(file.exists() && !reads("daemon", &file), "{}", file.display());
        }
    }
    let logs = home.allocs().join("*/alloc/logs/isolated.stdout.*");
    let said = as_user("daemon", "sh").args(["-c", &format!("cat {0}; rm -f {0}", logs.display())]).output();
    assert_eq!(said.unwrap().stdout, b"written\nwritten\n");
    assert!(log(after, "isolated").exists(), "the group has removed a log");
    second.shutdown().await;
    drop(second);

    // Only this one ends the tasks when it stops.
    let third = agent(None, true).await;
    eventually("the closed log", || !reads("daemon", &log(after, "plain"))).await;
    third.shutdown().await;
}
