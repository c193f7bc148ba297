//! Gives a proxy its settings, before its start and for as long as it runs. See `docs/internals/mesh.md`.

mod answers;
mod instances;
pub(crate) mod native;
pub(crate) mod ports;
pub(crate) mod pulse;
mod source;
pub(crate) mod upstreams;

use std::io::{self, Write};
use std::sync::Arc;
use std::time::Duration;

use authority::Key;
use model::mesh::PROXY_SOCKET;
use sidecar::settings::{FILE, Order, Settings};
use tokio::time::{sleep, timeout};
use workdir::TaskDirs;

use super::config::TaskSite;
use super::context::TaskContext;
use super::warnings::Warnings;
pub(crate) use answers::Lack;
use answers::Part;
use source::Source;

const RETRY: Duration = Duration::from_millis(500);
const SEND_LIMIT: Duration = Duration::from_secs(2);

/// The settings of one proxy, with the answers that they follow from.
pub(crate) struct Feed {
    site: TaskSite,
    settings: Settings,
    /// An earlier start has left settings, which hold until there are newer answers.
    pub(crate) has_stored: bool,
    parts: Vec<Part>,
    source: Source,
}

impl Feed {
    /// The error is for the task's events.
    pub(crate) fn new(context: &Arc<TaskContext>, site: &TaskSite) -> Result<Feed, String> {
        let mut services = site.alloc.group().into_iter().flat_map(|group| &group.services);
        let service = services.find(|service| service.proxy_kind().as_ref() == Some(&site.task.kind));
        let service = service.ok_or("the task is not the proxy of a service")?;
        // The default settings allow no caller.
        let stored = super::kept::read::<Settings>(&site.dirs, FILE);
        let (has_stored, mut settings) = (stored.is_some(), stored.unwrap_or_default());
        settings.service.clone_from(&service.name);
        settings.ports = ports::of(context, site, service)?;
        let granted = site.alloc.resources.tasks.get(&site.task.name);
        settings.memory_mb =
            granted.map_or(0, |own| own.memory_mb.max(own.memory_max_mb).unsigned_abs() as usize);
        let key = Key::from_pem(&settings.credentials.key).unwrap_or_else(|_| {
            let mut secret = [0; 32];
            runtime::Mint::random().fill(&mut secret);
            Key::from_secret(&secret)
        });
        let mut parts = vec![Part::Roots, Part::Leaf(Box::new(key))];
        parts.extend(settings.ports.inbound.map(|_| Part::Callers));
        parts.extend(service.destinations().map(|name| Part::Instances(name.to_owned())));
        Ok(Feed {
            site: site.clone(),
            settings,
            has_stored,
            parts,
            source: Source::new(context, site, service),
        })
    }

    /// Waits for new answers and takes them in.
    pub(crate) async fn next(&mut self) -> Result<(), Lack> {
        let latest = self.source.next(&self.parts).await;
        let (not_denied, before) = (self.source.not_denied(), self.settings.callers.clone());
        let taken = answers::take(&self.parts, latest, &self.site.alloc.resources.ports, &mut self.settings);
        // Without the servers, Consul can deny more callers but allow no new one.
        self.settings.callers = self.settings.callers.and(not_denied.as_ref().unwrap_or(&before));
        taken.and(not_denied.map(drop).ok_or(Lack::NoResponse))
    }

    pub(crate) async fn store(&self) -> io::Result<()> {
        let (file, text) = (self.site.dirs.state_file(FILE), serde_json::to_vec(&self.settings)?);
        runtime::task::spawn_blocking(move || file.store_bytes(&text)).await?
    }

    /// Sends each change to the running proxy, and then stores it. A full disk does not hold up a deny.
    pub(crate) async fn follow(mut self, mut warnings: Warnings) {
        while !self.has_stored && self.next().await.is_err() {}
        let mut delivered = None;
        loop {
            if delivered.as_ref() == Some(&self.settings) {
                // A missing answer leaves its part as it is.
                match self.next().await {
                    Err(error @ (Lack::Undecodable(_) | Lack::Unusable(_))) => {
                        tracing::warn!(alloc = %self.site.alloc.id, %error, "a proxy keeps a part of its old settings");
                        warnings.tell(format!(
                            "The proxy keeps old settings, with which calls may come to fail: {error}"
                        ));
                    }
                    Err(Lack::NoResponse | Lack::Refused(_)) => {}
                    Ok(()) => warnings.end(),
                }
                continue;
            }
            let (dirs, order) = (self.site.dirs.clone(), Order::Settings(Box::new(self.settings.clone())));
            let sent = runtime::task::spawn_blocking(move || send(&dirs, &order))
                .await
                .unwrap_or_else(|error| Err(error.into()));
            match sent.and(self.store().await) {
                Ok(()) => delivered = Some(self.settings.clone()),
                Err(error) => {
                    tracing::debug!(alloc = %self.site.alloc.id, %error, "cannot send or store the settings of a proxy; retrying");
                    delivered = None;
                    let _ = tokio::join!(sleep(RETRY), timeout(RETRY, self.next()));
                }
            }
        }
    }
}

/// Blocks only for an order that is larger than the socket's buffer.
pub(crate) fn send(dirs: &TaskDirs, order: &Order) -> io::Result<()> {
    let mut socket = dirs.open_control()?.connect_at_once(PROXY_SOCKET)?;
    socket.set_nonblocking(false)?;
    socket.set_write_timeout(Some(SEND_LIMIT))?;
    socket.write_all(&serde_json::to_vec(order)?)
}

/// Opens a connection without an order.
fn ask_for_reports(dirs: &TaskDirs) -> io::Result<tokio::net::UnixStream> {
    let socket = dirs.open_control()?.connect_at_once(PROXY_SOCKET)?;
    socket.shutdown(std::net::Shutdown::Write)?;
    tokio::net::UnixStream::from_std(socket)
}
