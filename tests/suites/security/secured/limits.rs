//! Each limit refuses with the name of its key, and spares other callers.

use futures::future::join_all;
use serde_json::{Value, json};
use tests::eventually::eventually;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::{ROOT, drover, restart, send, server, token};

const LIMITS: &str = r#"http_max_conns_per_client = 40
rpc_max_conns_per_client = 2
rpc_handshake_timeout = "1s"
http_max_header_bytes = 4096
http_max_body_bytes = 4096
http_body_timeout = "1s"
http_max_requests_per_second = 5
http_max_open_requests = 1
http_max_logins_per_minute = 1"#;

#[tokio::test]
async fn each_refusal_names_its_limit() {
    let mut cluster = server("", "").await;
    let ([_, busy], [_, quiet]) = (token(&cluster, "busy").await, token(&cluster, "quiet").await);
    restart(&mut cluster, 0, |config| config.replace("http_max_conns_per_client = 0", LIMITS)).await;
    drover(&cluster, 0, "namespace apply ready").await;
    let answers = async |token: &str, line: &str, body: Value, status: u16, part: &str| {
        eventually(part, async || {
            let all = join_all((0..8).map(|_| send(&cluster, 0, token, line, body.clone()))).await;
            all.iter().any(|answer| answer.0 == status && answer.1.contains(part)).then_some(()).ok_or(all)
        })
        .await;
    };
    answers(&busy, "GET /v1/jobs", Value::Null, 429, "raise limits.http_max_requests_per_second").await;
    let url = cluster.address(0) + "/v1/event/stream";
    let stream = reqwest::Client::new().get(url).bearer_auth(&quiet).send().await.unwrap();
    assert_eq!(stream.status(), 200);
    let (_, second) = send(&cluster, 0, &quiet, "GET /v1/jobs", Value::Null).await;
    assert!(second.contains("raise limits.http_max_open_requests"), "{second}");
    assert_eq!(send(&cluster, 0, &quiet, "GET /v1/agent/health", Value::Null).await.0, 200);
    drop(stream);
    answers(&quiet, "GET /v1/jobs", Value::Null, 200, "[]").await;
    answers("", "PUT /v1/acl/%6cogin", json!({}), 429, "raise limits.http_max_logins_per_minute").await;
    answers(ROOT, "PUT /v1/jobs", json!("a".repeat(5000)), 413, "raise limits.http_max_body_bytes").await;
    answers(&"a".repeat(5000), "GET /v1/jobs", Value::Null, 431, "raise limits.http_max_header_bytes").await;

    let address = cluster.address(0).replace("http://", "");
    // The body is announced and never sent.
    let unfinished = async |path: &str, part: &str| {
        eventually(part, async || {
            let (mut stream, mut answer) = (TcpStream::connect(&address).await.unwrap(), String::new());
            stream
                .write_all(format!("PUT {path} HTTP/1.0\r\nContent-Length: 9\r\n\r\n").as_bytes())
                .await
                .unwrap();
            stream.read_to_string(&mut answer).await.unwrap();
            answer.contains(part).then_some(()).ok_or(answer)
        })
        .await;
    };
    unfinished("/v1/jobs", "raise limits.http_body_timeout").await;
    unfinished("/v1/operator/snapshot", "Permission denied").await;
    let _idle = join_all((0..80).map(|_| TcpStream::connect(&address))).await;
    crate::setups::servers::logged(&cluster, 0, "raise limits.http_max_conns_per_client").await;
    let _idle = join_all((0..8).map(|_| TcpStream::connect(cluster.rpc_listens(0)))).await;
    crate::setups::servers::logged(&cluster, 0, "raise limits.rpc_max_conns_per_client").await;
    crate::setups::servers::logged(&cluster, 0, "raise limits.rpc_handshake_timeout").await;
}

#[tokio::test]
async fn a_large_body_is_not_decoded_for_a_caller_without_a_token() {
    let cluster = server("", "audit { enabled = true }").await;
    let peak_kib = || {
        let status = std::fs::read_to_string(format!("/proc/{}/status", cluster.pid(0).unwrap())).unwrap();
        let line = status.lines().find(|line| line.starts_with("VmHWM")).unwrap();
        line.split_whitespace().nth(1).unwrap().parse::<u64>().unwrap()
    };
    let before = peak_kib();
    let group = json!({ "Tasks": vec![json!({}); 19_000] });
    for body in
        [json!({ "Regions": vec![json!({}); 600_000] }), json!({ "Job": { "TaskGroups": vec![group; 5] } })]
    {
        assert_ne!(send(&cluster, 0, "", "PUT /v1/jobs?region=other", body).await.0, 200);
    }
    assert!(peak_kib() < before + (40 << 10), "from {before} to {} KiB", peak_kib());
    let large = json!({ "LoginToken": "a".repeat(70_000) });
    for token in ["", "unknown"] {
        let (status, text) = send(&cluster, 0, token, "PUT /v1/acl/login", large.clone()).await;
        assert!(status == 413 && text.contains("65536 bytes"), "{status} {text}");
    }
    assert_eq!(send(&cluster, 0, "", "POST /v1/jobs/statuses?namespace=*", large).await.0, 403);
}

#[tokio::test]
async fn the_patterns_of_a_job_have_one_budget_and_an_outsider_learns_nothing_from_validation() {
    let cluster = server("", "").await;
    let put = async |token: &str, path: &str, body| {
        send(&cluster, 0, token, &format!("PUT /v1/{path}"), body).await
    };
    let job = |namespace: &str, patterns| {
        let constraint = json!({ "LTarget": "${meta.a}", "Operand": "regexp", "RTarget": "a{1000}" });
        let group = json!({ "Name": "g", "Constraints": vec![constraint; patterns], "Tasks": [{ "Name": "t", "Driver": "exec" }] });
        json!({ "Job": { "ID": "j", "Namespace": namespace, "TaskGroups": [group] } })
    };
    assert_eq!(put(ROOT, "jobs", job("default", 2)).await.0, 200);
    assert!(put(ROOT, "jobs", job("default", 200)).await.1.contains("limit of 5000000 steps"));
    assert_eq!(put("", "jobs", job("default", 200)).await.0, 403);

    let closed = json!({ "Name": "blue", "Capabilities": { "DisabledTaskDrivers": ["exec"] } });
    assert_eq!(put(ROOT, "namespace/blue", closed).await.0, 200);
    let rules = json!({ "Name": "team", "Rules": "namespace \"default\" { policy = \"write\" }" });
    assert_eq!(put(ROOT, "acl/policy/team", rules).await.0, 200);
    let (_, team) = put(ROOT, "acl/token", json!({ "Type": "client", "Policies": ["team"] })).await;
    let team: Value = serde_json::from_str(&team).unwrap();
    assert_eq!(put(team["SecretID"].as_str().unwrap(), "jobs", job("blue", 0)).await.0, 403);
}
