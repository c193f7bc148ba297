//! The answers that a `consul_port` repeats while there is no leader. They are never written to a disk.
//!
//! An agent cannot judge a token. So the server says with each answer for how long it may be repeated, and the agent
//! repeats it only for the same request with the same token.

use std::collections::BTreeMap;
use std::time::Duration;

use api::acl::DETAIL_HEADER;
use bytes::Bytes;
use http::{HeaderMap, StatusCode};
use sha2::{Digest, Sha256};
use sorting::SliceOrder;
use tokio::time::Instant;

use app::requests::caller::{Caller, Identity};
use app::requests::message::{Body, Request, Response};

/// For how many seconds an answer may be repeated, or [`UNLIMITED`].
pub(crate) const HEADER: &str = "x-drover-repeat-for";
const UNLIMITED: &str = "unlimited";
/// With ACLs, a token that was revoked out of the agent's sight reads its old answers for at most this long.
const SECONDS_MAX: i64 = 3_600;
/// Beyond this, the token that holds the most loses its oldest answers.
const BYTES_MAX: usize = 32 << 20;
/// What an answer counts beside its body, which also limits their number.
const OVERHEAD_BYTES: usize = 2 << 10;
/// The parameters that say when to answer, and not what.
const TIMING: [&str; 6] = ["", "cached", "consistent", "index", "stale", "wait"];

/// Marks a server's answer as one that an agent may repeat to this caller.
pub fn allow(answer: Response, caller: &Caller, now_ns: i64) -> Response {
    if matches!(caller.identity, Identity::Unchecked) {
        return answer.with_header(HEADER, UNLIMITED);
    }
    let left = caller.expires_ns().map_or(SECONDS_MAX, |at_ns| at_ns.saturating_sub(now_ns) / 1_000_000_000);
    answer.with_header(HEADER, left.clamp(0, SECONDS_MAX))
}

/// The last answer to each request of each token.
#[derive(Default)]
pub struct LastKnown {
    answers: BTreeMap<Key, Known>,
    bytes: usize,
    has_acls: bool,
}

/// Digests, so that no secret is kept.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    token: [u8; 32],
    target: [u8; 32],
}

struct Known {
    status: StatusCode,
    headers: HeaderMap,
    body: Bytes,
    since: Instant,
    lifetime: Duration,
}

impl LastKnown {
    /// Takes in what a server has answered.
    pub fn note(&mut self, request: &Request, answer: &mut Response) {
        let key = Key::of(request);
        if answer.status == StatusCode::FORBIDDEN {
            self.note_acls(true);
            // A refusal that names a permission, or that the catalog has made, is of a token that the server knows.
            let is_valid =
                [DETAIL_HEADER, "x-consul-index"].iter().any(|name| answer.headers.contains_key(*name));
            self.answers.retain(|other, _| if is_valid { *other != key } else { other.token != key.token });
            self.bytes = self.answers.values().map(Known::bytes).sum();
        }
        let (Some(limit), Body::Full(body)) = (answer.headers.remove(HEADER), &answer.body) else { return };
        self.note_acls(limit != UNLIMITED);
        let seconds = limit.to_str().ok().and_then(|text| text.parse().ok()).unwrap_or(0);
        let known = Known {
            status: answer.status,
            headers: answer.headers.clone(),
            // The body may be a slice of a much larger buffer.
            body: Bytes::copy_from_slice(body),
            since: Instant::now(),
            lifetime: if self.has_acls { Duration::from_secs(seconds) } else { Duration::MAX },
        };
        self.bytes += known.bytes();
        self.bytes -= self.answers.insert(key, known).map_or(0, |old| old.bytes());
        while self.bytes > BYTES_MAX
            && let Some(oldest) = self.oldest_of_largest_holder()
        {
            self.bytes -= self.answers.remove(&oldest).map_or(0, |old| old.bytes());
        }
    }

    /// The last answer, marked as stale in the way of Consul. `None` if there is none that may be repeated.
    pub fn repeat(&self, request: &Request) -> Option<Response> {
        let known = self.answers.get(&Key::of(request))?;
        let age = Some(known.since.elapsed()).filter(|age| *age < known.lifetime)?;
        let (headers, body) = (known.headers.clone(), Body::Full(known.body.clone()));
        let answer = Response { headers, body, ..Response::empty(known.status) }
            .with_header("x-consul-knownleader", false)
            .with_header("x-consul-lastcontact", age.as_millis())
            .with_header("x-consul-effective-consistency", "stale");
        Some(answer)
    }

    fn oldest_of_largest_holder(&self) -> Option<Key> {
        let mut bytes_by_token = BTreeMap::new();
        for (key, known) in &self.answers {
            *bytes_by_token.entry(key.token).or_insert(0) += known.bytes();
        }
        let (largest, _) = bytes_by_token.into_iter().max_by_key(|(_, bytes)| *bytes)?;
        let own = self.answers.iter().filter(|(key, _)| key.token == largest);
        own.min_by_key(|(_, known)| known.since).map(|(key, _)| *key)
    }

    /// What anyone could read before ACLs were turned on must not be repeated after it.
    fn note_acls(&mut self, has_acls: bool) {
        if self.has_acls != has_acls {
            *self = LastKnown { has_acls, ..LastKnown::default() };
        }
    }
}

impl Key {
    fn of(request: &Request) -> Key {
        let name = |pair: &&str| pair.split('=').next().unwrap_or_default().to_owned();
        let mut pairs: Vec<_> =
            request.query.split('&').filter(|pair| !TIMING.contains(&&*name(pair))).collect();
        pairs.order_by_key(name);
        let target = format!("{}?{}", request.path, pairs.join("&"));
        Key { token: Sha256::digest(request.secret()).into(), target: Sha256::digest(target).into() }
    }
}

impl Known {
    fn bytes(&self) -> usize {
        self.body.len() + OVERHEAD_BYTES
    }
}
