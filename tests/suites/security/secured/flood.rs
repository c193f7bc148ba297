//! Callers without a token fill no disk, and rotate no user's line out of the audit log.

use std::fs;

use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;

use super::{ROOT, drover, restart, send, server};

const BOUNDED: &str =
    "audit {\nenabled = true\nsink \"file\" { rotate_bytes = 100000, rotate_max_files = 1 }\n}\n";

fn read(cluster: &Cluster, agent: usize, name: &str) -> String {
    fs::read_to_string(cluster.data_dir(agent).join("audit").join(name)).unwrap()
}

fn longest_line(text: &str) -> usize {
    text.lines().map(str::len).max().unwrap()
}

#[tokio::test]
async fn callers_without_a_token_fill_no_log_and_displace_no_user() {
    let mut cluster = server("", BOUNDED).await;
    let client = cluster.add_client("").unwrap();
    restart(&mut cluster, client, |config| config + BOUNDED).await;
    drover(&cluster, client, "namespace apply kept").await;
    let long = "x".repeat(12_000);
    let sources =
        json!({ "Kind": "service-intentions", "Name": "y".repeat(300), "Sources": vec![json!({}); 2_000] });
    let exec =
        format!("GET /v1/client/allocation/a/exec?task={long}&command=[{}%22a%22]", "%22a%22,".repeat(2_000));
    for round in 0..30 {
        let token = ["", "5ec2e700-0000-4000-8000-00000000dead"][round % 2];
        for (line, body) in [
            (format!("GET /v1/job/{long}?namespace={long}"), Value::Null),
            (format!("PUT /v1/var/{long}"), json!({ "Items": { "a": "b" } })),
            (format!("GET /v1/jobs?namespace={long}"), Value::Null),
            (format!("{} /v1/jobs", long.to_uppercase()), Value::Null),
            ("GET /v1/nodes".to_owned(), Value::Null),
            ("PUT /v1/consul/v1/config".to_owned(), sources.clone()),
            (exec.clone(), Value::Null),
        ]
        .into_iter()
        .take(if round < 4 { 7 } else { 5 })
        {
            send(&cluster, client, token, &line, body).await;
        }
    }
    let (_, text) = send(&cluster, 0, ROOT, "PUT /v1/acl/token/onetime", Value::Null).await;
    let secret = &serde_json::from_str::<Value>(&text).unwrap()["OneTimeToken"]["OneTimeSecretID"];
    let login = "PUT /v1/acl/token/onetime/exchange";
    assert_eq!(send(&cluster, client, "", login, json!({ "OneTimeSecretID": secret })).await.0, 200);
    send(&cluster, client, ROOT, &exec, Value::Null).await;
    for agent in [0, client] {
        let [log, overflow] = ["audit.log", "audit-overflow.log"].map(|name| read(&cluster, agent, name));
        assert!(log.contains("/v1/namespace") && log.contains("/onetime/exchange"), "{log}");
        assert!(longest_line(&log) < 16_000 && longest_line(&overflow) < 5_000);
        assert!(log.contains(r#""truncated":true"#) && overflow.contains("/v1/nodes"));
        assert!(longest_line(&cluster.log(agent)) < 2_500);
    }
    let (http, url) = (reqwest::Client::new(), cluster.address(0) + "/v1/nodes");
    eventually("the end of the allowance for the agent's log", async || {
        for _ in 0..500 {
            http.get(&url).send().await.unwrap();
        }
        cluster.log(0).contains("too many callers are refused to log each")
    })
    .await;
    assert!(
        !drover(&cluster, 0, "operator api /v1/operator/attention").await.contains("audit log unbounded")
    );
}

#[tokio::test]
async fn an_audit_log_without_a_size_limit_is_a_warning() {
    let unbounded = "audit {\nenabled = true\nsink \"file\" { rotate_max_files = 30 }\n}\n";
    let mut cluster = server("", unbounded).await;
    let client = cluster.add_client("").unwrap();
    restart(&mut cluster, client, |config| config + unbounded).await;
    eventually("the warnings of the server and of the node", async || {
        let (_, list) = send(&cluster, 0, ROOT, "GET /v1/operator/attention", Value::Null).await;
        let has_both = list.matches("audit log unbounded").count() == 2;
        if has_both && list.contains("Set rotate_bytes in") { Ok(()) } else { Err(list) }
    })
    .await;
}
