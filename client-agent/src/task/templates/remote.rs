//! What one task's templates read from Consul and Vault: a reader for each distinct request.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use ::template::{Backends, ConsulRead, Remote, Secrets, VaultRead};
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use parking_lot::Mutex;
use proto::v1::Told;
use sorting::Inserted;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::HeldSecrets;
use crate::peers::consul::{self, Api, Consul};
use crate::peers::publisher::{Fetched, Publisher};
use crate::peers::vault::held::Held;
use crate::peers::vault::{self, Access};
use crate::task::kept;

/// Distinct requests of one task.
const READERS_MAX: usize = 4096;

struct Reader {
    latest: watch::Sender<Option<Fetched>>,
    _task: AbortOnDropHandle<()>,
}

impl Reader {
    fn start<F: Future<Output = ()> + Send + 'static>(follow: impl FnOnce(Publisher) -> F) -> Arc<Self> {
        let latest = watch::Sender::new(None);
        Arc::new(Reader {
            _task: runtime::task::spawn_owned("template-source", follow(Publisher(latest.clone()))),
            latest,
        })
    }
}

/// Where the templates of this node get what its servers do not have.
pub(crate) struct RemoteSources {
    consul: Arc<Consul>,
    /// The tasks of a node share these.
    consul_readers: Mutex<BTreeMap<ConsulRead, Weak<Reader>>>,
    /// There is no Vault, and variables answer in its place.
    pub(crate) secrets_from_variables: bool,
    settings: Arc<config::Template>,
}

impl RemoteSources {
    pub(crate) fn new(consul: Arc<Consul>, secrets_from_variables: bool, settings: config::Template) -> Self {
        RemoteSources {
            consul,
            consul_readers: Mutex::default(),
            secrets_from_variables,
            settings: Arc::new(settings),
        }
    }

    fn consul_reader(&self, read: &ConsulRead) -> Arc<Reader> {
        let mut readers = self.consul_readers.lock();
        readers.get(read).and_then(Weak::upgrade).unwrap_or_else(|| {
            let reader = Reader::start(|publisher| {
                consul::read::follow(
                    Arc::clone(&self.consul),
                    read.clone(),
                    Arc::clone(&self.settings),
                    publisher,
                )
            });
            readers.retain(|_, reader| reader.strong_count() > 0);
            readers.insert(read.clone(), Arc::downgrade(&reader));
            reader
        })
    }
}

/// The answers at one moment, for rendering.
#[derive(Default)]
pub(super) struct RemoteData {
    pub(super) backends: Backends,
    pub(super) answers: BTreeMap<Remote, Fetched>,
}

pub(crate) struct Remotes {
    sources: Arc<RemoteSources>,
    consul: watch::Receiver<Option<Arc<Api>>>,
    vault: Option<Access>,
    held: Option<HeldSecrets>,
    /// The answer to the first request for a certificate.
    adopted: Option<Held>,
    /// Vault is asked even for what is held.
    anew: bool,
    /// Consul and Vault are asked for as long as it takes, and their failures are no answers.
    patient: bool,
    readers: BTreeMap<Remote, (Arc<Reader>, watch::Receiver<Option<Fetched>>)>,
}

impl Remotes {
    pub(crate) fn new(
        sources: &Arc<RemoteSources>,
        vault: Option<Access>,
        held: Option<HeldSecrets>,
    ) -> Self {
        Remotes {
            sources: Arc::clone(sources),
            consul: sources.consul.link.subscribe(),
            vault,
            held,
            adopted: None,
            anew: false,
            patient: false,
            readers: BTreeMap::new(),
        }
    }

    /// Goes on with a certificate that the task has already, instead of asking for one.
    pub(super) fn adopt(&mut self, certificate: Option<Held>) {
        self.adopted = certificate;
    }

    /// For a start of the task, which gets its own certificates and leases.
    pub(super) fn ask_anew(&mut self) {
        self.anew = true;
    }

    /// For a task that runs with files from earlier, which no failure of Consul or Vault must end.
    pub(super) fn be_patient(&mut self) {
        self.patient = true;
    }

    /// How long `nomad_retry` lets a starting task wait for the servers; `None` without a limit.
    pub(super) fn patience_with_servers(&self) -> Option<Duration> {
        self.sources.settings.nomad_retry?.total()
    }

    /// Removes the certificates and leases that only an earlier start has asked for.
    pub(super) fn forget_unused(&self) {
        let reads = self.readers.keys().filter_map(|remote| match remote {
            Remote::Vault(read) => Some(read),
            Remote::Consul(_) => None,
        });
        if let Some(held) = &self.held {
            held.retain(reads);
        }
    }

    /// True if a request to Vault is open, and Vault is sealed or out of reach. A refusal is an answer.
    pub(super) async fn vault_is_away(&self) -> bool {
        let waits = self
            .readers
            .iter()
            .any(|(remote, (_, latest))| matches!(remote, Remote::Vault(_)) && latest.borrow().is_none());
        let Some(access) = self.vault.as_ref().filter(|_| waits) else { return false };
        let answer = tokio::time::timeout(kept::PATIENCE, access.call("auth/token/lookup-self", None)).await;
        answer.ok().is_none_or(|answer| answer.is_err_and(|why| !why.refused))
    }

    /// Reads the secrets among these whose changes only polling finds. False if Vault does not answer.
    pub(super) async fn poll_now(&self, wanted: BTreeSet<&Remote>) -> bool {
        let mut polls = Vec::new();
        for remote in wanted {
            if let (Remote::Vault(read), Some(access), Some((reader, _))) =
                (remote, &self.vault, self.readers.get(remote))
            {
                polls.push(vault::secret::poll_now(access, read, Publisher(reader.latest.clone())));
            }
        }
        futures::future::join_all(polls).await.into_iter().filter_map(Result::err).all(|why| why.refused)
    }

    fn vault_reader(&mut self, access: Access, read: &VaultRead) -> Arc<Reader> {
        let (held, read) = (self.held.clone(), read.clone());
        let adopted = self.adopted.take_if(|_| read.issue);
        let mut earlier = held.as_ref().filter(|_| !self.anew).and_then(|held| {
            held.get(&read).or_else(|| adopted.inspect(|certificate| held.put(&read, certificate)))
        });
        let (patient, settings) = (self.patient, Arc::clone(&self.sources.settings));
        Reader::start(|to| async move {
            let keep = |secret: &Held| held.iter().for_each(|held| held.put(&read, secret));
            loop {
                let to = Publisher(to.0.clone());
                // This returns only when it has given up.
                vault::secret::follow(access.clone(), read.clone(), &settings, to, earlier.take(), &keep)
                    .await;
                if !patient {
                    break;
                }
            }
        })
    }

    /// Replaces the set of requests. The error says that there are too many.
    pub(super) fn follow(&mut self, wanted: &BTreeSet<&Remote>) -> Result<(), String> {
        if wanted.len() > READERS_MAX {
            return Err(format!("the templates make more than {READERS_MAX} requests to Consul and Vault"));
        }
        for (remote, _) in self.readers.extract_if(.., |remote, _| !wanted.contains(remote)) {
            if let (Remote::Vault(read), Some(held)) = (remote, &self.held) {
                held.remove(&read);
            }
        }
        for &remote in wanted {
            let reader = match (remote, self.sources.consul.api(), self.vault.clone()) {
                _ if self.readers.contains_key(remote) => continue,
                (Remote::Consul(read), Some(_), _) => self.sources.consul_reader(read),
                (Remote::Vault(read), _, Some(access)) => self.vault_reader(access, read),
                _ => continue,
            };
            let mut changes = reader.latest.subscribe();
            // The reader may have an answer already.
            changes.mark_changed();
            self.readers.insert(remote.clone(), (reader, changes));
        }
        Ok(())
    }

    pub(super) fn data(&self) -> RemoteData {
        let secrets = match (&self.vault, self.sources.secrets_from_variables) {
            (Some(_), _) => Secrets::Vault,
            (None, true) => Secrets::Variables,
            (None, false) => Secrets::Unavailable,
        };
        let answers = self
            .readers
            .iter()
            .filter_map(|(remote, (_, latest))| Some((remote.clone(), latest.borrow().clone()?)))
            .filter(|(_, answer)| !(self.patient && answer.is_err()));
        RemoteData {
            backends: Backends {
                consul: self.sources.consul.api().is_some(),
                lends_token: self.sources.consul.lends_token(),
                secrets,
            },
            answers: answers.inserted(),
        }
    }

    /// Waits until an answer changes, or whether Consul is used. Cancel-safe.
    pub(super) async fn changed(&mut self) {
        let mut changes: FuturesUnordered<_> =
            self.readers.values_mut().map(|(_, latest)| latest.changed()).collect();
        tokio::select! {
            Some(_) = changes.next() => {}
            _ = self.consul.changed() => {}
        }
        drop(changes);
        self.readers.values_mut().for_each(|(_, latest)| latest.mark_unchanged());
    }
}

/// What the servers answer about nodes in the place of Consul, or why they do not.
pub(super) fn nodes(told: &Told) -> Result<serde_json::Value, String> {
    match told.failure() {
        None => serde_json::from_str(&told.json)
            .map_err(|error| format!("the servers' answer is no JSON: {error}")),
        Some(model::ErrorCode::UnknownQuery) => {
            Err("the servers are too old to list nodes for a template; upgrade them, or use a Consul"
                .to_owned())
        }
        Some(_) => Err(told.error.clone()),
    }
}
