//! Cross-origin browser requests cannot change anything or read task output. Same-origin pages and other programs are
//! unaffected.

use reqwest::header::{HeaderMap, HeaderName, HeaderValue};
use reqwest::{Method, Response};
use tests::cluster::Cluster;
use tests::job::raw_exec;

use crate::setups::cluster::{allocs, cluster};

/// The server, and the client-only agent that forwards to it.
const AGENTS: [usize; 2] = [0, 1];

async fn ask(
    cluster: &Cluster,
    agent: usize,
    (method, path): (Method, &str),
    headers: &[(&'static str, &str)],
) -> Response {
    let headers: HeaderMap = headers
        .iter()
        .map(|(name, value)| (HeaderName::from_static(name), HeaderValue::from_str(value).unwrap()))
        .collect();
    let job = raw_exec("sent-by-a-page", "batch", 1, "/bin/true", &[]).to_string();
    let body = if method == Method::GET { String::new() } else { job };
    let asked = reqwest::Client::new().request(method, format!("{}{path}", cluster.address(agent)));
    asked.headers(headers).body(body).send().await.unwrap()
}

#[tokio::test]
async fn cross_origin_requests_are_rejected() {
    let cluster = cluster(1, 1).await;
    cluster.put(0, "/v1/jobs", &raw_exec("web", "service", 1, "/bin/sleep", &["600"])).await.unwrap();
    let alloc = allocs(&cluster, "web", "running", 1).await[0]["ID"].as_str().unwrap().to_owned();
    let exec = format!("/v1/client/allocation/{alloc}/exec?task=main&command=%5B%22true%22%5D");
    let restart = format!("/v1/client/allocation/{alloc}/restart");
    let log = format!("/v1/client/fs/logs/{alloc}?task=main&type=stdout&plain=true");
    let socket = [
        ("connection", "upgrade"),
        ("upgrade", "websocket"),
        ("sec-websocket-version", "13"),
        ("sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ=="),
    ];
    for agent in AGENTS {
        for foreign in [("sec-fetch-site", "cross-site"), ("origin", "http://elsewhere.example")] {
            for asked in [(Method::POST, "/v1/jobs"), (Method::GET, restart.as_str())] {
                let refused = ask(&cluster, agent, asked.clone(), &[foreign]).await;
                assert_eq!(refused.status(), 403, "{asked:?} at {agent} with {foreign:?}");
            }
            let headers = [&socket[..], &[foreign]].concat();
            let refused = ask(&cluster, agent, (Method::GET, &exec), &headers).await;
            assert_eq!(refused.status(), 403, "a conversation at {agent} with {foreign:?}");
        }
        let read = ask(&cluster, agent, (Method::GET, &log), &[("origin", "http://elsewhere.example")]).await;
        assert_eq!((read.status().as_u16(), read.headers().get("access-control-allow-origin")), (200, None));
        assert_eq!(read.headers()["x-content-type-options"], "nosniff");
        assert!(read.headers()["content-security-policy"].to_str().unwrap().contains("sandbox"));
        let opened = ask(&cluster, agent, (Method::GET, &exec), &socket).await;
        assert_eq!(opened.status(), 101, "a program's conversation at {agent}");
    }
    let jobs = cluster.get(0, "/v1/jobs").await.unwrap();
    assert_eq!(jobs.as_array().unwrap().len(), 1, "{jobs}");

    // The agent forwards the request to the server, which has a different address.
    let own = cluster.address(AGENTS[1]);
    let taken = ask(&cluster, AGENTS[1], (Method::POST, "/v1/jobs"), &[("origin", &own)]).await;
    assert_eq!(taken.status(), 200, "{}", taken.text().await.unwrap());
    allocs(&cluster, "sent-by-a-page", "complete", 1).await;
}
