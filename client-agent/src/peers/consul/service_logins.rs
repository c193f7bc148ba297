//! Logs services in beside the comparisons with Consul, so that one which waits for a server holds up no other.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::future::BoxFuture;
use model::AllocId;
use runtime::Backoff;
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;

use super::Api;
use super::ledger::Holder;
use super::login::Login;
use super::registrations::Registrations;
use crate::peers::json_client::REQUEST_TIMEOUT;
use crate::peers::services::ServiceIdentity;

/// Each login is a signature on a server, and a write on Consul's servers.
const AT_ONCE: usize = 8;

/// Has a server sign the identity of a service.
pub(crate) type Signer =
    Arc<dyn Fn(AllocId, ServiceIdentity) -> BoxFuture<'static, Result<String, String>> + Send + Sync>;

pub(super) struct ServiceLogins {
    registrations: Arc<Registrations>,
    signer: Signer,
    turns: Arc<Semaphore>,
    attempts: BTreeMap<(AllocId, Holder), Attempt>,
}

struct Attempt {
    has_ended: Arc<AtomicBool>,
    _task: AbortOnDropHandle<()>,
}

/// The token with which a service is registered.
pub(super) enum Token {
    OfAgent,
    Own(String),
    Awaited,
}

impl ServiceLogins {
    pub(super) fn new(registrations: Arc<Registrations>, signer: Signer) -> Self {
        let turns = Arc::new(Semaphore::new(AT_ONCE));
        ServiceLogins { registrations, signer, turns, attempts: BTreeMap::new() }
    }

    /// Starts the login if the service needs one. Its end causes the next comparison.
    pub(super) fn token(
        &mut self,
        api: &Arc<Api>,
        alloc: AllocId,
        service: Option<&ServiceIdentity>,
    ) -> Token {
        let ledger = Arc::clone(&self.registrations.ledger);
        let Some(service) = service.filter(|_| !ledger.is_before_logins(alloc)) else {
            return Token::OfAgent;
        };
        let key = (alloc, Holder::Service(service.name.clone()));
        let has_ended = self.attempts.get(&key).map(|attempt| attempt.has_ended.load(Ordering::Acquire));
        match (has_ended, ledger.token(alloc, &key.1)) {
            (Some(false), _) => Token::Awaited,
            (_, Some(token)) => Token::Own(token),
            (Some(true), None) => Token::OfAgent,
            (None, None) => {
                let login = Login { api: Arc::clone(api), ledger, alloc, holder: key.1.clone() };
                let attempt = self.start(login, service.clone());
                self.attempts.insert(key, attempt);
                Token::Awaited
            }
        }
    }

    /// Makes a service log in again if its token is lost or about to expire.
    pub(super) async fn renew(&mut self, api: &Api, alloc: AllocId, service: &str) {
        let (ledger, holder) = (&self.registrations.ledger, Holder::Service(service.to_owned()));
        if let Some(token) = ledger.token(alloc, &holder)
            && api.needs_new_login(ledger, &token).await
        {
            ledger.forget(&[token]).await;
            self.attempts.remove(&(alloc, holder));
            self.registrations.changed.notify_one();
        }
    }

    pub(super) fn forget_ended(&mut self) {
        self.attempts.retain(|(alloc, _), _| self.registrations.ledger.is_alive(*alloc));
    }

    /// For a new link, on which every service without a token tries again.
    pub(super) fn forget_all(&mut self) {
        self.attempts.clear();
    }

    fn start(&self, login: Login, service: ServiceIdentity) -> Attempt {
        let (signer, turns) = (Arc::clone(&self.signer), Arc::clone(&self.turns));
        let (registrations, has_ended) = (Arc::clone(&self.registrations), Arc::<AtomicBool>::default());
        let ended = Arc::clone(&has_ended);
        let work = async move {
            let mut backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(30));
            while let Err(error) = log_in(&login, &service, &signer, &turns).await {
                let (alloc, service) = (login.alloc, &service.name);
                if !login.is_demanded() {
                    tracing::warn!(%alloc, service, error, "cannot log a service in to Consul; using the agent's token");
                    break;
                }
                tracing::warn!(%alloc, service, error, "cannot log a service in to Consul; retrying");
                sleep(backoff.next_delay()).await;
            }
            ended.store(true, Ordering::Release);
            registrations.changed.notify_one();
        };
        Attempt { has_ended, _task: runtime::task::spawn_owned("consul-login", work) }
    }
}

async fn log_in(
    login: &Login,
    service: &ServiceIdentity,
    signer: &Signer,
    turns: &Semaphore,
) -> Result<(), String> {
    let _turn = turns.acquire().await;
    let signed = timeout(REQUEST_TIMEOUT, signer(login.alloc, service.clone())).await;
    let identity = signed.map_err(|_| "no server has signed its identity")??;
    login.with(&identity).await.map_err(|why| why.message)
}
