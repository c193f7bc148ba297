//! The service for the servers of other regions.

use std::sync::Arc;

use futures::StreamExt;
use futures::stream::BoxStream;
use model::codec::{decode, encode};
use model::id::JobKey;
use proto::v1::federation_server::Federation;
use proto::v1::{
    FollowRequest, RegionNews, SharedBatch, StandingsReply, StandingsRequest, UsersReply, UsersRequest,
};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status};

use super::peer::malformed;
use app::App;

pub(super) struct FederationService {
    app: Arc<App>,
    stop: CancellationToken,
}

impl FederationService {
    pub(super) fn new(app: Arc<App>, stop: CancellationToken) -> Self {
        FederationService { app, stop }
    }
}

/// Refuses a call that is meant for another region. The caller takes this status for a call without effect.
pub(super) fn require_region(app: &App, meant: &str) -> Result<(), Status> {
    let own = app.regions().own();
    if meant == own {
        Ok(())
    } else {
        Err(Status::failed_precondition(format!("this is region {own}, not {meant}")))
    }
}

impl Federation for FederationService {
    type FollowStream = BoxStream<'static, Result<SharedBatch, Status>>;

    proto::serve! { FederationService:
        exchange(RegionNews) -> RegionNews;
        follow(FollowRequest) -> BoxStream<'static, Result<SharedBatch, Status>>;
        users(UsersRequest) -> UsersReply;
        standings(StandingsRequest) -> StandingsReply;
    }
}

impl FederationService {
    async fn exchange(&self, request: Request<RegionNews>) -> Result<Response<RegionNews>, Status> {
        let (regions, news) = (self.app.regions(), request.into_inner());
        regions.take_hints(&news);
        regions.news().map(Response::new)
    }

    async fn follow(
        &self,
        request: Request<FollowRequest>,
    ) -> Result<Response<BoxStream<'static, Result<SharedBatch, Status>>>, Status> {
        let (app, request) = (self.app.clone(), request.into_inner());
        require_region(&app, &request.region)?;
        let (batches, stream) = mpsc::channel(1);
        runtime::task::spawn(self.stop.clone().run_until_cancelled_owned(async move {
            tokio::select! {
                Err(status) = app.regions().send_shared(&request.token, &batches) => drop(batches.send(Err(status)).await),
                () = batches.closed() => {}
            }
        }));
        Ok(Response::new(ReceiverStream::new(stream).boxed()))
    }

    async fn users(&self, request: Request<UsersRequest>) -> Result<Response<UsersReply>, Status> {
        let request = request.into_inner();
        require_region(&self.app, &request.region)?;
        let key = decode(&request.key).map_err(malformed("key"))?;
        self.app.raft.read_barrier().await.map_err(|error| Status::unavailable(error.to_string()))?;
        Ok(Response::new(UsersReply {
            users: self.app.state().users_of(&key).unwrap_or_default().to_owned(),
        }))
    }

    async fn standings(
        &self,
        request: Request<StandingsRequest>,
    ) -> Result<Response<StandingsReply>, Status> {
        let request = request.into_inner();
        require_region(&self.app, &request.region)?;
        // A server that is cut off from its leader would report an old standing for ever.
        self.app.raft.read_barrier().await.map_err(|error| Status::unavailable(error.to_string()))?;
        let (state, mut standings) = (self.app.state(), Vec::new());
        for rollout in &request.rollouts {
            let id = rollout.rollout_id.parse().map_err(malformed("rollout id"))?;
            standings.push(state.standing(&JobKey::new(&rollout.namespace, &rollout.job_id), id));
        }
        Ok(Response::new(StandingsReply { standings: encode(&standings).into() }))
    }
}
