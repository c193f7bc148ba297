//! Compares one object of Nomad's with what Drover and the record have under its name.

use api::acl::{Role, Token};
use api::variables::VariableDecrypted;
use serde_json::Value;

use super::cluster::{Cluster, decode};
use super::decide::{Action, Facts, same};
use super::kind::{Kind, Listed};
use super::record::Entry;
use super::report::Outcome;
use super::{Error, Name, job};

/// An object of Nomad's, with what Drover and the record have under its name.
pub(super) struct Object<'a> {
    pub(super) kind: Kind,
    pub(super) name: &'a Name,
    pub(super) listed: &'a Listed,
    pub(super) present: Option<&'a Listed>,
    pub(super) recorded: Option<Entry>,
}

impl Object<'_> {
    pub(super) fn facts(&self) -> Facts {
        let is_built_in = self.kind == Kind::Scheduler
            || self.kind == Kind::Namespace && self.name.key == model::id::DEFAULT_NAMESPACE;
        let is_pristine =
            is_built_in && self.present.is_some_and(|present| present.stub.create_index == present.index);
        Facts {
            nomad: self.listed.index,
            drover: self.present.map(|present| present.index),
            recorded: self.recorded,
            is_pristine,
        }
    }

    /// The outcome, if the two lists are enough to know it.
    pub(super) fn settled(&self, dry_run: bool) -> Option<Outcome> {
        if self.kind == Kind::Token && self.listed.stub.has_expired() {
            return Some(Outcome::of(Action::LeftOut));
        }
        if let Some(stub) = &self.listed.job {
            if let Some(why) = job::left_out(&job::outline(stub)) {
                let route = if stub.parent_id.is_empty() { why } else { "" };
                return Some(Outcome { route: route.to_owned(), ..Outcome::of(Action::LeftOut) });
            }
            // Not even `-force` stops a job that runs in Drover.
            if self.present.and_then(|present| present.job.as_ref()).is_some_and(|job| !job.stop) {
                let route = if stub.stop { "it has moved" } else { "it runs in both" };
                let outcome = Outcome { route: route.to_owned(), ..Outcome::of(Action::Kept) };
                return Some(if stub.stop {
                    outcome
                } else {
                    outcome.with("it runs in both clusters; -move stops it on Nomad")
                });
            }
        }
        // The other kinds are few, and each run repeats its remarks about them.
        let is_many = matches!(self.kind, Kind::Token | Kind::Variable) || self.kind == Kind::Job && !dry_run;
        (is_many && self.facts().is_as_recorded()).then(|| Outcome::of(Action::Unchanged))
    }

    /// Why an object would have no effect in Drover.
    pub(super) fn without_use(
        &self,
        drover: &Cluster,
        object: &Value,
    ) -> Result<Option<&'static str>, Error> {
        Ok(match self.kind {
            Kind::Token => {
                let token: Token = decode(object)?;
                let has_no_rights =
                    token.kind == "client" && token.policies.is_empty() && token.roles.is_empty();
                let is_in_use = self.present.is_none() && token.secret_id == drover.client.connection().token;
                has_no_rights
                    .then_some("it has no policy and no role")
                    .or(is_in_use.then_some("NOMAD_TOKEN has its secret already"))
            }
            Kind::Role if decode::<Role>(object)?.policies.is_empty() => Some("it has no policy"),
            Kind::Variable if decode::<VariableDecrypted>(object)?.items.is_none_or(|all| all.is_empty()) => {
                Some("it has no items, and a lock stays in Nomad")
            }
            _ => None,
        })
    }

    /// True if Drover has the same content as `object`.
    pub(super) async fn is_equal(&self, drover: &Cluster, object: &Value) -> Result<bool, Error> {
        let &Object { kind, name, .. } = self;
        let Some(present) = self.present else { return Ok(false) };
        let content = kind.content(object)?;
        if kind == Kind::Job {
            // Drover fills in a job's defaults, so only Drover can compare it.
            return match job::plan(drover, name, &content, true).await {
                Err(error) if error.refusal().is_some() => Ok(false),
                plan => Ok(plan?.diff.is_some_and(|diff| diff.kind == "None")),
            };
        }
        let Some(own) = kind.read(drover, name, present).await? else { return Ok(false) };
        let mut own = kind.content(&own)?;
        if kind == Kind::AuthMethod && own["Config"].is_object() {
            // Neither cluster shows the secret.
            own["Config"]["OIDCClientSecret"] = content["Config"]["OIDCClientSecret"].clone();
        }
        Ok(same(&content, &own))
    }
}
