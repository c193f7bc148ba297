//! Tokens, leases and certificates disturb a task only when they end, and not when its agent restarts.

mod mock;

use model::ClientStatus;
use model::job::{Task, Template, VAULT_IDENTITY, Vault, WorkloadIdentity};
use model::wire::Ns;
use serde_json::json;

use crate::agent::{AgentProcess, Home};
use crate::eventually;
use crate::fake_server::FakeServer;
use crate::jobs::{batch, shell};
use crate::templates::{KEY, template, told, until_event, until_written, with};
use mock::MockVault;

const LOGIN: &str = "PUT auth/jwt-nomad/login";
const CERTIFICATE: &str = "{{ with pkiCert `pki/issue/web` }}{{ .Cert }}{{ .Key }}{{ end }}";

fn agent(home: &Home, server: &FakeServer, vault: &MockVault) -> AgentProcess {
    home.process_with(server, &json!({"vault": vault.address}))
}

fn task(script: &str, templates: Vec<Template>) -> Task {
    let identity = WorkloadIdentity { name: VAULT_IDENTITY.into(), ..WorkloadIdentity::default() };
    let vault = Vault { change_mode: Some("restart".into()), ..Vault::default() };
    Task { vault: Some(vault), identities: vec![identity].into(), ..with(shell("t", script), templates) }
}

/// Restarts the agent under a task with this template, after removing these files of the agent.
async fn restart_agent(text: &str, forget: &[&str]) -> MockVault {
    let (home, server, vault) = (Home::new(), FakeServer::start().await, MockVault::start(3600).await);
    let first = agent(&home, &server, &vault);
    server.node_id().await;
    server.write("app", "key", "one").await;
    // The second template reads all that the first does, and is rendered after it.
    let probe = format!("{text}|{KEY}");
    let mut task =
        task("exec sleep 600", vec![template("held", text, "restart"), template("probe", &probe, "noop")]);
    let short = WorkloadIdentity {
        name: "short".into(),
        env: true,
        file: true,
        ttl: Ns(1_000_000_000),
        ..Default::default()
    };
    task.identities.0.push(short);
    let id = server.place(&batch("holds", vec![task])).await;
    server.until(id, ClientStatus::Running).await;
    let root = home.allocs().join(id.to_string());
    let read = |path: &str| std::fs::read_to_string(root.join(path)).unwrap();
    let (before, token) = (read("t/local/held"), read("t/secrets/nomad_short.jwt"));
    eventually("a renewal", || (read("t/secrets/nomad_short.jwt") != token).then_some(())).await;
    first.kill();
    for name in forget {
        let path = root.join(".drover/t").join(name);
        client_agent::detach_below(&root.join(".drover/t"));
        std::fs::remove_file(&path).or_else(|_| std::fs::remove_dir_all(&path)).unwrap();
    }
    server.change(|inner| inner.variables.insert("app".into(), [("key".into(), "two".into())].into()));
    let _second = agent(&home, &server, &vault);
    eventually("the rendering", || read("t/local/probe").ends_with("|two").then_some(())).await;
    assert_eq!((read("t/local/held"), server.task(id, "t").unwrap().restarts), (before, 0));
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    vault
}

#[tokio::test]
async fn a_restart_of_the_agent_changes_no_file() {
    let more = "{{ with secret `database/creds/app` }}{{ .Data.user }}{{ end }} {{ env `NOMAD_TOKEN_short` }} \
                {{ file (print (env `NOMAD_SECRETS_DIR`) `/nomad_short.jwt`) }} {{ timestamp `05.000000` }}";
    let vault = restart_agent(&format!("{CERTIFICATE}{more}"), &[]).await;
    let requests = [LOGIN, "PUT pki/issue/web", "GET database/creds/app"];
    assert_eq!(requests.map(|request| vault.count(request)), [1, 1, 1]);
}

#[tokio::test]
async fn a_certificate_from_before_the_upgrade_is_kept() {
    let vault = restart_agent(CERTIFICATE, &["held", "template_digests.json"]).await;
    assert_eq!(vault.count("PUT pki/issue/web"), 1);
}

#[tokio::test]
async fn a_batch_token_is_replaced_without_a_restart() {
    let (home, server, vault) = (Home::new(), FakeServer::start().await, MockVault::start(1).await);
    let _agent = agent(&home, &server, &vault);
    let id = server.place(&batch("batch", vec![task("exec sleep 600", Vec::new())])).await;
    server.until(id, ClientStatus::Running).await;
    let logins = vault.count(LOGIN);
    eventually("two more logins", || (vault.count(LOGIN) >= logins + 2).then_some(())).await;
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
    assert!(!told(&server, id).concat().contains("Restart"));
}

#[tokio::test]
async fn a_token_that_a_template_has_made_is_renewed() {
    let (home, server, vault) = (Home::new(), FakeServer::start().await, MockVault::start(3600).await);
    let _agent = agent(&home, &server, &vault);
    let made = "{{ with secret `auth/token/create` `ttl=1s` }}{{ .Auth.ClientToken }}{{ end }}";
    server.place(&batch("made", vec![task("exec sleep 600", vec![template("made", made, "noop")])])).await;
    let renewals = || vault.count("PUT auth/token/renew-self as child");
    eventually("two renewals", || (renewals() >= 2).then_some(())).await;
    assert_eq!(vault.count("PUT auth/token/create"), 1);
}

#[tokio::test]
async fn secret_blocks_read_both_engines() {
    let (home, server, vault) = (Home::new(), FakeServer::start().await, MockVault::start(3600).await);
    let _agent = agent(&home, &server, &vault);
    let mut task =
        task("echo ${secret.two.user} ${secret.two.port} ${secret.one.user} > local/seen", Vec::new());
    let blocks = json!([
        {"Name": "two", "Provider": "vault", "Path": "secret/data/app", "Config": {"engine": "kv_v2"}},
        {"Name": "one", "Provider": "vault", "Path": "plain/app"},
    ]);
    task.secrets = serde_json::from_value(blocks).unwrap();
    let id = server.place(&batch("blocks", vec![task])).await;
    until_written(home.allocs().join(format!("{id}/t/local/seen")), "alice 5432 bob\n").await;
    server.until(id, ClientStatus::Complete).await;
}

#[tokio::test]
async fn a_task_can_do_without_the_variable_or_the_file_of_its_token() {
    let (home, server, mock) = (Home::new(), FakeServer::start().await, MockVault::start(3600).await);
    let _agent = agent(&home, &server, &mock);
    for (env, disable_file, seen) in [(true, true, "variable\n"), (false, false, "file\n")] {
        let mut task = task(
            "echo ${VAULT_TOKEN:+variable} $(test -e secrets/vault_token && echo file) > local/seen",
            vec![],
        );
        let vault = task.vault.as_mut().unwrap();
        (vault.env, vault.disable_file) = (Some(env), Some(disable_file));
        let id = server.place(&batch(seen.trim(), vec![task])).await;
        server.until(id, ClientStatus::Complete).await;
        assert_eq!(std::fs::read_to_string(home.allocs().join(format!("{id}/t/local/seen"))).unwrap(), seen);
    }
}

#[tokio::test]
async fn a_restart_needs_vault_only_with_render_templates() {
    let (home, server, vault) = (Home::new(), FakeServer::start().await, MockVault::start(3600).await);
    let _agent = agent(&home, &server, &vault);
    server.node_id().await;
    server.write("app", "key", "one").await;
    let text = format!("{}|{KEY}", "{{ with secret `database/creds/app` }}{{ .Data.user }}{{ end }}");
    let file = |id: model::AllocId, name: &str| home.allocs().join(format!("{id}/t/local/{name}"));
    let place = async |name: &str, render_templates: bool, seen: &str| {
        let script = "echo $(cat local/lease) >> local/seen; exec sleep 600";
        let mut task = task(script, vec![template("lease", &text, "noop")]);
        task.restart_policy.render_templates = render_templates;
        let id = server.place(&batch(name, vec![task])).await;
        until_written(file(id, "seen"), seen).await;
        server.until(id, ClientStatus::Running).await;
        id
    };
    let (waits, starts) = (place("waits", true, "1|one\n").await, place("starts", false, "2|one\n").await);
    vault.seal(true);
    server.http(1, "PUT", &format!("/v1/client/allocation/{waits}/restart"), "{}").await;
    until_event(&server, waits, "Missing: vault").await;
    server.http(2, "PUT", &format!("/v1/client/allocation/{starts}/restart"), "{}").await;
    until_written(file(starts, "seen"), "2|one\n2|one\n").await;
    assert_eq!(std::fs::read_to_string(file(waits, "seen")).unwrap(), "1|one\n");
    vault.seal(false);
    until_written(file(waits, "seen"), "1|one\n3|one\n").await;
    // The task that has started keeps its lease and follows its data.
    server.write("app", "key", "two").await;
    until_written(file(starts, "lease"), "2|two").await;
}

#[tokio::test]
async fn an_inquiry_polls_the_secrets_of_rolling_templates_and_makes_no_lease() {
    let (home, server, vault) = (Home::new(), FakeServer::start().await, MockVault::start(3600).await);
    let _agent = agent(&home, &server, &vault);
    server.node_id().await;
    let text = "{{ with secret `changing/app` }}{{ .Data.version }}{{ end }} \
                {{ with secret `database/creds/app` }}{{ .Data.user }}{{ end }}";
    let id = server
        .place(&batch("rolls", vec![task("exec sleep 600", vec![template("v", text, "rolling")])]))
        .await;
    server.until(id, ClientStatus::Running).await;
    let path = format!("/v1/client/allocation/{id}/templates");
    // Each read of the secret gives a new version.
    assert_eq!(server.http(1, "GET", &path, "").await.2, r#"{"LacksData":false,"Pending":true}"#);
    assert_eq!(vault.count("GET database/creds/app"), 1);
    server.stop(id);
    server.until(id, ClientStatus::Complete).await;
}
