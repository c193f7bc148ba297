//! Receives a long answer of an agent, such as a log, outside its session. A slow reader then slows only that answer.

use std::sync::Arc;

use proto::v1::{AnswerEnd, AnswerPart, HttpChunkFrame};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Status, Streaming};

use super::HELLO_LIMIT;
use app::App;

/// Checks the ticket and passes the frames on. The returned stream ends when no more are wanted.
pub(super) async fn receive(
    app: Arc<App>,
    mut parts: Streaming<AnswerPart>,
    cancel: CancellationToken,
) -> Result<ReceiverStream<Result<AnswerEnd, Status>>, Status> {
    let first = tokio::time::timeout(HELLO_LIMIT, parts.message()).await;
    let AnswerPart { request, ticket, .. } =
        first.map_err(|_| Status::deadline_exceeded("no ticket"))??.unwrap_or_default();
    // A load balancer may have led this connection to another server than the session.
    let (node, unwanted) =
        app.sessions.redeem(request, &ticket).ok_or_else(|| Status::not_found("no such request"))?;
    let (open, ended) = mpsc::channel(1);
    runtime::task::spawn(cancel.run_until_cancelled_owned(async move {
        while let Some(Ok(Some(AnswerPart { frame: Some(frame), .. }))) =
            unwanted.run_until_cancelled(parts.message()).await
            && app.sessions.frame(node, HttpChunkFrame { request, ..frame }).await
        {}
        app.sessions.abandon(request);
        drop(open);
    }));
    Ok(ReceiverStream::new(ended))
}
