//! Finds the hosts and paths that a job's new version no longer asks for, and notes when that is meant.

use std::collections::{BTreeMap, BTreeSet};

use api::ingress::Tag;
use model::ingress::{ACKNOWLEDGED, NAMESPACE};
use model::shell::drover;
use model::{Job, JobKey, Variable};
use sorting::Inserted;
use state::{Answer, Operation, State};

use super::Site;
use crate::Ingress;
use crate::requests::error::ApiError;

/// A host and a path, which is empty for the whole host.
type Place = (String, String);

impl Ingress<'_> {
    /// Ends the conditions about what this job has dropped so far. Returns false if there is none.
    pub(crate) async fn acknowledge_dropped(self, state: &State, job: &Job) -> Result<bool, ApiError> {
        let site = self.running_site(state);
        let now = self.now();
        let Some(site) = site.filter(|site| site.dropped_by(state, job, now).next().is_some()) else {
            return Ok(false);
        };
        let before = site.stored.acknowledged.get(job.namespace.as_str());
        let mut items = before.map(|entry| (*entry.value).clone()).unwrap_or_default();
        items.retain(|id, _| state.job(&JobKey::new(&job.namespace, id)).is_some());
        items.insert(job.id.clone(), job.job_modify_index.to_string());
        let (namespace, path) = (NAMESPACE.to_owned(), format!("{ACKNOWLEDGED}{}", job.namespace));
        let mut variable = Box::new(Variable { namespace, path, ..Variable::default() });
        self.app.variables().seal(&mut variable, &items).await?;
        let cas = Some(before.map_or(0, |entry| entry.modify_index));
        match self.app.operate(Operation::PutVariable { variable, cas, acquire: false }).await?.answer {
            Answer::Conflict(_) => {
                Err(ApiError::BadRequest("another acknowledgment has come in between; try again".to_owned()))
            }
            _ => Ok(true),
        }
    }
}

impl Site {
    /// Only these can have dropped something, which spares reading the versions of all other jobs.
    pub(super) fn namespaces_with_gaps(&self) -> BTreeSet<&str> {
        let gaps = self.stored.certificates.keys().filter(|host| !self.is_routed(host, ""));
        gaps.filter_map(|host| self.stored.allowed.namespace_of(host)).inserted()
    }

    /// Each host with a valid certificate on which an earlier version has asked for what no route covers now, and the
    /// reason. To stop or to purge a job is meant to take its site away.
    pub(super) fn dropped_by(
        &self,
        state: &State,
        job: &Job,
        now: i64,
    ) -> impl Iterator<Item = (String, String)> {
        let mut last_versions = BTreeMap::<Place, u64>::new();
        let is_watched = !job.stop && !job.kind.runs_to_completion();
        let versions = if is_watched { state.job_versions(&job.key()) } else { Vec::new() };
        for version in
            versions.iter().filter(|version| version.job_modify_index >= self.acknowledged_index(job))
        {
            let tags = api::ingress::services(version).flat_map(|service| Tag::all(&service.tags));
            for (_, Tag { host, path, options }) in tags {
                let is_lost = options.is_ok()
                    && !self.is_routed(&host, &path)
                    && self.stored.allowed.namespace_of(&host) == Some(&job.namespace)
                    && self.stored.certificate(&host).is_some_and(|certificate| now < certificate.expires_at);
                if is_lost {
                    let last = last_versions.entry((host, path)).or_default();
                    *last = version.version.max(*last);
                }
            }
        }
        // What the job still asks for is refused.
        let dropped = last_versions.into_iter().filter(|(_, version)| *version != job.version);
        dropped.map(|((host, path), version)| {
            let id = &job.id;
let acknowledge = drover("job acknowledge").flag("-namespace", &job.namespace).argument(id);
            let reason = format!(
                "Visitors of {host}{path} get 404, because the job {id:?} has asked for it only up to version {version}. \
                 If that is meant, run `{acknowledge}`."
            );
            (host, reason)
        })
    }

    /// What the versions before this index have asked for may be gone.
    fn acknowledged_index(&self, job: &Job) -> u64 {
        let items = self.stored.acknowledged.get(job.namespace.as_str());
        items.and_then(|entry| entry.value.get(&job.id)?.parse().ok()).unwrap_or(0)
    }

    fn is_routed(&self, host: &str, path: &str) -> bool {
        let covers = |own: &String| {
            path.strip_prefix(own).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        };
        self.routes.hosts.get(host).is_some_and(|host| host.routes.keys().any(covers))
    }
}
