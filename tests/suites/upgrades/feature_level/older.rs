//! A member that answers as a server of an earlier release does: real raft that reports its level, and a health probe.
//! It cannot lead. `upgrade.rs` uses the real program, which only the soak has.

use std::sync::Arc;

use model::FeatureLevel;
use proto::peer_connection::{self, Handler};
use proto::v1::server_server::{Server, ServerServer};
use proto::v1::{
    AliveBatch, AliveReply, Condition, ConverseInput, HttpChunk, HttpRequest, Payload, RegisterNodeRequest,
    RootKeyMaterial, RootKeyRequest, RootKeyStored, UpdateAllocsRequest, UploadInput, WriteReply,
};
use raft::Raft;
use state::{Command, Envelope, Operation};
use tests::cluster::Cluster;
use tests::eventually::eventually;
use tokio::net::TcpListener;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

struct Follower;

pub(super) struct Older {
    raft: Raft,
    closing: CancellationToken,
    serving: JoinHandle<()>,
}

impl Older {
    /// Takes the name, address and directory of a server of `cluster`, and waits until another server leads.
    pub(super) async fn start(cluster: &Cluster, number: usize, level: FeatureLevel) -> Older {
        // It does not stand for election, unless it is the one that forms the cluster.
        let timers =
            raft::Options { election_min_ms: 600_000, election_max_ms: 700_000, ..Default::default() };
        let older = Older::serve(cluster, number, raft::Options { feature_level: level, ..timers }).await;
        older.await_another_leader().await;
        older
    }

    /// Leaves in the directories of all servers of `cluster` what servers of that level would, with the namespace `old`.
    pub(super) async fn store_data(cluster: &Cluster, level: FeatureLevel) {
        let options = || raft::Options { feature_level: level, ..raft::Options::default() };
        let serving = (0..cluster.reached_at().len()).map(|number| Older::serve(cluster, number, options()));
        let all = futures::future::join_all(serving).await;
        let namespace = model::Namespace { name: "old".into(), ..Default::default() }.into();
        for command in [
            Command::BeginTenure { tenure: 1 },
            Command::RaiseFeatureLevel { tenure: 1, level },
            Command::Operate { operation: Operation::PutNamespace { namespace } },
        ] {
            eventually("a write", async || {
                let leader = all.iter().find(|one| one.raft.leadership().borrow().is_leader);
                let envelope = Envelope { trace: String::new(), now_ns: 1, command: command.clone() };
                leader.ok_or(None)?.raft.propose(envelope).await.map_err(Some)
            })
            .await;
        }
        futures::future::join_all(all.into_iter().map(Older::stop)).await;
    }

    async fn serve(cluster: &Cluster, number: usize, options: raft::Options) -> Older {
        let options = raft::Options {
            data_dir: cluster.data_dir(number).join("server"),
            name: format!("server{number}"),
            rpc_advertise: cluster.rpc_listens(number).to_string(),
            bootstrap_expect: cluster.reached_at().len(),
            retry_join: cluster.reached_at(),
            ..options
        };
        let raft = raft::start(options).await.unwrap();
        let peers = raft.clone();
        let handler: Handler = Arc::new(move |_topic, stream| {
            peers.serve_connection(stream);
            Box::pin(std::future::ready(()))
        });
        let listener = TcpListener::bind(cluster.rpc_listens(number)).await.unwrap();
        let plain = transport::Acceptor::new(Default::default(), transport::Port::Rpc, Default::default());
        let closing = CancellationToken::new();
        let served = transport::grpc_server()
            .add_service(raft.service())
            .add_service(ServerServer::new(Follower))
            .serve_with_incoming_shutdown(
                peer_connection::incoming(listener, plain, handler),
                closing.clone().cancelled_owned(),
            );
        let serving = tokio::spawn(async move { served.await.unwrap() });
        Older { raft, closing, serving }
    }

    async fn await_another_leader(&self) {
        let raft = &self.raft;
        eventually("another server leads", async || {
            let other = raft.members().into_iter().find(|member| member.id != raft.server_id());
            let leader = raft.leadership().borrow().leader.clone();
            match (leader, other) {
                (Some(leader), _) if leader.id != raft.server_id() => Ok(()),
                (Some(_), Some(other)) => {
                    // A transfer stops the heartbeats and then waits for the long election timeout. The others elect a
                    // leader after their own.
                    let mut leadership = raft.leadership();
                    tokio::select! {
                        refused = raft.transfer_leadership(other.id) => Err(Some(refused)),
                        _ = leadership.wait_for(|now| now.leader.as_ref().is_none_or(|one| one.id != raft.server_id())) => Err(None),
                    }
                }
                _ => Err(None),
            }
        })
        .await;
    }

    pub(super) async fn stop(self) {
        self.raft.shutdown().await;
        self.closing.cancel();
        self.serving.await.unwrap();
    }
}

type Answer<T> = Result<Response<T>, Status>;
type Chunks = tokio_stream::Empty<Result<HttpChunk, Status>>;

fn cannot_lead<T>() -> Answer<T> {
    Err(Status::unavailable("this member only follows"))
}

#[tonic::async_trait]
impl Server for Follower {
    type ConverseStream = Chunks;
    type ForwardStream = Chunks;
    type ForwardUploadStream = Chunks;

    async fn alive(&self, _: Request<AliveBatch>) -> Answer<AliveReply> {
        Ok(Response::new(AliveReply { accepted: false, condition: Some(Condition::default()) }))
    }

    async fn forward(&self, _: Request<HttpRequest>) -> Answer<Chunks> {
        cannot_lead()
    }

    async fn forward_upload(&self, _: Request<Streaming<UploadInput>>) -> Answer<Chunks> {
        cannot_lead()
    }

    async fn converse(&self, _: Request<Streaming<ConverseInput>>) -> Answer<Chunks> {
        cannot_lead()
    }

    async fn identify(&self, _: Request<HttpRequest>) -> Answer<Payload> {
        cannot_lead()
    }

    async fn ping_agent(&self, _: Request<proto::v1::AgentPing>) -> Answer<proto::v1::AgentPong> {
        cannot_lead()
    }

    async fn change_membership(&self, _: Request<proto::v1::Payload>) -> Answer<WriteReply> {
        cannot_lead()
    }

    async fn note_copy(&self, _: Request<proto::v1::CopyRequest>) -> Answer<WriteReply> {
        cannot_lead()
    }

    async fn register_node(&self, _: Request<RegisterNodeRequest>) -> Answer<WriteReply> {
        cannot_lead()
    }

    async fn update_allocs(&self, _: Request<UpdateAllocsRequest>) -> Answer<WriteReply> {
        cannot_lead()
    }

    async fn take_inventory(&self, _: Request<proto::v1::InventoryRequest>) -> Answer<WriteReply> {
        cannot_lead()
    }

    async fn fetch_root_key(&self, _: Request<RootKeyRequest>) -> Answer<RootKeyMaterial> {
        cannot_lead()
    }

    async fn call_about_volume(&self, _: Request<proto::v1::VolumeCall>) -> Answer<Payload> {
        cannot_lead()
    }

    async fn store_root_key(&self, _: Request<RootKeyMaterial>) -> Answer<RootKeyStored> {
        cannot_lead()
    }
}
