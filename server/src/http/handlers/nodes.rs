//! Handlers that read nodes.

use std::sync::Arc;

use api::nodes::{AWAITED_DISKS_HEADER, Node, NodeStub};
use model::id::NodeId;
use state::Table;

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use crate::http::filter_types::{self, FilterView};
use crate::http::lookup;
use crate::http::page::{self, Token, seek};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::Nodes];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (shown, prefix) = (StubFields::of(request)?, request.params.get("prefix").unwrap_or_default());
    lookup::prefix(prefix, "node")?;
    blocking::read(app, request, &TABLES, |state, options| {
        let nodes = state.seek_nodes(&seek::ids(options));
        let page = page::take(nodes.cloned(), options, |node| Token::name(node.id.text()), filter_view());
        page.each(move |node| shown.stub(node))
    })
    .await
}

pub(crate) async fn read(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let id = NodeId(lookup::id(id, "node")?);
    let response = blocking::read(app, request, &TABLES, |state, _| match state.node(id) {
        Some(node) => Found::new(Node::from(&**node)).unchanged_since(node.modify_index),
        None => Found::missing("node not found"),
    })
    .await?;
    Ok(match app.state().awaited_disks(id) {
        0 => response,
        count => response.with_header(AWAITED_DISKS_HEADER, count),
    })
}

/// The optional fields of a node list.
#[derive(Clone, Copy)]
pub(crate) struct StubFields {
    resources: bool,
    os: bool,
}

impl StubFields {
    pub(crate) fn of(request: &Request) -> Result<Self, ApiError> {
        let flag = |name| {
            let flag = request.params.flag(name);
            flag.map_err(|error| ApiError::BadRequest(format!("Failed to parse node list fields: {error}")))
        };
        Ok(StubFields { resources: flag("resources")?, os: flag("os")? })
    }

    pub(crate) fn stub(self, node: &model::Node) -> NodeStub {
        NodeStub::new(node, self.resources, self.os)
    }
}

pub(super) fn filter_view() -> FilterView<Arc<model::Node>> {
    FilterView::new("*Node", |node| filter_types::json(Node::from(&**node)))
}
