//! What policies see of a job or a volume and of its submitter. `docs/reference/sentinel.md` lists the names for users.

use std::cmp::Ordering;
use std::sync::Arc;

use model::Job;
use model::node::DynamicVolume;
use sentinel::{ConvertError, Subject, Variables};
use serde::Serialize;
use state::State;

use crate::access::acl::tokens::without_secret;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;
use crate::requests::reader::Source;

/// What a request would store.
#[derive(Clone, Copy)]
pub(super) enum Submission<'a> {
    /// A job that is in the request.
    Job(&'a Job),
    /// A job that the request makes from a stored one.
    StoredJob(&'a Job),
    Volume(&'a DynamicVolume),
    CsiVolume(&'a model::csi::Volume),
}

/// A submission in the form that policies judge.
pub(super) struct Shown {
    pub(super) subject: Subject,
    /// The names of the values that are not from the request, and where each is from.
    sources: Vec<(&'static str, Source)>,
}

/// Adds the values that some policy names. Converting the others would cost more than evaluating the policies.
struct Builder<'a> {
    subject: &'a mut Subject,
    sources: Vec<(&'static str, Source)>,
    is_wanted: &'a dyn Fn(&str) -> bool,
}

impl<'a> Submission<'a> {
    pub(super) fn namespace(self) -> &'a str {
        match self {
            Submission::Job(job) | Submission::StoredJob(job) => &job.namespace,
            Submission::Volume(volume) => &volume.namespace,
            Submission::CsiVolume(volume) => &volume.namespace,
        }
    }

    /// The id, or the name of a volume that has no id yet.
    pub(super) fn id(self) -> &'a str {
        match self {
            Submission::Job(job) | Submission::StoredJob(job) => &job.id,
            Submission::Volume(volume) if volume.id.is_empty() => &volume.name,
            Submission::Volume(volume) => &volume.id,
            Submission::CsiVolume(volume) => &volume.id,
        }
    }

    /// The stored job, if this one differs from it only by lower counts.
    pub(super) fn lowers(self, state: &State) -> Option<&Job> {
        let (Submission::Job(job) | Submission::StoredJob(job)) = self else { return None };
        let old = state.job(&job.key()).filter(|old| old.stop == job.stop)?;
        let changes =
            || job.task_groups.iter().zip(&old.task_groups).map(|(new, old)| new.count.cmp(&old.count));
        let mut job =
            (changes().any(Ordering::is_lt) && changes().all(Ordering::is_le)).then(|| job.clone())?;
        // A registration gets these only when it is applied.
        for (new, old) in job.scaling_policies_mut().zip(old.scaling_policies()) {
            (new.id, new.create_index) = (old.id.clone(), old.create_index);
        }
        job.same_revision(old).then_some(old)
    }

    /// Converts the values whose names `is_wanted` accepts.
    pub(super) fn show(
        self,
        state: &State,
        variables: &Arc<dyn Variables>,
        caller: &Caller,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Result<Shown, ApiError> {
        let mut subject = Subject::with_variables(variables.clone());
        match self.add_to(&mut subject, state, caller, is_wanted) {
            Ok(sources) => Ok(Shown { subject, sources }),
            Err(error) => {
                Err(ApiError::Internal(format!("cannot show {:?} to policies: {error}", self.id())))
            }
        }
    }

    /// Like [`Submission::show`], into a subject that exists. Returns the sources.
    pub(super) fn add_to(
        self,
        subject: &mut Subject,
        state: &State,
        caller: &Caller,
        is_wanted: &dyn Fn(&str) -> bool,
    ) -> Result<Vec<(&'static str, Source)>, ConvertError> {
        let mut builder = Builder { subject, sources: Vec::new(), is_wanted };
        match self {
            Submission::Job(job) => builder.job(state, job, true),
            Submission::StoredJob(job) => builder.job(state, job, false),
            Submission::Volume(volume) => builder.volume(state, volume),
            Submission::CsiVolume(volume) => builder.csi_volume(state, volume),
        }?;
        builder.submitter(state, caller, self.namespace())?;
        Ok(builder.sources)
    }
}

impl Shown {
    /// The stored objects that a report of this policy may tell of. Its variables are known once it has been evaluated.
    pub(super) fn sources_of(&self, policy: &sentinel::Policy) -> Vec<Source> {
        self.sources
            .iter()
            .filter(|(name, _)| policy.mentions(name))
            .map(|(_, source)| source.clone())
            .chain(
                self.subject
                    .variables_read()
                    .cloned()
                    .map(|(namespace, path)| Source::Variable(namespace, path)),
            )
            .collect()
    }
}

impl Builder<'_> {
    fn job(&mut self, state: &State, job: &Job, is_callers: bool) -> Result<(), ConvertError> {
        let stored = || Source::Jobs(job.namespace.clone());
        let existing = state.job(&job.key());
        self.add("job", (!is_callers).then(stored), || api::job::Job::from(job))?;
        self.add("job_exists", None, || existing.is_some())?;
        self.add("existing_job", existing.map(|_| stored()), || {
            existing.map(|job| api::job::Job::from(&**job))
        })
    }

    fn volume(&mut self, state: &State, volume: &DynamicVolume) -> Result<(), ConvertError> {
        let existing = state.dynamic_volumes().map(|(_, known)| known).find(|known| known.id == volume.id);
        let node = volume.node_id.parse().ok().and_then(|id| state.node(id));
        let pool = node.and_then(|node| state.node_pool(&node.node_pool));
        // The right to create volumes includes the right to read them.
        self.add("volume", None, || volume)?;
        self.add("volume_exists", None, || existing.is_some())?;
        self.add("existing_volume", None, || existing)?;
        self.add("node", Some(Source::Nodes), || node.map(|node| api::nodes::Node::from(&**node)))?;
        self.add("node_pool", pool.map(|pool| Source::NodePool(pool.name.clone())), || {
            let mut pool = api::node_pools::NodePool::from(&**pool?);
            pool.meta.get_or_insert_default();
            Some(pool)
        })
    }

    /// Secrets and mount flags are left out, as in the API.
    fn csi_volume(&mut self, state: &State, volume: &model::csi::Volume) -> Result<(), ConvertError> {
        let existing = state.csi_volume(&volume.key());
        let source = existing.map(|_| Source::CsiVolumes(volume.namespace.clone()));
        self.add("volume", source.clone(), || api::csi::Volume::from(volume))?;
        self.add("volume_exists", None, || existing.is_some())?;
        self.add("existing_volume", source, || existing.map(|known| api::csi::Volume::from(&**known)))
    }

    fn submitter(&mut self, state: &State, caller: &Caller, namespace: &str) -> Result<(), ConvertError> {
        self.add("nomad_acl_token", None, || caller.token().map(|token| without_secret(state, token)))?;
        self.add("namespace", Some(Source::Namespace(namespace.to_owned())), || {
            // The default namespace has no row before the first leader has created it.
            let mut shown = match state.namespace(namespace) {
                Some(stored) => api::namespaces::Namespace::from(&**stored),
                None => api::namespaces::Namespace { name: namespace.to_owned(), ..Default::default() },
            };
            shown.meta.get_or_insert_default();
            shown
        })
    }

    fn add<T: Serialize>(
        &mut self,
        name: &'static str,
        source: Option<Source>,
        value: impl FnOnce() -> T,
    ) -> Result<(), ConvertError> {
        if !(self.is_wanted)(name) {
            return Ok(());
        }
        self.sources.extend(source.map(|source| (name, source)));
        self.subject.add(name, &value())
    }
}
