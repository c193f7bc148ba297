//! Exec streams to a node's agent, over a local session or through the server that holds the session.

use std::sync::Arc;

use bytes::Bytes;
use futures::StreamExt;
use model::NodeId;
use proto::v1::{ConverseInput, HttpChunk};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use transport::Lane;

use super::route_to_agent::{Route, no_path, route};
use super::sessions::AgentRequest;
use crate::requests::error::ApiError;
use crate::requests::forward::wire;
use crate::requests::message::Request;
use crate::requests::peers::Peers;
use crate::{App, Nodes};

/// Messages buffered in each direction.
const MESSAGES_MAX: usize = 16;

/// A two-way message stream to a command in a task, or the agent's refusal to start one.
pub struct ExecStream {
    /// HTTP status. If it is not 200, the only message is the reason.
    pub status: u16,
    /// Messages to the agent. Dropping the sender closes the stream.
    pub input: mpsc::Sender<Bytes>,
    /// Messages from the agent.
    pub output: mpsc::Receiver<Bytes>,
}

impl ExecStream {
    /// Passes the output on until `end` is ready or either side closes. `end` is dropped then.
    pub fn until(mut self, end: impl Future<Output = ()> + Send + 'static) -> ExecStream {
        let (to_caller, output) = mpsc::channel(1);
        let mut from_task = std::mem::replace(&mut self.output, output);
        runtime::task::spawn(async move {
            let passing = async {
                while let Some(message) = from_task.recv().await
                    && to_caller.send(message).await.is_ok()
                {}
            };
            tokio::select! {
                () = passing => {}
                () = to_caller.closed() => {}
                () = end => {}
            }
        });
        self
    }
}

impl Nodes<'_> {
    pub async fn open_exec_stream(self, request: &Request, node: NodeId) -> Result<ExecStream, ApiError> {
        match route(self.app, node, request.hops).await.ok_or_else(|| no_path(node))? {
            Route::Here => open_local(&self.app.shared(), request, node).await,
            Route::Through(next) => {
                open_via_server(&self.app.peers, &next.rpc_addr, request, request.hops + 1).await
            }
        }
    }
}

async fn open_local(app: &Arc<App>, request: &Request, node: NodeId) -> Result<ExecStream, ApiError> {
    let (input, mut incoming) = mpsc::channel::<Bytes>(MESSAGES_MAX);
    let (sender, output) = mpsc::channel(1);
    let (head_sender, head) = tokio::sync::oneshot::channel();
    let (app, target) = (app.clone(), request.target());
    runtime::task::spawn(async move {
        let agent_request =
            AgentRequest { method: "GET", target: &target, body: Bytes::new(), conversation: true };
        let Some(mut answer) = app.sessions.ask(node, agent_request).await else { return };
        let Some(first) = answer.frames.recv().await else { return };
        let mut end = first.end;
        if head_sender.send(u16::try_from(first.status).unwrap_or(500)).is_err() {
            return;
        }
        let exec_input = answer.exec_input();
        let sending = async {
            while let Some(message) = incoming.recv().await {
                if !exec_input.send(message).await {
                    return;
                }
            }
        };
        let receiving = async {
            while !end {
                let Some(frame) = answer.frames.recv().await else { return };
                end = frame.end;
                if !frame.body.is_empty() && sender.send(frame.body).await.is_err() {
                    return;
                }
            }
        };
        // Either side may close the stream. Dropping `answer` notifies the agent.
        tokio::select! {
            () = sending => {}
            () = receiving => {}
        }
    });
    let gone = |_| ApiError::Internal("the agent's session ended".into());
    Ok(ExecStream { status: head.await.map_err(gone)?, input, output })
}

/// Opens an exec stream through the server at `address`. `hops` counts the forwarding servers, including this one.
pub async fn open_via_server(
    peers: &Peers,
    address: &str,
    request: &Request,
    hops: u32,
) -> Result<ExecStream, ApiError> {
    let mut client =
        peers.client(address, Lane::Bulk).map_err(|error| ApiError::Internal(error.to_string()))?;
    let (input, incoming) = mpsc::channel::<Bytes>(MESSAGES_MAX);
    let first = ConverseInput { request: Some(wire(request, hops)), body: Bytes::new() };
    let rest = ReceiverStream::new(incoming).map(|body| ConverseInput { request: None, body });
    let messages = futures::stream::iter([first]).chain(rest);
    let failed = |status: tonic::Status| ApiError::Internal(status.message().to_owned());
    let mut chunks = client.converse(messages).await.map_err(failed)?.into_inner();
    let head = chunks.message().await.map_err(failed)?;
    let head =
        head.ok_or_else(|| ApiError::Internal("the server closed the exec stream before responding".into()))?;
    let (sender, output) = mpsc::channel(1);
    runtime::task::spawn(async move {
        loop {
            let next = tokio::select! {
                next = chunks.message() => next,
                () = sender.closed() => return,
            };
            let Ok(Some(HttpChunk { body, .. })) = next else { return };
            if sender.send(body).await.is_err() {
                return;
            }
        }
    });
    Ok(ExecStream { status: u16::try_from(head.status).unwrap_or(500), input, output })
}
