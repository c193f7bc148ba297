//! Indexes of what ties current jobs to each other: dependencies, and the children of parameterized jobs.

use std::collections::BTreeSet;

use imbl::{OrdMap, OrdSet, Vector};
use model::id::JobKey;
use model::job::DependencyCondition;
use model::{Job, JobStatus};
use sorting::Inserted;

#[derive(Debug, Clone, Default, PartialEq)]
pub struct JobLinks {
    /// For a job and a condition, the jobs that wait for it now.
    pub(crate) waiting: OrdMap<(JobKey, DependencyCondition), OrdSet<JobKey>>,
    /// For a job, those that name it in `depends_on` and are not stopped. Children are left out.
    pub(crate) dependents: OrdMap<JobKey, OrdSet<JobKey>>,
    /// The children that `dependents` leaves out.
    dependent_children: OrdMap<JobKey, OrdSet<JobKey>>,
    /// By parent.
    pub queues: OrdMap<JobKey, Queue>,
    /// The child that a parent has dispatched for each idempotency token.
    pub(crate) by_token: OrdMap<(JobKey, String), OrdSet<JobKey>>,
    /// The jobs that have each name in the service mesh.
    pub(crate) mesh_names: OrdMap<String, OrdSet<JobKey>>,
    /// The jobs that declare each service, by its name in lower case.
    pub(crate) service_names: OrdMap<String, OrdSet<JobKey>>,
}

/// The dispatched children of one job that are not dead.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Queue {
    /// Sorted by the index at which they joined. A vector tells a child's place without counting those before it.
    pub waiting: Vector<(u64, JobKey)>,
    /// How many do not wait.
    pub(crate) running: usize,
}

impl JobLinks {
    /// True if the job appears in any of the indexes.
    pub(crate) fn concern(job: &Job) -> bool {
        job.dispatched
            || job.dependencies().next().is_some()
            || job.task_groups.iter().any(|group| group.all_services().next().is_some())
    }

    /// Enters a job, or with `present` false takes out one that was entered.
    pub fn note(&mut self, key: &JobKey, job: &Job, present: bool) {
        let other = |id: &str| JobKey::new(&job.namespace, id);
        for dependency in job.hold.iter().flat_map(|hold| &hold.awaited) {
            note_in(&mut self.waiting, (other(&dependency.job), dependency.condition.clone()), key, present);
        }
        let index =
            if job.parent_id.is_empty() { &mut self.dependents } else { &mut self.dependent_children };
        job.dependencies()
            .filter(|_| !job.stop)
            .for_each(|dependency| note_in(index, other(&dependency.job), key, present));
        job.mesh_names().for_each(|name| note_in(&mut self.mesh_names, name.to_owned(), key, present));
        service_names(job).for_each(|name| note_in(&mut self.service_names, name, key, present));
        self.note_child(key, job, present);
    }

    /// True if both have dependencies, and are entered as dependents of the same jobs.
    pub(crate) fn name_the_same(old: &Job, new: &Job) -> bool {
        (old.stop, &old.parent_id) == (new.stop, &new.parent_id)
            && old.dependencies().next().is_some()
            && old.dependencies().eq(new.dependencies())
            && old.mesh_names().eq(new.mesh_names())
            && service_names(old).eq(service_names(new))
    }

    /// Replaces a job by one that [names the same](Self::name_the_same), and writes only the entries that differ.
    pub(crate) fn note_progress(&mut self, key: &JobKey, old: &Job, new: &Job) {
        let [before, after]: [BTreeSet<_>; 2] = [old, new].map(|job| {
            job.hold
                .iter()
                .flat_map(|hold| &hold.awaited)
                .map(|awaited| (&awaited.job, &awaited.condition))
                .inserted()
        });
        for &(id, condition) in before.symmetric_difference(&after) {
            let under = (JobKey::new(&new.namespace, id), condition.clone());
            note_in(&mut self.waiting, under, key, after.contains(&(id, condition)));
        }
        self.note_child(key, old, false);
        self.note_child(key, new, true);
    }

    /// The jobs that are not stopped and name this one, directly or through others. They may repeat.
    pub(crate) fn all_dependents(&self, key: &JobKey) -> impl Iterator<Item = &JobKey> + use<'_> {
        let direct = |key: &JobKey| {
            [self.dependents.get(key), self.dependent_children.get(key)].into_iter().flatten().flatten()
        };
        let (mut open, mut seen) = (vec![direct(key)], BTreeSet::new());
        std::iter::from_fn(move || {
            loop {
                if let Some(found) = open.last_mut()?.next() {
                    open.extend(seen.insert(found).then(|| direct(found)));
                    return Some(found);
                }
                open.pop();
            }
        })
    }

    fn note_child(&mut self, key: &JobKey, job: &Job, present: bool) {
        let Some(parent) = job.parent_key().filter(|_| job.dispatched) else { return };
        if !job.dispatch_idempotency_token.is_empty() {
            note_in(
                &mut self.by_token,
                (parent.clone(), job.dispatch_idempotency_token.clone()),
                key,
                present,
            );
        }
        let queue = self.queues.entry(parent.clone()).or_default();
        if let Some(hold) = job.hold.as_ref().filter(|_| job.is_queued()) {
            let entry = (hold.queued_index, key.clone());
            match (queue.waiting.binary_search(&entry), present) {
                (Err(at), true) => queue.waiting.insert(at, entry),
                (Ok(at), false) => drop(queue.waiting.remove(at)),
                _ => {}
            }
        } else if job.status != JobStatus::Dead {
            queue.running = if present { queue.running + 1 } else { queue.running - 1 };
        }
        if queue.running == 0 && queue.waiting.is_empty() {
            self.queues.remove(&parent);
        }
    }
}

fn service_names(job: &Job) -> impl Iterator<Item = String> {
    job.service_names(|_| true).map(|(name, _)| name)
}

pub(crate) fn note_in<K: Ord + Clone, V: Ord + Clone>(
    index: &mut OrdMap<K, OrdSet<V>>,
    under: K,
    key: &V,
    present: bool,
) {
    let keys = index.entry(under.clone()).or_default();
    if present {
        keys.insert(key.clone());
    } else {
        keys.remove(key);
    }
    if keys.is_empty() {
        index.remove(&under);
    }
}
