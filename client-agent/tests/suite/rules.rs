//! The operator's lists of drivers and variables, and the limit on interpolation.

use client_agent::{Options, start};
use model::ClientStatus;
use model::job::{Service, Template};
use serde_json::json;

use crate::agent::Home;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell, task};

fn list(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

#[tokio::test]
async fn a_driver_off_the_lists_is_neither_offered_nor_used() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let options = Options {
        driver_allowlist: list(&["mock_driver", "raw_exec"]),
        driver_denylist: list(&["raw_exec"]),
        ..home.options(&server)
    };
    let agent = start(options, Default::default()).await.unwrap();
    assert_eq!(agent.node().drivers.keys().collect::<Vec<_>>(), ["mock_driver"]);
    let id = server.place(&batch("denied", vec![shell("t", "true")])).await;
    let events = &server.until(id, ClientStatus::Failed).await.task_states["t"].events;
    assert!(events.iter().any(|event| event.display_message.contains("is not available")), "{events:#?}");
    agent.shutdown().await;
}

#[tokio::test]
async fn a_denied_variable_reaches_neither_task_nor_template() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    // A shell sets `PATH` itself if it gets none, so the task is no shell.
    let path = std::env::var("PATH").unwrap();
    let mut printing = task("t", "raw_exec", json!({"command": "/usr/bin/env"}));
    printing.env.insert("COPY".into(), "${PATH}".into());
    let embedded_tmpl = r#"RENDERED={{ env "PATH" }}"#.to_owned();
    printing.templates =
        vec![Template { embedded_tmpl, dest_path: "local/env".into(), envvars: true, ..Template::default() }]
            .into();
    let options = Options { env_denylist: list(&["PATH"]), ..home.options(&server) };
    let agent = start(options, Default::default()).await.unwrap();
    let id = server.place(&batch("variables", vec![printing])).await;
    server.until(id, ClientStatus::Complete).await;
    let said = std::fs::read_to_string(home.allocs().join(format!("{id}/alloc/logs/t.stdout.0"))).unwrap();
    let has = |line: &str| said.lines().any(|said| said == line);
    assert!(has("COPY=${PATH}") && has("RENDERED=") && !has(&format!("PATH={path}")));
    agent.shutdown().await;
}

#[tokio::test]
async fn an_isolated_task_and_its_template_get_only_listed_variables() {
    if !require::require("root", nix::unistd::geteuid().is_root()) {
        return;
    }
    let (home, server) = (Home::new(), FakeServer::start().await);
    // Cargo sets both variables for a test.
    let mut printing = task("t", "exec", json!({"command": "/usr/bin/env"}));
    printing.env.insert("COPY".into(), "${CARGO_MANIFEST_DIR}".into());
    let embedded_tmpl = r#"RENDERED={{ env "CARGO_MANIFEST_DIR" }}"#.to_owned();
    printing.templates =
        vec![Template { embedded_tmpl, dest_path: "local/env".into(), envvars: true, ..Template::default() }]
            .into();
    let options = Options { env_allowlist: list(&["CARGO_PKG_N*"]), ..home.options(&server) };
    let agent = start(options, Default::default()).await.unwrap();
    let id = server.place(&batch("variables", vec![printing])).await;
    server.until(id, ClientStatus::Complete).await;
    let said = std::fs::read_to_string(home.allocs().join(format!("{id}/alloc/logs/t.stdout.0"))).unwrap();
    assert!(said.contains("CARGO_PKG_NAME=client-agent") && said.contains("\nPATH="), "{said}");
    assert!(!said.contains(&std::env::var("CARGO_MANIFEST_DIR").unwrap()), "{said}");
    agent.shutdown().await;
}

#[tokio::test]
async fn too_much_interpolation_fails_the_task_and_names_the_limit() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let doubling = |times: usize| {
        let mut task = shell("t", "true");
        task.env.insert("A0".into(), "xxxxxxxx".into());
        for before in 0..times {
            task.env.insert(format!("A{}", before + 1), format!("${{A{before}}}").repeat(2));
        }
        task
    };
    let many = "${A12}".repeat(100_000);
    let mut tasks = [doubling(40), doubling(12), doubling(12), doubling(12)];
    tasks[1].config.insert("args".into(), json!([many]));
    tasks[2].services =
        vec![Service { name: "web".into(), tags: vec![many].into(), ..Service::default() }].into();
    tasks[3].templates = vec![Template { dest_path: "${A12}".into(), ..Template::default() }].into();
    for (number, task) in tasks.into_iter().enumerate() {
        let id = server.place(&batch(&format!("large-{number}"), vec![task])).await;
        let events = &server.until(id, ClientStatus::Failed).await.task_states["t"].events;
        assert!(
            events.iter().any(|event| event.display_message.contains("more than the limit of")),
            "{number}"
        );
    }
    agent.shutdown().await;
}

#[tokio::test]
async fn the_variables_of_all_templates_have_one_limit() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    for (count, bytes) in [(1, 2_200_000), (3, 800_000)] {
        let template = |number| Template {
            embedded_tmpl: format!("K{number}={{{{ sprig_repeat {bytes} `x` }}}}"),
            dest_path: format!("local/{number}"),
            envvars: true,
            ..Template::default()
        };
        let mut task = shell("t", "true");
        task.templates = Vec::from_iter((0..count).map(template)).into();
        let id = server.place(&batch(&format!("large-{count}"), vec![task])).await;
        let events = &server.until(id, ClientStatus::Failed).await.task_states["t"].events;
        assert!(events.iter().any(|event| event.display_message.contains("more than 2 MiB")), "{events:?}");
    }
    agent.shutdown().await;
}
