//! Gets the answers of a `consul_port`: from a server, or while there is no leader from what a server last said.

use std::sync::Arc;
use std::time::Duration;

use catalog::Query;
use http::Method;
use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use super::last_known::{self, LastKnown};
use app::requests::answer_memory::{Account, AnswerMemory};
use app::requests::error::ApiError;
use app::requests::forward::{forward_to_any, says_no_leader};
use app::requests::message::{Body, Request, Response};
use app::requests::peers::Peers;
use app::requests::team::Team;

/// The pause between two questions for a leader.
const PAUSE: Duration = Duration::from_secs(1);

pub(super) struct Upstream {
    servers: Box<dyn Fn() -> Vec<String> + Send + Sync>,
    peers: Peers,
    budget: Arc<AnswerMemory>,
    known: Mutex<LastKnown>,
    /// A server holds a request for seconds before it says that there is no leader, and a proxy that starts makes one
    /// for each service. So only the first waits for that.
    is_leaderless: watch::Sender<bool>,
    cancel: CancellationToken,
}

impl Upstream {
    pub(super) async fn write(&self, request: &Request) -> Result<Response, ApiError> {
        forward_to_any(&self.peers, &(self.servers)(), request).await
    }

    pub(super) fn new(
        servers: Box<dyn Fn() -> Vec<String> + Send + Sync>,
        peers: Peers,
        budget: Arc<AnswerMemory>,
        cancel: CancellationToken,
    ) -> Arc<Self> {
        Arc::new(Upstream {
            servers,
            peers,
            budget,
            known: Mutex::default(),
            is_leaderless: watch::Sender::new(false),
            cancel,
        })
    }

    pub(super) fn account_of(&self, request: &Request) -> Account {
        Account::new(&self.budget, Team::of_unchecked_secret(request.secret()))
    }

    pub(super) async fn read(self: &Arc<Self>, request: Request) -> Response {
        let query = Query::parse_for(&request.query, true).ok().filter(|query| !query.has("consistent"));
        let Some(Query { index, wait, .. }) = query else {
            return self.ask(&request).await.unwrap_or_else(|failure| *failure);
        };
        // Without this wait, a reader that knows the last answer would ask again without a pause.
        let is_known = self.stale(&request).is_some_and(|answer| index_of(&answer) <= index);
        if is_known {
            // Either end leads to the same look at the leader.
            let _ =
                timeout(wait, self.is_leaderless.subscribe().wait_for(|is_leaderless| !is_leaderless)).await;
        }
        if let Some(answer) = self.stale(&request) {
            return answer;
        }
        let upstream = Arc::clone(self);
        let answering = async move {
            let asked = upstream.ask(&request).await;
            asked.unwrap_or_else(|failure| upstream.known.lock().repeat(&request).unwrap_or(*failure))
        };
        if index > 0 {
            return answering.await;
        }
        // The reader may give up sooner than the servers do. Its next request must not wait again.
        let answered = runtime::task::spawn(answering).await;
        answered.unwrap_or_else(|error| ApiError::Internal(error.to_string()).into_response())
    }

    fn stale(&self, request: &Request) -> Option<Response> {
        let is_leaderless = *self.is_leaderless.borrow();
        is_leaderless.then(|| self.known.lock().repeat(request))?
    }

    /// Like [`Self::forward`], and notes the answer or its absence.
    async fn ask(self: &Arc<Self>, request: &Request) -> Result<Response, Box<Response>> {
        let mut asked = self.forward(request).await;
        if let Ok(answer) = &mut asked {
            self.known.lock().note(request, answer);
        } else if !self.is_leaderless.send_replace(true) {
            runtime::task::spawn(
                self.cancel.clone().run_until_cancelled_owned(Arc::clone(self).await_leader()),
            );
        }
        asked
    }

    async fn await_leader(self: Arc<Self>) {
        let question =
            Request::new(Method::GET, "/v1/status/leader", Default::default(), Default::default(), 0);
        while self.forward(&question).await.is_err() {
            sleep(PAUSE).await;
        }
        self.is_leaderless.send_replace(false);
    }

    /// Fails, with the answer for the reader, if no server that has a leader is reached.
    async fn forward(&self, request: &Request) -> Result<Response, Box<Response>> {
        match forward_to_any(&self.peers, &(self.servers)(), request).await {
            Ok(answer) if says_no_leader(&answer) => Err(Box::new(answer)),
            Ok(answer) if answer.headers.contains_key(last_known::HEADER) => {
                match answer.body.counted(&self.account_of(request)).await {
                    Ok(text) => Ok(Response { body: Body::Full(text.bytes), held: text.held, ..answer }),
                    Err(broken @ ApiError::Internal(_)) => Err(Box::new(broken.into_response())),
                    Err(refusal) => Ok(refusal.into_response()),
                }
            }
            other => other.map_err(|error| Box::new(error.into_response())),
        }
    }
}

fn index_of(answer: &Response) -> u64 {
    answer.headers.get("x-consul-index").and_then(|index| index.to_str().ok()?.parse().ok()).unwrap_or(1)
}
