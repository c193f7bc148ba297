//! Keeps secrets out of audit lines, also where a user has put one into a URL or a command.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::Value;
use sorting::Inserted;
use state::State;

use app::access::acl::secrets::hash_of;
use app::requests::message::Request;

const MASK: &str = "<redacted>";
/// Query parameters that carry secrets: a one-time token, the result of an OIDC login, and misplaced tokens.
const SECRET_PARAMETERS: [&str; 7] =
    ["ott", "code", "state", "token", "auth_token", "access_token", "x-nomad-token"];

/// A UUID, or a JSON web token.
static CANDIDATE: LazyLock<Regex> = LazyLock::new(|| {
    let pattern =
        r"(?-u)[[:xdigit:]]{8}(?:-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|(eyJ[\w-]+\.eyJ[\w-]+\.[\w-]+)";
    Regex::new(pattern).expect("the pattern is constant and tested")
});

/// The UUIDs in one request that are secrets, or may be.
pub(super) struct Mask(BTreeSet<String>);

impl Mask {
    pub(super) fn of(request: &Request, path: &str, described: &Value, state: Option<&State>) -> Mask {
        let is_secret = |id: &&str| match state {
            Some(state) => state.acl().token_with_hash(&hash_of(id)).is_some(),
            // A client agent knows no tokens. Here users mistake the secret for the accessor id.
            None => *id == request.secret() || path.starts_with("/v1/acl/token/"),
        };
        let text = described.to_string();
        Mask(
            CANDIDATE
                .find_iter(&text)
                .map(|found| found.as_str())
                .filter(is_secret)
                .map(str::to_owned)
                .inserted(),
        )
    }

    pub(super) fn apply(&self, value: &mut Value) {
        let masked = |found: &Captures<'_>| {
            if found.get(1).is_some() || self.0.contains(&found[0]) { MASK } else { &found[0] }.to_owned()
        };
        match value {
            Value::String(text) => *text = CANDIDATE.replace_all(text, masked).into_owned(),
            Value::Array(items) => items.iter_mut().for_each(|item| self.apply(item)),
            Value::Object(fields) => fields.values_mut().for_each(|field| self.apply(field)),
            _ => {}
        }
    }
}

/// Path and query, without the values of secret parameters.
pub(super) fn target(request: &Request) -> String {
    if request.query.is_empty() {
        return request.path.clone();
    }
    let pairs = request.query.split('&').map(|pair| match pair.split_once('=') {
        Some((name, _)) if SECRET_PARAMETERS.contains(&&*name.to_lowercase()) => format!("{name}={MASK}"),
        _ => pair.to_owned(),
    });
    format!("{}?{}", request.path, pairs.collect::<Vec<_>>().join("&"))
}
