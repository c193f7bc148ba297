//! The requests that set a cookie: signing in with a token, a one-time token, a JWT or OIDC, signing out, preferences.

use serde_json::{Value, json};
use tokio::time::{Instant, sleep};
use ui::{Call, Interrupt, Session, Url, encode};

use super::CATCH_UP_LIMIT;
use super::cookie::{self, PREFERENCES, SIGN_IN, TOKEN};
use super::viewer::Viewer;
use super::visit::Visit;
use app::requests::message::Response;

/// Where OIDC providers send the browser back to. It is Nomad's path, so existing auth methods keep working.
const CALLBACK: &str = "/ui/settings/tokens";

/// The response if the request is one of these, `None` otherwise.
pub(super) async fn change(visit: &Visit) -> Result<Option<Response>, Interrupt> {
    let (viewer, url) = (&visit.viewer, &visit.url);
    let here = url.with(&[("code", ""), ("method", ""), ("error", "")]);
    let has = |name| !url.param(name).is_empty();
    let at_callback = viewer.request.path == CALLBACK;
    Ok(Some(match visit.field("do") {
        "preferences" => PREFERENCES.set(
            viewer,
            &encode(&format!("{}.{}", visit.field("theme"), visit.field("keys"))),
            &here,
        ),
        "sign-out" => TOKEN.set(viewer, "", &here),
        "sign-in" => sign_in_by_form(visit, &here).await?,
        _ if has("ott") => {
            let exchanged =
                put(viewer, "token/onetime/exchange", json!({ "OneTimeSecretID": url.param("ott") })).await?;
            sign_in_with(viewer, &exchanged["Token"], &here).await?
        }
        _ if at_callback && has("method") => begin_oidc(viewer, url).await?,
        _ if at_callback && has("code") => complete_oidc(viewer, url).await?,
        _ if at_callback && has("error") => return Err(refused("the provider did not confirm who you are")),
        _ => return Ok(None),
    }))
}

async fn sign_in_by_form(visit: &Visit, next: &str) -> Result<Response, Interrupt> {
    let (secret, method) = (visit.field("secret").trim(), visit.field("auth-method"));
    if method.is_empty() || !secret.contains('.') {
        return sign_in(&visit.viewer, secret, next).await;
    }
    let token =
        put(&visit.viewer, "login", json!({ "AuthMethodName": method, "LoginToken": secret })).await?;
    sign_in_with(&visit.viewer, &token, next).await
}

/// Signs in with a token that the API has just given out. A global one may still be on its way to the chosen region.
async fn sign_in_with(viewer: &Viewer, token: &Value, next: &str) -> Result<Response, Interrupt> {
    let (secret, deadline) =
        (token["SecretID"].as_str().unwrap_or_default(), Instant::now() + CATCH_UP_LIMIT);
    loop {
        match sign_in(viewer, secret, next).await {
            Err(_) if token["Global"] == true && Instant::now() < deadline => {
                sleep(CATCH_UP_LIMIT / 10).await
            }
            decided => return decided,
        }
    }
}

async fn sign_in(viewer: &Viewer, secret: &str, next: &str) -> Result<Response, Interrupt> {
    let viewer = Viewer { secret: secret.to_owned(), ..viewer.clone() };
    // The request also leaves the attempt in the audit log.
    let answer = viewer.ask(&Call::get("/v1/acl/token/self")).await;
    if let Some(region) = &viewer.region {
        // As in Nomad, a text that is no token gets the status 500, like a region that does not answer.
        return match (answer.status, secret.parse::<uuid::Uuid>().is_ok()) {
            (200, _) if !secret.is_empty() => TOKEN.seal(&viewer, secret, next).await,
            (403 | 404, _) | (_, false) => Err(refused(&format!(
                "this token does not exist in region {region}, or has expired. A local token works only in its own region"
            ))),
            _ => Err(refused(&answer.body)),
        };
    }
    match viewer.rights().await.session {
        _ if answer.status == 429 => Err(refused(&answer.body)),
        Session::SignedIn => TOKEN.seal(&viewer, secret, next).await,
        Session::Unconfirmed => Err(refused("this server has no leader")),
        _ => Err(refused("this token does not exist or has expired")),
    }
}

async fn begin_oidc(viewer: &Viewer, url: &Url) -> Result<Response, Interrupt> {
    let host = ["x-forwarded-host", "host"]
        .into_iter()
        .find_map(|name| viewer.request.headers.get(name)?.to_str().ok());
    let scheme = if cookie::uses_https(viewer) { "https" } else { "http" };
    let request = json!({
        "AuthMethodName": url.param("method"),
        "RedirectURI": format!("{scheme}://{}{CALLBACK}", host.unwrap_or_default()),
        "ClientNonce": viewer.app.mint.uuid(),
    });
    let pending = json!([request, url.keep_region(&Url::parse(url.param("next")).with(&[]))]).to_string();
    let answer = put(viewer, "oidc/auth-url", request).await?;
    SIGN_IN.seal(viewer, &pending, answer["AuthURL"].as_str().unwrap_or(CALLBACK)).await
}

/// The nonce in the cookie ties the provider's answer to the browser that asked for it.
async fn complete_oidc(viewer: &Viewer, url: &Url) -> Result<Response, Interrupt> {
    let pending = SIGN_IN.open(&viewer.app, &viewer.request).await.unwrap_or_default();
    let (mut request, next): (Value, String) = serde_json::from_str(&pending)
        .map_err(|_| refused("it took too long, or began in another browser"))?;
    for (field, parameter) in [("Code", "code"), ("State", "state"), ("Iss", "iss")] {
        request[field] = url.param(parameter).into();
    }
    // The provider's redirect names no region.
    let region = Url::parse(&next).param("region").to_owned();
    let region = Some(region).filter(|region| !["", viewer.app.regions().own()].contains(&region.as_str()));
    let viewer = Viewer { region, ..viewer.clone() };
    sign_in_with(&viewer, &put(&viewer, "oidc/complete-auth", request).await?, &next).await
}

/// A request below `/v1/acl`, without the viewer's old token, which may have expired.
async fn put(viewer: &Viewer, route: &str, body: Value) -> Result<Value, Interrupt> {
    let viewer = Viewer { secret: String::new(), ..viewer.clone() };
    let answer = viewer.ask(&Call::put(format!("/v1/acl/{route}"), &body)).await;
    serde_json::from_str(&answer.body)
        .ok()
        .filter(|_| answer.status == 200)
        .ok_or_else(|| refused(&answer.body))
}

fn refused(reason: &str) -> Interrupt {
    Interrupt::Refused(403, format!("Signing in failed: {reason}"))
}
