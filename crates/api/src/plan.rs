//! Types of `job plan`, the dry run of a registration.

use std::collections::{BTreeMap, BTreeSet};

use crate::diff::{ADDED, DELETED, GroupDiff, JobDiff, NONE, TaskDiff};
use crate::evaluations::{Annotations, Evaluation, Metric};
use crate::job::Job;
use crate::shape::shape;
use model::eval::DesiredUpdates;
use sorting::Inserted;

shape! {
    /// A job to try out.
    PlanRequest as "JobPlanRequest" {
        /// If true, the response says how the job differs from the stored one.
        "Diff" diff: bool,
        /// If true, even an unchanged job gets a new version that replaces all allocations, and batch work runs
        /// again. Nomad does not have this.
        "Force" force: bool = empty,
        /// The job. Its id must be that in the path.
        "Job" job: Option<Job>,
        /// If true, failed `soft-mandatory` policies only warn. Needs the capability `sentinel-override`.
        "PolicyOverride" policy_override: bool,
        /// The region to plan the job in. It overrides the query parameter and the job's own.
        "Region" region: String,
    }
    /// What the scheduler would do if the job were registered now.
    PlanResponse as "JobPlanResponse" {
        /// How many allocations of each group would be placed, updated and stopped.
        "Annotations" annotations: Option<Annotations>,
        /// The blocked evaluation that would wait for capacity, if any.
        "CreatedEvals" created_evals: Option<Vec<Evaluation>>,
        /// How the job differs from the stored one, if the request asked for that.
        "Diff" diff: Option<JobDiff>,
        /// Why allocations would find no node, by the name of the group.
        "FailedTGAllocs" failed_tg_allocs: Option<BTreeMap<String, Metric>>,
        /// The same as `JobModifyIndex`.
        "Index" index: u64,
        /// That of the stored job, or 0 if there is none. Register with `EnforceIndex` and this value to be sure that
        /// the job has not changed since.
        "JobModifyIndex" job_modify_index: u64,
        /// If a multiregion job keeps none of its regions, those in which it would be stopped. Only Drover has this.
        "LeftRegions" left_regions: Vec<String> = empty,
        /// The warnings that are about one place of the job. Only Drover has this.
        "Mistakes" mistakes: Vec<model::job::mistake::Mistake> = empty,
        /// When a periodic job would launch next, in RFC 3339.
        "NextPeriodicLaunch" next_periodic_launch: Option<String>,
        /// If a mistake is fatal, how many running allocations would be stopped at once. Only Drover has this.
        "StoppedInVain" stopped_in_vain: u64 = empty,
        "Warnings" warnings: String,
    }
}

const FORCES_CREATE: &str = "forces create";
const FORCES_DESTROY: &str = "forces destroy";
const FORCES_IN_PLACE: &str = "forces in-place update";
const FORCES_REPLACEMENT: &str = "forces create/destroy update";

/// Annotates a group's diff with the scheduler's planned updates. `replaced` has the groups and the names of the tasks whose
/// changes replace allocations.
pub fn annotate(
    group: &mut GroupDiff,
    updates: &BTreeMap<String, DesiredUpdates>,
    replaced: &BTreeSet<(&str, &str)>,
) {
    group.updates = updates.get(&group.name).map(counts);
    for field in group.fields.iter_mut().flatten().filter(|field| field.name == "Count") {
        let count = |text: &str| text.parse::<i64>().unwrap_or(0);
        let forces = match count(&field.new).cmp(&count(&field.old)) {
            std::cmp::Ordering::Greater => FORCES_CREATE,
            std::cmp::Ordering::Less => FORCES_DESTROY,
            std::cmp::Ordering::Equal => continue,
        };
        field.annotations = Some(vec![forces.to_owned()]);
    }
    for task in group.tasks.iter_mut().flatten() {
        task.annotations = forces(&group.kind, task, replaced.contains(&(&group.name, &task.name)))
            .map(|forces| vec![forces.to_owned()]);
    }
}

fn counts(updates: &DesiredUpdates) -> BTreeMap<String, u64> {
    let named = [
        ("ignore", updates.ignore),
        ("create", updates.place),
        ("destroy", updates.stop),
        ("migrate", updates.migrate),
        ("canary", updates.canary),
        ("in-place update", updates.in_place_update),
        ("create/destroy update", updates.destructive_update),
    ];
    named.into_iter().filter(|(_, count)| *count > 0).map(|(name, count)| (name.to_owned(), count)).inserted()
}

/// The effect of a task's change on its allocations.
fn forces(group: &str, task: &TaskDiff, is_replaced: bool) -> Option<&'static str> {
    if task.kind == NONE {
        return None;
    }
    if group == ADDED {
        return Some(FORCES_CREATE);
    }
    if group == DELETED {
        return Some(FORCES_DESTROY);
    }
    Some(if is_replaced || task.kind == ADDED { FORCES_REPLACEMENT } else { FORCES_IN_PLACE })
}
