//! Search by prefix of ids and names.

use std::collections::BTreeMap;
use std::sync::Arc;

use acl::{Capability, Rights, Scope};
use api::search::{SearchRequest, SearchResponse};
use state::{Seek, State, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::lookup;
use app::requests::caller::require;
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

/// Maximum number of matches per context.
pub(crate) const MATCHES_MAX: usize = 20;

/// The search contexts in the order in which errors list them, each with the table that provides its index.
pub(crate) const CONTEXTS: [(&str, Table); 12] = [
    ("allocs", Table::Allocs),
    ("jobs", Table::Jobs),
    ("nodes", Table::Nodes),
    ("node_pools", Table::NodePools),
    ("evals", Table::Evals),
    ("deployment", Table::Deployments),
    ("plugins", Table::Volumes),
    ("volumes", Table::Volumes),
    ("scaling_policy", Table::Jobs),
    ("vars", Table::Variables),
    ("namespaces", Table::Namespaces),
    ("host_volumes", Table::Nodes),
];

/// Contexts keyed by UUID. They are omitted from the response if the prefix cannot start a UUID.
const IDS: [&str; 4] = ["allocs", "nodes", "evals", "deployment"];

pub(crate) async fn by_prefix(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: SearchRequest = api::json::from_slice(&request.body)?;
    let contexts = contexts(request, &body.context)?;
    let tables: Vec<Table> = contexts.iter().map(|(_, table)| *table).collect();
    blocking::read(app, request, &tables, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let mut answer = SearchResponse { known_leader: true, ..SearchResponse::default() };
        let (mut matches, mut truncations) = (BTreeMap::new(), BTreeMap::new());
        for (context, _) in &contexts {
            if IDS.contains(context) && !part_of_id(&body.prefix) {
                continue;
            }
            let mut found =
                in_context(state, &request.caller.rights, context, namespace, &body.prefix, MATCHES_MAX + 1);
            truncations.insert((*context).to_owned(), found.len() > MATCHES_MAX);
            found.truncate(MATCHES_MAX);
            matches.insert((*context).to_owned(), (!found.is_empty()).then_some(found));
        }
        answer.index = state.last_index(&tables);
        (answer.matches, answer.truncations) = (matches, truncations);
        Found::new(answer)
    })
    .await
}

/// The contexts that a request asks for and may search.
pub(crate) fn contexts(request: &Request, asked: &str) -> Result<Vec<(&'static str, Table)>, ApiError> {
    let mut chosen: Vec<_> =
        CONTEXTS.into_iter().filter(|(context, _)| asked == "all" || asked == *context).collect();
    if !chosen.is_empty() {
        chosen.retain(|(context, _)| {
            may_search(&request.caller.rights, context, namespace_or_default(request.namespace()))
        });
        require(asked == "all" || !chosen.is_empty(), format_args!("the permission to read {asked}"))?;
        return Ok(chosen);
    }
    let names = CONTEXTS.map(|(context, _)| context).join(" ");
    Err(ApiError::Refused(format!(
        "context must be one of [{names}] or 'all' for all contexts; got \"{asked}\""
    )))
}

pub(crate) fn may_search(rights: &Rights, context: &str, namespace: &str) -> bool {
    use Capability::{CsiListVolume, CsiReadVolume, HostVolumeRead, List, ListJobs, Read, ReadJob};
    match context {
        "nodes" => rights.cluster(Scope::Node, Read),
        "node_pools" => rights.anything_in(Scope::NodePool, "*"),
        "namespaces" => rights.anything_in(Scope::Namespace, namespace),
        "plugins" => rights.cluster(Scope::Plugin, List),
        "vars" => rights.searches_variables(namespace),
        "volumes" => rights.namespace(namespace, &[CsiListVolume, CsiReadVolume, ListJobs, ReadJob]),
        "host_volumes" => rights.namespace(namespace, &[HostVolumeRead]),
        _ => rights.namespace(namespace, &[ReadJob]),
    }
}

/// True if a UUID can start with this prefix. An odd number of digits is allowed here.
fn part_of_id(prefix: &str) -> bool {
    // Ids are looked up by whole bytes, so an odd last character is not validated.
    let odd = prefix.chars().filter(|c| *c != '-').count() % 2 == 1;
    let whole = prefix.strip_suffix(|_| odd).unwrap_or(prefix);
    lookup::prefix(prefix, "").is_ok() || lookup::prefix(whole, "").is_ok()
}

/// At most `limit` names of a context that begin with the prefix.
pub(crate) fn in_context(
    state: &State,
    rights: &Rights,
    context: &str,
    namespace: &str,
    prefix: &str,
    limit: usize,
) -> Vec<String> {
    let mine = |other: &str| (namespace == "*" || other == namespace) && may_search(rights, context, other);
    let prefix_lower = prefix.to_ascii_lowercase();
    let fits = |id: &String| id.starts_with(&prefix_lower);
    let ids = Seek::Ids(lookup::ids_with(prefix));
    match context {
        "jobs" if namespace == "*" => {
            let jobs = state.jobs().filter(|(key, ..)| key.id().starts_with(prefix) && mine(key.namespace()));
            jobs.map(|(_, job, _)| job.id.clone()).take(limit).collect()
        }
        "jobs" => {
            let jobs = state.jobs_with_prefix(namespace, prefix);
            jobs.map(|(job, _)| job.id.clone()).take(limit).collect()
        }
        "allocs" => {
            let allocs = state.seek_allocs(&ids).filter(|alloc| mine(&alloc.namespace));
            allocs.map(|alloc| alloc.id.text()).filter(fits).take(limit).collect()
        }
        "evals" => {
            let evals = state.seek_evals(&ids).filter(|eval| mine(&eval.namespace));
            evals.map(|eval| eval.id.text()).filter(fits).take(limit).collect()
        }
        "deployment" => {
            let deployments = state.seek_deployments(&ids).filter(|deployment| mine(&deployment.namespace));
            deployments.map(|deployment| deployment.id.text()).filter(fits).take(limit).collect()
        }
        "nodes" => state.nodes().map(|node| node.id.text()).filter(fits).take(limit).collect(),
        "node_pools" => state
            .node_pools(prefix)
            .filter(|pool| rights.named(Scope::NodePool, &pool.name, Capability::Read))
            .map(|pool| pool.name.clone())
            .take(limit)
            .collect(),
        "namespaces" => state
            .namespaces(prefix)
            .filter(|one| may_search(rights, context, &one.name))
            .map(|one| one.name.clone())
            .take(limit)
            .collect(),
        "vars" => {
            let found = state.variables_with_prefix((namespace != "*").then_some(namespace), prefix);
            found
                .into_iter()
                .filter(|one| rights.variable(&one.namespace, &one.path, Capability::List))
                .map(|variable| variable.path.clone())
                .take(limit)
                .collect()
        }
        "host_volumes" => {
            let volumes = state.dynamic_volumes().filter(|(_, volume)| mine(&volume.namespace));
            volumes.map(|(_, volume)| volume.id.clone()).filter(fits).take(limit).collect()
        }
        "volumes" => {
            let volumes = state.csi_volumes(namespace, prefix).filter(|volume| mine(&volume.namespace));
            volumes.map(|volume| volume.id.clone()).take(limit).collect()
        }
        "plugins" => {
            let ids = state.plugin_ids().into_iter().filter(|id| id.starts_with(prefix));
            ids.map(str::to_owned).take(limit).collect()
        }
        // Scaling policies: there are none to find.
        _ => Vec::new(),
    }
}
