//! Files made from templates: before a task starts, and when their data changes.

use std::path::PathBuf;

use model::ClientStatus;
use model::job::{ChangeScript, Task, Template};
use model::wire::{List, Ns};

use crate::agent::Home;
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell};

/// A template for `local/NAME` that follows the variable `app` without delay.
pub(crate) fn template(name: &str, text: &str, mode: &str) -> Template {
    Template {
        embedded_tmpl: text.to_owned(),
        dest_path: format!("local/{name}"),
        change_mode: Some(mode.into()),
        splay: Some(Ns(0)),
        ..Template::default()
    }
}

pub(crate) fn with(mut task: Task, templates: Vec<Template>) -> Task {
    task.templates = List(templates);
    task
}

pub(crate) fn told(server: &FakeServer, id: model::AllocId) -> Vec<String> {
    let events = server.task(id, "t").map(|state| state.events).unwrap_or_default();
    events.into_iter().map(|event| format!("{}: {}", event.kind, event.display_message)).collect()
}

/// Waits for a task's event.
pub(crate) async fn until_event(server: &FakeServer, id: model::AllocId, text: &str) -> Vec<String> {
    let what = format!("the task is told {text:?}");
    eventually(&what, || Some(told(server, id)).filter(|told| told.iter().any(|told| told.contains(text))))
        .await
}

pub(crate) async fn until_written(path: PathBuf, text: &str) {
    let what = format!("{} holds {text:?}", path.display());
    eventually(&what, || (std::fs::read_to_string(&path).ok()? == text).then_some(())).await;
}

pub(crate) const KEY: &str = r#"{{ with nomadVar "app" }}{{ .key }}{{ end }}"#;

#[tokio::test]
async fn a_task_waits_for_its_data_and_follows_it() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let mut signal = template("signal", KEY, "signal");
    signal.change_signal = Some("SIGUSR1".into());
    let mut script = template("script", KEY, "script");
    script.change_script = Some(ChangeScript {
        command: "/bin/sh".into(),
        args: List(vec!["-c".into(), "cp local/script local/seen".into()]),
        timeout: Some(Ns(20_000_000_000)),
        ..ChangeScript::default()
    });
    let task =
        shell("t", "trap 'echo told > local/told' USR1; touch local/ready; while true; do sleep 0.05; done");
    let job = batch("follows", vec![with(task, vec![signal, script, template("noop", KEY, "noop")])]);
    let id = server.place(&job).await;
    let told = until_event(&server, id, "Missing").await;
    assert_eq!(told.last().unwrap(), "Template: Missing: nomad.var.block(app@default.global)");
    server.write("app", "key", "one").await;
    server.until(id, ClientStatus::Running).await;
    let local = home.allocs().join(id.to_string()).join("t/local");
    assert_eq!(std::fs::read_to_string(local.join("noop")).unwrap(), "one");
    until_written(local.join("ready"), "").await;
    server.write("app", "key", "two").await;
    for (name, text) in [("noop", "two"), ("seen", "two"), ("told", "told\n")] {
        until_written(local.join(name), text).await;
    }
    until_event(&server, id, "Signaling: Template re-rendered").await;
    until_event(&server, id, "Template successfully ran script /bin/sh").await;
    assert_eq!(server.task(id, "t").unwrap().restarts, 0);
    // A new session resends all queries and keeps receiving changes.
    server.cut().await;
    eventually("the agent asks again", || {
        server.inspect(|inner| (inner.sessions == 2 && !inner.questions.is_empty()).then_some(()))
    })
    .await;
    server.write("app", "key", "three").await;
    until_written(local.join("noop"), "three").await;
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    eventually("nothing is asked any more", || {
        server.inspect(|inner| inner.questions.is_empty().then_some(()))
    })
    .await;
    agent.shutdown().await;
}

#[tokio::test]
async fn a_changed_file_restarts_its_task_with_its_variables() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    server.write("app", "key", "one").await;
    let env = Template { envvars: true, ..template("env", &format!("KEY={KEY}\n"), "restart") };
    let task = with(shell("t", "echo $KEY >> local/seen; exec sleep 600"), vec![env]);
    let id = server.place(&batch("restarts", vec![task])).await;
    let seen = home.allocs().join(id.to_string()).join("t/local/seen");
    until_written(seen.clone(), "one\n").await;
    server.write("app", "key", "two").await;
    until_written(seen, "one\ntwo\n").await;
    let told = until_event(&server, id, "Template with change_mode restart re-rendered").await;
    assert!(!told.iter().any(|told| told.contains("Missing")), "{told:?}");
    agent.shutdown().await;
}

#[tokio::test]
async fn a_file_that_was_emptied_as_by_a_power_cut_is_written_again_at_the_next_start() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    let env = Template { envvars: true, ..template("env", "KEY=one\n", "restart") };
    let mut task = with(shell("t", "echo is $KEY >> local/seen; : > local/env; exit 1"), vec![env]);
    (task.restart_policy.attempts, task.restart_policy.delay_ns) = (1, 0);
    (task.restart_policy.interval_ns, task.restart_policy.render_templates) = (i64::MAX / 4, true);
    let id = server.place(&batch("emptied", vec![task])).await;
    until_written(home.allocs().join(id.to_string()).join("t/local/seen"), "is one\nis one\n").await;
    agent.shutdown().await;
}

#[tokio::test]
async fn invalid_template_fails_its_task() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    let agent = home.agent(&server).await;
    for (name, text, why) in [
        ("open", "{{ if true }}x", "Template failed: (dynamic): parse: template: :1: unexpected EOF"),
        (
            "host",
            r#"{{ file "/etc/hostname" }}"#,
            "error calling file: '/etc/hostname' is outside of sandbox",
        ),
        ("vault", r#"{{ with secret "a/b" }}{{ end }}"#, "the task needs a vault block"),
    ] {
        let mut task = with(shell("t", "exit 0"), vec![template("out", text, "noop")]);
        task.restart_policy.attempts = 5;
        let id = server.place(&batch(name, vec![task])).await;
        server.until(id, ClientStatus::Failed).await;
        let told = told(&server, id);
        assert!(told.len() == 3 && told[2].starts_with("Killing: ") && told[2].contains(why), "{told:?}");
    }
    agent.shutdown().await;
}

#[tokio::test]
async fn a_server_before_the_previous_release_gets_no_session() {
    let (home, server) = (Home::new(), FakeServer::start().await);
    server.change(|inner| inner.old = true);
    let agent = home.agent(&server).await;
    let id = server.place(&batch("plain", vec![shell("t", "exit 0")])).await;
    eventually::eventually("further attempts", async || server.inspect(|inner| inner.sessions > 2)).await;
    assert!(server.inspect(|inner| inner.updates.is_empty()));
    server.change(|inner| inner.old = false);
    server.until(id, ClientStatus::Complete).await;
    agent.shutdown().await;
}

#[tokio::test]
async fn a_change_mode_outlasts_a_restart_of_the_agent_during_its_splay() {
    for (mode, expected) in [("restart", "start one\nstart two\n"), ("signal", "start one\nsignal two\n")] {
        let (home, server) = (Home::new(), FakeServer::start().await);
        let first = home.process(&server);
        server.node_id().await;
        server.write("app", "key", "one").await;
        let mut slow = template("out", KEY, mode);
        (slow.splay, slow.change_signal) = (Some(Ns(i64::MAX / 4)), Some("SIGUSR1".into()));
        let script = "say() { echo $1 $(cat local/out) >> local/seen; }; trap 'say signal' USR1; say start; \
                      while true; do sleep 0.05; done";
        let id = server.place(&batch(mode, vec![with(shell("t", script), vec![slow])])).await;
        let root = home.allocs().join(id.to_string());
        until_written(root.join("t/local/seen"), "start one\n").await;
        server.until(id, ClientStatus::Running).await;
        let digests = || std::fs::read(root.join(".drover/t/template_digests.json")).unwrap();
        let before = digests();
        server.write("app", "key", "two").await;
        eventually("the change is kept", || (digests() != before).then_some(())).await;
        first.kill();
        // The splay ends while no agent runs.
        let file = root.join(".drover/t/held/template_pending.json");
        let mut pending: serde_json::Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
        pending["at_ns"] = 1.into();
        std::fs::write(&file, pending.to_string()).unwrap();
        let _second = home.process(&server);
        until_written(root.join("t/local/seen"), expected).await;
        eventually("nothing is owed", || (!file.exists()).then_some(())).await;
    }
}
