//! Handlers for root keys: the operator's keyring, and the public keys for verifying signatures.

use std::sync::Arc;

use api::acl::{Introduction, IntroductionRequest};
use api::keyring::{Jwk, Jwks, OpenIdConfiguration, RootKey, Rotated};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use state::{Operation, Table};

use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};

const TABLES: [Table; 1] = [Table::RootKeys];

pub(crate) async fn list(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    app.keys().await_root_key().await;
    blocking::read(app, request, &TABLES, |state, _| {
        let keys: Vec<RootKey> = state.root_keys().map(|key| shown(key)).collect();
        Found::new(keys)
    })
    .await
}

/// Creates a new key. With `full`, all variables are re-encrypted in the background.
pub(crate) async fn rotate(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let full = request.params.flag("full")?;
    let publish_time_ns = publish_time_ns(request)?;
    if full && publish_time_ns.is_some() {
        return Err(ApiError::BadRequest(
            "full cannot be used with publish_time: a prepublished key encrypts nothing yet".into(),
        ));
    }
    let (index, id) = app.keys().rotate_key(publish_time_ns).await?;
    if full {
        let (app, id) = (Arc::clone(app), id.clone());
        runtime::task::spawn(async move { app.variables().reencrypt_all(id).await });
    }
    let state = app.state();
    let key = state.root_keys().find(|key| key.id == id).map(|key| shown(key));
    let answer = Rotated { index, key };
    Ok(request.respond(&answer).with_header("x-nomad-index", index))
}

fn publish_time_ns(request: &Request) -> Result<Option<i64>, ApiError> {
    match request.param("publish_time") {
        "" | "false" | "0" if ["", "false", "0"].contains(&request.param("prepublish")) => Ok(None),
        text => text.parse().ok().filter(|ns| *ns > 0).map(Some).ok_or_else(|| {
            ApiError::BadRequest(format!("publish_time must be a time in ns since 1970, got {text:?}"))
        }),
    }
}

pub(crate) async fn delete(app: &Arc<HttpApp>, request: &Request, id: &str) -> Result<Response, ApiError> {
    let _ = request;
    if id.is_empty() {
        return Err(ApiError::BadRequest("missing keyring key ID".into()));
    }
    let done = app.operate(Operation::RemoveRootKey { id: id.to_owned() }).await?;
    Ok(Response::written(done.index))
}

fn shown(key: &model::RootKey) -> RootKey {
    RootKey {
        algorithm: "aes256-gcm".to_owned(),
        create_index: key.create_index,
        create_time: key.create_time_ns,
        key_id: key.id.clone(),
        modify_index: key.modify_index,
        publish_time: key.publish_time_ns,
        state: if key.active {
            "active"
        } else if key.is_prepublished() {
            "prepublished"
        } else {
            "inactive"
        }
        .to_owned(),
    }
}

/// Returns the public keys. Waits until a leader has created one, so clients also use this as a readiness check.
pub(crate) async fn jwks(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    app.keys().await_root_key().await;
    blocking::read(app, request, &TABLES, |state, _| {
        let key = |key: &Arc<model::RootKey>| Jwk {
            algorithm: "RS256".to_owned(),
            exponent: URL_SAFE_NO_PAD.encode(&key.exponent),
            key_id: key.id.clone(),
            key_type: "RSA".to_owned(),
            modulus: URL_SAFE_NO_PAD.encode(&key.modulus),
            purpose: "sig".to_owned(),
        };
        let keys: Vec<Jwk> = state.trusted_root_keys().map(key).collect();
        if keys.is_empty() {
            let value = Err(ApiError::Internal("no signing key yet".to_owned()));
            return Found::of(value);
        }
        Found::new(Jwks { keys })
    })
    .await
}

/// A signed token that introduces a new client node.
pub(crate) async fn introduction(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: IntroductionRequest = api::json::from_slice(&request.body)?;
    let ttl_ns =
        u64::try_from(body.ttl.0).map_err(|_| ApiError::BadRequest("TTL must not be negative".to_owned()))?;
    let jwt = app
        .identities()
        .introduction_token(&body.node_name, &body.node_pool, std::time::Duration::from_nanos(ttl_ns))
        .await?;
    Ok(request.respond(&Introduction { jwt }))
}

pub(crate) async fn discovery(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let issuer = &app.options.oidc_issuer;
    if issuer.is_empty() {
        return Err(ApiError::NotFound("OIDC Discovery endpoint disabled".into()));
    }
    let document = OpenIdConfiguration {
        algorithms: vec!["RS256".to_owned()],
        issuer: issuer.clone(),
        jwks_uri: format!("{}/.well-known/jwks.json", issuer.trim_end_matches('/')),
        response_types: vec!["code".to_owned()],
        subject_types: vec!["public".to_owned()],
    };
    Ok(request.respond(&document))
}
