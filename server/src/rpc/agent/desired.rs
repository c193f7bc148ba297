//! Tells an agent which allocations its node has, and sends those that it asks for.

use std::collections::BTreeSet;
use std::sync::Arc;

use futures::FutureExt;
use model::codec::encode;
use model::csi::grant::NodeVolumes;
use model::id::{AllocId, JobKey, NodeId};
use model::{Allocation, Job};
use proto::v1::server_message::Body as ToAgent;
use proto::v1::{AllocRef, Bodies, DesiredSet, ServerMessage, Want};
use sorting::Inserted;
use tokio::sync::mpsc;
use tonic::Status;
use tracing::Instrument;

use super::admit::Agent;
use super::send;
use app::App;
use app::metrics::timers;
use app::sessions::SessionGuard;

/// Allocations and jobs are split into messages of about this many bytes.
const BODIES_BYTES: usize = 2 << 20;

/// Sends the desired set whenever it changes. The first one is read linearizably, so that a session with a lagging
/// server never stops what another has just started.
pub(super) async fn push_desired(
    app: &Arc<App>,
    agent: &Agent,
    session_guard: &SessionGuard,
    to_agent: &mpsc::Sender<ServerMessage>,
) -> Result<(), Status> {
    app.raft.read_barrier().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let mut last = None;
    loop {
        let woken = session_guard.wake.notified();
        let (set, version, traceparent) = desired(app, agent.node_id)?;
        let allocs = set.allocs.len();
        let version = (version, set.volumes.clone());
        if last.replace(version.clone()) != Some(version) {
            let span = tracing::info_span!("rpc.push_allocs", node = %agent.node_id.short(), allocs);
            runtime::trace::set_parent(&span, &traceparent);
            send(to_agent, ToAgent::Desired(set)).instrument(span).await?;
        }
        let sent = tokio::time::Instant::now();
        woken.await;
        app.sessions.pace.turn(allocs, sent).await;
        // The next set holds the changes that came meanwhile.
        session_guard.wake.notified().now_or_never();
    }
}

/// The size of a set and the index of its last change. Adding or changing an allocation raises the index, and removing
/// one lowers the size.
type Version = (usize, u64);

/// Returns a node's desired set, its version, and the trace context of its last change. It keeps no state in memory.
fn desired(app: &App, node: NodeId) -> Result<(DesiredSet, Version, String), Status> {
    let _timing = timers::DESIRED_SET.start();
    let state = app.state();
    // The node was purged or collected, or a backup was restored. Only a new session makes it known again.
    state
        .node(node)
        .filter(|own| !own.owes_inventory)
        .ok_or_else(|| Status::not_found("the servers no longer know the node"))?;
    let allocs: Vec<_> = state.allocs_for_agent(node).collect();
    let newest = allocs.iter().max_by_key(|alloc| alloc.alloc_modify_index);
    let (index, trace) =
        newest.map(|own| (own.alloc_modify_index, own.trace.to_string())).unwrap_or_default();
    let reference = |alloc: &&Arc<Allocation>| AllocRef {
        id: alloc.id.text(),
        alloc_modify_index: alloc.alloc_modify_index,
        desired_status: alloc.desired_status.as_str().to_owned(),
        no_shutdown_delay: alloc.desired_transition.skips_shutdown_delay(),
    };
    let volumes = Some(state.volumes_for_agent(node)).filter(|volumes| *volumes != NodeVolumes::default());
    let volumes = volumes.map(|volumes| encode(&volumes).into()).unwrap_or_default();
    let set = DesiredSet { index: state.index(), allocs: allocs.iter().map(reference).collect(), volumes };
    Ok((set, (allocs.len(), index), trace))
}

/// Sends those of the requested jobs and allocations that belong to this node.
pub(super) async fn send_bodies(
    app: &Arc<App>,
    agent: &Agent,
    want: &Want,
    to_agent: &mpsc::Sender<ServerMessage>,
) -> Result<(), Status> {
    let _timing = timers::SEND_ALLOCS.start();
    let (mut bodies, mut bytes) = (Bodies::default(), 0);
    for body in wanted(app, agent.node_id, want) {
        let (list, part) = match body {
            Body::Job(job) => (&mut bodies.jobs, encode(&*job)),
            Body::Alloc(alloc) => (&mut bodies.allocs, encode(&*alloc)),
        };
        bytes += part.len();
        list.push(part.into());
        if bytes >= BODIES_BYTES {
            send(to_agent, ToAgent::Bodies(std::mem::take(&mut bodies))).await?;
            bytes = 0;
        }
    }
    send(to_agent, ToAgent::Bodies(bodies)).await
}

enum Body {
    Job(Arc<Job>),
    Alloc(Arc<Allocation>),
}

/// Each job version comes once, and before its allocations.
fn wanted(app: &App, node: NodeId, want: &Want) -> Vec<Body> {
    let state = app.state();
    let (mut bodies, mut versions) = (Vec::new(), BTreeSet::new());
    let mut is_new = |job: &&Arc<Job>| versions.insert((job.key(), job.create_index, job.version));
    if !want.jobs.is_empty() {
        let here: BTreeSet<_> = state.allocs_of_node(node).map(|alloc| alloc.job_key()).inserted();
        for job in &want.jobs {
            let key = JobKey::new(&job.namespace, &job.job_id);
            let job = state.job_version(&key, job.create_index, job.version).filter(|_| here.contains(&key));
            bodies.extend(job.filter(&mut is_new).cloned().map(Body::Job));
        }
    }
    let ids: BTreeSet<AllocId> = want.alloc_ids.iter().filter_map(|id| id.parse().ok()).inserted();
    for alloc in ids.into_iter().filter_map(|id| state.alloc(id)).filter(|alloc| alloc.node_id == node) {
        bodies.extend(Some(&alloc.job).filter(&mut is_new).cloned().map(Body::Job));
        bodies.push(Body::Alloc(alloc.clone()));
    }
    bodies
}
