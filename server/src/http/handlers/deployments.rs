//! Handlers that read deployments.

use std::sync::Arc;

use api::deployments::Deployment;
use model::id::DeploymentId;
use state::Table;

use super::jobs::{key_of, last_change};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::lookup;
use crate::http::page::{self, Token, seek};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::Deployments];
const OF_JOB_TABLES: [Table; 2] = [Table::Deployments, Table::Jobs];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    lookup::bare_prefix(request.params.get("prefix").unwrap_or_default())?;
    blocking::read(app, request, &TABLES, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let wanted = |deployment: &&Arc<model::Deployment>| request.lists(namespace, &deployment.namespace);
        let token = |deployment: &Arc<model::Deployment>| {
            Token::created(options, deployment.create_index, deployment.id.text())
        };
        let found = state.seek_deployments(&seek::created(options));
        let page = page::take(found.filter(wanted).cloned(), options, token, filter_view());
        page.each(|deployment| Deployment::from(&**deployment))
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    if id.is_empty() {
        return Err(ApiError::Refused("missing deployment ID".into()));
    }
    let id = DeploymentId(lookup::id(id, "deployment")?);
    blocking::read(app, request, &TABLES, |state, _| {
        match state.deployment(id).filter(|found| request.allows(&found.namespace)) {
            Some(deployment) => {
                Found::new(Deployment::from(&**deployment)).unchanged_since(deployment.modify_index)
            }
            None => Found::missing("deployment not found"),
        }
    })
    .await
}

pub(crate) async fn of_job(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let all = request.params.flag("all").unwrap_or(false);
    blocking::read(app, request, &OF_JOB_TABLES, |state, options| {
        let (key, incarnation) = key_of(state, options, id);
        let mine = |deployment: &&Arc<model::Deployment>| {
            all || incarnation.is_none_or(|incarnation| deployment.job_create_index == incarnation)
        };
        let found = state.deployments_of_job(&key).filter(mine);
        Found::new(Vec::from_iter(found.cloned()))
            .each(|deployment| Deployment::from(&**deployment))
            .unchanged_since(last_change(state, Table::Deployments, incarnation))
    })
    .await
}

/// The newest deployment; without one the answer is `null`, not 404.
pub(crate) async fn latest_of_job(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    blocking::read(app, request, &OF_JOB_TABLES, |state, options| {
        let (key, incarnation) = key_of(state, options, id);
        let latest = state.latest_deployment(&key).map(|deployment| Deployment::from(&**deployment));
        Found::new(latest).unchanged_since(last_change(state, Table::Deployments, incarnation))
    })
    .await
}

fn filter_view() -> FilterView<Arc<model::Deployment>> {
    FilterView::new("*Deployment", |deployment| filter_types::json(Deployment::from(&**deployment)))
}
