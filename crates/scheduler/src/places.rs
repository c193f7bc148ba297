//! The places of a job for those that do not schedule: the drainer and the explanations. They read what the scheduler
//! would decide, and so cannot disagree with it.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};

use model::{AllocId, Allocation, Job, JobType};
use sorting::Inserted;
use state::State;

pub use crate::reconcile::place::{Course, NoAttempt, Place, Role, Wait};
use crate::reconcile::{ReconcileInput, reconcile};
use crate::stops::StopWait;

/// What becomes of each place of a job unless an operator acts.
pub struct Places {
    groups: BTreeMap<String, Vec<Place>>,
    /// The updates that wait until other members of their groups serve.
    pub waits: Vec<StopWait>,
    /// An evaluation would take an update a step further.
    pub has_update_step: bool,
    /// The time for which they hold, ns since 1970.
    pub now_ns: i64,
    /// Where in its group each allocation's place is. Most readers never ask.
    of_alloc: OnceLock<BTreeMap<AllocId, usize>>,
}

impl Places {
    /// The places at this time, ns since 1970. A stopped job has none.
    pub fn at(state: &State, job: &Job, now_ns: i64) -> Places {
        let key = job.key();
        let input = ReconcileInput {
            state,
            key: &key,
            job: (!job.stop).then_some(job),
            deployment: state.open_deployment(job),
            rolled_out: state.revisions(job).is_rolled_out(),
            eval: None,
            now_ns,
            without_room: &BTreeMap::new(),
        };
        let mut changes = reconcile(&input);
        let waits = changes.iter_mut().filter_map(|group| group.wait.take()).collect();
        // The failure of a system job's allocation makes no evaluation.
        let follows_a_failure = |place: &Place| {
            let has_failed = |last: &Arc<Allocation>| last.awaits_rescheduling() && !last.is_of(job);
            job.kind == JobType::System
                && place.request().is_some_and(|wanted| wanted.older_version.is_none())
                && state.alloc(place.alloc_id).is_some_and(has_failed)
        };
        let is_step = |place: &Place| place.is_updated_now() || follows_a_failure(place);
        let has_update_step =
            changes.iter().any(|group| !group.in_place.is_empty() || group.places.iter().any(is_step));
        let groups = changes.into_iter().map(|group| (group.name, group.places)).inserted();
        Places { groups, waits, has_update_step, now_ns, of_alloc: OnceLock::new() }
    }

    /// The places at the time of the job's last news. That needs no clock, so every server gives the same answer. A wait
    /// ends with an evaluation, which is such news.
    pub fn of(state: &State, job: &Job) -> Places {
        let key = job.key();
        let of_evals = state.evals_of_job(&key).map(|eval| eval.modify_time_ns);
        let of_allocs = state.allocs_of_job(&key).map(|alloc| alloc.modify_time_ns);
        Places::at(state, job, of_evals.chain(of_allocs).max().unwrap_or(job.submit_time_ns))
    }

    /// Each group's name with its places, sorted by the name.
    pub fn groups(&self) -> impl Iterator<Item = (&str, &[Place])> {
        self.groups.iter().map(|(name, places)| (name.as_str(), places.as_slice()))
    }

    pub fn of_group(&self, name: &str) -> &[Place] {
        self.groups.get(name).map_or(&[], Vec::as_slice)
    }

    /// The place for which an allocation stands.
    pub fn of_alloc(&self, alloc: &Allocation) -> Option<&Place> {
        let positions = self.of_alloc.get_or_init(|| {
            let all =
                self.groups.values().flat_map(|places| places.iter().map(|place| place.alloc_id).zip(0..));
            all.filter(|(id, _)| !id.is_nil()).inserted()
        });
        self.of_group(&alloc.task_group).get(*positions.get(&alloc.id)?)
    }
}
