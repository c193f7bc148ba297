//! Looks names up, so that a slow or absent name server costs time and never a connection that worked before.
//!
//! A lookup is never given up: it outlasts the caller's time limit, and the next caller gets its result. The last good
//! answer serves while a new lookup is slow or fails.

use std::collections::BTreeMap;
use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, Shared};
use parking_lot::Mutex;

/// How long a caller waits for a new answer if there is an older one.
const FRESH_WAIT: Duration = Duration::from_millis(100);
/// The most names that are remembered.
const NAMES_MAX: usize = 1_024;

type Lookup = Shared<BoxFuture<'static, Result<Vec<SocketAddr>, Arc<io::Error>>>>;

struct Name {
    lookup: Lookup,
    last_good: Option<Vec<SocketAddr>>,
}

struct Names(Mutex<BTreeMap<String, Name>>);

/// The addresses of `host:port`.
///
/// # Errors
///
/// The resolver's error, if the name has never had an address in this process.
pub async fn addresses_of(address: &str) -> io::Result<Vec<SocketAddr>> {
    static NAMES: Names = Names(Mutex::new(BTreeMap::new()));
    if let Ok(address) = address.parse() {
        return Ok(vec![address]);
    }
    let resolve = || {
        let address = address.to_owned();
        async move { Ok(tokio::net::lookup_host(address).await?.collect()) }.boxed()
    };
    NAMES.look_up(address, resolve).await
}

/// `host:port` of a name or an IP address that may lack the port.
pub fn with_port(address: &str, port: u16) -> String {
    let address = address.trim();
    if address.matches(':').count() > 1 && !address.starts_with('[') {
        return format!("[{address}]:{port}");
    }
    let has_port = address.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    if has_port { address.to_owned() } else { format!("{address}:{port}") }
}

impl Names {
    async fn look_up(
        &self,
        address: &str,
        resolve: impl Fn() -> BoxFuture<'static, io::Result<Vec<SocketAddr>>>,
    ) -> io::Result<Vec<SocketAddr>> {
        let begin = || resolve().map(|found| found.map_err(Arc::new)).boxed().shared();
        let (lookup, last_good) = {
            let mut names = self.0.lock();
            if let Some(name) = names.get_mut(address) {
                if let Some(ended) = name.lookup.clone().now_or_never() {
                    *name = Name { lookup: begin(), last_good: ended.ok().or(name.last_good.take()) };
                }
            } else if names.len() >= NAMES_MAX {
                names.pop_first();
            }
            let new = || Name { lookup: begin(), last_good: None };
            let name = names.entry(address.to_owned()).or_insert_with(new);
            (name.lookup.clone(), name.last_good.clone())
        };
        let Some(last_good) = last_good else {
            return lookup.await.map_err(|error| io::Error::new(error.kind(), error));
        };
        Ok(tokio::time::timeout(FRESH_WAIT, lookup).await.ok().and_then(Result::ok).unwrap_or(last_good))
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::{sleep, timeout};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_slow_lookup_goes_on_and_the_last_answer_serves_meanwhile() {
        let names = Names(Mutex::default());
        let ask = async |seconds, port: Option<u16>| {
            let resolve = || {
                let found = port.map(|port| vec![SocketAddr::from(([127, 0, 0, 1], port))]);
                sleep(Duration::from_secs(seconds))
                    .map(|()| found.ok_or(io::ErrorKind::NotFound.into()))
                    .boxed()
            };
            let found = timeout(Duration::from_secs(2), names.look_up("a:1", resolve)).await;
            found.ok().map(|found| found.unwrap()[0].port())
        };
        assert_eq!([ask(5, Some(1)).await, ask(5, Some(1)).await], [None, None]);
        assert_eq!(ask(5, Some(1)).await, Some(1));
        assert_eq!(ask(5, Some(2)).await, Some(1), "the new lookup is slow");
        sleep(Duration::from_secs(5)).await;
        assert_eq!(ask(0, None).await, Some(2), "the new lookup fails");
        assert_eq!(ask(0, Some(3)).await, Some(3));
    }

    #[test]
    fn an_address_without_a_port_gets_one() {
        for (given, expected) in [
            ("server", "server:4647"),
            ("server:4648", "server:4648"),
            ("10.0.0.1", "10.0.0.1:4647"),
            ("::1", "[::1]:4647"),
            ("[::1]:99", "[::1]:99"),
            ("[::1]", "[::1]:4647"),
        ] {
            assert_eq!(with_port(given, 4647), expected);
        }
    }
}
