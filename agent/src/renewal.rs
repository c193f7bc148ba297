//! Keeps this machine's certificate and CAs current while its agent runs. See `docs/internals/cluster-ca.md`.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use client_agent::ClientAgent;
use enrollment::wire::Request;
use enrollment::{Error, Grant, MachineDir, now};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use runtime::{Backoff, Shutdown};
use server::App;
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use transport::Transport;

use super::seeds::with_ports;
use super::settings::Settings;
use super::{Running, membership};

const CHECK_EVERY: Duration = Duration::from_millis(500);
/// The range of the pause between two attempts that have not ended the need for them.
const PAUSES: (Duration, Duration) = (Duration::from_secs(1), Duration::from_secs(15));
/// How long a server has to itself before the next is asked beside it.
const HEAD_START: Duration = Duration::from_secs(1);
/// A server that raft has dropped may go on naming its last leader.
const SILENCE_MAX: Duration = Duration::from_secs(3);

#[derive(Clone)]
pub(super) struct Renewal {
    dir: MachineDir,
    held: Grant,
    transport: Transport,
    server: Option<Arc<App>>,
    client: Option<Arc<ClientAgent>>,
    /// The entries of a server's `retry_join`.
    seeds: Vec<String>,
    /// `host:port` of this agent's HTTP API and of its server's RPC port.
    advertised: [String; 2],
    additional_names: watch::Receiver<Vec<String>>,
    /// Why this machine could not use its last grant; empty if it could.
    failure: String,
}

impl Renewal {
    /// `None` unless the cluster issues its own certificates.
    pub(super) fn of(
        Settings { config, grant, .. }: &Settings,
        running: &Running,
        additional_names: watch::Receiver<Vec<String>>,
    ) -> Option<Renewal> {
        Some(Renewal {
            dir: membership::dir(config)?,
            held: grant.clone()?,
            transport: running.http.transport.clone(),
            server: running.server.as_ref().map(|server| Arc::clone(server.app())),
            client: running.client.clone(),
            seeds: config.server.join().addresses(),
            advertised: [running.sockets.http_advertise.clone(), running.sockets.rpc_advertise.clone()],
            additional_names,
            failure: String::new(),
        })
    }

    /// Runs until it is dropped. A server that was removed ends its agent, because callers would wait there for a leader.
    pub(super) async fn run(mut self, shutdown: Shutdown) {
        let (mut backoff, mut next_attempt) = (Backoff::new(PAUSES.0, PAUSES.1), Instant::now());
        // An agent that has just started is not connected yet.
        let (mut was_connected, mut was_outdated) = (true, false);
        loop {
            let is_connected = self.is_connected();
            let is_cut_off = !std::mem::replace(&mut was_connected, is_connected) && !is_connected;
            let is_outdated = self.is_outdated();
            let is_needed = is_cut_off || is_outdated;
            // A new reason does not wait for the pause of an old one.
            if std::mem::replace(&mut was_outdated, is_outdated) != is_outdated || !is_needed {
                backoff.reset();
                next_attempt = Instant::now();
            }
            if is_needed && Instant::now() >= next_attempt {
                let outcome = self.attempt().await;
                if matches!(outcome, Err(Error::NoMember)) && self.server.is_some() {
                    tracing::error!("this server was removed from its cluster, so its agent stops");
                    shutdown.trigger(runtime::shutdown::Reason::Requested);
                }
                self.report(outcome);
                next_attempt = Instant::now() + backoff.next_delay();
            }
            if let Some(server) = &self.server {
                server.machines().note_own_ca_pin(&self.held.ca_pin);
            }
            sleep(CHECK_EVERY).await;
        }
    }

    fn is_connected(&self) -> bool {
        match &self.server {
            Some(server) => {
                // An only voter leads whatever the others have decided, also after a recovery without it.
                let has_peer = server.raft.members().iter().any(|member| {
                    member.id != server.raft.server_id() && server.servers().reachable(member.id)
                });
                let is_confirmed = has_peer || self.other_servers().is_empty();
                is_confirmed && server.knows_leader() && server.raft.last_contact() < SILENCE_MAX
            }
            None => self.client.as_ref().is_some_and(|client| client.server().is_some()),
        }
    }

    fn is_outdated(&self) -> bool {
        let has_news = match (&self.server, &self.client) {
            (None, Some(client)) => {
                let told = client.told_servers();
                let has_new_ca = !told.ca_pin.is_empty() && told.ca_pin != self.held.ca_pin;
                client.server().is_some() && (has_new_ca || told.addresses != self.held.servers)
            }
            _ => self.own_draft().is_some_and(|(_, draft)| draft.differs_from(&self.held)),
        };
        has_news || self.held.is_due(now()) || !self.failure.is_empty()
    }

    /// What this machine's own server would grant it. `None` while its state is older than the grant that it holds.
    fn own_draft(&self) -> Option<(Arc<model::machine::ClusterCa>, Grant)> {
        let server = self.server.as_ref()?;
        let state = server.state();
        let (ca, machine) = (state.cluster_ca()?, state.machine(self.held.machine.id)?);
        let is_best = ca.modify_index >= self.held.ca_index || server.leads() || !self.held.is_valid(now());
        is_best.then(|| (Arc::clone(ca), server.machines().draft(ca, machine, &self.names())))
    }

    async fn attempt(&mut self) -> Result<(), Error> {
        let is_outdated = self.is_outdated();
        if let Some((server, (ca, draft))) =
            self.server.as_ref().zip(self.own_draft()).filter(|_| is_outdated)
        {
            let key = self.dir.key()?;
            match server.machines().sign(&ca, draft, key.public()).await {
                // Without a valid certificate it cannot fetch the key either, but another server can sign for it.
                Err(Error::NoCaKey) if !self.other_servers().is_empty() => {}
                signed => return self.adopt(signed?).await,
            }
        }
        let Some(grant) = self.ask_servers().await? else { return Ok(()) };
        // A server's own state decides everything but a CA that it has missed.
        let is_new = if self.server.is_some() {
            grant.ca_index > self.held.ca_index
        } else {
            grant.differs_from(&self.held)
        };
        if is_outdated || is_new { self.adopt(grant).await } else { Ok(()) }
    }

    /// The first grant that a server gives, or the error that says most. `None` if there is no server to ask.
    async fn ask_servers(&self) -> Result<Option<Grant>, Error> {
        // `cluster join` may have stored another grant meanwhile.
        let (key, held) = (self.dir.key()?, self.dir.grant()?.unwrap_or_else(|| self.held.clone()));
        let request = Request { join: None, names: self.names(), failure: self.failure.clone() };
        let source = self.advertised[0]
            .parse::<SocketAddr>()
            .map_or(IpAddr::from(Ipv4Addr::UNSPECIFIED), |address| address.ip());
        let (servers, mut asked, mut failure) = (self.other_servers(), FuturesUnordered::new(), None);
        let mut unasked = servers.iter();
        loop {
            asked.extend(
                unasked.next().map(|server| enrollment::renew(&key, &held, server, source, &request)),
            );
            tokio::select! {
                () = sleep(HEAD_START), if unasked.len() > 0 => {}
                answer = asked.next() => match answer {
                    Some(Err(Error::Unreachable { .. })) if failure.is_some() => {}
                    Some(decided @ (Ok(_) | Err(Error::NoMember))) => return decided.map(Some),
                    Some(Err(error)) => failure = Some(error),
                    None => return failure.map_or(Ok(None), Err),
                },
            }
        }
    }

    /// The server that is known to answer comes first.
    fn other_servers(&self) -> Vec<String> {
        let mut known = Vec::new();
        if let Some(server) = &self.server {
            known.extend(server.servers().known_leader().map(|leader| leader.rpc_addr));
            known.extend(server.machines().server_addresses());
        } else if let Some(client) = &self.client {
            known.extend(client.server().map(|address| address.to_string()));
            known.extend(client.told_servers().addresses.into_iter().chain(client.configured_servers()));
        }
        let mut servers = Vec::new();
        for server in with_ports(&[&known[..], &self.held.servers, &self.seeds].concat()) {
            if !servers.contains(&server) && (self.server.is_none() || server != self.advertised[1]) {
                servers.push(server);
            }
        }
        servers
    }

    fn names(&self) -> Vec<String> {
        let hosts = self.advertised.iter().filter_map(|address| address.rsplit_once(':'));
        let mut names: Vec<_> = hosts.map(|(host, _)| host.trim_matches(['[', ']']).to_owned()).collect();
        names.dedup();
        names.extend(self.additional_names.borrow().iter().cloned());
        names
    }

    async fn adopt(&mut self, grant: Grant) -> Result<(), Error> {
        let (dir, transport) = (self.dir.clone(), self.transport.clone());
        let stored = runtime::task::spawn_blocking(move || {
            dir.store(&grant)?;
            transport.reload()?;
            Ok::<_, Error>(grant)
        });
        self.held = stored
            .await
            .map_err(|error| Error::File { path: self.dir.path().to_owned(), source: error.into() })??;
        tracing::info!(
            expires = api::machines::time(self.held.expires_at),
            "this machine has a new certificate"
        );
        Ok(())
    }

    /// The servers learn of a node's failure from its next request.
    fn report(&mut self, outcome: Result<(), Error>) {
        self.failure = match outcome {
            Ok(()) => String::new(),
            // The agent logs that it is not connected, and its certificate is not the cause.
            Err(Error::Unreachable { .. } | Error::Interrupted { .. } | Error::Unavailable(_))
                if !self.is_outdated() =>
            {
                String::new()
            }
            Err(error) => {
                tracing::warn!(%error, "cannot renew this machine's certificate; will retry");
                // Other failures are over when the next request arrives.
                let is_lasting = matches!(error, Error::File { .. } | Error::Tls(_) | Error::Clock { .. });
                if is_lasting || self.server.is_some() && self.is_outdated() {
                    error.to_string()
                } else {
                    String::new()
                }
            }
        };
        if let Some(server) = &self.server {
            server
                .machines()
                .note_renewal(&self.held.machine, Some(self.failure.as_str()).filter(|why| !why.is_empty()));
        }
    }
}
