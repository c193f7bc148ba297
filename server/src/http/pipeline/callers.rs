//! Applies [the rule on callers](config::Callers) to the requests of one connection, before anything else sees them.

use std::net::SocketAddr;
use std::sync::OnceLock;

use app::requests::forward::VISITOR_HEADER;
use config::{OpenPort, RefusedCaller};
use http::header::{HOST, HeaderValue};
use transport::Stream;

use crate::HttpOptions;

const BOOTSTRAP: &str = "/v1/acl/bootstrap";

pub(super) struct ConnectionGuard {
    options: HttpOptions,
    remote: SocketAddr,
    local: SocketAddr,
    has_tls: bool,
    has_certificate: bool,
    /// A client agent may learn at any time that its servers have no ACLs, so each request asks for the verdict.
    verdict: OnceLock<Result<(), RefusedCaller>>,
    /// The caller's address, if an API without ACLs would refuse it.
    visitor: OnceLock<Option<HeaderValue>>,
}

impl ConnectionGuard {
    pub(super) fn new(options: HttpOptions, stream: &Stream, remote: SocketAddr, local: SocketAddr) -> Self {
        let (has_tls, has_certificate) = (stream.has_tls(), stream.has_certificate());
        let (verdict, visitor) = Default::default();
        ConnectionGuard { options, remote, local, has_tls, has_certificate, verdict, visitor }
    }

    /// Refuses the request, or marks it if it must not be forwarded to a server without ACLs.
    pub(super) fn admit<B>(&self, request: &mut http::Request<B>) -> Result<(), RefusedCaller> {
        let callers = &self.options.callers;
        let admit = |port| callers.admit_connection(port, self.remote, self.local);
        let is_open = if self.has_certificate {
            false
        } else if !self.options.has_acls.as_ref().is_some_and(|has_acls| has_acls()) {
            self.verdict.get_or_init(|| admit(OpenPort::Api)).clone()?;
            true
        } else if is_bootstrap(request.uri().path()) {
            admit(OpenPort::Bootstrap)?;
            true
        } else {
            if let Some(address) = self.visitor.get_or_init(|| self.visitors_address()) {
                request.headers_mut().insert(VISITOR_HEADER, address.clone());
            }
            false
        };
        // A browser refuses the agent's certificate under a foreign name.
        if callers.lists_hosts() || is_open && self.local.ip().is_loopback() && !self.has_tls {
            for host in request.headers().get_all(HOST) {
                callers.admit_host(transport::cut_for_log(&String::from_utf8_lossy(host.as_bytes())))?;
            }
        }
        Ok(())
    }

    fn visitors_address(&self) -> Option<HeaderValue> {
        let address = self.remote.ip();
        self.options.callers.admit_address(OpenPort::Api, address).err()?;
        address.to_string().parse().ok()
    }
}

fn is_bootstrap(path: &str) -> bool {
    path.starts_with(BOOTSTRAP)
        || path.contains('%') && api::query::percent_decode(path, false).starts_with(BOOTSTRAP)
}
