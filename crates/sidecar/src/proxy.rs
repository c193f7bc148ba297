//! What all connections share, and how the agent's orders change it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::failing::Failing;
use crate::plain_http::{self, Pages};
use crate::report::Report;
use crate::room::Room;
use crate::settings::{Order, Settings};
use crate::tls::Tls;
use crate::{StartError, inbound, listen, outbound};

#[derive(Clone, Copy)]
pub struct Limits {
    pub connections: usize,
    /// A connection ends when the machine at its other end has not responded for this long.
    pub silence: Duration,
}

/// It lives as long as the process, and needs a runtime with one thread.
pub struct Proxy {
    current: watch::Sender<Arc<Current>>,
    pub(crate) is_stopping: AtomicBool,
    pub(crate) silence: Duration,
    pub(crate) room: Room,
    pub(crate) report: Report,
    pub(crate) failing: Failing,
}

/// The settings in force.
pub(crate) struct Current {
    pub(crate) settings: Settings,
    pub(crate) tls: Arc<Tls>,
}

impl Proxy {
    /// Opens the ports, which close when the set is dropped. It accepts no connection before this thread next waits.
    ///
    /// # Errors
    /// The credentials or a port cannot be used.
    pub fn open(settings: Settings, limits: Limits) -> Result<(&'static Proxy, JoinSet<()>), StartError> {
        let (ports, tls) = (settings.ports.clone(), Arc::new(Tls::new(&settings.credentials)?));
        let proxy: &Proxy = Box::leak(Box::new(Proxy {
            current: watch::Sender::new(Arc::new(Current { tls, settings })),
            is_stopping: false.into(),
            silence: limits.silence,
            room: Room::new(limits.connections),
            report: Report::default(),
            failing: Failing::default(),
        }));
        let bind = |address| listen::bind(address).map_err(|why| StartError::Listen(address, why));
        let mut listeners = JoinSet::new();
        if let Some(address) = ports.inbound {
            listeners.spawn(inbound::serve(proxy, bind(address)?));
        }
        for (address, service) in ports.upstreams {
            listeners.spawn(outbound::serve(proxy, bind(address)?, service));
        }
        let exposed = ports.exposed.into_iter().map(|(address, paths)| (address, Pages::Exposed(paths)));
        for (address, pages) in exposed.chain(ports.metrics.map(|address| (address, Pages::Metrics))) {
            listeners.spawn(plain_http::serve(proxy, bind(address)?, Box::leak(Box::new(pages))));
        }
        Ok((proxy, listeners))
    }

    pub fn obey(&self, order: Order) {
        match order {
            Order::Stopping(is_stopping) => self.is_stopping.store(is_stopping, Ordering::Relaxed),
            Order::Settings(settings) => self.change(*settings),
        }
    }

    /// Waits until no connection is open.
    pub async fn until_idle(&self) {
        self.room.until_empty().await;
    }

    /// Credentials that cannot be used do not hold up a deny.
    fn change(&self, settings: Settings) {
        let old = self.now();
        let mut tls = old.tls.clone();
        if old.settings.credentials != settings.credentials {
            match tls.successor(&settings.credentials) {
                Ok(new) => tls = Arc::new(new),
                Err(error) => {
                    self.report.log(format!("keeps its old certificate and roots, because {error}"))
                }
            }
        }
        tls.forget_all_but(settings.instances.values().flatten());
        self.current.send_replace(Arc::new(Current { settings, tls }));
    }

    pub(crate) fn now(&self) -> Arc<Current> {
        self.current.borrow().clone()
    }

    /// Waits until `find` returns something for the settings in force.
    pub(crate) async fn until<T>(&self, find: impl Fn(&Current) -> Option<T>) -> T {
        let mut changes = self.current.subscribe();
        loop {
            if let Some(found) = find(&changes.borrow_and_update()) {
                return found;
            }
            // `self` has the sender.
            let _ = changes.changed().await;
        }
    }
}
