//! A large answer reaches another agent in pieces, which stay counted, unless another region decodes it.

use proto::v1::HttpRequest;
use proto::v1::server_client::ServerClient;
use serde_json::json;
use tests::cluster::Cluster;
use tests::job::unplaceable;
use tests::swarm::{Options, Swarm};

use tests::bin;

/// More than a server sends without counting it.
const LARGE: usize = 100_000;

/// As another region sends it.
#[derive(serde::Serialize)]
enum CopyOrder {
    Check { as_new: bool },
}

async fn comes_whole(cluster: &Cluster, request: HttpRequest) -> bool {
    let endpoint = tonic::transport::Endpoint::from_shared(format!("http://{}", cluster.rpc_listens(0)));
    let mut client = ServerClient::new(endpoint.unwrap().connect().await.unwrap());
    let mut chunks = client.forward(request).await.unwrap().into_inner();
    let first = chunks.message().await.unwrap().unwrap();
    let mut size = first.body.len();
    while let Some(chunk) = chunks.message().await.unwrap() {
        size += chunk.body.len();
    }
    assert!(first.status == 200 && size > LARGE, "{first:?}");
    first.whole
}

#[tokio::test]
async fn only_another_region_gets_a_large_answer_whole() {
    let cluster = Cluster::start(bin(), &std::env::temp_dir(), 1, 0).await.unwrap();
    let servers = vec![cluster.rpc_listens(0).to_string()];
    let adjust = |_, node: &mut model::Node| drop(node.meta.insert("text".into(), "x".repeat(LARGE)));
    let swarm = Swarm::begin(Options { servers, agents: 1, adjust, ..Options::default() });
    cluster.await_ready_nodes(1).await.unwrap();
    let get =
        |target: &str| HttpRequest { method: "GET".into(), target: target.into(), ..HttpRequest::default() };

    let mut job = unplaceable("web");
    job["Job"]["Meta"] = json!({ "text": "x".repeat(LARGE) });
    job["Diff"] = json!(true);
    let plan = HttpRequest {
        method: "PUT".into(),
        body: job.to_string().into(),
        crossings: 1,
        region: "global".into(),
        copy_order: model::codec::encode(&CopyOrder::Check { as_new: false }).into(),
        ..get("/v1/job/web/plan")
    };
    assert!(comes_whole(&cluster, plan).await);
    assert!(!comes_whole(&cluster, get("/v1/consul/v1/catalog/nodes")).await);
    assert!(!comes_whole(&cluster, get(&format!("/v1/node/{}", swarm.node(0)))).await);
}
