//! Everything that a page is made from, and the lookups that check the viewer's rights.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use acl::Capability::{self, ReadJob};
use api::query::Params;
use model::condition::Conditions;
use model::{Allocation, Evaluation, Job, JobKey, Node};
use serde::de::DeserializeOwned;
use state::{Seek, State};
use uuid::Uuid;

use crate::overview::{JobAllocs, JobRow, NodeRow};
use crate::{Answers, Call, Need, Overview, Regions, Rights, Session, Url, shell::Preferences};

/// Precedes the missing right in the reason of a refusal.
pub(crate) const LACKS: &str = "Permission denied: this needs ";

/// Evaluates the URL's `filter` expression for a job, or says why it cannot.
pub type JobFilter<'a> = &'a dyn Fn(&Arc<Job>) -> Result<bool, String>;

/// The input of a page or an action.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub state: &'a State,
    pub url: &'a Url,
    /// The fields of a posted form.
    pub form: Option<&'a Params>,
    /// The form was refused with [`Interrupt::NeedsConsent`].
    pub needs_consent: bool,
    pub rights: &'a Rights,
    pub now_ns: i64,
    /// False while this server knows no leader with a majority, and its snapshot may be old.
    pub has_leader: bool,
    /// What is wrong with the backups, in whole sentences.
    pub backup_warnings: &'a [String],
    /// A sentence for each server that does not gain on the leader.
    pub server_warnings: &'a [String],
    /// Says what the autoscaler does about a job's groups.
    pub autoscaler_status: &'a dyn Fn(&Job) -> Vec<String>,
    /// Finds the hosts of the ingress that need attention, by namespace and name.
    pub host_conditions: &'a dyn Fn() -> BTreeMap<(String, String), Conditions>,
    /// Says why hosts of a job need attention.
    pub host_troubles: &'a dyn Fn(&Job) -> Vec<String>,
    /// Drover's version on the server with this id.
    pub release_of: &'a dyn Fn(&str) -> String,
    /// Hears of the right for whose lack a signed-in viewer gets no page.
    pub log_refusal: &'a dyn Fn(&str),
    pub regions: &'a Regions,
    pub preferences: Preferences,
    pub answers: &'a Answers,
    /// Returns the overview of `state`. Pages that do not call it, such as the sign-in, do not pay for it.
    pub overview: &'a dyn Fn() -> &'a Overview,
    pub job_filter: JobFilter<'a>,
}

/// Why there is no page, or why an action did not finish.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Interrupt {
    /// A call has to be made first.
    Unanswered,
    /// An HTTP status and the reason.
    Refused(u16, String),
    /// The action would lose data, for this reason. Its page offers to repeat it with the viewer's consent.
    NeedsConsent(String),
    Redirect(String),
    /// The response to this call is to be saved under this file name.
    Download(Call, String),
}

impl Interrupt {
    pub(crate) fn invalid(reason: impl Into<String>) -> Interrupt {
        Interrupt::Refused(400, reason.into())
    }

    pub(crate) fn denied() -> Interrupt {
        Interrupt::Refused(403, "Permission denied".to_owned())
    }

    /// The reason of a refusal; empty otherwise.
    pub fn reason(&self) -> &str {
        if let Interrupt::Refused(_, reason) = self { reason } else { "" }
    }
}

impl<'a> Context<'a> {
    pub(crate) fn may(&self, namespace: &str, capabilities: &[Capability]) -> bool {
        self.rights.allows(Need::In(namespace, capabilities))
    }

    pub(crate) fn reads_jobs(&self, namespace: &str) -> bool {
        self.may(namespace, &[ReadJob])
    }

    pub(crate) fn require(&self, need: Need<'_>) -> Result<(), Interrupt> {
        if self.rights.allows(need) {
            Ok(())
        } else {
            Err(Interrupt::Refused(403, format!("{LACKS}{}", need.right())))
        }
    }

    /// The namespaces that the viewer may know of.
    pub(crate) fn namespaces(&self) -> Vec<&'a str> {
        let names = self.state.namespaces("").map(|namespace| namespace.name.as_str());
        names.filter(|name| self.rights.allows(Need::Namespace(name))).collect()
    }

    /// Refuses a list across namespaces to a viewer who has no right in any.
    pub(crate) fn require_a_namespace(&self) -> Result<(), Interrupt> {
        if self.namespaces().is_empty() {
            self.require(Need::Management)
                .map_err(|_| Interrupt::Refused(403, format!("{LACKS}a capability in a namespace")))
        } else {
            Ok(())
        }
    }

    /// The decoded answer to a call.
    pub(crate) fn ask<T: DeserializeOwned>(&self, call: Call) -> Result<T, Interrupt> {
        let unreadable = |why: String| Interrupt::Refused(502, why);
        let answer =
            serde_json::from_str(self.answers.text(call)?).map_err(|error| unreadable(error.to_string()))?;
        api::json::from_value(&answer).map_err(|error| unreadable(error.to_string()))
    }

    /// A field of the posted form, without the carriage returns that browsers add.
    pub(crate) fn posted(&self, name: &str) -> Option<String> {
        Some(self.form?.get(name)?.replace("\r\n", "\n"))
    }

    /// A field of the posted form; empty if it is missing.
    pub(crate) fn field(&self, name: &str) -> String {
        self.posted(name).unwrap_or_default()
    }

    /// The same answer for an object that does not exist and one that the viewer may not see.
    pub(crate) fn missing(&self, kind: &str, name: &str) -> Interrupt {
        let hidden = match self.rights.session {
            Session::Anonymous | Session::Expired | Session::Unconfirmed => return Interrupt::denied(),
            Session::SignedIn => ", or your token may not see it",
            Session::Open => "",
        };
        Interrupt::Refused(404, format!("There is no {kind} “{name}”{hidden}."))
    }

    /// The job `ID@NAMESPACE`.
    pub(crate) fn job(&self, name: &str) -> Result<&'a Job, Interrupt> {
        let (id, namespace) = self.url.scoped(name);
        self.require(Need::In(namespace, &[ReadJob]))?;
        let job = self.state.job(&JobKey::new(namespace, id)).filter(|job| job.namespace == namespace);
        Ok(job.ok_or_else(|| self.missing("job", name))?)
    }

    pub(crate) fn row_of(&self, job: &Job) -> &'a JobRow {
        (self.overview)().job(job)
    }

    pub(crate) fn allocs_of(&self, job: &Job) -> &'a JobAllocs {
        self.row_of(job).allocs(self.state)
    }

    /// True if the allocation's node can be asked for its logs and usage.
    pub(crate) fn reaches(&self, alloc: &Allocation) -> bool {
        self.state.node(alloc.node_id).is_some_and(|node| !node.is_unreachable())
    }

    /// The jobs of the namespaces in which the viewer has one of these capabilities.
    pub(crate) fn job_rows(&self, any_of: &[Capability]) -> impl Iterator<Item = &'a JobRow> {
        let allowed =
            (self.overview)().jobs_by_namespace().filter(move |(namespace, _)| self.may(namespace, any_of));
        allowed.flat_map(|(_, rows)| rows).map(|row| &**row)
    }

    /// All nodes by id; none for a viewer who may not read them.
    pub(crate) fn node_rows(&self) -> impl Iterator<Item = &'a NodeRow> {
        self.rights.allows(Need::NodeRead).then(self.overview).into_iter().flat_map(Overview::nodes)
    }

    pub(crate) fn allocs_by_prefix(&self, prefix: &str) -> impl Iterator<Item = &'a Allocation> {
        let allocs = id_range(prefix).into_iter().flat_map(|ids| self.state.seek_allocs(&Seek::Ids(ids)));
        allocs.filter(|alloc| self.reads_jobs(&alloc.namespace)).map(|alloc| &**alloc)
    }

    pub(crate) fn evals_by_prefix(&self, prefix: &str) -> impl Iterator<Item = &'a Evaluation> {
        let evals = id_range(prefix).into_iter().flat_map(|ids| self.state.seek_evals(&Seek::Ids(ids)));
        evals.filter(|eval| self.reads_jobs(&eval.namespace)).map(|eval| &**eval)
    }

    pub(crate) fn nodes_by_prefix(&self, prefix: &str) -> impl Iterator<Item = &'a Node> {
        let ids = id_range(prefix).filter(|_| self.rights.allows(Need::NodeRead));
        ids.into_iter().flat_map(|ids| self.state.seek_nodes(&ids)).map(|node| &**node)
    }

    pub(crate) fn alloc(&self, prefix: &str) -> Result<&'a Allocation, Interrupt> {
        self.only("allocation", prefix, self.allocs_by_prefix(prefix))
    }

    /// The node with this name, or else with this id prefix.
    pub(crate) fn node(&self, name: &str) -> Result<&'a Node, Interrupt> {
        self.require(Need::NodeRead)?;
        let named = || self.node_rows().filter(|row| *row.name == *name).map(|row| &*row.node);
        if name.parse::<Uuid>().is_err() && named().next().is_some() {
            return self.only("client", name, named());
        }
        self.only("client", name, self.nodes_by_prefix(name))
    }

    pub(crate) fn only<T>(
        &self,
        kind: &str,
        name: &str,
        mut found: impl Iterator<Item = T>,
    ) -> Result<T, Interrupt> {
        match (found.next(), found.next()) {
            (Some(one), None) => Ok(one),
            (None, _) => Err(self.missing(kind, name)),
            _ => Err(Interrupt::invalid(format!("More than one {kind} matches “{name}”. Use the whole ID."))),
        }
    }
}

/// The ids that begin with `prefix`; `None` if no id can.
pub(crate) fn id_range(prefix: &str) -> Option<RangeInclusive<Uuid>> {
    let digits = Some(prefix.replace('-', "")).filter(|digits| !digits.is_empty())?;
    Some(format!("{digits:0<32}").parse().ok()?..=format!("{digits:f<32}").parse().ok()?)
}
