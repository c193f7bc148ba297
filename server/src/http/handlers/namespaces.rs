//! Handlers for namespaces.

use std::sync::Arc;

use acl::{Right, Scope};
use api::namespaces::Namespace;
use model::FeatureLevel;
use model::job::validate::Faults;
use state::shared::{SharedKey, SharedKind};
use state::{Operation, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::Namespaces];

/// Lists namespaces. As in Nomad, filters and pagination are ignored.
pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    blocking::read(app, request, &TABLES, |state, options| {
        let namespaces: Vec<_> = state
            .namespaces(&options.prefix)
            .filter(|one| request.caller.rights.anything_in(Scope::Namespace, &one.name))
            .map(|namespace| Namespace::from(&**namespace))
            .collect();
        Found::new(namespaces)
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    named(name)?;
    request.caller.require(Right::AnyIn(name))?;
    blocking::read(app, request, &TABLES, |state, _| match state.namespace(name) {
        Some(namespace) => Found::new(Namespace::from(&**namespace)).unchanged_since(namespace.modify_index),
        None => Found::missing("Namespace not found"),
    })
    .await
}

/// Creates or replaces the namespace in the body.
pub(crate) async fn put(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    put_named(app, request, None).await
}

/// Like [`put`], but the name in the body must match the path.
pub(crate) async fn put_at(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    named(name)?;
    put_named(app, request, Some(name)).await
}

async fn put_named(app: &Arc<HttpApp>, request: &Request, path: Option<&str>) -> Result<Response, ApiError> {
    let body: Namespace = api::json::from_slice(&request.body)?;
    if path.is_some_and(|path| path != body.name) {
        return Err(ApiError::BadRequest("Namespace name does not match request path".into()));
    }
    let (not_built, preempt_others) = (not_built(&body), body.preempt_others);
    let mut namespace = model::Namespace::from(body);
    let faults = [namespace.faults(), not_built].concat();
    let name = &namespace.name;
    if !faults.is_empty() {
        let faults = Faults::from_lines(faults);
        return Err(ApiError::Refused(format!("Invalid namespace \"{name}\": {faults}")));
    }
    if preempt_others == Some(true) {
        app.servers().require_level(FeatureLevel::RELEASE_0_7, "preempt_others").await?;
    }
    let _only_writer = app.namespace_writes.lock().await;
    // Files and clients that do not know this permission must neither grant it nor take it back.
    let stored = || app.state().namespace(&namespace.name).is_some_and(|old| old.preempt_others);
    namespace.preempt_others = preempt_others.unwrap_or_else(stored);
    let written = app.operate(Operation::PutNamespace { namespace: Box::new(namespace) }).await?;
    Ok(Response::written(written.index))
}

/// The rules that would have no effect. These are the words of Nomad's Community Edition.
fn not_built(body: &Namespace) -> Vec<String> {
    let rules = [
        (
            body.node_pool_configuration.is_some(),
            "invalid node pool configuration: Node Pools Governance is unlicensed.",
        ),
        (
            body.vault_configuration.is_some(),
            "invalid vault configuration: Multi-Cluster Vault is unlicensed.",
        ),
        (
            body.consul_configuration.is_some(),
            "invalid consul configuration: Multi-Cluster Consul is unlicensed.",
        ),
    ];
    rules.into_iter().filter(|(is_set, _)| *is_set).map(|(_, fault)| fault.to_owned()).collect()
}

pub(crate) async fn delete(app: &Arc<HttpApp>, _: &Request, name: &str) -> Result<Response, ApiError> {
    named(name)?;
    app.regions().require_unused_abroad(&SharedKey(SharedKind::Namespace, name.to_owned())).await?;
    let written = app.operate(Operation::DeleteNamespace { name: name.to_owned() }).await?;
    Ok(Response::written(written.index))
}

fn named(name: &str) -> Result<(), ApiError> {
    match name {
        "" => Err(ApiError::BadRequest("Missing Namespace Name".into())),
        _ => Ok(()),
    }
}
