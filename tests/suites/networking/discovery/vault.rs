//! Tokens and secrets from a real Vault that the manual's commands set up, and from variables without one.

use std::process::Command;

use super::{Peer, free_port, get, run_job, template, wait_for_event, wait_for_file};
use crate::setups::agent::{Agent, eventually};

const READS: &str = "{{ with secret `secret/data/default/app/config` }}{{ .Data.data.user }}{{ end }}";

#[test]
fn a_task_follows_its_secret_and_its_token() {
    let port = free_port();
    let line = format!(
        "vault server -dev -dev-no-store-token -dev-root-token-id=root -dev-listen-address=127.0.0.1:{port}"
    );
    let Some(_vault) = Peer::start(&line) else { return };
    let address = format!("http://127.0.0.1:{port}");
    let agent =
        Agent::with_node(&["-dev"], &format!("vault {{\n enabled = true\n address = {address:?}\n}}"));
    let shell = |script: &str| {
        let variables = [("VAULT_ADDR", &*address), ("VAULT_TOKEN", "root"), ("NOMAD_ADDR", &agent.address)];
        let output = Command::new("sh").args(["-ec", script]).envs(variables).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    };
    eventually("Vault", || (get(port, "/v1/sys/health").status == 200).then_some(()));
    let manual = include_str!("../../../../docs/guides/vault.md")
        .split("```sh")
        .nth(1)
        .unwrap()
        .split("```")
        .next()
        .unwrap();
    shell(&manual.replace("30m", "12s"));

    let short_path = READS.replace("/data/", "/");
    run_job(&agent, "app", "", &format!("vault {{}}\n{}", template(&format!("{READS} {short_path}"))));
    run_job(&agent, "other", "", &format!("vault {{}}\n{}", template(READS)));
    run_job(&agent, "role", "", "vault { role = \"nosuch\" }");
    wait_for_file(&agent, "app", "alice alice");
    let token = agent.output("app", 1);
    assert_eq!(agent.run(&["alloc", "exec", "-job", "app", "cat", "secrets/vault_token"]).ok(), token.trim());
    shell("vault kv put secret/default/app/config user=bob");
    wait_for_file(&agent, "app", "bob bob");

    shell(&format!("vault token revoke {token}"));
    wait_for_event(&agent, "app", "Vault: new Vault token acquired");
    shell(&format!("vault token lookup {}", agent.output("app", 2).lines().last().unwrap()));
    wait_for_event(&agent, "other", "Missing: vault.read(secret/data/default/app/config)");
    wait_for_event(&agent, "role", "could not be found");
}

#[test]
fn variables_answer_in_vaults_place() {
    let agent = Agent::with_node(&["-dev"], "vault \"default\" { secrets_from_variables = true }");
    let more = "{{ (secret `secret/default/app/config`).Data.user }} {{ secrets `secret/metadata/default` }}";
    run_job(&agent, "app", "", &format!("vault {{}}\n{}", template(&format!("{READS} {more}"))));
    for user in ["alice", "bob"] {
        agent.run(&["var", "put", "-force", "secret/default/app/config", &format!("user={user}")]).ok();
        wait_for_file(&agent, "app", &format!("{user} {user} [app/]"));
    }
}
