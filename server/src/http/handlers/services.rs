//! Handlers for service registrations, including the lists under jobs and allocations.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::services::{NamespaceServices, ServiceRegistration, ServiceStub};
use http::StatusCode;
use model::id::AllocId;
use sha2::{Digest, Sha256};
use sorting::SliceOrder;
use state::{Operation, Table};

use super::jobs::{key_of, last_change};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::lookup;
use crate::http::page::{self, Token};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::Services];

type Registration = Arc<model::ServiceRegistration>;

fn filter_view() -> FilterView<Registration> {
    FilterView::new("*ServiceRegistration", |registration| {
        filter_types::json(ServiceRegistration::from(&**registration))
    })
}

fn shown(registration: &Registration) -> ServiceRegistration {
    ServiceRegistration::from(&**registration)
}

/// Lists service names and tags by namespace.
pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    blocking::read(app, request, &TABLES, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let mine = |registration: &&Registration| {
            (namespace == "*" || registration.namespace == namespace)
                && request.caller.rights.services(&registration.namespace)
                && registration.service_name.starts_with(&options.prefix)
        };
        let mut by_namespace: BTreeMap<String, BTreeMap<String, BTreeSet<String>>> = BTreeMap::new();
        let whole = api::query::ReadOptions { filter: options.filter.clone(), ..Default::default() };
        let registrations: Vec<_> = state.services().filter(mine).cloned().collect();
        let found =
            page::take(registrations.into_iter(), &whole, |found| Token::name(&found.id), filter_view());
        let group = |registrations: Vec<Registration>| {
            for registration in registrations {
                let services = by_namespace.entry(registration.namespace.clone()).or_default();
                let tags = services.entry(registration.service_name.clone()).or_default();
                tags.extend(catalog::listed_tags(state, &registration).map(str::to_owned));
            }
            let stub = |(service_name, tags): (String, BTreeSet<String>)| ServiceStub {
                service_name,
                tags: tags.into_iter().collect(),
            };
            let namespaces = by_namespace.into_iter().map(|(namespace, services)| NamespaceServices {
                namespace,
                services: services.into_iter().map(stub).collect(),
            });
            namespaces.collect::<Vec<_>>()
        };
        found.map(group)
    })
    .await
}

/// Lists the registrations of one service. `choose` selects a subset that is stable for a given key.
pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, name: &str) -> Result<Response, ApiError> {
    let choose = match request.param("choose") {
        "" => None,
        text => Some(choice(text)?),
    };
    blocking::read(app, request, &TABLES, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let caller = request.caller.node_of_task(state);
        let is_reachable = |found: &&Registration| {
            let pair = caller.zip(catalog::Instance::of(state, found));
            pair.is_none_or(|(caller, one)| one.is_reachable_from(state, caller))
        };
        let registrations = state.services_named(namespace, name).filter(is_reachable).cloned();
        let found =
            page::sort_and_take(registrations, options, |found| Token::name(&found.id), filter_view());
        let chosen = found.map(|mut registrations| {
            if let Some((count, key)) = &choose {
                // Rendezvous hashing: adding or removing an instance does not reorder the others.
                registrations
                    .order_by_cached_key(|found| Sha256::digest(format!("{key}\0{}", found.id)).to_vec());
                registrations.truncate(*count);
            }
            registrations
        });
        chosen.each(shown)
    })
    .await
}

/// Parses `<number>|<key>`.
fn choice(text: &str) -> Result<(usize, String), ApiError> {
    let parsed = text.split_once('|').and_then(|(count, key)| Some((count.parse().ok()?, key.to_owned())));
    let fault = "failed to choose services: Parameter for choose must be in form '<number>|<key>'";
    parsed
        .filter(|(count, key)| *count > 0 && !key.is_empty())
        .ok_or_else(|| ApiError::BadRequest(fault.into()))
}

/// Removes one registration.
pub(crate) async fn delete(
    app: &Arc<HttpApp>,
    request: &Request,
    name: &str,
    id: &str,
) -> Result<Response, ApiError> {
    let operation = Operation::DeleteService {
        namespace: namespace_or_default(request.namespace()).to_owned(),
        service: name.to_owned(),
        id: id.to_owned(),
    };
    let operated = app.operate(operation).await?;
    Ok(Response::empty(StatusCode::OK).with_header("x-nomad-index", operated.index))
}

/// Lists an allocation's registrations.
pub(crate) async fn of_alloc(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let id = AllocId(lookup::id(id, "alloc")?);
    blocking::read(app, request, &[Table::Services, Table::Allocs], |state, _| {
        match state.alloc(id).filter(|alloc| request.allows(&alloc.namespace)) {
            Some(alloc) => Found::new(state.services_of_alloc(id).map(shown).collect::<Vec<_>>())
                .unchanged_since(state.table_index(Table::Services).max(alloc.create_index)),
            None => Found::missing("allocation not found"),
        }
    })
    .await
}

/// Registrations of a job's allocations.
pub(crate) async fn of_job(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    blocking::read(app, request, &[Table::Services, Table::Jobs], |state, options| {
        let (key, incarnation) = key_of(state, options, id);
        if incarnation.is_none() {
            return Found::missing("job not found");
        }
        let allocs = state.allocs_of_job(&key);
        let mut services: Vec<_> =
            allocs.flat_map(|alloc| state.services_of_alloc(alloc.id)).cloned().collect();
        services.order_by(|a, b| a.id.cmp(&b.id));
        Found::new(services).each(shown).unchanged_since(last_change(state, Table::Services, incarnation))
    })
    .await
}
