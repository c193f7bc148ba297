//! Serves the one request of a machine that joins or renews, within limits and with a record in the audit log.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use app::access::Requester;
use app::requests::message::{self, Origin};
use enrollment::Claim;
use enrollment::wire::{self, Refusal, Request, Response};
use model::machine::JoinToken;
use serde_json::json;
use tokio::time::timeout;
use transport::{Stream, close_with, log_refusal};

use crate::http::HttpApp;
use crate::http::pipeline::throttle::Key;

/// How long a caller may take to send its request, and to read the response.
const TRANSFER_LIMIT: Duration = Duration::from_secs(5);
/// Requests a minute of one member, and of the other callers at one address.
const RATE_OF_ONE: u32 = 60;
/// Requests a minute of all callers that are no members.
const RATE_OF_STRANGERS: u32 = 3_000;

pub(super) async fn serve(app: Arc<HttpApp>, mut stream: Stream) {
    let response = respond(&app, &mut stream).await;
    if let Err(refusal) = &response {
        log_refusal(stream.peer().ip, &format!("it cannot join or renew: {}", reason(refusal)));
    }
    // The caller may have left, and asks again if it needs to.
    let _ = timeout(TRANSFER_LIMIT, wire::send(&mut stream, &response)).await;
    close_with(stream, b"").await;
}

async fn respond(app: &HttpApp, stream: &mut Stream) -> Response {
    let peer = stream.peer();
    let claim = peer.certificate.as_deref().and_then(Claim::read);
    let claim = claim.ok_or_else(|| Refusal::Denied("the key must be of the curve P-256".to_owned()))?;
    check_rate(app, &claim, peer.ip)?;
    let received = timeout(TRANSFER_LIMIT, wire::receive::<Request>(stream, wire::REQUEST_BYTES_MAX)).await;
    let received = received.map_err(|_| Refusal::Unavailable("the request came too late".to_owned()))?;
    let request = received.map_err(|error| Refusal::Denied(error.to_string()))?;
    let unaudited = |_| Refusal::Unavailable("its audit log cannot be written".to_owned());
    let mut pending = None;
    if let Some(audit) = &app.http_options.audit {
        let addresses = stream.tcp().peer_addr().and_then(|remote| Ok((remote, stream.tcp().local_addr()?)));
        let (remote, local) = addresses.map_err(|error| Refusal::Unavailable(error.to_string()))?;
        let (described, origin) = (as_http(&claim, &request), Origin::Direct { remote, local });
        pending = audit.received(&described, origin, &Requester::default(), None).await.map_err(unaudited)?;
    }
    let response = app.machines().enroll(&claim, peer.ip, &request).await;
    if let Some(pending) = pending {
        let outcome = match &response {
            Ok(_) => json!({ "status_code": 200 }),
            Err(refusal @ Refusal::Unavailable(_)) => json!({ "status_code": 503, "error": reason(refusal) }),
            Err(refusal) => json!({ "status_code": 403, "error": reason(refusal) }),
        };
        pending.complete(outcome).await.map_err(unaudited)?;
    }
    response
}

/// Each member has an allowance of its own, so that strangers cannot keep it from renewing.
fn check_rate(app: &HttpApp, claim: &Claim, ip: IpAddr) -> Result<(), Refusal> {
    let take = |key, rate| app.http_options.throttle.take(key, rate, Duration::from_mins(1), Instant::now());
    let taken = match app.state().machine(claim.machine.id) {
        Some(member) => take(Key::Machine(member.id), RATE_OF_ONE),
        None => take(Key::Applicant(Some(ip)), RATE_OF_ONE)
            .and_then(|_| take(Key::Applicant(None), RATE_OF_STRANGERS)),
    };
    taken.map(drop).map_err(|_| Refusal::Unavailable("it gets too many requests to join or renew".to_owned()))
}

/// The request as the audit log shows it, so that the log's filters and readers need no second format.
fn as_http(claim: &Claim, request: &Request) -> message::Request {
    let machine = claim.machine.id.short();
    let target = match &request.join {
        None => format!("/rpc/cluster/renew/{machine}"),
        Some(join) => {
            let secret_hash = join.secret.as_deref().map(enrollment::secret_hash).unwrap_or_default();
            format!("/rpc/cluster/join/{machine}/{}", JoinToken { secret_hash, ..JoinToken::default() }.id())
        }
    };
    message::Request::new(http::Method::PUT, &target, Default::default(), Default::default(), 0)
}

/// The sentence that the machine shows.
fn reason(refusal: &Refusal) -> String {
    enrollment::Error::from(refusal.clone()).to_string()
}
