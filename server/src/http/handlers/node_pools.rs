//! Handlers for node pools.

use std::sync::Arc;

use acl::{Capability, Right, Scope};
use api::node_pools::NodePool;
use model::job::validate::Faults;
use model::node_pool;
use state::shared::{SharedKey, SharedKind};
use state::{Operation, Table};

use super::jobs;
use super::nodes::{self, StubFields};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::page::{self, Token};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::NodePools];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    blocking::read(app, request, &TABLES, |state, options| {
        let pools: Vec<_> = state
            .node_pools(&options.prefix)
            .filter(|pool| request.caller.rights.named(Scope::NodePool, &pool.name, Capability::Read))
            .cloned()
            .collect();
        let filter_view = FilterView::new("*NodePool", |pool: &Arc<model::NodePool>| {
            filter_types::json(NodePool::from(&**pool))
        });
        let token = |pool: &Arc<model::NodePool>| Token::name(&pool.name);
        let page = page::take(pools.into_iter(), options, token, filter_view);
        page.each(|pool| NodePool::from(&**pool))
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    named(name)?;
    blocking::read(app, request, &TABLES, |state, _| match state.node_pool(name) {
        Some(pool) => Found::new(NodePool::from(&**pool)).unchanged_since(pool.modify_index),
        None => Found::missing("node pool not found"),
    })
    .await
}

/// Creates or replaces the pool in the body.
pub(crate) async fn put(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    put_named(app, request, None).await
}

/// Like [`put`], but the name in the body must match the path.
pub(crate) async fn put_at(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    named(name)?;
    put_named(app, request, Some(name)).await
}

async fn put_named(app: &Arc<HttpApp>, request: &Request, path: Option<&str>) -> Result<Response, ApiError> {
    let body: NodePool = api::json::from_slice(&request.body)?;
    if path.is_some_and(|path| path != body.name) {
        return Err(ApiError::BadRequest("Node pool name does not match request path".into()));
    }
    request.caller.require(Right::Named(Scope::NodePool, &body.name, Capability::Write))?;
    let governed = body.scheduler_configuration.is_some();
    let pool = model::NodePool::from(body);
    let faults = pool.faults();
    if !faults.is_empty() {
        let faults = Faults::from_lines(faults);
        return Err(ApiError::BadRequest(format!("invalid node pool \"{}\": {faults}", pool.name)));
    }
    if model::NodePool::is_built_in(&pool.name) {
        return Err(ApiError::BadRequest(format!("modifying node pool \"{}\" is not allowed", pool.name)));
    }
    if governed {
        return Err(ApiError::Refused("Feature \"Node Pools Governance\" is unlicensed".into()));
    }
    let written = app.operate(Operation::PutNodePool { pool: Box::new(pool) }).await?;
    Ok(Response::written(written.index))
}

pub(crate) async fn delete(app: &Arc<HttpApp>, _: &Request, name: &str) -> Result<Response, ApiError> {
    named(name)?;
    app.regions().require_unused_abroad(&SharedKey(SharedKind::NodePool, name.to_owned())).await?;
    let written = app.operate(Operation::DeleteNodePool { name: name.to_owned() }).await?;
    Ok(Response::written(written.index))
}

/// Lists a pool's nodes. An unknown pool yields an empty list.
pub(crate) async fn nodes(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    let shown = StubFields::of(request)?;
    blocking::read(app, request, &[Table::Nodes], |state, options| {
        let inside = |node: &&Arc<model::Node>| name == node_pool::ALL || node.node_pool == name;
        let found: Vec<_> = state.nodes().filter(inside).cloned().collect();
        let token = |node: &Arc<model::Node>| Token::name(node.id.text());
        let page = page::take(found.into_iter(), options, token, nodes::filter_view());
        page.each(move |node| shown.stub(node))
    })
    .await
}

/// Lists a pool's jobs. An unknown pool yields an empty list.
pub(crate) async fn jobs(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    let meta = request.params.flag("meta")?;
    let tables = [Table::Jobs, Table::JobSummaries];
    blocking::read(app, request, &tables, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let inside = |job: &model::Job| {
            request.lists(namespace, &job.namespace) && (name == node_pool::ALL || job.node_pool == name)
        };
        let found = state.jobs().filter(|(_, job, _)| inside(job)).map(|(_, job, summary)| (job, summary));
        let found: Vec<_> = found.collect();
        let page = page::take(found.into_iter(), options, jobs::token, jobs::filter_view());
        page.map(|found| jobs::stubs(app, state, &found, meta))
    })
    .await
}

fn named(name: &str) -> Result<(), ApiError> {
    match name {
        "" => Err(ApiError::BadRequest("missing node pool name".into())),
        _ => Ok(()),
    }
}
