//! Consul's API under `/v1/consul/v1`: blocking, rights and headers. The crate `catalog` makes the answers.

mod audited;
mod certificates;
mod digest;
pub mod last_known;
pub(crate) mod port;
mod upstream;
mod writes;
mod written;

use std::hash::RandomState;
use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use acl::{Capability, Scope};
use catalog::{Body, Catalog, ConsulResponse, Encoder, Query, keys};
use http::StatusCode;
use model::mesh::{LEAF, ROOTS};
use state::{State, Table};
use tokio::time::{Instant, sleep};

use crate::http::HttpApp;
use crate::http::blocking;
use app::requests::answer_memory::CountedBuffer;
use app::requests::caller::{Identity, require};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};
pub(crate) use audited::intentions as audited_intentions;
use digest::Digest;
pub(crate) use writes::write;

/// A waiting read rests this many times as long as its last look took, so that large answers cannot fill a processor.
const REST_FACTOR: u32 = 20;
/// Changes within this time are looked at together.
const REST_MIN: Duration = Duration::from_millis(20);

/// `node_id` names the node that `agent/…` is about.
pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, path: &str) -> Result<Response, ApiError> {
    let rights = &request.caller.rights;
    let is_roots = [ROOTS, "connect/ca/roots"].contains(&path);
    require(
        is_roots
            || app
                .state()
                .namespaces("")
                .any(|one| rights.services(&one.name) || rights.anything_in(Scope::Namespace, &one.name)),
        "read-job in a namespace",
    )?;
    let query = match Query::parse_for(&request.query, app.options.separate_namespaces) {
        Ok(query) => query,
        Err(refusal) => return Ok(respond(request, app.state().index(), |_| Err(refusal))),
    };
    blocking::barrier(app).await?;
    if path == "connect/ca/configuration" {
        let provider = if app.mesh().is_consuls() { "consul" } else { "drover" };
        let configuration = serde_json::json!({"Provider": provider});
        return Ok(respond(request, app.state().index(), |encoder| encoder.write(&configuration)));
    }
    if is_of_mesh(path) && !is_of_stored_intentions(path) {
        app.mesh().require_own()?;
    }
    if is_roots || path.starts_with(LEAF) {
        return Box::pin(certificates::read(app, request, path.strip_prefix(LEAF), &query)).await;
    }
    if !path.starts_with("status/") {
        app.backups().require_known_services()?;
    }
    until_new(app, request, path, &query).await
}

/// Looks until the response differs from the one that the caller knows, or until its wait ends.
async fn until_new(
    app: &Arc<HttpApp>,
    request: &Request,
    path: &str,
    query: &Query,
) -> Result<Response, ApiError> {
    let key = path.strip_prefix("kv/");
    let tables: &[Table] = if key.is_some() {
        &[Table::Variables, Table::Acl]
    } else {
        &[Table::Services, Table::Nodes, Table::Acl, Table::Mesh]
    };
    let deadline = Instant::now() + query.wait + query.wait * app.mint.below(64) as u32 / 1024;
    let account = request.account();
    let hasher = RandomState::new();
    let mut first_digest = None;
    let mut has_changed = false;
    loop {
        app.backups().until_services_are_current().await;
        if key.is_some() {
            app.keys().fetch_missing_keys().await;
        }
        // A read with a filter has a turn already.
        let turn = match request.param("filter") {
            "" => Some(app.encoding.turn(account.team()).await),
            _ => None,
        };
        let (began, state) = (Instant::now(), app.state());
        let seen = state.last_index(tables);
        let index = seen.max(state.restored_index()).max(1);
        let look = |out: &mut dyn Write| {
            let encoder = Encoder { out, pretty: request.params.pretty() };
            runtime::blocking::in_place(|| match key {
                Some(key) => read_keys(app, request, &state, key, query, encoder),
                None => Ok(read_catalog(app, request, &state, path, query, encoder)),
            })
        };
        if has_changed || first_digest.is_none() && index > query.index || began >= deadline {
            let mut encoded = CountedBuffer::new(&account);
            let looked = look(&mut encoded)?;
            // Keys hold secrets, and an old status would name a leader.
            let may_be_repeated = looked.is_ok() && key.is_none() && !path.starts_with("status/");
            let response = respond_from(looked.unwrap_or_else(|refusal| refusal), encoded, index)?;
            return Ok(if may_be_repeated {
                last_known::allow(response, &request.caller, app.clock.now_ns())
            } else {
                response
            });
        }
        // Thousands of reads may wait for minutes, so they keep no text and need no room in the budget.
        let mut digest = Digest::new(&hasher, account.largest_text());
        has_changed = look(&mut digest)?.map_or(true, |looked| {
            let digest = digest.finish(&looked);
            *first_digest.get_or_insert(digest) != digest
        });
        drop((state, turn));
        if has_changed {
            // A filter's limit of steps begins again with each poll.
            tokio::task::yield_now().await;
            continue;
        }
        sleep(REST_MIN.max(began.elapsed() * REST_FACTOR).min(query.wait)).await;
        app.tables.changed(tables, seen, deadline).await;
    }
}

/// True for the paths of intentions and certificates, which are the only ones that take writes.
fn is_of_mesh(path: &str) -> bool {
    path == "config" || ["config/", "connect/", "agent/connect/"].iter().any(|start| path.starts_with(start))
}

/// True for the paths that work while the mesh is Consul's, so that an operator can prepare to leave it.
fn is_of_stored_intentions(path: &str) -> bool {
    path.starts_with("config")
        || path.strip_prefix("connect/intentions").is_some_and(|rest| !["/check", "/match"].contains(&rest))
}

/// Every task may read all services, but their intentions only if it may read their jobs or act as them.
fn reads_intentions(rights: &acl::Rights, namespace: &str) -> bool {
    rights.services(namespace)
        && rights.namespace(namespace, &[Capability::ReadJob, Capability::MeshCertificate])
}

/// If the caller is a task, its group's services in the mesh.
fn own_services<'a>(state: &'a State, request: &Request) -> Option<Vec<&'a str>> {
    let Identity::Task { alloc, .. } = &request.caller.identity else { return None };
    let group = state.alloc(*alloc).and_then(|alloc| alloc.group());
    Some(
        group
            .into_iter()
            .flat_map(|group| group.mesh_services())
            .map(|service| service.name.as_str())
            .collect(),
    )
}

fn local_node(app: &HttpApp, request: &Request) -> Option<model::NodeId> {
    request.param("node_id").parse().ok().or_else(|| app.options.local_agent.as_ref()?.node_id())
}

/// The namespace whose services a read shows, or `*` for all together. `None` if the caller is in none and names none.
fn asked_namespace<'a>(app: &HttpApp, request: &'a Request, path: &str, query: &'a Query) -> Option<&'a str> {
    // The mesh has one set of names.
    if !app.options.separate_namespaces || is_of_mesh(path) || path.split('/').nth(1) == Some("connect") {
        return Some("*");
    }
    let own = match &request.caller.identity {
        Identity::Task { workload, .. } => Some(workload.namespace.as_str()),
        _ => None,
    };
    query.namespace().or(request.namespace()).or(own)
}

fn read_catalog(
    app: &HttpApp,
    request: &Request,
    state: &State,
    path: &str,
    query: &Query,
    encoder: Encoder<'_>,
) -> Result<ConsulResponse, ConsulResponse> {
    let rights = &request.caller.rights;
    let asked = asked_namespace(app, request, path, query);
    let only = asked.filter(|name| *name != "*");
    let is_of_intentions = is_of_mesh(path);
    let reads = |namespace: &str| match is_of_intentions {
        true => reads_intentions(rights, namespace),
        false => rights.services(namespace),
    };
    let catalog = Catalog {
        state,
        local: local_node(app, request).and_then(|id| state.node(id)).map(|node| &**node),
        caller: request.caller.node_of_task(state),
        sees_namespace: &|namespace| only.is_none_or(|only| only == namespace) && reads(namespace),
        implies_namespace: asked.is_none(),
        own_services: own_services(state, request),
        sees_nodes: rights.cluster(Scope::Node, Capability::Read),
        leader: app.servers().known_leader().map(|leader| leader.rpc_addr).unwrap_or_default(),
        servers: app.raft.members().into_iter().map(|member| member.rpc_addr).collect(),
    };
    catalog.answer(path, query, encoder)
}

fn read_keys(
    app: &Arc<HttpApp>,
    request: &Request,
    state: &State,
    key: &str,
    query: &Query,
    encoder: Encoder<'_>,
) -> Result<Result<ConsulResponse, ConsulResponse>, ApiError> {
    let namespace = namespace_or_default(query.namespace().or(request.namespace()));
    let candidates = keys::candidates(state, namespace, key, query).into_iter();
    let readable =
        candidates.filter(|found| request.caller.rights.variable(namespace, &found.path, Capability::Read));
    let mut failure = None;
    let mut opened = readable.map_while(|found| match app.variables().open(found) {
        Ok(items) => Some((found, items)),
        Err(error) => {
            failure = Some(error);
            None
        }
    });
    let looked = keys::answer(&mut opened, key, query, encoder);
    failure.map_or(Ok(looked), Err)
}

fn respond(
    request: &Request,
    index: u64,
    answer: impl FnOnce(Encoder<'_>) -> Result<ConsulResponse, ConsulResponse>,
) -> Response {
    let account = request.account();
    let mut encoded = CountedBuffer::new(&account);
    let answer = answer(Encoder { out: &mut encoded, pretty: request.params.pretty() });
    respond_from(answer.unwrap_or_else(|refusal| refusal), encoded, index)
        .unwrap_or_else(ApiError::into_response)
}

/// `encoded` is the buffer that the catalog's encoder has had.
fn respond_from(
    answer: ConsulResponse,
    encoded: CountedBuffer<'_>,
    index: u64,
) -> Result<Response, ApiError> {
    let status = StatusCode::from_u16(answer.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let json = encoded.finish()?;
    let response = match answer.body {
        Body::Json => Response { status, ..json.into_json_response() },
        Body::Text(text) => Response::text(status, text).with_header("x-content-type-options", "nosniff"),
    };
    // By `X-Nomad-Index` a client agent tells this API from a real Consul's.
    Ok(response
        .with_header("x-nomad-index", index)
        .with_header("x-consul-index", index)
        .with_header("x-consul-knownleader", true)
        .with_header("x-consul-lastcontact", 0))
}
