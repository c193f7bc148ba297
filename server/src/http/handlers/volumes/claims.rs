//! Handlers for the claims that bind members to their data.

use std::sync::Arc;

use api::volumes::VolumeClaim;
use state::{Refusal, Table};

use crate::http::HttpApp;
use crate::http::blocking;
use crate::http::filter_types::{self, FilterView};
use crate::http::page::{self, Token};
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

/// A claim is stored with its node or stands for an allocation's files, and ends with its job.
const TABLES: [Table; 3] = [Table::Nodes, Table::Jobs, Table::Allocs];

pub(crate) async fn list_claims(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let namespace = namespace_or_default(request.namespace());
    let selects = |name: &str, value: &str| ["", value].contains(&request.param(name));
    blocking::read(app, request, &TABLES, |state, options| {
        let wanted = state
            .claims()
            .map(|(id, claim)| VolumeClaim::new(id, state.node(id).map(|node| &**node), &claim))
            .filter(|claim| {
                request.lists(namespace, &claim.namespace)
                    && claim.id.starts_with(&options.prefix)
                    && selects("job_id", &claim.job_id)
                    && selects("task_group", &claim.task_group_name)
                    && selects("volume_name", &claim.volume_name)
            });
        let token = |claim: &VolumeClaim| Token::name(&claim.id);
        let view = FilterView::new("*TaskGroupHostVolumeClaim", |claim| filter_types::json(claim));
        page::sort_and_take(wanted, options, token, view)
    })
    .await
}

pub(crate) async fn delete_claim(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    let (state, namespace) = (app.state(), namespace_or_default(request.namespace()));
    let found = state
        .claims()
        .find(|(node, claim)| request.lists(namespace, &claim.namespace) && claim.id(*node) == id);
    let (node_id, claim) = found.ok_or(Refusal::UnknownVolumeClaim)?;
    let index = app.operate_each(state.release_of_claim(node_id, &claim, app.seed())).await?;
    Ok(Response::written(index))
}
