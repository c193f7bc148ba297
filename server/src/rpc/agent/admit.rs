//! Checks who opens a session, and registers its node if that changes anything.

use std::sync::Arc;

use model::Node;
use model::codec::decode;
use model::id::NodeId;
use proto::v1::{Hello, Refused};

use app::metrics::timers;
use app::nodes::secret_hash;
use app::{App, CommandError};

/// The agent of a session, once its secret has been checked.
pub(super) struct Agent {
    pub(super) node_id: NodeId,
    pub(super) secret_hash: String,
    /// The name and pool that the node was admitted with. It cannot change them during the session.
    pub(super) name: String,
    pub(super) node_pool: String,
    /// False for an agent of 0.2, which needs whole desired sets.
    pub(super) takes_changes: bool,
}

pub(super) async fn admit(app: &Arc<App>, hello: Hello) -> Result<Agent, Refused> {
    let refuse = |reason: String, fatal: bool| Refused { reason, fatal, servers: Vec::new() };
    let node_id: NodeId = hello.node_id.parse().map_err(|error| refuse(format!("node id: {error}"), true))?;
    if hello.secret.len() < 16 {
        return Err(refuse("the node secret must have at least 16 characters".to_owned(), true));
    }
    check_region(app, &hello)?;
    let secret_hash = secret_hash(&hello.secret);
    // Not fatal: the agent has to be back within seconds of a restore, before its tasks are replaced.
    check_cluster(app, &hello.cluster_id, node_id, &secret_hash).map_err(|reason| refuse(reason, false))?;
    let node: Node = decode(&hello.node).map_err(|error| refuse(error.to_string(), true))?;
    let node = Node { id: node_id, secret_hash: secret_hash.clone(), ..node };
    // Not fatal: the agent finds a token that is placed in its directory later.
    app.identities()
        .check_introduction(&node, &hello.tokens)
        .await
        .map_err(|reason| refuse(reason, false))?;
    if app.state().node(node_id).is_some_and(|known| known.secret_hash == secret_hash) {
        app.sessions.knocked(node_id);
    }
    let (name, node_pool) = (node.name.clone(), node.node_pool.clone());
    let _timing = timers::REGISTER_NODE.start();
    match app.register_node(node).await {
        Ok(()) => Ok(Agent { node_id, secret_hash, name, node_pool, takes_changes: hello.takes_changes }),
        Err(error) => Err(not_registered(&error)),
    }
}

/// Only a wrong secret is fatal. After a fatal refusal the agent backs off for as long as its node may be absent, and
/// other errors (a full disk, an unknown outcome) clear up sooner.
pub fn not_registered(error: &CommandError) -> Refused {
    let reason = error.to_string();
    Refused { fatal: *error == CommandError::WrongNodeSecret, reason, servers: Vec::new() }
}

/// Sends a new agent of another region to that region's servers. An agent that has a cluster stays with it, and one
/// with the default name joins any, because the first releases never compared regions.
fn check_region(app: &App, hello: &Hello) -> Result<(), Refused> {
    let (theirs, own) = (hello.region.as_str(), app.regions().own());
    let servers = app.regions().routes(theirs);
    let has_no_region =
        theirs.is_empty() || theirs == model::job::defaults::DEFAULT_REGION && servers.is_empty();
    let is_ours = hello.node_id.parse().is_ok_and(|id| app.state().node(id).is_some())
        || app.raft.cluster_id().is_some_and(|id| id == hello.cluster_id)
        || app.state().descends_from(&hello.cluster_id);
    if theirs == own || has_no_region || is_ours {
        return Ok(());
    }
    let next = if servers.is_empty() { "which knows no server of" } else { "which names the servers of" };
    let reason = format!("this is region {own}, {next} the agent's region {theirs}");
    Err(Refused { reason, fatal: false, servers })
}

/// Rejects an agent of another cluster, because this cluster would stop all its tasks.
fn check_cluster(app: &App, theirs: &str, node: NodeId, secret_hash: &str) -> Result<(), String> {
    if theirs.is_empty() {
        return Ok(());
    }
    let mine = app.raft.cluster_id().ok_or("this server has no cluster yet")?;
    let state = app.state();
    // A restored backup may lack a cluster id, so a known node is accepted too.
    let known = state.node(node).is_some_and(|node| node.secret_hash == secret_hash);
    if theirs == mine || known || state.descends_from(theirs) {
        return Ok(());
    }
    Err(format!(
        "this is cluster {mine}, the agent's state is of cluster {theirs}. Its tasks go on. Restore a backup of its \
         cluster with `drover operator snapshot restore`, or stop the agent, run it once with -end-tasks and \
         remove its data directory"
    ))
}
