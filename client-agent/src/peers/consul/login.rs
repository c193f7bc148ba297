//! Trades a workload identity for a token of Consul's, and gives the token back.

use std::sync::Arc;
use std::time::Duration;

use model::AllocId;
use serde_json::{Value, json};
use tokio::time::{Instant, sleep, timeout};

use super::Api;
use super::ledger::{Holder, Ledger};
use crate::peers::json_client::{Failure, REQUEST_TIMEOUT};

/// Attempts at a login while Consul is away, a second apart.
const ATTEMPTS: u32 = 3;
/// How long a new token may take to reach the server of Consul's that answers this node.
const SPREAD_TIMEOUT: Duration = Duration::from_secs(5);
const SPREAD_PAUSE: Duration = Duration::from_millis(100);
/// How often Consul is asked whether it still has a token.
const CONFIRMED: Duration = Duration::from_secs(30);

/// The login of one task or service. Its token goes into the ledger.
#[derive(Clone)]
pub(crate) struct Login {
    pub(crate) api: Arc<Api>,
    pub(crate) ledger: Arc<Ledger>,
    pub(crate) alloc: AllocId,
    pub(crate) holder: Holder,
}

impl Login {
    /// A Consul without ACLs gives no token and needs none, so that is a success too.
    pub(crate) async fn with(&self, identity: &str) -> Result<(), Failure> {
        let mut left = ATTEMPTS;
        loop {
            left -= 1;
            // A token that Consul has made must reach the ledger even if the caller is cancelled.
            let attempt = runtime::task::spawn(self.clone().attempt(identity.to_owned())).await;
            match attempt.unwrap_or_else(|error| Err(Failure { message: error.to_string(), refused: false }))
            {
                Err(why) if why.message.contains("ACL support disabled") => return Ok(()),
                Err(why) if !why.refused && left > 0 => sleep(Duration::from_secs(1)).await,
                decided => return decided,
            }
        }
    }

    /// False if only the job asks for this login, as one that has come from Nomad does. After a failure it can then go
    /// on as if it had no identity, which gives it no right that it could not have had.
    pub(crate) fn is_demanded(&self) -> bool {
        match self.holder {
            Holder::Service(_) => self.api.demanded.of_services,
            Holder::Task(_) => self.api.demanded.of_tasks,
        }
    }

    async fn attempt(self, identity: String) -> Result<(), Failure> {
        let [of_services, of_tasks] = &self.api.auth_methods;
        let method = if matches!(self.holder, Holder::Service(_)) { of_services } else { of_tasks };
        let failed = |why: Failure| Failure { message: format!("auth method {method:?}: {why}"), ..why };
        // Consul shows `Meta` in the token's description.
        let body =
            json!({"AuthMethod": method, "BearerToken": identity, "Meta": {"alloc": self.alloc.text()}});
        let answer = self.api.with_token("").post("acl/login", &body).await.map_err(failed)?;
        let token = answer.body["SecretID"].as_str().filter(|token| !token.is_empty());
        let token =
            token.ok_or_else(|| failed(Failure { message: "no token came".into(), refused: true }))?;
        self.ledger.put(self.alloc, &self.holder, token.to_owned()).await;
        // A clock that is far ahead of Consul's must not cause logins without a pause.
        self.ledger.confirmed_until.lock().insert(token.to_owned(), Instant::now() + CONFIRMED);
        // Consul's agent would remember for a while that a token is unknown. This route leaves no such memory.
        let own = self.api.with_token(token);
        let spread = async {
            while own.send("acl/token/self?stale", None, REQUEST_TIMEOUT).await.is_err() {
                sleep(SPREAD_PAUSE).await;
            }
        };
        // The token is valid either way, and its users repeat their requests.
        let _ = timeout(SPREAD_TIMEOUT, spread).await;
        Ok(())
    }
}

impl Api {
    /// True only if Consul says that it has no such token, or that two thirds of the token's life are over.
    pub(crate) async fn needs_new_login(&self, ledger: &Ledger, token: &str) -> bool {
        if ledger.confirmed_until.lock().get(token).is_some_and(|until| Instant::now() < *until) {
            return false;
        }
        let lasts = match self.with_token(token).send("acl/token/self", None, REQUEST_TIMEOUT).await {
            Ok(answer) => until_renewal(&answer.body).unwrap_or(CONFIRMED).min(CONFIRMED),
            Err(why) if why.refused => Duration::ZERO,
            Err(_) => CONFIRMED,
        };
        if lasts.is_zero() {
            ledger.doubt(token);
        } else {
            ledger.confirmed_until.lock().insert(token.to_owned(), Instant::now() + lasts);
        }
        lasts.is_zero()
    }

    /// Logs tokens out until one fails, and takes them out of the ledger. The rest stays due.
    pub(super) async fn log_out(&self, ledger: &Arc<Ledger>, tokens: Vec<String>) {
        let mut gone = Vec::new();
        for token in tokens {
            match self.with_token(&token).post("acl/logout", &Value::Null).await {
                Err(error) if !error.refused => {
                    tracing::warn!(%error, "cannot log out of Consul; retrying");
                    break;
                }
                _ => gone.push(token),
            }
        }
        if !gone.is_empty() {
            ledger.forget(&gone).await;
        }
    }
}

/// `None` for a token that does not expire.
fn until_renewal(token: &Value) -> Option<Duration> {
    let seconds = |field| Some(token.get(field)?.as_str()?.parse::<jiff::Timestamp>().ok()?.as_second());
    let (created, expires) = (seconds("CreateTime")?, seconds("ExpirationTime")?);
    let left = expires - (expires - created) / 3 - crate::clock::now_ns() / 1_000_000_000;
    Some(Duration::from_secs(left.max(0).unsigned_abs()))
}
