//! Gets a task's Vault token, renews it, and replaces it when Vault refuses that.
//!
//! A token that could never be renewed, such as a batch token, is replaced near its end without the task's `change_mode`.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::job::VAULT_IDENTITY;
use runtime::Backoff;
use sorting::Inserted;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use tokio_util::task::AbortOnDropHandle;
use workdir::Loaded;

use crate::clock::now_ns;
use crate::peers::json_client::Failure;
use crate::peers::vault::{Access, Vault};
use crate::task::config::TaskSite;
use crate::task::context::TaskContext;
use crate::task::kept;

/// The token's file, in the task's secrets and in the control directory.
const FILE: &str = "vault_token";
/// When a token that cannot be renewed is replaced, ns since 1970; null for another token.
const REPLACE_AT: &str = "vault_token_end.json";
/// Attempts at the first login while Vault is away, a second apart.
const LOGIN_ATTEMPTS: u32 = 5;
/// A shorter lease means that the token has reached its greatest age.
const LEASE_MIN: Duration = Duration::from_secs(2);

/// Keeps a task's token valid until it is dropped.
pub(crate) struct Token {
    login: Arc<Login>,
    _renewal: Option<AbortOnDropHandle<()>>,
}

struct Login {
    context: Arc<TaskContext>,
    site: TaskSite,
    block: model::job::Vault,
    access: Access,
    current: watch::Sender<String>,
    replaced: watch::Sender<()>,
}

impl Token {
    /// Goes on with a token that an earlier agent saved. `None` if the task or the agent uses no Vault.
    pub(crate) fn new(context: &Arc<TaskContext>, site: TaskSite) -> Option<Self> {
        let (block, vault) = (site.task.vault.clone()?, context.inputs.vault.clone()?);
        let (current, token) = watch::channel(saved(&site));
        let access = Access::new(vault, &block, token);
        let renews = block.allow_token_expiration != Some(true);
        let login = Arc::new(Login {
            context: Arc::clone(context),
            site,
            block,
            access,
            current,
            replaced: watch::Sender::new(()),
        });
        Some(Token {
            _renewal: renews.then(|| runtime::task::spawn_owned("vault-token", Arc::clone(&login).renew())),
            login,
        })
    }

    pub(crate) fn access(&self) -> Access {
        self.login.access.clone()
    }

    /// Changes whenever a new token replaces one that Vault has stopped renewing.
    pub(crate) fn replacements(&self) -> watch::Receiver<()> {
        self.login.replaced.subscribe()
    }

    /// Makes sure before a start that the task has a token and its file.
    pub(crate) async fn provide(&self) -> Result<(), Failure> {
        let known = self.login.current.borrow().clone();
        if known.is_empty() {
            return self.sign_in().await;
        }
        let found = timeout(kept::PATIENCE, self.login.access.call("auth/token/lookup-self", None)).await;
        if !matches!(found, Ok(Err(why)) if why.refused) {
            return self.login.write(&known);
        }
        // A token without the right to look itself up may still be valid, and a login needs the servers.
        if kept::read::<i64>(&self.login.site.dirs, REPLACE_AT).is_some_and(|at_ns| at_ns > now_ns()) {
            return timeout(kept::PATIENCE, self.sign_in())
                .await
                .unwrap_or_else(|_| self.login.write(&known));
        }
        self.sign_in().await
    }

    async fn sign_in(&self) -> Result<(), Failure> {
        for _ in 1..LOGIN_ATTEMPTS {
            match self.login.sign_in().await {
                Err(why) if !why.refused => sleep(Duration::from_secs(1)).await,
                decided => return decided,
            }
        }
        self.login.sign_in().await
    }
}

impl Login {
    async fn sign_in(&self) -> Result<(), Failure> {
        let failed = |message: String| Failure { message, refused: false };
        let signed =
            self.context.signing.sign(self.site.alloc.id, &self.site.task.name).await.map_err(failed)?;
        let identity = signed.into_iter().find(|identity| identity.name == VAULT_IDENTITY);
        let identity = identity.ok_or_else(|| failed("the server signed no such identity".to_owned()))?;
        let grant = self.access.log_in(&identity.token, &self.block.role).await?;
        self.write(&grant.token)?;
        self.keep_end((!grant.renewable).then_some(grant.lease));
        self.current.send_replace(grant.token);
        Ok(())
    }

    /// `left` is the rest of the life of a token that cannot be renewed; zero if it does not end.
    fn keep_end(&self, left: Option<Duration>) {
        let at_ns = left.map(|left| match i64::try_from((left * 9 / 10).as_nanos()) {
            Ok(0) | Err(_) => i64::MAX,
            Ok(ns) => now_ns().saturating_add(ns),
        });
        kept::write_or_warn(&self.site.dirs, REPLACE_AT, &at_ns);
    }

    fn write(&self, token: &str) -> Result<(), Failure> {
        let dirs = &self.site.dirs;
        let shown = match self.block.disable_file {
            Some(true) => Ok(()),
            _ => dirs.write("secrets", FILE, token.as_bytes()),
        };
        let written = shown.and_then(|()| dirs.state_file(FILE).store_unsynced(token.as_bytes()));
        written
            .map(drop)
            .map_err(|error| Failure { message: format!("cannot write the token: {error}"), refused: false })
    }

    /// Renews at once and then after half of each lease. While Vault is away, the task keeps its token.
    async fn renew(self: Arc<Self>) {
        let mut token = self.current.subscribe();
        // The sender lives as long as this task.
        let _ = token.wait_for(|token| !token.is_empty()).await;
        let mut backoff = Backoff::new(Duration::from_millis(500), Duration::from_secs(15));
        loop {
            let pause = self.renew_once().await.inspect(|_| backoff.reset()).unwrap_or_else(|error| {
                log_alloc!(warn, self.site.alloc, task = self.site.task.name, %error, "cannot renew the Vault token; retrying");
                backoff.next_delay()
            });
            token.mark_unchanged();
            // A start of the task may sign in too.
            let _ = timeout(pause, token.changed()).await;
        }
    }

    /// Returns the time until the next renewal.
    async fn renew_once(&self) -> Result<Duration, Failure> {
        if let Some(at_ns) = kept::read::<i64>(&self.site.dirs, REPLACE_AT) {
            return match u64::try_from(at_ns.saturating_sub(now_ns())) {
                Ok(left_ns) => Ok(Duration::from_nanos(left_ns)),
                Err(_) => self.sign_in().await.map(|()| LEASE_MIN / 2),
            };
        }
        let token = self.current.borrow().clone();
        let left = match self.access.renew_token(&token).await {
            Err(why) if why.refused => self.look_up().await,
            decided => decided,
        };
        match left {
            Ok(left) if left >= LEASE_MIN => Ok(left / 2),
            Err(why) if !why.refused => Err(why),
            _ => {
                self.sign_in().await?;
                self.replaced.send_replace(());
                Ok(LEASE_MIN / 2)
            }
        }
    }

    /// The rest of the life of a token whose renewal was refused, since it may still be valid.
    async fn look_up(&self) -> Result<Duration, Failure> {
        let answer = self.access.call("auth/token/lookup-self", None).await?;
        let left = Duration::from_secs(answer["data"]["ttl"].as_u64().unwrap_or(0).min(u32::MAX.into()));
        if left >= LEASE_MIN {
            self.keep_end(Some(left));
        }
        Ok(left)
    }
}

/// The variables that a task with a `vault` block gets.
pub(crate) fn environment(vault: Option<&Vault>, site: &TaskSite) -> BTreeMap<String, String> {
    let block = site.task.vault.as_ref().filter(|block| block.env != Some(false));
    let Some((block, vault)) = block.zip(vault) else { return BTreeMap::new() };
    let variables =
        [("VAULT_TOKEN".to_owned(), saved(site)), ("VAULT_NAMESPACE".to_owned(), vault.namespace(block))];
    variables.into_iter().filter(|(_, value)| !value.is_empty()).inserted()
}

fn saved(site: &TaskSite) -> String {
    match site.dirs.state_file(FILE).load_with(|bytes| String::from_utf8(bytes.to_vec()).ok()) {
        Loaded::Found(token) => token,
        // The task logs in again.
        Loaded::Missing | Loaded::Unreadable(_) => String::new(),
    }
}
