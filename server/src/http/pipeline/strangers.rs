//! How much of a body is decoded for a caller who has shown no token that this region knows.

use acl::Scope;

use crate::http::HttpApp;
use crate::http::handlers::ui;
use app::access::{Requester, RequesterKind};
use app::requests::caller::{Caller, Identity};
use app::requests::error::ApiError;
use app::requests::message::Request;

/// In bytes.
const BODY_MAX: usize = 64 << 10;
/// Fields of a form. Each takes memory, however short it is.
const FIELDS_MAX: usize = 20_000;

/// True if the body may be decoded for anyone.
pub(super) fn is_small(request: &Request) -> bool {
    request.body.len() <= BODY_MAX
}

/// True if the body may be decoded before the route's rule has been applied.
pub(crate) fn may_decode(request: &Request, sender: &Requester) -> bool {
    is_small(request) || !matches!(sender.kind, RequesterKind::Anonymous | RequesterKind::Unknown)
}

/// True for a caller without a token to whom the anonymous policy gives no right in any namespace.
pub(super) fn is_one(caller: &Caller) -> bool {
    matches!(caller.identity, Identity::Anonymous) && !caller.rights.anything_in(Scope::Namespace, "*")
}

/// Checks the body for a route that asks for no token.
pub(super) async fn check_public(app: &HttpApp, request: &Request) -> Result<(), ApiError> {
    // A form may come with another region's token. It is only split here, and what it holds goes to a guarded route.
    let is_plain_form =
        || ui::owns(&request.path) && request.body.split(|byte| *byte == b'&').count() <= FIELDS_MAX;
    if is_small(request)
        || is_plain_form()
        || may_decode(request, &Box::pin(app.access().requester(request.secret())).await)
    {
        return Ok(());
    }
    Err(ApiError::TooLarge(format!("more than {BODY_MAX} bytes, the limit for a caller without a token")))
}
