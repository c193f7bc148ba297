//! Warns of a constraint that compares an attribute's name, and not its value.

use model::Job;
use model::job::mistake::Owner;

use crate::Review;

pub(crate) fn bare_attributes(job: &Job, review: &mut Review<'_>) {
    for (position, group) in job.task_groups.iter().enumerate() {
        // Every mistake belongs to a group, so the first one gets those of the job.
        let of_job = if position == 0 { &job.constraints[..] } else { &[] };
        let of_tasks = group.tasks.iter().map(|task| (Some(task.name.as_str()), &task.constraints[..]));
        for (task, constraints) in
            [(None, of_job), (None, &group.constraints[..])].into_iter().chain(of_tasks)
        {
            for name in constraints.iter().map(|constraint| &constraint.l_target) {
                if ["attr.", "meta.", "node."].iter().any(|start| name.starts_with(start)) {
                    review.add(Owner { group: &group.name, task }, false, &["constraint"], || {
                        format!(
                            "a constraint compares the plain text {name:?}; write attribute = \
                             \"${{{name}}}\""
                        )
                    });
                }
            }
        }
    }
}
