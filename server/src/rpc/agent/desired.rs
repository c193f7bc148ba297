//! Tells an agent which allocations its node has.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::FutureExt;
use proto::desired::{Desired, Writer};
use proto::v1::server_message::Body as ToAgent;
use tonic::Status;
use tracing::Instrument;

use super::admit::Agent;
use super::send;
use app::App;
use app::metrics::timers;
use app::nodes::sessions::{AgentQueue, SessionGuard};

/// Sends the desired set, and then its changes. The first one is read linearizably, so that a session with a lagging
/// server never stops what another has just started. `found_consul` is what the agent knows of that.
pub(super) async fn push_desired(
    app: &Arc<App>,
    agent: &Agent,
    session_guard: &SessionGuard,
    to_agent: &AgentQueue,
    found_consul: bool,
) -> Result<(), Status> {
    Box::pin(app.raft.read_barrier()).await.map_err(|error| Status::unavailable(error.to_string()))?;
    let mut writer = Writer::default();
    loop {
        let woken = session_guard.wake.notified();
        let (set, traceparent) = desired(app, agent)?;
        if app.services().uses_found_consul() != found_consul {
            return Err(Status::unavailable(super::CONSUL_TAKEN));
        }
        let allocs = set.allocs.len();
        for part in writer.write(set) {
            let span = tracing::info_span!("rpc.push_allocs", otel.kind = "producer", node = %agent.node_id.short(), allocs);
            runtime::trace::set_parent(&span, &traceparent);
            send(to_agent, ToAgent::Desired(part)).instrument(span).await?;
        }
        let sent = tokio::time::Instant::now();
        woken.await;
        app.sessions.pace.turn(allocs, sent).await;
        // The next set holds the changes that came meanwhile.
        session_guard.wake.notified().now_or_never();
    }
}

/// Returns a node's desired set, and the trace context of its last change.
fn desired(app: &App, agent: &Agent) -> Result<(Desired, String), Status> {
    let _timing = timers::DESIRED_SET.start();
    let (state, node) = (app.state(), agent.node_id);
    // Another agent has become the node. The next one finds out.
    let holder = state.node(node).and_then(|node| node.holder.as_ref()).map(|holder| holder.run);
    if agent.entry.as_ref().is_some_and(|own| Some(own.run) != holder) {
        return Err(Status::unavailable("the agent does not hold the node"));
    }
    // The node was purged or collected, or a backup was restored. Only a new session makes it known again.
    state
        .node(node)
        .filter(|node| !node.owes_inventory)
        .ok_or_else(|| Status::not_found("the servers no longer know the node"))?;
    // They come in order, so `collect` builds full nodes in one pass. The session keeps this map.
    let allocs: BTreeMap<_, _> = state.desired_allocs(node).collect();
    let newest = allocs.iter().max_by_key(|(_, alloc)| alloc.alloc_modify_index);
    let trace =
        newest.and_then(|(id, _)| state.alloc(*id)).map(|alloc| alloc.trace.to_string()).unwrap_or_default();
    Ok((Desired { index: state.index(), allocs, volumes: state.volumes_for_agent(node) }, trace))
}
