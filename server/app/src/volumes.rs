//! The leader's calls to client agents about CSI volumes. See `docs/internals/csi.md`.

mod define;
mod owners;
mod remove;

use std::time::Duration;

use bytes::Bytes;
use controllers::volumes::Errand;
use model::NodeId;
use model::codec::{decode, encode};
use model::csi::call::{self, Answer, Call, ControllerCall, Reply};
use model::csi::{ControllerInfo, Trouble};
use proto::MESSAGE_MAX;
use proto::v1::VolumeCall;
use state::Table;
use transport::Lane;

use super::Csi;
use super::nodes::route_to_agent::{Route, route};
use crate::nodes::sessions::AgentRequest;
use crate::requests::error::ApiError;

pub use define::Definition;

/// How much longer than its plugin an agent has to answer.
const AGENT_GRACE: Duration = Duration::from_secs(10);
/// The pauses between the attempts at a call that a user waits for.
const PAUSES: [Duration; 4] =
    [Duration::from_millis(200), Duration::from_millis(600), Duration::from_secs(1), Duration::from_secs(2)];

impl Csi<'_> {
    /// One attempt to attach or detach.
    pub(crate) async fn run_errand(self, errand: &Errand) -> Answer {
        let release = errand.release(&self.app.state());
        if let Some(release) = release
            && let Err(trouble) = self.ask(errand.node, &release).await
            // The node may have gone down meanwhile.
            && errand.release(&self.app.state()).is_some()
        {
            return Err(trouble);
        }
        let call = errand.controller_call(&self.app.state())?;
        match call {
            Some((node, call)) => self.ask(node, &call).await.and_then(call::within_limits),
            None => Ok(Reply::Done),
        }
    }

    /// Makes a call for a user. Trouble that passes within seconds is not reported.
    ///
    /// # Errors
    /// The plugin has no healthy controller, does not announce what `supports` looks for, or fails.
    pub async fn call_controller(
        self,
        plugin_id: &str,
        supports: fn(&ControllerInfo) -> bool,
        call: ControllerCall,
    ) -> Result<Reply, ApiError> {
        self.try_controller(plugin_id, supports, call, &mut false).await
    }

    /// Like [`Self::call_controller`]. Sets `may_have_worked` when an attempt fails and was not clearly refused.
    async fn try_controller(
        self,
        plugin_id: &str,
        supports: fn(&ControllerInfo) -> bool,
        call: ControllerCall,
        may_have_worked: &mut bool,
    ) -> Result<Reply, ApiError> {
        let mut pauses = PAUSES.into_iter();
        loop {
            let (node, index) = {
                let state = self.app.state();
                known_plugin(&state, plugin_id)?;
                let controller =
                    state.controller_of(plugin_id).map_err(|trouble| ApiError::Internal(trouble.error))?;
                if !supports(controller.abilities) {
                    return Err(ApiError::Refused(format!(
                        "plugin {plugin_id} does not support {}",
                        call.name()
                    )));
                }
                (controller.node, state.index())
            };
            let (began, plugin_id) = (tokio::time::Instant::now(), plugin_id.to_owned());
            match self.ask(node, &Call::Controller { plugin_id, index, call: Box::new(call.clone()) }).await {
                Ok(reply) => return Ok(reply),
                Err(trouble) => {
                    *may_have_worked |= !trouble.permanent && !trouble.too_early;
                    let may_pass =
                        !trouble.permanent && !trouble.not_found && began.elapsed() < call::DEADLINE;
                    let pause = pauses.next().filter(|_| may_pass);
                    tokio::time::sleep(pause.ok_or_else(|| ApiError::Internal(trouble.to_string()))?).await;
                }
            }
        }
    }

    /// Ends when the agent answers, its time is up, or its node can no longer be reached.
    async fn ask(self, node: NodeId, call: &Call) -> Answer {
        let answer = tokio::select! {
            answer = self.send(node, encode(call).into()) => answer,
            () = self.until_gone(node) => Err("it cannot be reached".to_owned()),
            () = tokio::time::sleep(call::DEADLINE + AGENT_GRACE) => Err("it has not answered in time".to_owned()),
        };
        let answer = answer.and_then(|body| decode(&body).map_err(|error| error.to_string()));
        answer.unwrap_or_else(|why| {
            let name = self.app.state().node(node).map_or_else(|| node.text(), |node| node.name.clone());
            Err(Trouble::new(&format!("asking node {name}"), why))
        })
    }

    async fn until_gone(self, node: NodeId) {
        loop {
            let index = self.app.state().table_index(Table::Nodes);
            if self.app.state().node_is_gone(node) {
                return;
            }
            self.app.tables.beyond(&[Table::Nodes], index).await;
        }
    }

    /// Sends an encoded call to a node's agent, through the server that holds its session.
    pub async fn send(self, node: NodeId, body: Bytes) -> Result<Bytes, String> {
        let Some(Route::Through(holder)) = route(self.app, node, 0).await else {
            return self.send_here(node, body).await;
        };
        let mut client =
            self.app.peers.client(&holder.rpc_addr, Lane::Requests).map_err(|error| error.to_string())?;
        let answer = client.call_about_volume(VolumeCall { node_id: node.text(), body }).await;
        answer.map(|answer| answer.into_inner().body).map_err(|status| status.message().to_owned())
    }

    /// Sends an encoded call over a session with this server, and returns the encoded answer.
    pub async fn send_here(self, node: NodeId, body: Bytes) -> Result<Bytes, String> {
        let request = AgentRequest { method: "PUT", target: call::PATH, body, conversation: false };
        let mut response = self.app.sessions.ask(node, request).await.ok_or("its agent is not connected")?;
        let (mut body, mut status) = (Vec::new(), None);
        while let Some(frame) = response.frames.recv().await {
            body.extend_from_slice(&frame.body);
            match *status.get_or_insert(frame.status) {
                _ if body.len() > MESSAGE_MAX / 2 => return Err("its answer is too long".to_owned()),
                _ if !frame.end => {}
                200 => return Ok(body.into()),
                _ => return Err(String::from_utf8_lossy(&body).into_owned()),
            }
        }
        Err("its agent's session has ended".to_owned())
    }
}

/// # Errors
/// No node has reported the plugin.
fn known_plugin(state: &state::State, id: &str) -> Result<(), ApiError> {
    match state.is_plugin_reported(id) {
        true => Ok(()),
        false => Err(ApiError::Unknown(format!("no CSI plugin named: {id} could be found"))),
    }
}

/// The error for an answer of another kind than its call has.
pub fn unexpected_reply() -> ApiError {
    ApiError::Internal("the agent's answer does not fit the call".to_owned())
}
