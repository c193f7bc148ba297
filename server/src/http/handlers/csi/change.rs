//! Handlers that create, register, remove and detach CSI volumes.

use std::sync::Arc;

use acl::{Capability, Right};
use api::csi::{SECRETS_HEADER, VolumesRequest, VolumesWritten};
use model::NodeId;
use model::csi::{Replaced, Secrets, Volume};
use model::job::warnings::warnings_text;

use super::key_of;
use crate::csi_view;
use crate::http::HttpApp;
use crate::http::lookup;
use app::requests::error::ApiError;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};
use app::volumes::Definition;

/// Maximum number of volumes or snapshots in one request.
pub(super) const AT_ONCE_MAX: usize = 1_000;

pub(crate) async fn create(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    define(app, request, true).await
}

pub(crate) async fn register(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    define(app, request, false).await
}

/// No plugin is called until all volumes are admitted. The first that then fails leaves those before it stored.
async fn define(app: &Arc<HttpApp>, request: &Request, create: bool) -> Result<Response, ApiError> {
    let VolumesRequest { policy_override, volumes } = api::json::from_slice(&request.body)?;
    match volumes.len() {
        0 => return Err(ApiError::Refused("missing volume definition".into())),
        1..=AT_ONCE_MAX => {}
        _ => return Err(ApiError::BadRequest(format!("a request may have {AT_ONCE_MAX} volumes at most"))),
    }
    let trusts_id = request.params.flag("trust_id")?;
    let (mut admitted, mut merged) = (Vec::new(), Vec::new());
    for volume in volumes {
        // A file for `create` lacks the context that the plugin has returned.
        let replaced =
            Replaced { secrets: volume.secrets.is_some(), context: volume.context.is_some() && !create };
        let mut volume = Volume::from(volume);
        if volume.namespace.is_empty() {
            namespace_or_default(request.namespace()).clone_into(&mut volume.namespace);
        }
        request.caller.require(Right::In(&volume.namespace, &[Capability::CsiWriteVolume]))?;
        request.caller.may_override(&volume.namespace, policy_override)?;
        let definition = Definition { volume, create, replaced, trusts_id };
        merged.push(app.csi().admit(&definition).await?);
        admitted.push(definition);
    }
    let mut warnings = app.policies().judge_csi_volumes(&request.caller, merged, policy_override).await?;
    let mut written = VolumesWritten { known_leader: true, ..Default::default() };
    for definition in &admitted {
        let (index, warning) = app.csi().define(&request.caller, definition).await?;
        written.index = index;
        warnings.extend(warning);
        let state = app.state();
        let stored = state.csi_volume(&definition.volume.key());
        written.volumes.extend(stored.map(|volume| csi_view::volume(&state, volume)));
    }
    written.warnings = warnings_text(&warnings);
    Ok(request.respond(&written).with_header("x-nomad-index", written.index))
}

pub(crate) async fn deregister(
    app: &Arc<HttpApp>,
    request: &Request,
    id: &str,
) -> Result<Response, ApiError> {
    let force = request.params.flag("force")?;
    app.csi().deregister(key_of(request, id), force).await.map(Response::written)
}

pub(crate) async fn delete(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    app.csi().delete(key_of(request, id), secrets_of(request)?).await.map(Response::written)
}

pub(crate) async fn detach(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let node = match request.param("node") {
        "" => return Err(ApiError::BadRequest("detach requires node ID".into())),
        node => NodeId(lookup::id(node, "node")?),
    };
    app.csi().detach(key_of(request, id), node).await.map(Response::written)
}

/// The secrets in the request's header. The error does not repeat them.
pub(super) fn secrets_of(request: &Request) -> Result<Secrets, ApiError> {
    let text = request.headers.get(SECRETS_HEADER).map(|value| String::from_utf8_lossy(value.as_bytes()));
    let pairs = text.iter().flat_map(|text| text.split(',')).filter(|pair| !pair.is_empty());
    let pairs = pairs.map(|pair| pair.split_once('=').map(|(key, value)| (key.to_owned(), value.to_owned())));
    let malformed =
        || ApiError::BadRequest("X-Nomad-CSI-Secrets must have the form key=value,key=value".into());
    pairs.collect::<Option<_>>().map(Secrets).ok_or_else(malformed)
}
