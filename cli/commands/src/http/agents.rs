//! The list of agents that a client fails over between.
//!
//! The client tries the next agent only if connecting fails, or if the agent says that it has carried nothing out. After
//! any other failure the request may have had its effect, and a write must not be sent twice.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use hyper_util::client::legacy::Client;
use hyper_util::rt::TokioExecutor;
use transport::ClientTls;

use super::HttpError;
use super::address::Address;
use transport::Connector;

/// Connect timeout.
const CONNECT_LIMIT: Duration = Duration::from_secs(10);
/// Connect timeout when other agents are available.
const CONNECT_LIMIT_OF_SEVERAL: Duration = Duration::from_secs(2);
/// Maximum number of addresses.
pub(crate) const ADDRESSES_MAX: usize = 16;

/// An agent's address and HTTP client.
#[derive(Debug, Clone)]
pub(super) struct Agent {
    pub(super) http: Client<Connector, http_body_util::Full<bytes::Bytes>>,
    pub(super) address: Address,
    pub(super) connector: Connector,
}

/// All agents and the index of the last reachable one, which clones share.
#[derive(Debug, Clone)]
pub(super) struct Agents {
    all: Arc<[Agent]>,
    current: Arc<AtomicUsize>,
}

impl Agents {
    /// Parses a comma-separated list of addresses without connecting.
    pub(super) fn parse(text: &str, tls: &ClientTls) -> Result<Agents, HttpError> {
        let invalid = |reason: String| HttpError::InvalidAddress { address: text.to_owned(), reason };
        let texts: Vec<&str> = text.split(',').map(str::trim).collect();
        if texts.len() > ADDRESSES_MAX {
            return Err(invalid(format!("more than {ADDRESSES_MAX} addresses")));
        }
        let several = texts.len() > 1;
        if several && texts.iter().any(|text| text.is_empty()) {
            return Err(invalid("an address of the list is empty".to_owned()));
        }
        let timeout = if several { CONNECT_LIMIT_OF_SEVERAL } else { CONNECT_LIMIT };
        let mut all = Vec::with_capacity(texts.len());
        // A single address is not trimmed.
        for one in if several { texts } else { vec![text] } {
            let address = Address::parse(one)?;
            let connector =
                Connector { tls: tls.clone(), socket: address.socket().map(str::to_owned), timeout };
            let http = Client::builder(TokioExecutor::new()).build(connector.clone());
            all.push(Agent { http, address, connector });
        }
        Ok(Agents { all: all.into(), current: Arc::default() })
    }

    /// The last reachable agent, initially the first.
    pub(super) fn current(&self) -> &Agent {
        &self.all[self.current.load(Ordering::Relaxed) % self.all.len()]
    }

    /// All agents in the order to try them, starting with the current one.
    pub(super) fn in_turn(&self) -> impl Iterator<Item = (usize, &Agent)> {
        let (count, first) = (self.all.len(), self.current.load(Ordering::Relaxed));
        (0..count).map(move |step| (first + step) % count).map(|at| (at, &self.all[at]))
    }

    /// Makes this agent the current one.
    pub(super) fn prefer(&self, at: usize) {
        self.current.store(at, Ordering::Relaxed);
    }
}

/// Collects connection failures into the first error, with the reasons of all attempts.
#[derive(Debug, Default)]
pub(super) struct ConnectErrors(Option<HttpError>);

impl ConnectErrors {
    pub(super) fn add(&mut self, error: HttpError) {
        match (&mut self.0, error) {
            (Some(HttpError::Request { reason: all, .. }), HttpError::Request { reason, .. }) => {
                all.push_str("; ");
                all.push_str(&reason);
            }
            (none @ None, error) => *none = Some(error),
            (Some(_), _) => {}
        }
    }

    /// Names the context, if there is one, because the user has not typed these addresses.
    pub(super) fn error(mut self, context: &str) -> HttpError {
        if let Some(HttpError::Request { reason, .. }) = self.0.as_mut().filter(|_| !context.is_empty()) {
            reason.push_str(&format!(
                " (the context {context:?} is in use; if its servers or its CA were replaced, see \
                 \"drover context refresh -help\")"
            ));
        }
        let no_address =
            || HttpError::InvalidAddress { address: String::new(), reason: "no address".to_owned() };
        self.0.unwrap_or_else(no_address)
    }
}
