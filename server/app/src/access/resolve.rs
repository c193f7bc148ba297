//! Finds the caller behind a secret in this server's state, and keeps a caller up to date.

use std::borrow::Cow;
use std::sync::Arc;

use acl::{Rights, Workload};
use model::Allocation;
use state::{State, Table};

use super::acl::secrets::{hash_of, is_uuid};
use crate::Access;
use crate::requests::caller::Signature;
use crate::requests::caller::{Caller, Denial, Identity};
use crate::requests::team::Team;

const NO_TOKEN: Denial = Denial::Unknown("ACL token not found");
pub(super) const NO_KEY: Denial = Denial::Unknown("the signing key is not in this cluster's keyring");
pub(super) const NO_ALLOC: Denial = Denial::Unknown("the identity's allocation has ended or is unknown");

impl Access<'_> {
    pub(super) fn resolve(self, secret: &str) -> Result<Caller, Denial> {
        let cached = self.app.callers.caller(secret);
        let caller = match cached.as_ref().map(|cached| self.current(cached)) {
            Some(Ok(Cow::Borrowed(_))) => return cached.ok_or(NO_TOKEN),
            Some(Ok(Cow::Owned(caller))) => caller,
            Some(Err(denial)) => return Err(denial),
            None => {
                let state = self.app.state();
                let identity = match secret {
                    "" => Identity::Anonymous,
                    _ if is_uuid(secret) => token(&state, &hash_of(secret))?,
                    _ => self.verify_signed(&state, secret)?,
                };
                self.check_validity(&state, &identity)?;
                self.caller_of(&state, identity)
            }
        };
        self.app.callers.keep_caller(secret, &caller);
        Ok(caller)
    }

    /// The token behind a refused secret, if this server has once accepted it or still stores it.
    pub(super) fn former_token(self, secret: &str) -> Option<Arc<model::acl::Token>> {
        match self.app.callers.caller(secret) {
            Some(cached) => cached.token().cloned(),
            None => self.app.state().acl().token_with_hash(&hash_of(secret)).cloned(),
        }
    }

    /// The same caller with the rights that it has now.
    pub(super) fn current<'a>(self, caller: &'a Caller) -> Result<Cow<'a, Caller>, Denial> {
        let state = self.app.state();
        let now = match &caller.identity {
            Identity::Unchecked => Cow::Borrowed(caller),
            _ if caller.index == state.table_index(Table::Acl) => Cow::Borrowed(caller),
            Identity::Token(old) => Cow::Owned(self.caller_of(&state, token(&state, &old.secret_hash)?)),
            identity => Cow::Owned(self.caller_of(&state, identity.clone())),
        };
        self.check_validity(&state, &now.identity)?;
        Ok(now)
    }

    /// What a task's workload identity allows.
    pub fn rights_of_task(self, state: &State, alloc: &Allocation, task: &str) -> Rights {
        self.rights_of_workload(state, workload(alloc, task))
    }

    pub(crate) fn rights_of_workload(self, state: &State, workload: Arc<Workload>) -> Rights {
        let policies =
            state.acl().policies_of_task(&workload.namespace, &workload.job, &workload.group, &workload.task);
        self.app.callers.rights(state, &policies).with_workload(workload)
    }

    fn caller_of(self, state: &State, identity: Identity) -> Caller {
        let of_policies = || self.app.callers.rights(state, &identity.policies(state));
        let rights = match &identity {
            Identity::Token(token) if token.management => Rights::MANAGEMENT,
            Identity::Task { workload, .. } => of_policies().with_workload(workload.clone()),
            _ => of_policies(),
        };
        Caller { identity, rights, index: state.table_index(Table::Acl) }
    }

    /// Checks what can change without a write to the ACL tables.
    fn check_validity(self, state: &State, identity: &Identity) -> Result<(), Denial> {
        match identity {
            Identity::Token(token) if token.expires_ns != 0 && token.is_expired(self.app.clock.now_ns()) => {
                Err(Denial::Invalid("ACL token expired"))
            }
            Identity::Task { alloc, .. }
                if state.alloc(*alloc).is_none_or(|alloc| alloc.client_status.terminal()) =>
            {
                Err(NO_ALLOC)
            }
            Identity::Task { signature, .. }
            | Identity::Agent { signature, .. }
            | Identity::Server { signature } => self.check_signature(state, signature),
            Identity::Unchecked | Identity::Anonymous | Identity::Token(_) => Ok(()),
        }
    }

    fn check_signature(self, state: &State, signature: &Signature) -> Result<(), Denial> {
        if signature.expires.is_some_and(|expires| expires <= self.now_seconds()) {
            return Err(Denial::Invalid("the signed token has expired"));
        }
        state.trusted_root_keys().find(|key| key.id == signature.key_id).map(drop).ok_or(NO_KEY)
    }
}

fn token(state: &State, secret_hash: &str) -> Result<Identity, Denial> {
    state.acl().token_with_hash(secret_hash).cloned().map(Identity::Token).ok_or(NO_TOKEN)
}

pub(super) fn workload(alloc: &Allocation, task: &str) -> Arc<Workload> {
    Arc::new(Workload {
        namespace: alloc.namespace.clone(),
        job: alloc.job.registered_id().to_owned(),
        group: alloc.task_group.clone(),
        task: task.to_owned(),
    })
}

impl Access<'_> {
    /// The team behind a secret, by what this server knows. It grants no right, so it does not wait for a leader.
    pub fn team(self, secret: &str) -> Team {
        if !self.app.acls_enabled() {
            return Team::Everyone;
        }
        self.resolve(secret).map_or(Team::WithoutToken, |caller| caller.team())
    }
}
