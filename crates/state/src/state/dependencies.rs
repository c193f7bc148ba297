//! Whether the jobs that another depends on are ready, and whether dependencies form a cycle.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use model::alloc::Place;
use model::id::JobKey;
use model::injected_faults::{self, Bug};
use model::job::{Dependency, DependencyCondition, Hold};
use model::{
    Allocation, ClientStatus, DeploymentStatus, DesiredStatus, FeatureLevel, Job, JobStatus, JobType,
};

use sorting::Inserted;

use super::State;
use super::work::Work;

/// Why a dependency is not met.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unmet {
    Missing,
    /// Its present version lacks a value of `meta` that the dependency asks for.
    OtherMeta,
    Stopped,
    /// The job only launches children.
    Launcher,
    /// A service or system job never completes.
    Endless,
    /// Every group has a count of 0.
    Empty,
    /// The job itself waits.
    Held,
    /// Its deployment has failed, or it is dead without having succeeded.
    Failed,
    /// No deployment is under way, and an allocation runs with a bad verdict or a failing check.
    Unhealthy,
    UnderWay,
}

/// Judges dependencies within one namespace, and reads the allocations of each awaited job only once.
#[derive(Default)]
pub struct Readiness(BTreeMap<(String, DependencyCondition), Option<Unmet>>);

impl Readiness {
    /// Like [`State::unmet`]. No job that it has judged may have changed since.
    pub fn unmet(&mut self, state: &State, namespace: &str, dependency: &Dependency) -> Option<Unmet> {
        let Some(job) = state.job(&JobKey::new(namespace, &dependency.job)) else {
            return Some(Unmet::Missing);
        };
        if dependency.wanted_meta().any(|(key, value)| job.meta.get(key) != Some(value)) {
            return Some(Unmet::OtherMeta);
        }
        let known = self.0.entry((job.id.clone(), dependency.condition.clone()));
        *known.or_insert_with(|| state.short_of(job, &dependency.condition))
    }

    /// Call it when a job has changed.
    pub(crate) fn forget(&mut self, id: &str) {
        for condition in [DependencyCondition::Healthy, DependencyCondition::Complete] {
            self.0.remove(&(id.to_owned(), condition));
        }
    }
}

impl State {
    /// `None` if the dependency of a job in this namespace is met.
    pub fn unmet(&self, namespace: &str, dependency: &Dependency) -> Option<Unmet> {
        Readiness::default().unmet(self, namespace, dependency)
    }

    fn short_of(&self, job: &Job, condition: &DependencyCondition) -> Option<Unmet> {
        let (key, to_end) = (job.key(), *condition == DependencyCondition::Complete);
        let is_dead = job.reported_status() == JobStatus::Dead;
        let deployment = self
            .latest_deployment(&key)
            .filter(|deployment| deployment.is_of(job))
            .map(|deployment| deployment.status);
        Some(match () {
            () if job.stop => Unmet::Stopped,
            () if job.launches_children() => Unmet::Launcher,
            () if to_end && !job.kind.runs_to_completion() => Unmet::Endless,
            () if job.task_groups.iter().all(|group| group.count == 0) => Unmet::Empty,
            () if job.hold.is_some() => Unmet::Held,
            () if to_end && !is_dead || deployment.is_some_and(DeploymentStatus::active) => Unmet::UnderWay,
            () if self.is_whole(job) => return None,
            () if is_dead || deployment == Some(DeploymentStatus::Failed) => Unmet::Failed,
            () if self.allocs_of_job(&key).any(|alloc| !alloc.terminal() && self.is_unhealthy(alloc)) => {
                Unmet::Unhealthy
            }
            () => Unmet::UnderWay,
        })
    }

    /// True if every place of the job's present version is healthy or has succeeded, and there is at least one.
    fn is_whole(&self, job: &Job) -> bool {
        let everywhere = job.kind.runs_on_every_node();
        let mut ready: BTreeMap<&str, BTreeSet<Place<'_>>> = BTreeMap::new();
        let ends = job.kind.runs_to_completion();
        if ends && self.has_rule(crate::Rule::DependenciesSeeAllWork) {
            for (alloc, work) in self.batch_work(job) {
                if work != Work::Done && (alloc.terminal() || !self.is_ready(alloc)) {
                    return false;
                }
                ready.entry(&alloc.task_group).or_default().insert(alloc.place());
            }
        } else {
            let wanted = |alloc: &Allocation| alloc.desired_status == DesiredStatus::Run && alloc.is_of(job);
            for alloc in self.allocs_of_job(&job.key()).filter(|alloc| wanted(alloc)) {
                if self.is_ready(alloc) {
                    ready.entry(&alloc.task_group).or_default().insert(alloc.place());
                } else if everywhere && alloc.next_allocation.is_nil() {
                    return false;
                }
            }
        }
        let count = |name: &str| ready.get(name).map_or(0, |places| places.len() as u64);
        !ready.is_empty()
            && job
                .task_groups
                .iter()
                .all(|group| everywhere || count(&group.name) >= group.count.unsigned_abs())
    }

    fn is_ready(&self, alloc: &Allocation) -> bool {
        if alloc.client_status != ClientStatus::Running {
            let ends = alloc.job.kind.runs_to_completion();
            return ends && alloc.client_status == ClientStatus::Complete && alloc.next_allocation.is_nil();
        }
        // Outside of deployments, only services get a verdict, and only from agents of this level.
        let judges =
            || self.node(alloc.node_id).is_some_and(|node| node.feature_level() >= FeatureLevel::PROMISES);
        let is_judged = !alloc.deployment_id.is_nil() || alloc.job.kind == JobType::Service && judges();
        injected_faults::is_active(Bug::DependencyOnlyRuns)
            || alloc.verdict().unwrap_or(!is_judged)
                && !alloc.pacing.as_ref().is_some_and(|pacing| pacing.is_judged_again)
                && !self.is_unhealthy(alloc)
    }

    /// What a version waits for in other jobs. Given what it waited for `before`, it gains no group, and work that was
    /// seen complete stays so.
    pub fn dependency_hold(&self, job: &Job, before: Option<&Hold>) -> Option<Hold> {
        self.hold_by(&mut Readiness::default(), job, before)
    }

    /// Like [`Self::dependency_hold`], for one of many jobs that wait for the same others.
    pub(crate) fn hold_by<'a>(
        &self,
        readiness: &mut Readiness,
        job: &'a Job,
        before: Option<&Hold>,
    ) -> Option<Hold> {
        job.dependencies().next().filter(|_| !job.stop && !job.launches_children() && !job.is_revert())?;
        let (mut hold, mut known) = (Hold::default(), BTreeMap::new());
        let awaited: Option<BTreeSet<_>> =
            before.map(|old| old.awaited.iter().map(Dependency::key).inserted());
        let mut waits_for = |all: &'a [Dependency]| {
            let mut waits = false;
            for own in all {
                waits |= *known.entry(own.key()).or_insert_with(|| {
                    let was_complete = own.condition == DependencyCondition::Complete
                        && awaited.as_ref().is_some_and(|old| !old.contains(&own.key()));
                    let waits = !was_complete && readiness.unmet(self, &job.namespace, own).is_some();
                    hold.awaited.extend(waits.then(|| own.clone()));
                    waits
                });
            }
            waits
        };
        let all_wait = waits_for(&job.depends_on);
        for group in job.task_groups.iter().filter(|group| before.is_none() || job.holds(group)) {
            hold.groups.extend((waits_for(&group.depends_on) || all_wait).then(|| group.name.clone()));
        }
        hold.groups.sort_unstable();
        (!hold.groups.is_empty()).then_some(hold)
    }

    /// The fault that shows the shortest cycle which this version would close. Stopped jobs wait for nothing.
    pub fn dependency_cycle<'a>(&'a self, job: &'a Job) -> Option<String> {
        job.dependencies().next().filter(|_| !job.stop)?;
        let (mut open, mut reached_from) = (VecDeque::from([job]), BTreeMap::<&str, &str>::new());
        let named: BTreeSet<&str> = job.dependencies().map(|dependency| dependency.job.as_str()).inserted();
        let (mut dependents, mut is_certain) =
            (self.jobs.links.all_dependents(&job.key()), named.contains(&*job.id));
        while let Some(from) = open.pop_front() {
            for id in from.dependencies().map(|dependency| dependency.job.as_str()) {
                // A search from the other end keeps step, so that a job at either end of a long chain costs little.
                is_certain = is_certain || named.contains(dependents.next()?.id());
                if id == job.id {
                    let back =
                        std::iter::successors(Some(from.id.as_str()), |id| reached_from.get(id).copied());
                    let mut cycle: Vec<&str> = [id].into_iter().chain(back).collect();
                    cycle.reverse();
                    return Some(format!("depends_on would form a cycle: {}", cycle.join(" -> ")));
                }
                if !reached_from.contains_key(id) {
                    reached_from.insert(id, &from.id);
                    open.extend(
                        self.job(&JobKey::new(&job.namespace, id)).filter(|job| !job.stop).map(|job| &**job),
                    );
                }
            }
        }
        None
    }
}
