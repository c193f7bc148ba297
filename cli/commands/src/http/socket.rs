//! WebSocket connections to the API.

use super::agents::ConnectErrors;
use super::{ApiClient, Call, HttpError, Query, busy};
use http::{Method, Request, Response};
use model::ErrorCode;
use std::time::Duration;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Error;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use transport::Io;

/// Timeout of the WebSocket handshake, in which the agent starts the command.
const UPGRADE_LIMIT: Duration = Duration::from_secs(60);

/// An open WebSocket.
pub type Socket = WebSocketStream<Box<dyn Io>>;
/// The response of an agent that has not upgraded the connection.
type Refusal = Box<Response<Option<Vec<u8>>>>;

impl ApiClient {
    /// Opens a WebSocket. Later server errors arrive as the reason of a close frame.
    pub async fn open_session(&self, path: &str, query: Query<'_>) -> Result<Socket, HttpError> {
        let pause_of = |upgraded: &Result<Socket, Refusal>| busy::asked_pause(upgraded.as_ref().err()?);
        busy::retry(|| self.upgrade(path, query), pause_of).await?.map_err(|refusal| {
            let body = refusal.body().as_deref().unwrap_or_default();
            let body = String::from_utf8_lossy(body).trim().to_owned();
            let kind = ErrorCode::of(refusal.headers().get(ErrorCode::HEADER), &body);
            HttpError::Status { code: refusal.status().as_u16(), kind, body }
        })
    }

    async fn upgrade(&self, path: &str, query: Query<'_>) -> Result<Result<Socket, Refusal>, HttpError> {
        let (stream, head, call) = self.connect(path, query).await?;
        let url = head.uri().to_string().replacen("http", "ws", 1);
        let mut request = url.into_client_request().map_err(|error| call.unsent(&error))?;
        request.headers_mut().extend(head.into_parts().0.headers);
        let upgraded = tokio_tungstenite::client_async(request, stream);
        match tokio::time::timeout(UPGRADE_LIMIT, upgraded).await {
            Ok(Ok((socket, _))) => Ok(Ok(socket)),
            Ok(Err(Error::Http(refusal))) => Ok(Err(refusal)),
            Ok(Err(Error::Io(failed))) => Err(call.unsent(&failed)),
            Ok(Err(other)) => Err(call.failed(other.to_string())),
            Err(_) => Err(call.failed(format!("dial tcp {}: i/o timeout", call.host))),
        }
    }

    /// Connects to the first reachable agent.
    async fn connect(
        &self,
        path: &str,
        query: Query<'_>,
    ) -> Result<(Box<dyn Io>, Request<()>, Call), HttpError> {
        let mut unreached = ConnectErrors::default();
        for (at, agent) in self.agents.in_turn() {
            let url = self.url_at(agent, path, query);
            let call = Call { method: Method::GET, url, host: agent.address.host().to_owned() };
            let head = self.head(agent, &call)?;
            match agent.connector.connect(head.uri().clone()).await {
                Ok(stream) => {
                    self.agents.prefer(at);
                    return Ok((stream, head, call));
                }
                Err(error) => unreached.add(call.unsent(&*error)),
            }
        }
        Err(unreached.error(&self.connection.context))
    }
}
