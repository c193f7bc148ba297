//! Counts each answer in the server's budget, and keeps a stream within what it has reserved.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use tokio::sync::Semaphore;
use tokio_util::task::AbortOnDropHandle;

use crate::http::HttpApp;
use crate::http::handlers::ui;
use crate::http::routes::Row;
use app::access::Team;
use app::answer_memory::{Held, RELAYED, SMALL, keeping};
use app::error::ApiError;
use app::exec_stream::ExecStream;
use app::message::{Body, Origin, Request, Response};

/// A stream is asked for more while its connection has fewer bytes than this to write.
pub(crate) const UNWRITTEN: usize = 16 << 10;
/// The bytes that HTTP/2 keeps of a stream to another agent that reads nothing.
const UNSENT_TO_AGENT: usize = 512 << 10;
/// How long a stream waits for room for its next piece. Readers that have stopped are dropped sooner, by default.
const PIECE_WAIT: Duration = Duration::from_secs(60);

/// Counts an answer, or refuses the request if there is no room.
pub(super) async fn count(
    app: &HttpApp,
    request: &Request,
    row: &Row,
    answer: &mut Response,
) -> Result<(), ApiError> {
    if matches!(&answer.body, Body::Full(body) if body.len() <= SMALL)
        || answer.held.is_some()
        || !row.may_be_put_off()
    {
        return Ok(());
    }
    let (memory, team) = (&app.answer_memory, Box::pin(team_of(app, request)).await);
    answer.held = Some(match &answer.body {
        Body::Full(body) => memory.hold(&team, body).ok_or_else(|| memory.refusal())?,
        Body::Stream(_) => memory.reserve_for_stream(&team, answer.buffered + unsent(request))?,
    });
    Ok(())
}

/// Counts a socket for as long as it is open. It is refused before `open` can start a command.
pub(crate) async fn count_socket(
    app: &HttpApp,
    request: &Request,
    open: impl Future<Output = Result<ExecStream, ApiError>>,
) -> Result<ExecStream, ApiError> {
    // The logs and the terminal of a page are requests of their own.
    let source = if ui::owns(&request.path) { 2 * SMALL } else { RELAYED };
    let held =
        app.answer_memory.reserve_for_stream(&team_of(app, request).await, source + unsent(request))?;
    Ok(open.await?.until(async move {
        let _held = held;
        std::future::pending().await
    }))
}

/// A public route has not looked at the token, but a monitor that sends one should not share a part with strangers.
async fn team_of(app: &HttpApp, request: &Request) -> Team {
    app.access().team(&ui::secret(app, request).await)
}

fn unsent(request: &Request) -> usize {
    if matches!(request.origin, Some(Origin::ClientAgent(_))) { UNSENT_TO_AGENT } else { 3 * UNWRITTEN }
}

/// Makes a large piece of a stream in the team's turn, and counts it. Without room it drops the piece, waits, and makes it
/// again.
pub(crate) async fn piece<T: Send + 'static>(
    app: &Arc<HttpApp>,
    team: &Team,
    make: impl Fn() -> Result<(Bytes, T), ApiError> + Clone + Send + 'static,
) -> io::Result<(Bytes, T)> {
    let (app, team) = (app.clone(), team.clone());
    let making = async move {
        loop {
            let (bytes, rest) = app.encoding.turn(&team).await.run(make.clone()).await?;
            if let Some(held) = app.answer_memory.hold(&team, &bytes) {
                return Ok((keeping(bytes, held), rest));
            }
            let room = app.answer_memory.room_for(&team, bytes.len());
            drop(bytes);
            tokio::time::timeout(PIECE_WAIT, room).await.map_err(|_| app.answer_memory.refusal())?;
        }
    };
    // A connection does not poll a stream that its caller does not read, and such a stream must not keep a turn.
    let made: Result<_, ApiError> = AbortOnDropHandle::new(runtime::task::spawn(making)).await?;
    made.map_err(|error| io::Error::other(error.text()))
}

/// Asks for the next piece only when the connection has written nearly all earlier ones. Left alone, it queues megabytes.
pub(crate) fn paced(
    pieces: BoxStream<'static, io::Result<Bytes>>,
    held: Option<Held>,
) -> impl futures::Stream<Item = io::Result<Bytes>> {
    let room = Arc::new(Semaphore::new(UNWRITTEN));
    futures::stream::unfold((pieces, room, held), async |(mut pieces, room, held)| {
        drop(room.acquire().await);
        let piece = pieces.next().await?.map(|bytes| {
            let taken = bytes.len().min(room.available_permits()) as u32;
            keeping(bytes, room.clone().try_acquire_many_owned(taken))
        });
        Some((piece, (pieces, room, held)))
    })
}
