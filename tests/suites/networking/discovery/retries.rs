//! The keys of `client.template` for Consul, Vault and the servers, against a peer that fails on request.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::mpsc;

use super::{run_job, template, wait_for_event, wait_for_file};
use crate::setups::agent::{Agent, eventually};

/// Serves as Vault's status, as a login and as a secret without a lease.
const OF_VAULT: &str = r#"{"version": "1.20.0", "data": {"k": "v"}}"#;
const LOGIN: &str = r#"{"auth": {"client_token": "hvs.of-the-test"}}"#;

/// Answers one request, and returns its head.
fn answer(mut stream: &TcpStream) -> Option<String> {
    let mut reader = BufReader::new(stream);
    let head: Vec<String> =
        (&mut reader).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    reader.read_exact(&mut vec![0; length.unwrap_or(0)]).ok()?;
    let (status, body) = match head.first()? {
        line if line.contains("broken") => (500, "out of order"),
        line if line.contains("/login") => (200, LOGIN),
        line if line.contains("/agent/") => (200, "{}"),
        _ => (200, OF_VAULT),
    };
    write!(
        stream,
        "HTTP/1.1 {status} X\r\nConnection: close\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    )
    .ok()?;
    Some(head.join("\n"))
}

#[test]
fn a_task_fails_when_its_retries_are_used_up() {
    let peer = TcpListener::bind("127.0.0.1:0").unwrap();
    let (address, (heard, requests)) = (peer.local_addr().unwrap(), mpsc::channel());
    std::thread::spawn(move || {
        peer.incoming().filter_map(|stream| answer(&stream.ok()?)).try_for_each(|head| heard.send(head))
    });
    let config = format!(
        r#"consul {{ address = "{address}"  auth = "a:b" }}
        vault {{ enabled = true  address = "http://{address}" }}
        client {{ template {{
          consul_retry {{ attempts = 2  backoff = "20ms" }}
          vault_retry {{ attempts = 2  backoff = "20ms" }}
          nomad_retry {{ attempts = 1 }}
          vault_default_lease_duration = "1s"
          block_query_wait = "7s"
          max_stale = "1m"
          function_blacklist = ["toUpper"]
        }} }}"#
    );
    let agent = Agent::with_node(&["-dev"], &config);
    for (job, block, text) in [
        ("consul", "", r#"{{ key "broken" }}"#),
        ("vault", "vault {}", r#"{{ secret "x/broken" }}"#),
        ("unleased", "vault {}", r#"{{ (secret "x/sound").Data.k }}"#),
        ("denied", "", r#"{{ toUpper "a" }}"#),
        ("patient", "", r#"{{ (nomadVar "late").k }}"#),
    ] {
        run_job(
            &agent,
            job,
            "reschedule {\n attempts = 0\n unlimited = false\n }",
            &(template(text) + block),
        );
    }
    wait_for_event(&agent, "consul", "out of order");
    wait_for_event(&agent, "vault", "out of order");
    wait_for_event(&agent, "denied", "toUpper");
    // The servers have answered that the variable does not exist, so `nomad_retry` does not end the wait.
    wait_for_event(&agent, "patient", "Missing");
    agent.run(&["var", "put", "late", "k=v"]).ok();
    wait_for_file(&agent, "patient", "v");
    let mut heads = Vec::new();
    eventually("a second read of the secret", || {
        heads.extend(requests.try_iter());
        heads.iter().filter(|head| head.contains("/v1/x/sound")).count() > 1
    });
    assert_eq!(heads.iter().filter(|head| head.contains("x/broken")).count(), 3);
    let to_consul = heads.iter().find(|head| head.contains("kv/broken")).unwrap();
    assert!(to_consul.contains("&stale&wait=7s") && to_consul.contains("Basic YTpi"), "{to_consul}");
}

#[test]
fn a_task_waits_for_a_forbidden_variable_as_long_as_nomad_retry_says() {
    let agent = Agent::start(
        &["-dev"],
        "acl { enabled = true }\nclient { template { nomad_retry { attempts = 1 } } }",
    );
    let token = eventually("a token", || {
        let answer: serde_json::Value =
            serde_json::from_str(&agent.run(&["acl", "bootstrap", "-json"]).text()).ok()?;
        answer["SecretID"].as_str().map(|secret| format!("-token={secret}"))
    });
    agent.file(
        "policy.hcl",
        r#"namespace "default" { capabilities = ["submit-job", "read-job", "list-jobs"] }"#,
    );
    agent.run(&["acl", "policy", "apply", &token, "anonymous", "policy.hcl"]).ok();
    run_job(&agent, "outsider", "", &template(r#"{{ nomadVar "of/another" }}"#));
    wait_for_event(&agent, "outsider", "client.template.nomad_retry");
}
