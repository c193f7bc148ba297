//! Counts streams, and the bodies that no handler has encoded, in the agent's budget. It keeps a stream within what it
//! has reserved.

use std::io;
use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures::StreamExt;
use futures::stream::BoxStream;
use http::header::CONTENT_LENGTH;
use state::State;
use tokio::sync::Semaphore;
use tokio_util::task::AbortOnDropHandle;

use crate::http::HttpApp;
use crate::http::filter_types::GROUPS;
use crate::http::handlers::ui;
use app::nodes::exec_stream::ExecStream;
use app::requests::answer_memory::{Account, Held, Purpose, RELAYED, SMALL, keeping};
use app::requests::error::ApiError;
use app::requests::message::{Body, Origin, Request, Response};
use app::requests::team::Team;

/// A stream is asked for more while its connection has fewer bytes than this to write.
pub(crate) const UNWRITTEN: usize = 16 << 10;
/// The bytes that HTTP/2 keeps of a stream to another agent that reads nothing.
const UNSENT_TO_AGENT: usize = 512 << 10;
/// How long a stream waits for room for its next piece. Readers that have stopped are dropped sooner, by default.
const PIECE_WAIT: Duration = Duration::from_secs(60);
/// The backoff between its tries.
const PIECE_PAUSES: Range<Duration> = Duration::from_millis(25)..Duration::from_secs(2);

/// False for a response that is counted already, or too small for that.
pub(crate) fn is_uncounted(response: &Response) -> bool {
    response.held.is_none() && !matches!(&response.body, Body::Full(body) if body.len() <= SMALL)
}

/// Counts a response, or refuses the request if there is no room.
pub(crate) fn count(
    account: &Account,
    origin: Option<Origin>,
    mut response: Response,
) -> Result<Response, ApiError> {
    if is_uncounted(&response) {
        response.held = match &response.body {
            Body::Full(body) => account.hold(body.clone())?.held,
            Body::Stream(_) => {
                let headers = &response.headers;
                let length =
                    headers.get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
                // Only a read of the state has an index.
                let has_end = length.is_some() || headers.contains_key("x-nomad-index");
                let buffers = (response.buffered + unsent(origin)).min(length.unwrap_or(usize::MAX));
                account.reserve(if has_end { Purpose::Document } else { Purpose::Stream }, buffers)?
            }
        };
    }
    Ok(response)
}

/// Counts a socket for as long as it is open. It is refused before `open` can start a command.
pub(crate) async fn count_socket(
    account: &Account,
    request: &Request,
    open: impl Future<Output = Result<ExecStream, ApiError>>,
) -> Result<ExecStream, ApiError> {
    // The logs and the terminal of a page are requests of their own.
    let source = if ui::owns(&request.path) { 2 * SMALL } else { RELAYED };
    let held = account.reserve(Purpose::Stream, source + unsent(request.origin))?;
    Ok(open.await?.until(async move {
        let _held = held;
        std::future::pending().await
    }))
}

/// A public route has not looked at the token, but a monitor that sends one should not have one share with strangers.
pub(crate) async fn account_of(app: &HttpApp, request: &Request) -> Account {
    Account::new(&app.answer_memory, app.access().team(&ui::secret(app, request).await))
}

pub(crate) fn unsent(origin: Option<Origin>) -> usize {
    if matches!(origin, Some(Origin::ClientAgent(_))) { UNSENT_TO_AGENT } else { 3 * UNWRITTEN }
}

/// Makes a large piece of a stream in the team's turn. The status has been sent, so without room it tries again.
pub(crate) async fn piece(
    app: &Arc<HttpApp>,
    team: &Team,
    make: Arc<dyn Fn() -> Result<Bytes, ApiError> + Send + Sync>,
) -> io::Result<Bytes> {
    let (app, team) = (app.clone(), team.clone());
    let making = async move {
        let mut waited = Duration::ZERO;
        loop {
            let make = make.clone();
            match app.encoding.turn(&team).await.run(move || make()).await {
                Err(ApiError::Throttled { .. }) if waited < PIECE_WAIT => {}
                made => return made,
            }
            let pause = waited.clamp(PIECE_PAUSES.start, PIECE_PAUSES.end);
            tokio::time::sleep(pause).await;
            waited += pause;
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

/// A filter sees each item as a tree of JSON values, which is large only for the groups of a job.
pub(crate) fn reserve_for_filter(state: &State, request: &Request) -> Result<Option<Held>, ApiError> {
    const GROUP_BYTES: usize = 24 << 10;
    if !request.param("filter").contains(GROUPS) {
        return Ok(None);
    }
    let jobs = state.jobs().filter(|(key, ..)| request.allows(key.namespace()));
    let groups = jobs.map(|(_, job, _)| job.task_groups.len()).max().unwrap_or(0);
    request.account().reserve(Purpose::Computation, groups * GROUP_BYTES)
}
