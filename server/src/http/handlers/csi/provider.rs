//! Handlers that pass a question on to a CSI plugin: snapshots, and the storage provider's volumes.

use std::sync::Arc;

use api::csi::{ExternalVolumes, Snapshot, Snapshots};
use model::csi::Secrets;
use model::csi::call::{ControllerCall, Reply};
use sorting::Inserted;

use super::change::{AT_ONCE_MAX, secrets_of};
use super::key_of;
use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};
use app::volumes::unexpected_reply;

pub(crate) async fn external_volumes(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (max_entries, starting_token) = page_of(request)?;
    let call = ControllerCall::ListVolumes { max_entries, starting_token };
    let plugin = required(request, "plugin_id")?;
    let reply = app.csi().call_controller(plugin, |can| can.list_volumes, call).await?;
    let Reply::Volumes { mut volumes, next_token } = reply else { return Err(unexpected_reply()) };
    volumes.retain(|volume| app.csi().lists_volume(&request.caller, plugin, &volume.external_id));
    let volumes = Some(volumes.into_iter().map(Into::into).collect());
    Ok(request.respond(&ExternalVolumes { next_token, volumes, ..Default::default() }))
}

pub(crate) async fn snapshots(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (plugin, (max_entries, starting_token)) = (required(request, "plugin_id")?, page_of(request)?);
    let call = ControllerCall::ListSnapshots { max_entries, starting_token, secrets: secrets_of(request)? };
    let reply = app.csi().call_controller(plugin, |can| can.list_snapshots, call).await?;
    let Reply::Snapshots { mut snapshots, next_token } = reply else { return Err(unexpected_reply()) };
    snapshots.retain(|snapshot| app.csi().lists_snapshot(&request.caller, plugin, snapshot));
    let snapshots = Some(snapshots.into_iter().map(|snapshot| Snapshot::of(snapshot, plugin)).collect());
    Ok(request.respond(&Snapshots { next_token, snapshots, ..Default::default() }))
}

pub(crate) async fn create_snapshots(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let wanted = api::json::from_slice::<Snapshots>(&request.body)?.snapshots.unwrap_or_default();
    if !(1..=AT_ONCE_MAX).contains(&wanted.len()) {
        return Err(ApiError::BadRequest(format!("a request must have 1 to {AT_ONCE_MAX} snapshots")));
    }
    let mut made = Vec::new();
    for snapshot in wanted {
        let id = &snapshot.source_volume_id;
        let volume = app.state().csi_volume(&key_of(request, id)).cloned();
        let volume = volume.ok_or_else(|| ApiError::Unknown(format!("no such volume {id:?}")))?;
        let plugin = &volume.plugin_id;
        if !["", plugin].contains(&snapshot.plugin_id.as_str()) {
            return Err(ApiError::BadRequest(format!("volume {id} belongs to plugin {plugin}")));
        }
        // The name is what makes a repeated call harmless, so the specification requires one.
        let name = Some(snapshot.name).filter(|name| !name.is_empty()).unwrap_or_else(|| app.mint.id());
        let secrets = volume.secrets.0.clone().into_iter().chain(snapshot.secrets.unwrap_or_default());
        let call = ControllerCall::CreateSnapshot {
            external_id: volume.external_id.clone(),
            name,
            secrets: Secrets(secrets.inserted()),
            parameters: snapshot.parameters.unwrap_or_default(),
        };
        let reply = app.csi().call_controller(plugin, |can| can.snapshot, call).await?;
        let Reply::Snapshots { snapshots, .. } = reply else { return Err(unexpected_reply()) };
        for own in snapshots {
            app.csi().record_snapshot(&request.caller, &volume, &own).await?;
            made.push(Snapshot::of(own, plugin));
        }
    }
    Ok(request.respond(&Snapshots { snapshots: Some(made), ..Default::default() }))
}

pub(crate) async fn delete_snapshot(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let (plugin, id) = (required(request, "plugin_id")?, required(request, "snapshot_id")?);
    let secrets = secrets_of(request)?;
    app.csi().may_use_snapshot(&request.caller, plugin, id, &secrets).await?;
    let call = ControllerCall::DeleteSnapshot { id: id.to_owned(), secrets };
    app.csi().call_controller(plugin, |can| can.snapshot, call).await?;
    app.csi().set_snapshot_owner(plugin, id, None).await?;
    Ok(Response::written(app.state().index()))
}

fn required<'a>(request: &'a Request, name: &str) -> Result<&'a str, ApiError> {
    let value = Some(request.param(name)).filter(|value| !value.is_empty());
    value.ok_or_else(|| ApiError::BadRequest(format!("the parameter {name} is required")))
}

fn page_of(request: &Request) -> Result<(i32, String), ApiError> {
    let options = request.params.read_options()?;
    Ok((options.per_page.max(0), request.param("next_token").to_owned()))
}
