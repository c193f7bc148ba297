//! A new cluster has the newest feature level from its first write on. A member of the previous release holds the level
//! back, and older agents are refused.

mod older;

use std::sync::LazyLock;

use model::FeatureLevel;
use proto::v1::node_agent_client::NodeAgentClient;
use proto::v1::{AgentMessage, Hello, agent_message, server_message};
use serde_json::{Value, json};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tests::job::unplaceable;

use self::older::Older;
use crate::setups::servers::{attempt, id_of, logged, peers, succeeds};
use tests::bin;

static JOB: LazyLock<Value> = LazyLock::new(|| unplaceable("job"));
const TOO_OLD: FeatureLevel = FeatureLevel(FeatureLevel::OLDEST_SERVED.0 - 1);

/// A namespace that the previous release cannot store.
fn newest() -> Value {
    json!({ "Name": "new", "PreemptOthers": true })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_cluster_has_the_newest_level_for_its_first_write() {
    let mut cluster = Cluster::prepare(bin(), &std::env::temp_dir(), 3).unwrap();
    for server in 0..3 {
        cluster.spawn(server).unwrap();
    }
    // The write arrives before there is a leader.
    eventually("the first write", async || {
        let written = cluster.put(0, "/v1/namespace/new", &newest()).await;
        assert!(!format!("{written:?}").contains("feature level"), "{written:?}");
        written
    })
    .await;
    let leader = cluster.leader().await.unwrap();
    let level = FeatureLevel::KNOWN.to_string();
    let shown = succeeds(&cluster, leader, &["agent-info"]);
    for name in ["cluster", "server0.global", "server1.global", "server2.global"] {
        assert!(shown.contains(&format!("{name} = {level}")), "{shown}");
    }
    eventually("a line in the log", async || {
        let mut logs = (0..3).map(|server| cluster.log(server));
        logs.find(|log| log.contains("raised the cluster's feature level")).ok_or("not logged")
    })
    .await;
}

/// Waits until a write is refused with `sentence`. It may fail while no server leads, but must not succeed.
async fn refused(cluster: &Cluster, path: &str, body: &Value, sentence: &str) {
    eventually(sentence, async || {
        let error = cluster.put(0, path, body).await.unwrap_err().to_string();
        if error.contains(sentence) { Ok(()) } else { Err(error) }
    })
    .await;
}

/// Three servers with data of this level, none of which runs.
async fn with_data_of(level: FeatureLevel) -> Cluster {
    let cluster = Cluster::prepare(bin(), &std::env::temp_dir(), 3).unwrap();
    Older::store_data(&cluster, level).await;
    cluster
}

async fn level_becomes(cluster: &Cluster, wanted: FeatureLevel) {
    eventually(&format!("level {wanted}"), async || {
        let levels = &cluster.get(0, "/v1/agent/self").await?["stats"]["feature_levels"];
        anyhow::ensure!(levels["cluster"] == wanted.to_string(), "{levels}");
        Ok(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_servers_that_are_all_replaced_at_once_reach_the_newest_level() {
    let mut cluster = with_data_of(FeatureLevel(5)).await;
    (0..3).for_each(|server| cluster.spawn(server).unwrap());
    level_becomes(&cluster, FeatureLevel::KNOWN).await;
    eventually("a write", || cluster.put(0, "/v1/jobs", &JOB)).await;
    assert_eq!(cluster.get(0, "/v1/namespace/old").await.unwrap()["Name"], "old");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_member_before_the_previous_release_stops_all_writes_and_one_of_it_only_the_newest() {
    let mut cluster = with_data_of(TOO_OLD).await;
    (0..2).for_each(|server| cluster.spawn(server).unwrap());

    let too_old = Older::start(&cluster, 2, TOO_OLD).await;
    let sentence = format!(
        "no write until every server runs {} or later, and the cluster is at level {TOO_OLD}; upgrade these servers \
         first: server2",
        FeatureLevel::OLDEST_SERVED_RELEASE
    );
    refused(&cluster, "/v1/jobs", &JOB, &sentence).await;
    logged(&cluster, cluster.leader().await.unwrap(), "the leader schedules nothing").await;
    too_old.stop().await;

    let previous = Older::start(&cluster, 2, FeatureLevel::OLDEST_SERVED).await;
    level_becomes(&cluster, FeatureLevel::OLDEST_SERVED).await;
    eventually("a write of the previous release", || cluster.put(0, "/v1/jobs", &JOB)).await;
    let sentence = format!("at level {}; upgrade these servers first: server2", FeatureLevel::OLDEST_SERVED);
    refused(&cluster, "/v1/namespace/new", &newest(), &sentence).await;
    previous.stop().await;

    cluster.spawn(2).unwrap();
    level_becomes(&cluster, FeatureLevel::KNOWN).await;
    cluster.put(0, "/v1/namespace/new", &newest()).await.unwrap();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_dead_old_server_can_be_removed_and_the_level_then_rises() {
    let mut cluster = with_data_of(TOO_OLD).await;
    (0..2).for_each(|server| cluster.spawn(server).unwrap());
    refused(&cluster, "/v1/jobs", &JOB, "upgrade these servers first: server2").await;
    let id = id_of(&peers(&cluster).await.unwrap(), 2);
    eventually("the removal", async || {
        attempt(&cluster, 0, &["operator", "raft", "remove-peer", "-peer-id", &id])
    })
    .await;
    level_becomes(&cluster, FeatureLevel::KNOWN).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_client_agent_before_the_previous_release_is_refused_by_name() {
    let cluster = crate::setups::servers::servers(1).await;
    let answer_to = async |level: FeatureLevel| {
        let id = "07e40000-0000-4000-8000-000000000003".parse().unwrap();
        let mut node = model::Node { id, name: "old".into(), datacenter: "dc1".into(), ..Default::default() };
        node.attributes.insert(model::node::FEATURE_LEVEL_ATTRIBUTE.into(), level.to_string());
        let hello =
            Hello { node: model::codec::encode(&node).into(), ..tests::swarm::hello(&node, &"s".repeat(16)) };
        let first = AgentMessage { body: Some(agent_message::Body::Hello(hello)), ..AgentMessage::default() };
        let mut client =
            NodeAgentClient::connect(format!("http://{}", cluster.rpc_listens(0))).await.unwrap();
        let mut answers = client.session(futures::stream::iter([first])).await.unwrap().into_inner();
        answers.message().await.unwrap().unwrap().body.unwrap()
    };
    let server_message::Body::Refused(refusal) = answer_to(TOO_OLD).await else { panic!("it was admitted") };
    let release = FeatureLevel::OLDEST_SERVED_RELEASE;
    assert_eq!(
        refusal.reason,
        format!("node old runs a release before {release}; install {release} on it first")
    );
    assert_eq!(cluster.get(0, "/v1/nodes").await.unwrap(), json!([]));
    eventually("an item of attention", async || {
        let listed = cluster.get(0, "/v1/operator/attention").await?.to_string();
        anyhow::ensure!(
            listed.contains("The servers refuse node old: its agent runs a release before"),
            "{listed}"
        );
        Ok(())
    })
    .await;
    std::assert_matches!(answer_to(FeatureLevel::OLDEST_SERVED).await, server_message::Body::Welcome(_));
}
