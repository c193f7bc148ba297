//! Validates and writes the objects of access control. `access` decides with them.

mod auth_methods;
mod import;
mod one_time;
mod policies;
pub mod secrets;
pub mod tokens;

use model::acl::{Kind, Object};
use model::job::validate::Faults;
use model::name_rules::{check_description, check_name};
use state::command::acl::AclChange;
use state::{Answer, Command, Operation, Outcome};

use crate::Acls;
use crate::operations::{Operated, operated};
use crate::requests::error::ApiError;

/// The most objects that one command deletes or seals again.
const BATCH: usize = 1_000;

impl Acls<'_> {
    /// Deletes an object. Returns the index, and whether the object existed.
    pub async fn delete_acl(self, kind: Kind, id: &str) -> Result<(u64, bool), ApiError> {
        let done = self.change_acl(AclChange::Delete { kind, ids: vec![id.to_owned()] }).await?;
        Ok((done.index, done.answer == Answer::Deleted(1)))
    }

    /// Deletes expired one-time tokens, and tokens that expired at least `kept_ns` ago.
    pub async fn collect_tokens(self, kept_ns: i64) -> Result<(), ApiError> {
        let (state, now_ns) = (self.app.state(), self.app.clock.now_ns());
        let tokens = state.acl().tokens.starting_with("").filter(|token| token.is_expired(now_ns - kept_ns));
        let tokens: Vec<_> = tokens.map(|token| token.accessor_id.clone()).collect();
        let one_time =
            state.acl().one_time_tokens.starting_with("").filter(|token| token.expires_ns <= now_ns);
        let one_time = one_time.map(|token| token.secret_hash.clone()).collect();
        for (kind, ids) in [(Kind::Token, tokens), (Kind::OneTimeToken, one_time)] {
            for ids in ids.chunks(BATCH) {
                self.change_acl(AclChange::Delete { kind, ids: ids.to_vec() }).await?;
            }
        }
        Ok(())
    }

    async fn put_acl(self, object: Object, must_exist: bool) -> Result<Operated, ApiError> {
        self.change_acl(AclChange::Put { object, must_exist }).await
    }

    async fn change_acl(self, change: AclChange) -> Result<Operated, ApiError> {
        let committed =
            self.app.propose(Command::Operate { operation: Operation::ChangeAcl { change } }).await?;
        match committed.outcome {
            Outcome::Refused(refusal) => Err(ApiError::BadRequest(refusal.to_string())),
            outcome => operated(committed.index, outcome),
        }
    }
}

/// Fails with the faults that are present, listed as Nomad lists them.
pub(crate) fn check(heading: &str, faults: impl IntoIterator<Item = Option<String>>) -> Result<(), ApiError> {
    let faults = Faults::from_lines(faults.into_iter().flatten().collect());
    if faults.is_empty() { Ok(()) } else { Err(ApiError::BadRequest(format!("{heading}: {faults}"))) }
}

pub(crate) fn fault(present: bool, text: impl Into<String>) -> Option<String> {
    present.then(|| text.into())
}

fn name_fault(name: &str) -> Option<String> {
    fault(check_name(name, false).is_err(), format!("invalid name '{name}'"))
}

fn description_fault(text: &str) -> Option<String> {
    check_description(text).err().map(|fault| fault.to_string())
}

fn cannot_find(what: &str, id: &str) -> ApiError {
    ApiError::BadRequest(format!("cannot find {what} {id}"))
}
