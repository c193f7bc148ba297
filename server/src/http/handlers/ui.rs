//! Serves the web interface. The crate `ui` renders; this module fetches what it asks for and keeps its sockets.
//! See docs/internals/web-interface.md.

mod cookie;
mod logs;
mod manual;
mod regions;
mod rooms;
mod session;
pub(crate) mod sockets;
mod terminal;
mod viewer;
mod visit;

use std::sync::Arc;
use std::time::Duration;

use api::query::Params;
use http::{Method, StatusCode};
use state::Table;
use tokio::time::Instant;
use ui::shell::{self, Site};
use ui::{Call, Interrupt, Url, assets};

use crate::http::HttpApp;
use app::requests::error::ApiError;
use app::requests::message::{Request, Response};
use viewer::Viewer;
use visit::Visit;

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
    connect-src 'self'; form-action 'self'; base-uri 'none'; \
    require-trusted-types-for 'script'; trusted-types drover";
/// How long a page waits for this server to apply the action that led to it.
const CATCH_UP_LIMIT: Duration = Duration::from_secs(2);
/// The tables with the objects that regions share.
const SHARED: [Table; 4] = [Table::Acl, Table::Configurations, Table::Namespaces, Table::NodePools];

/// True for the paths of the web interface.
pub(crate) fn owns(path: &str) -> bool {
    let path = api::query::percent_decode(path, false);
    path == "/ui" || path.starts_with("/ui/")
}

/// The secret of a request's token. The cookie counts only below `/ui`, and there before the headers.
pub(crate) async fn secret(app: &HttpApp, request: &Request) -> String {
    let sealed = if owns(&request.path) { cookie::TOKEN.open(app, request).await } else { None };
    sealed.unwrap_or_else(|| request.secret().to_owned())
}

pub(crate) fn require_enabled(enabled: bool) -> Result<(), ApiError> {
    let off = || {
        ApiError::NotFound(
            "The web interface is switched off: see ui.enabled in this agent's configuration.".into(),
        )
    };
    if enabled { Ok(()) } else { Err(off()) }
}

/// Answers every request below `/ui` but those for sockets.
pub(crate) async fn answer(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    require_enabled(app.options.ui.enabled)?;
    let url = Url::parse(&request.target());
    if let ["manual", path @ ..] = url.segments().as_slice()
        && let Some(file) = manual::file(path).await
    {
        return Ok(file);
    }
    let response = match url.segments().as_slice() {
        ["assets", version, name] => asset(version, name)?,
        _ => respond(app, request, url.clone()).await.with_header("cache-control", "no-store"),
    };
    let framers = app.options.ui.content_security_policy.frame_ancestors.join(" ");
    let policy =
        format!("{POLICY}; frame-ancestors {}", if framers.is_empty() { "'none'" } else { &framers });
    let response =
        response.with_header("content-security-policy", policy).with_header("referrer-policy", "same-origin");
    Ok(response.with_header("x-content-type-options", "nosniff"))
}

fn asset(version: &str, name: &str) -> Result<Response, ApiError> {
    let (content_type, text) = assets::get(name).ok_or(ApiError::NoRoute)?;
    // During an upgrade, another server's page may ask for another version.
    let keep = if version == assets::version() { "max-age=31536000, immutable" } else { "no-store" };
    Ok(Response::typed(StatusCode::OK, content_type, text.into()).with_header("cache-control", keep))
}

async fn respond(app: &Arc<HttpApp>, request: &Request, url: Url) -> Response {
    let viewer = Viewer::of(app, request).await;
    // The index is one of the chosen region.
    let after = url.param("after").parse::<u64>().ok().filter(|_| viewer.region.is_none());
    if let Some(index) = after.filter(|index| *index > app.state().index()) {
        app.tables.changed(&Table::ALL, index - 1, Instant::now() + CATCH_UP_LIMIT).await;
    }
    let form =
        (request.method != Method::GET).then(|| Params::parse(&String::from_utf8_lossy(&request.body)));
    let mut visit = Visit { viewer, url, form, needs_consent: false, absence: None };
    let acted = match (session::change(&visit).await, &visit.viewer.region) {
        (Ok(None), None) => act(&visit).await,
        (Ok(None), Some(region)) => {
            let answer = regions::page(&visit.viewer, region).await;
            visit.absence = answer.as_ref().err().copied();
            Ok(answer.ok())
        }
        (changed, _) => changed,
    };
    match acted {
        Ok(Some(response)) => response,
        Err(Interrupt::Refused(status, reason)) => page(&visit, Some((status, &reason))).await,
        Err(Interrupt::NeedsConsent(reason)) => {
            page(&Visit { needs_consent: true, ..visit }, Some((409, &reason))).await
        }
        _ => page(&visit, None).await,
    }
}

/// Carries out a posted form, and redirects so that a reload does not repeat it.
async fn act(visit: &Visit) -> Result<Option<Response>, Interrupt> {
    if visit.form.is_none() {
        return Ok(None);
    }
    let app = &visit.viewer.app;
    let before = app.state().last_index(&SHARED);
    let Some(next) = visit.run(&ui::act).await? else { return Ok(None) };
    if app.regions().followed().is_some() && visit.url.segments().first() == Some(&"administration") {
        // The authoritative region has made the change, and the next page needs this region's copy.
        app.tables.changed(&SHARED, before, Instant::now() + CATCH_UP_LIMIT).await;
    }
    // The action has happened even if the barrier fails; the page is then only late to show it.
    let _ = tokio::time::timeout(CATCH_UP_LIMIT, crate::http::blocking::barrier(app)).await;
    let next = Url::parse(&visit.url.keep_region(&next));
    let stays = ["", app.regions().own()].contains(&next.param("region"));
    let index = if stays { app.state().last_index(&Table::ALL).to_string() } else { String::new() };
    Ok(Some(redirect(&next.with(&[("after", &index), ("done", visit.field("do"))]))))
}

/// Renders the page, with the status and reason of a refused form.
async fn page(visit: &Visit, refused: Option<(u16, &str)>) -> Response {
    let config = &visit.viewer.app.options.ui;
    let site = Site {
        label: [&config.label.text, &config.label.background_color, &config.label.text_color],
        links: [("Consul", &config.consul.ui_url), ("Vault", &config.vault.ui_url)],
    };
    let (status, reason) = refused.unzip();
    let document = |cx: &ui::Context| {
        let page = ui::render(cx)?;
        Ok((status.unwrap_or(page.status), shell::document(cx, &site, &page, reason)))
    };
    match visit.run(&document).await {
        Ok((status, text)) => {
            let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
            Response::typed(status, "text/html; charset=utf-8", text.into())
        }
        Err(Interrupt::Redirect(to)) => redirect(&visit.url.keep_region(&to)),
        Err(Interrupt::Download(call, name)) => download(&visit.viewer, &call, &name).await,
        Err(other) => ApiError::Internal(other.reason().to_owned()).into_response(),
    }
}

/// A task's file is never shown as a page of this origin.
async fn download(viewer: &Viewer, call: &Call, name: &str) -> Response {
    let response = viewer.send(call).await;
    if response.status != StatusCode::OK {
        return response.with_header("content-type", "text/plain; charset=utf-8");
    }
    let response = response.with_header("content-type", "application/octet-stream");
    response.with_header("content-disposition", format!("attachment; filename*=UTF-8''{}", ui::encode(name)))
}

fn redirect(to: &str) -> Response {
    Response::empty(StatusCode::SEE_OTHER).with_header("location", to)
}
