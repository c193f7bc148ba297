//! Starts proxies, and opens connections through them.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::atomic::{AtomicU16, Ordering};
use std::time::Duration;

use authority::{Key, Signer};
use sidecar::settings::{Credentials, Order, Settings};
use sidecar::{Limits, Proxy};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};

/// The shortest for which the kernel has whole seconds between its probes.
pub(crate) const SILENCE: Duration = Duration::from_secs(4);
pub(crate) const CONNECTIONS: usize = 20;
pub(crate) const FAR_FUTURE: i64 = 1 << 32;

/// Each process has an address of its own, so its ports stay free until a proxy binds them.
fn free_address() -> SocketAddr {
    static PORT: AtomicU16 = AtomicU16::new(1_100);
    (Ipv4Addr::from(0x7f80_0000 | std::process::id()), PORT.fetch_add(1, Ordering::Relaxed)).into()
}

pub(crate) fn credentials(ca: &str, service: &str, valid_until: i64) -> Credentials {
    credentials_in("", ca, service, valid_until)
}

pub(crate) fn credentials_in(namespace: &str, ca: &str, service: &str, valid_until: i64) -> Credentials {
    let signer = Signer { key: Key::from_secret(ca.as_bytes()), trust_domain: "test.consul".into() };
    let (key, uri) =
        (signer.key.derive(service), format!("spiffe://test.consul/ns/default/dc/east/svc/{service}"));
    Credentials {
        roots: signer.root(signer.key.public(), 0..FAR_FUTURE).unwrap().pem,
        chain: signer.leaf(&uri, namespace, key.public(), 0..valid_until).unwrap().pem,
        key: key.to_pem(),
        trust_domain: signer.trust_domain,
    }
}

pub(crate) async fn listener() -> TcpListener {
    TcpListener::bind("127.0.0.1:0").await.unwrap()
}

pub(crate) async fn in_time<T>(what: &str, work: impl Future<Output = T>) -> T {
    tokio::time::timeout(eventually::TIMEOUT, work)
        .await
        .unwrap_or_else(|_| panic!("waited in vain for {what}"))
}

/// A proxy with one port.
pub(crate) struct Running {
    pub(crate) proxy: &'static Proxy,
    pub(crate) address: SocketAddr,
    settings: Settings,
}

impl Running {
    /// The proxy of `api`, which allows every caller.
    pub(crate) fn receiver(task: &TcpListener) -> Running {
        Running::start("api", CONNECTIONS, |settings, address| {
            settings.ports.inbound = Some(address);
            settings.ports.local = task.local_addr().unwrap().to_string();
            settings.callers.others = true;
        })
    }

    /// The proxy of a service whose upstream `api` has this instance.
    pub(crate) fn caller(service: &str, instance: SocketAddr) -> Running {
        Running::start(service, 2 * CONNECTIONS, |settings, address| {
            settings.ports.upstreams.insert(address, "api".into());
            settings.instances.insert("api".into(), vec![instance.to_string()]);
        })
    }

    fn start(service: &str, connections: usize, fill: impl FnOnce(&mut Settings, SocketAddr)) -> Running {
        let mut settings = Settings {
            service: service.into(),
            credentials: credentials("first", service, FAR_FUTURE),
            ..Settings::default()
        };
        let address = free_address();
        fill(&mut settings, address);
        let (proxy, mut listeners) =
            Proxy::open(settings.clone(), Limits { connections, silence: SILENCE }).unwrap();
        listeners.detach_all();
        Running { proxy, address, settings }
    }

    pub(crate) fn change(&mut self, edit: impl FnOnce(&mut Settings)) {
        edit(&mut self.settings);
        self.proxy.obey(Order::Settings(Box::new(self.settings.clone())));
    }
}

/// The caller's end and the task's, or `None` if the call is refused.
pub(crate) async fn call(address: SocketAddr, task: &TcpListener) -> Option<[TcpStream; 2]> {
    let mut caller = TcpStream::connect(address).await.ok()?;
    loop {
        let accepted = tokio::select! {
            accepted = task.accept() => accepted.unwrap().0,
            _ = caller.read_u8() => return None,
        };
        let mut ends = [caller, accepted];
        // On a busy machine, the caller's proxy may have given up this attempt.
        let _ = ends[1].write_u8(0).await;
        let [first, second] = &mut ends;
        tokio::select! {
            greeting = first.read_u8() => return greeting.is_ok().then_some(ends),
            _ = second.read_u8() => [caller, _] = ends,
        }
    }
}

pub(crate) async fn works([caller, task]: &mut [TcpStream; 2]) -> bool {
    caller.write_u8(1).await.is_ok() && task.read_u8().await.is_ok()
}

/// `web` calls `api`, whose task is the listener.
pub(crate) async fn pair() -> (Running, Running, TcpListener) {
    let task = listener().await;
    let api = Running::receiver(&task);
    (Running::caller("web", api.address), api, task)
}
