//! Warns of what will run out for this agent: its certificates, and a server's disks. A node watches its own disks.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use client_agent::ClientAgent;
use config::Config;
use model::condition::ConditionKind::{AuditLogUnbounded, CertificateExpires};
use server::App;
use transport::Transport;

use super::Running;

const LOOK_EVERY: Duration = Duration::from_secs(10);
const DAY_SECONDS: i64 = 86_400;

#[derive(Clone)]
pub(super) struct Warnings {
    transport: Transport,
    server: Option<Arc<App>>,
    client: Option<Arc<ClientAgent>>,
    server_dirs: Vec<PathBuf>,
    audit_size: Option<String>,
    /// The end of the certificate at the start. `None` if the agent renews it.
    first_end: Option<i64>,
}

impl Warnings {
    pub(super) fn of(config: &Config, running: &Running) -> Warnings {
        let server = running.server.as_ref().map(|server| Arc::clone(server.app()));
        let mut server_dirs =
            Vec::from_iter(server.iter().map(|server| server.options.raft.data_dir.clone()));
        server_dirs
            .extend(config.server.snapshot_schedule.iter().map(|schedule| PathBuf::from(&schedule.path)));
        let audit_logs = config.audit.sink.values().filter(|_| config.audit.enabled);
        server_dirs.extend(audit_logs.map(|sink| PathBuf::from(&sink.path)));
        Warnings {
            transport: running.http.transport.clone(),
            server,
            client: running.client.clone(),
            server_dirs,
            audit_size: running.http.audit.as_ref().and_then(|log| log.size_warning()).map(str::to_owned),
            first_end: running
                .http
                .transport
                .expiry()
                .and_then(|expiry| expiry.certificate)
                .filter(|_| !config.tls.managed),
        }
    }

    pub(super) fn start(self, running: &Running) {
        let watching = runtime::task::restarting("warnings", move || self.clone().run());
        running.front.spawn(running.cancel.child_token().run_until_cancelled_owned(watching));
    }

    /// Each has its own loop, because a disk may hang.
    async fn run(self) {
        tokio::join!(self.watch_settings(), self.watch_disks());
    }

    async fn watch_settings(&self) {
        loop {
            for (kind, text) in
                [(CertificateExpires, self.expiring()), (AuditLogUnbounded, self.audit_size.clone())]
            {
                if let Some(server) = &self.server {
                    server.attention().note_own_warning(kind, text.as_deref());
                } else if let Some(client) = &self.client {
                    client.set_fault(kind, text);
                }
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    async fn watch_disks(&self) {
        let Some(server) = &self.server else { return };
        let mut is_filling = false;
        loop {
            is_filling = server.attention().look_at_disks(self.server_dirs.clone(), is_filling).await;
            tokio::time::sleep(LOOK_EVERY).await;
        }
    }

    fn expiring(&self) -> Option<String> {
        let expiry = self.transport.expiry()?;
        // A short-lived certificate is always near its end, which is harmless once a tool is known to renew it.
        let least = if expiry.certificate == self.first_end { DAY_SECONDS } else { 0 };
        let margins = [
            ("certificate", expiry.certificate, (expiry.lifetime / 5).clamp(least, 14 * DAY_SECONDS)),
            ("CA", expiry.authority, 60 * DAY_SECONDS),
        ];
        let near = margins.into_iter().filter_map(|(what, end, margin)| {
            let end = end.filter(|end| end - enrollment::now() <= margin)?;
            Some(format!("Its {what} is valid only until {}", api::machines::time(end)))
        });
        near.reduce(|first, second| format!("{first}. {second}"))
    }
}
