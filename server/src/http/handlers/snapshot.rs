//! Handlers that save the whole cluster state to one file and restore it.

use std::io;
use std::sync::Arc;

use api::snapshot::{KEY_HEADER, UNREADABLE_HEADER};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use futures::StreamExt;
use http::StatusCode;
use http::header::CONTENT_LENGTH;
use state::Table;
use tokio_util::io::ReaderStream;

use crate::http::HttpApp;
use crate::http::blocking::{Found, barrier, indexed, read};
use app::backups::restore::RestoreOrder;
use app::requests::caller::require;
use app::requests::error::ApiError;
use app::requests::message::{Body, Request, Response};
use snapshot_file::SnapshotKey;

/// Chunk size of the download, in bytes.
const PART: usize = 256 << 10;

/// Saves a snapshot. It includes every acknowledged write unless `stale` is set.
pub(crate) async fn save(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    if app.options.acl.explicit_snapshot_save && !request.caller.rights.is_management() {
        require(
            lists_the_capability(app, request),
            "snapshot-save in the capabilities of operator, unless acl.explicit_snapshot_save is false",
        )?;
    }
    let stale = request.params.read_options()?.stale;
    if !stale {
        barrier(app).await?;
    }
    let sent_key = sent_key(request)?;
    let own_key = app.keys().snapshot_key().await?;
    if sent_key.is_none() && own_key.is_none() {
        tracing::warn!(
            "a snapshot is saved without root keys; set server.snapshot_key_file to back up variables"
        );
    }
    let (saved, variables_without_key) = app
        .backups()
        .save_backup(sent_key, own_key)
        .await
        .map_err(|error| ApiError::Internal(format!("failed to write snapshot: {error}")))?;
    let parts = ReaderStream::with_capacity(tokio::fs::File::from_std(saved.file), PART);
    let mut response = Response::typed(StatusCode::OK, "application/octet-stream", Bytes::new())
        .with_header(CONTENT_LENGTH.as_str(), saved.size)
        .with_header("digest", format!("sha-256={}", STANDARD.encode(saved.sha256)));
    if variables_without_key > 0 {
        response = response.with_header(UNREADABLE_HEADER, variables_without_key);
    }
    response.body = Body::Stream(parts.map(|part: io::Result<Bytes>| part).boxed());
    Ok(indexed(app, response, saved.index, stale))
}

fn lists_the_capability(app: &HttpApp, request: &Request) -> bool {
    let state = app.state();
    let policies = request
        .caller
        .identity
        .policies(&state)
        .into_iter()
        .filter_map(|policy| acl::Policy::parse(&policy.rules).ok());
    policies
        .flat_map(|policy| policy.blocks)
        .any(|block| block.listed.contains(&acl::Capability::SnapshotSave))
}

/// Replaces the state with an uploaded snapshot.
pub(crate) async fn restore(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let wants_report = request.params.flag("report")?;
    let keys = keys(app, request).await?;
    let (index, report) = app.backups().restore(order(request, &keys)?, wants_report).await?;
    let response = match wants_report {
        true => request.respond(&report).with_header("x-nomad-index", index),
        false => Response::written(index),
    };
    Ok(response.with_header(UNREADABLE_HEADER, report.unreadable_variables))
}

/// This has a path of its own, because an older server would ignore a parameter and restore.
pub(crate) async fn dry_run(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let keys = keys(app, request).await?;
    let report = app.backups().preview_restore(order(request, &keys)?).await?;
    Ok(request.respond(&report))
}

pub(crate) async fn status(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    const TABLES: [Table; 2] = [Table::Nodes, Table::Jobs];
    read(app, request, &TABLES, |state, _| Found::new(app::backups::restore::status(state))).await
}

fn order<'a>(request: &Request, keys: &'a [SnapshotKey]) -> Result<RestoreOrder<'a>, ApiError> {
    let file = request.upload.as_ref().map(|upload| upload.file());
    let file =
        file.ok_or_else(|| ApiError::BadRequest("the request body must contain the snapshot".to_owned()))?;
    Ok(RestoreOrder { file, keys, restores_access: request.params.flag("restore_access")? })
}

/// The operator's snapshot keys, from the request and from the configuration.
async fn keys(app: &HttpApp, request: &Request) -> Result<Vec<SnapshotKey>, ApiError> {
    Ok(sent_key(request)?.into_iter().chain(app.keys().snapshot_key().await?).collect())
}

fn sent_key(request: &Request) -> Result<Option<SnapshotKey>, ApiError> {
    let text = request.headers.get(KEY_HEADER);
    text.map(|text| SnapshotKey::new(text.as_bytes()).map_err(ApiError::BadRequest)).transpose()
}
