//! What restarts a task and what does not, and what happens before its signal.

use model::job::{Service, TaskLifecycle, WorkloadIdentity};
use model::wire::Ns;
use model::{ClientStatus, TaskRunState};

use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::interpolation::services;
use crate::jobs::{batch, shell};
use crate::templates::{KEY, template, until_event, with};

const SECOND_NS: i64 = 1_000_000_000;

#[tokio::test]
async fn a_restarting_task_leaves_the_catalogue_and_waits_for_its_delay() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    server.write("app", "key", "one").await;
    for by_hand in [true, false] {
        let mut task = with(shell("t", "exec sleep 600"), vec![template("out", KEY, "restart")]);
        task.shutdown_delay_ns = 600 * SECOND_NS;
        task.services = vec![Service { name: "own".into(), ..Service::default() }].into();
        let mut job = (*batch(&format!("slow-{by_hand}"), vec![task])).clone();
        job.task_groups[0].services = vec![Service { name: "group".into(), ..Service::default() }].into();
        let id = server.place(&job.into()).await;
        eventually("both services", || (services(&server, id).len() == 2).then_some(())).await;
        if by_hand {
            assert_eq!(
                server.http(1, "PUT", &format!("/v1/client/allocation/{id}/restart"), "{}").await.0,
                200
            );
        } else {
            server.write("app", "key", "two").await;
        }
        let told = until_event(&server, id, "Waiting for shutdown_delay").await;
        assert_eq!(services(&server, id), ["group []"]);
        assert!(told[told.len() - 2].starts_with("Restart Signaled"), "{told:?}");
        assert_eq!(server.task(id, "t").unwrap().state, TaskRunState::Running);
        // A stop need not wait for the delay of the restart.
        server.change(|inner| {
            inner.allocs.get_mut(&id).unwrap().desired_transition.no_shutdown_delay = Some(true)
        });
        server.stop(id);
        server.until(id, ClientStatus::Complete).await;
    }
    agent.shutdown().await;
}

#[tokio::test]
async fn a_task_and_its_service_are_back_after_the_delay() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut task = shell("t", "exec sleep 600");
    task.shutdown_delay_ns = SECOND_NS / 5;
    task.services = vec![Service { name: "own".into(), ..Service::default() }].into();
    let id = server.place(&batch("back", vec![task])).await;
    server.until(id, ClientStatus::Running).await;
    server.http(1, "PUT", &format!("/v1/client/allocation/{id}/restart"), "{}").await;
    let is_back = |state: &model::TaskState| state.restarts == 1 && state.state == TaskRunState::Running;
    let events = eventually("the second start", || server.task(id, "t").filter(is_back)).await.events;
    let time_ns = |kind: &str| events.iter().find(|event| event.kind.as_str() == kind).unwrap().time_ns;
    assert!(time_ns("Terminated") - time_ns("Restart Signaled") >= SECOND_NS / 5);
    assert_eq!(services(&server, id), ["own []"]);
    agent.shutdown().await;
}

#[tokio::test]
async fn each_identity_is_renewed_by_its_own_lifetime() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let identity = |name: &str, seconds: i64, mode: &str| WorkloadIdentity {
        name: name.into(),
        file: true,
        ttl: Ns(seconds * SECOND_NS),
        change_mode: mode.into(),
        ..WorkloadIdentity::default()
    };
    let mut task = shell("t", "exec sleep 600");
    task.identities = vec![identity("short", 1, "noop"), identity("long", 86_400, "restart")].into();
    let id = server.place(&batch("two", vec![task])).await;
    server.until(id, ClientStatus::Running).await;
    let token =
        |name: &str| std::fs::read(home.allocs().join(format!("{id}/t/secrets/nomad_{name}.jwt"))).unwrap();
    let long = token("long");
    for _ in 0..2 {
        let before = token("short");
        eventually("a renewal", || (token("short") != before).then_some(())).await;
    }
    assert_eq!((token("long"), server.task(id, "t").unwrap().restarts), (long, 0));
    agent.shutdown().await;
}

#[tokio::test]
async fn a_sidecar_of_a_batch_job_starts_again_after_success() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut beside = shell("beside", "[ -e local/ran ] && exec sleep 600; touch local/ran");
    beside.lifecycle = Some(TaskLifecycle { hook: "prestart".into(), sidecar: true });
    beside.restart_policy.attempts = 1;
    let id = server.place(&batch("sidecar", vec![beside, shell("main", "exec sleep 600")])).await;
    let state =
        eventually("the restart", || server.task(id, "beside").filter(|state| state.restarts == 1)).await;
    assert!(!state.failed);
    agent.shutdown().await;
}
