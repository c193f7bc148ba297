//! An agent beside another node, or beside Nomad: it ends and removes only what is its own.

use std::process::Command;

use client_agent::{DockerSettings, EndTasksError, StartError, end_tasks};
use model::{AllocId, ClientStatus};

use super::remains::Remains;
use super::{DOCKER, image, until_ready};
use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;

const SCRIPT: &str = "trap 'exit 0' INT TERM; echo ready; while :; do sleep 0.05; done";

/// When the allocation's container was started; empty when there is none that runs.
fn runs_since(id: AllocId) -> String {
    let format = "{{if .State.Running}}{{.State.StartedAt}}{{end}}";
    let name = format!("t-{id}");
    let looked = Command::new("docker").args(["inspect", "--format", format, &name]).output().unwrap();
    String::from_utf8(looked.stdout).unwrap().trim().to_owned()
}

async fn place(home: &Home, server: &FakeServer, name: &str) -> AllocId {
    let id = DOCKER.place(server, name, DOCKER.task(SCRIPT)).await;
    until_ready(home, server, id).await;
    id
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_removes_only_its_own_containers() {
    if !image::made() {
        return;
    }
    let ((home, server), (other_home, other_server)) =
        ((Home::new(), FakeServer::start().await), (Home::new(), FakeServer::start().await));
    let (agent, other_agent) = (home.process(&server), other_home.process(&other_server));
    let id = place(&home, &server, "mine").await;
    let other_id = place(&other_home, &other_server, "other").await;
    let since = runs_since(id);
    assert!(!since.is_empty());

    // The restarted agent has its identity but no state, and finds a container that the servers do not know.
    other_agent.kill();
    std::fs::remove_dir_all(other_home.allocs()).unwrap_or_default();
    for entry in std::fs::read_dir(other_home.state()).unwrap().flatten() {
        if !entry.file_name().to_string_lossy().ends_with("-id") {
            std::fs::remove_dir_all(entry.path()).or_else(|_| std::fs::remove_file(entry.path())).unwrap();
        }
    }
    other_server.change(|inner| inner.allocs.clear());
    let other_agent = other_home.process(&other_server);
    eventually("the unknown container is gone", || runs_since(other_id).is_empty().then_some(())).await;
    assert_eq!(runs_since(id), since);

    // `end_tasks` fails while the agent runs, and never touches the other node.
    let end = |home: &Home| {
        let (state, allocs) = (home.state(), home.allocs());
        async move { end_tasks(&state, &allocs, [DockerSettings::default()]).await }
    };
    let refused = end(&home).await;
    assert!(matches!(refused, Err(EndTasksError::State(StartError::Locked { .. }))), "{refused:?}");
    other_agent.kill();
    end(&other_home).await.unwrap();
    assert_eq!((runs_since(id), server.status(id)), (since, Some(ClientStatus::Running)));
    agent.kill();
    end(&home).await.unwrap();
    std::fs::remove_dir_all(home.allocs()).unwrap();
    Remains::of(&home, &[id, other_id]).until_none().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn containers_end_although_their_node_has_lost_its_id() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let id = place(&home, &server, "forgotten").await;
    agent.kill();
    std::fs::remove_dir_all(home.state()).unwrap();
    end_tasks(&home.state(), &home.allocs(), [DockerSettings::default()]).await.unwrap();
    assert_eq!(runs_since(id), "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_engine_that_is_off_is_an_obstacle_only_while_a_container_runs() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.process(&server);
    let id = place(&home, &server, "stranded").await;
    agent.kill();
    // The file stays, as after `systemctl stop podman.socket`.
    let socket = home.0.path().join("podman.sock");
    drop(std::os::unix::net::UnixListener::bind(&socket).unwrap());
    let plugins =
        serde_json::json!({"podman": {"config": {"socket_path": format!("unix://{}", socket.display())}}});
    let off = DockerSettings::of_podman(&serde_json::from_value(plugins).unwrap()).unwrap().unwrap();
    let refusal = end_tasks(&home.state(), &home.allocs(), [off.clone()]).await.unwrap_err().to_string();
    assert!(
        refusal.contains("still runs") && refusal.contains("`systemctl start podman.socket`"),
        "{refusal}"
    );
    end_tasks(&home.state(), &home.allocs(), [off, DockerSettings::default()]).await.unwrap();
    assert_eq!(runs_since(id), "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_command_that_times_out_in_a_container_takes_its_children_along() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task =
        DOCKER.task("trap 'while pidof tail; do sleep 0.1; done; exit 0' TERM; echo ready; sleep 600 & wait");
    let args = ["-c", "echo begun >/proc/1/fd/1; tail -f /dev/null; true"].map(String::from).to_vec().into();
    task.pre_stop = Some(model::job::PreStop {
        command: "sh".into(),
        args,
        timeout: Some(model::wire::Ns(10_000_000_000)),
    });
    task.kill_timeout_ns = 30_000_000_000;
    let id = DOCKER.place(&server, "hung", task).await;
    until_ready(&home, &server, id).await;
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    assert!(
        super::output(&home, id, "stdout").contains("begun")
            && !super::told(&server, id, "Exit Code: 0").is_empty()
    );
    Remains::of(&home, &[id]).until_idle().await;
    agent.shutdown().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_directory_that_drover_has_not_made_stays() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let [foreign, own] = [(); 2].map(|()| home.allocs().join(runtime::Mint::random().uuid().to_string()));
    for dir in [foreign.join("t/local"), own.join("t/local"), own.join(".drover/t")] {
        std::fs::create_dir_all(dir).unwrap();
    }
    let agent = home.agent(&server).await;
    eventually("the agent's own leftover is gone", || (!own.exists()).then_some(())).await;
    // This waits for every removal that has begun.
    agent.shutdown().await;
    assert!(foreign.join("t/local").exists());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_container_with_only_nomads_labels_stays() {
    if !image::made() {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let (node, id) = (server.node_id().await, AllocId(runtime::Mint::random().uuid()));
    agent.shutdown().await;
    let docker =
        |words: String| Command::new("docker").args(words.split(' ')).output().unwrap().status.success();
    let labels = format!("-l com.hashicorp.nomad.node_id={node} -l com.hashicorp.nomad.alloc_id={id}");
    assert!(docker(format!("create --name nomad-{id} {labels} {} true", image::NAME)));
    assert!(docker(format!("create --name own-{id} {labels} -l drover.start=1 {} true", image::NAME)));
    end_tasks(&home.state(), &home.allocs(), [DockerSettings::default()]).await.unwrap();
    // Removing a container succeeds only if it is still there.
    assert_eq!(["nomad", "own"].map(|name| docker(format!("rm {name}-{id}"))), [true, false]);
}
