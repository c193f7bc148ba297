//! Collects which jobs ask for each host and path, and decides between them.

use std::collections::{BTreeMap, BTreeSet};

use api::ingress::{self, InvalidTag, Options, Tag};
use model::mesh::Entrance;
use model::service_registration::Health;
use model::{Job, JobKey, ServiceRegistration};
use state::State;

use super::Rules;
use crate::instance::{Instance, to_call};

/// Whether the job is stopped, and its create index and id. So the strongest claim comes first.
type Rank<'a> = (bool, u64, &'a str);

/// By host and path.
pub(super) type Claims<'a> = BTreeMap<(String, String), BTreeMap<Rank<'a>, Claim<'a>>>;

/// One job's request for one host and path.
pub(super) struct Claim<'a> {
    pub(super) job: &'a Job,
    /// The options in the tags of the job's current version.
    pub(super) declared: BTreeSet<Result<Options, InvalidTag>>,
    /// Those in the tags of its instances.
    pub(super) registered: BTreeSet<Result<Options, InvalidTag>>,
    pub(super) instances: Vec<&'a ServiceRegistration>,
}

impl<'a> Claim<'a> {
    pub(super) fn rank(&self) -> Rank<'a> {
        rank(self.job)
    }

    fn serves(&self, state: &State) -> bool {
        let instances = self.instances.iter().filter_map(|service| Instance::of(state, service));
        !to_call(state, instances.collect(), Health::Passing).is_empty()
    }
}

fn rank(job: &Job) -> Rank<'_> {
    (job.stop, job.create_index, &job.id)
}

/// A job's own tags keep its hosts while it has no instance. Registrations add the tags of canaries and of earlier
/// versions, and those that a node has interpolated.
pub(super) fn by_namespace<'a>(state: &'a State, rules: &Rules<'a>) -> BTreeMap<&'a str, Claims<'a>> {
    let mut all = BTreeMap::new();
    for namespace in rules.allowed.namespaces().into_iter().filter(|name| (rules.sees_namespace)(name)) {
        let claims = all.entry(namespace).or_default();
        for (job, _) in
            state.jobs_with_prefix(namespace, "").filter(|(job, _)| !job.kind.runs_to_completion())
        {
            for (text, tag) in ingress::services(job).flat_map(|service| Tag::all(&service.tags)) {
                let is_final = !text.contains("${");
                if is_final || tag.is_well_placed() {
                    claim(claims, tag.host, tag.path, job).declared.extend(is_final.then_some(tag.options));
                }
            }
        }
    }
    for service in state.services_that_may_run() {
        // A sidecar inherits its service's tags, and speaks only the mesh's TLS.
        let is_sidecar = matches!(service.entrance(), Some((_, Entrance::Sidecar { .. })));
        let Some(claims) = all.get_mut(service.namespace.as_str()).filter(|_| !is_sidecar) else { continue };
        for (_, tag) in Tag::all(&service.tags) {
            if let Some(job) = state.job(&JobKey::new(&service.namespace, &service.job_id)) {
                let claim = claim(claims, tag.host, tag.path, job);
                claim.registered.insert(tag.options);
                if claim.instances.last().is_none_or(|last| last.id != service.id) {
                    claim.instances.push(service);
                }
            }
        }
    }
    all
}

fn claim<'a, 'c>(claims: &'c mut Claims<'a>, host: String, path: String, job: &'a Job) -> &'c mut Claim<'a> {
    let new = || Claim { job, declared: BTreeSet::new(), registered: BTreeSet::new(), instances: Vec::new() };
    claims.entry((host, path)).or_default().entry(rank(job)).or_insert_with(new)
}

/// The position of the rival that gets the requests. They are in the order of their ranks.
///
/// The first has the host, but another that serves keeps it until the first is healthy. A job that has had the host and
/// then fails does not lose it, since its visitors would get another site's pages.
pub(super) fn owner(state: &State, host: &str, rivals: &[Claim<'_>]) -> usize {
    let waits = rivals.len() > 1 && !rivals[0].serves(state) && is_arriving(state, rivals[0].job, host);
    rivals.iter().position(|rival| waits && rival.serves(state)).unwrap_or(0)
}

/// True if no version has become stable since the job was new, was stopped or lacked the host.
fn is_arriving(state: &State, job: &Job, host: &str) -> bool {
    let mut versions = state.job_versions(&job.key());
    versions.sort_unstable_by_key(|version| std::cmp::Reverse(version.version));
    let asks = |version: &Job| {
        let mut asked = ingress::services(version)
            .flat_map(|service| &service.tags)
            .filter_map(|tag| ingress::asked_host(tag));
        !version.stop && asked.any(|asked| asked == host || asked.contains("${"))
    };
    !versions.iter().take_while(|version| asks(version)).any(|version| version.stable)
}
