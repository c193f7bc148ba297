//! Checks who opens a session, and registers its node if that changes anything.

use std::net::IpAddr;
use std::sync::Arc;

use model::Node;
use model::codec::decode;
use model::id::NodeId;
use model::node::holder::{Claim, ClaimVerdict, MARKS_MAX, NodeAgent};
use proto::v1::{Hello, Refused};
use transport::{Peer, Role};

use app::keys::secret_hash;
use app::metrics::timers;
use app::nodes::copies::ClaimError;
use app::{App, CommandError};

/// The most characters of an address that is stored for an agent.
const ADDRESS_MAX: usize = 260;

/// The agent of a session, once its secret has been checked.
pub(super) struct Agent {
    pub(super) node_id: NodeId,
    pub(super) secret_hash: String,
    /// The name and pool that the node was admitted with. It cannot change them during the session.
    pub(super) name: String,
    pub(super) node_pool: String,
    /// Its entry as the node's holder.
    pub(super) entry: Option<Box<NodeAgent>>,
}

pub(super) async fn admit(app: &Arc<App>, hello: Hello, peer: &Peer) -> Result<Agent, Refused> {
    let refuse = |reason: String, fatal: bool| Refused { reason, fatal, ..Refused::default() };
    let node_id: NodeId = hello.node_id.parse().map_err(|error| refuse(format!("node id: {error}"), true))?;
    if hello.secret.len() < 16 {
        return Err(refuse("the node secret must have at least 16 characters".to_owned(), true));
    }
    check_region(app, &hello)?;
    let secret_hash = secret_hash(&hello.secret);
    let node: Node = decode(&hello.node).map_err(|error| refuse(error.to_string(), true))?;
    let mut node = Node { id: node_id, secret_hash: secret_hash.clone(), holder: None, ..node };
    // Not fatal: a server of the previous release may still take it.
    check_release(app, &node).map_err(|reason| refuse(reason, false))?;
    // Not fatal: the agent has to be back within seconds of a restore, before its tasks are replaced.
    check_cluster(app, &hello.cluster_id, &node).map_err(|reason| refuse(reason, false))?;
    let claim: Claim = decode(&hello.claim).map_err(|error| refuse(error.to_string(), true))?;
    if claim.run.is_nil() || claim.marks.len() > MARKS_MAX {
        return Err(refuse("the agent's marks are malformed".to_owned(), true));
    }
    // Not fatal: the agent finds a token that is placed in its directory later.
    check_permission(app, &node, &hello.tokens, peer).await.map_err(|reason| refuse(reason, false))?;
    let known = app.state().node(node_id).cloned();
    // The leader refuses a wrong secret.
    if known.as_ref().is_none_or(|known| known.secret_hash == secret_hash) {
        // A copy that keeps trying must not keep a lost node from being missed.
        if known.is_some() && claim.verdict(known.as_deref()) != ClaimVerdict::Copy {
            app.sessions.knocked(node_id);
        }
        let judged = app.nodes().judge_claim(node_id, &claim, &address(&node, peer.ip)).await;
        let refusal = |error: ClaimError| Refused {
            is_copy: matches!(error, ClaimError::Copy(_)),
            ..refuse(error.to_string(), false)
        };
        node.holder = Some(Box::new(judged.map_err(refusal)?));
    } else {
        app.machines().note_refusal(
            &node,
            "its id is registered with another secret; if it has lost its state, purge the node",
        );
    }
    let entry = node.holder.clone();
    let (name, node_pool) = (node.name.clone(), node.node_pool.clone());
    let _timing = timers::REGISTER_NODE.start();
    match app.nodes().register_node(node).await {
        Ok(()) => Ok(Agent { node_id, secret_hash, name, node_pool, entry }),
        Err(error) => Err(not_registered(&error)),
    }
}

fn check_release(app: &App, node: &Node) -> Result<(), String> {
    node.feature_level().check_served().map_err(|too_old| {
        app.machines().note_refusal(node, &format!("its agent {too_old}"));
        format!("node {} {too_old}", node.name)
    })
}

/// A member's certificate says which node it is. In other clusters a node may need a token, unless it is this server's own.
async fn check_permission(app: &App, node: &Node, tokens: &[String], peer: &Peer) -> Result<(), String> {
    let own_node = app.options.local_agent.as_ref().and_then(|agent| agent.node_id());
    if app.machines().are_managed() {
        app.machines().check_node(node, peer).await
    } else if own_node == Some(node.id) && peer.role >= Role::Server {
        Ok(())
    } else {
        app.identities().check_introduction(node, tokens).await
    }
}

/// A copy has its original's configuration too, and so may advertise the same address.
fn address(node: &Node, from: IpAddr) -> String {
    let advertised: String =
        node.http_addr.chars().filter(char::is_ascii_graphic).take(ADDRESS_MAX).collect();
    let own = advertised.parse::<std::net::SocketAddr>().ok().map(|address| address.ip());
    match Some(from.to_canonical()).filter(|ip| Some(*ip) != own) {
        Some(ip) => format!("{advertised} (from {ip})"),
        None => advertised,
    }
}

/// Where the node's agent has last called from, as [`address`] has written it.
pub(crate) fn last_caller(node: &Node) -> &str {
    let stored = node.holder.as_ref().map_or(&node.http_addr, |holder| &holder.address);
    stored.strip_suffix(')').and_then(|rest| rest.rsplit_once(" (from ")).map_or(stored, |(_, ip)| ip)
}

/// Only a wrong secret is fatal. After a fatal refusal the agent backs off for as long as its node may be absent, and
/// other errors (a full disk, an unknown outcome) clear up sooner.
pub fn not_registered(error: &CommandError) -> Refused {
    let reason = error.to_string();
    Refused { fatal: *error == CommandError::WrongNodeSecret, reason, ..Refused::default() }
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
    Err(Refused { reason, servers, ..Refused::default() })
}

/// Rejects an agent of another cluster, because this cluster would stop all its tasks.
fn check_cluster(app: &App, theirs: &str, node: &Node) -> Result<(), String> {
    if theirs.is_empty() {
        return Ok(());
    }
    let mine = app.raft.cluster_id().ok_or("this server has no cluster yet")?;
    let state = app.state();
    // A restored backup may lack a cluster id, so a known node is accepted too.
    let known = state.node(node.id).is_some_and(|known| known.secret_hash == node.secret_hash);
    if theirs == mine || known || state.descends_from(theirs) {
        return Ok(());
    }
    app.machines().note_refusal(node, "it belongs to another cluster; its log says what to do");
    Err(format!(
        "this is cluster {mine}, the agent's state is of cluster {theirs}. Its tasks go on. Restore a backup of its \
         cluster with `drover operator snapshot restore`, or stop the agent, run it once with -end-tasks and \
         remove `client` and `alloc` from its data directory"
    ))
}
