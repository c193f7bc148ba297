//! Says for which data a member waits, and how an operator lets it go on without that.

use std::collections::BTreeMap;

use model::job::Directory;
use model::shell::drover;
use model::{Allocation, ClientStatus, Job, TaskGroup, TaskState};
use state::{Binding, Doubt, Gate, Home, Member, State, Tie};

use super::node_state;
use super::wording::quoted;
use crate::feasible::NodeFilter;

/// For a group that cannot be placed: names the data that keeps one of its members from the other nodes.
pub fn data_wait(state: &State, job: &Job, group: &TaskGroup) -> Option<String> {
    let homes = state.homes(job);
    if !homes.may_bind(group) {
        return None;
    }
    let mut is_current = BTreeMap::new();
    for alloc in state.allocs_of_job(&job.key()).filter(|alloc| alloc.task_group == group.name) {
        if !alloc.terminal() && alloc.client_status != ClientStatus::Unknown {
            *is_current.entry(alloc.index()).or_insert(false) |= alloc.is_of(job);
        }
    }
    let awaits_canary = state.gate(job, group, state.open_deployment(job)) == Gate::Canaries;
    // A member without an allocation comes before one that waits for its update.
    let of_kind = |kind: Option<bool>| {
        let is_current = &is_current;
        let indexes = 0..group.count.unsigned_abs();
        indexes
            .filter(move |index| is_current.get(&Some(*index)).copied() == kind)
            .map(move |index| (index, kind))
    };
    of_kind(None).chain(of_kind(Some(false))).find_map(|(index, kind)| {
        let name = model::alloc::alloc_name(&job.id, &group.name, index);
        let wait = Wait { state, job, group, name, is_for_canary: awaits_canary && kind.is_some() };
        homes.of(Member::at(group, index)).into_iter().find_map(|(directory, home)| match home {
            Home::At(binding) => wait.of_binding(&binding),
            Home::Unknown(doubt) => wait.of_doubt(&directory, doubt),
            Home::Nowhere => None,
        })
    })
}

/// Says that an allocation does not start, because its node cannot get the disk of its predecessor.
pub(super) fn disk_wait(state: &State, job: &Job, alloc: &Allocation) -> Option<String> {
    let event = alloc.task_states.values().find_map(TaskState::awaited_disk)?;
    let mut bindings = state.homes(job).bindings(Member::after(alloc, alloc.group()?));
    let binding = bindings.find(|binding| binding.directory == Directory::Disk)?;
    Some(format!(
        "{} on {} does not start with an empty disk. {}. It keeps trying. {} lets it start without that data.",
        alloc.name,
        alloc.node_name,
        quoted(&event.display_message),
        binding.release_command()
    ))
}

/// The job's own volumes that an operator may let it make anew after a restore.
pub fn doubted_volumes(state: &State, job: &Job) -> Vec<String> {
    let (homes, mut doubted) = (state.homes(job), Vec::new());
    for group in job.task_groups.iter().filter(|group| group.own_volumes(0).next().is_some()) {
        for (directory, home) in
            (0..group.count.unsigned_abs()).flat_map(|index| homes.of(Member::at(group, index)))
        {
            if matches!(home, Home::Unknown(doubt) if doubt.can_be_ended()) {
                doubted.push(directory.name().to_owned());
            }
        }
    }
    doubted.dedup();
    doubted
}

struct Wait<'a> {
    state: &'a State,
    job: &'a Job,
    group: &'a TaskGroup,
    name: String,
    /// The member runs, and it is its canary that finds no node.
    is_for_canary: bool,
}

impl Wait<'_> {
    fn of_binding(&self, binding: &Binding<'_>) -> Option<String> {
        let (name, directory, node) = (&self.name, &binding.directory, binding.node_name);
        let release = binding.release_command();
        let is_second_writer = || self.group.pinning_volumes().any(|volume| !volume.allows_many_writers());
        Some(match binding.tie {
            Tie::Own => format!(
                "The job's {directory} is on {node}, which {}. It goes on when that node can take it. {release} lets the group start elsewhere without that data.",
                self.obstacle_at(binding)?
            ),
            _ if self.is_for_canary && is_second_writer() && *directory != Directory::Disk => format!(
                "{name} is protected, and a canary would be a second writer of its {directory}. Remove canary from the update block."
            ),
            Tie::Protected => format!(
                "{name} is protected, so it runs only on {node}, where it has written {directory}. {release} lets it move without that data."
            ),
            Tie::Files if self.is_for_canary && *directory == Directory::Disk => format!(
                "{name} has files on its {directory}, and a canary would begin without them. Remove canary from the update \
                 block, or set cache = true in ephemeral_disk. {release} lets it start without that data."
            ),
            Tie::Files if binding.travels => return None,
            Tie::Sticky | Tie::Files => {
                let obstacle =
                    self.obstacle_at(binding).map(|why| format!(", which {why}")).unwrap_or_default();
                format!(
                    "{name} has its data in its {directory} on {node}{obstacle}, and does not start on an empty one. \
                     It goes on when that node can take it. {release} lets it start elsewhere without that data."
                )
            }
        })
    }

    /// What is wrong with the data's node, as a phrase after "which".
    fn obstacle_at(&self, binding: &Binding<'_>) -> Option<String> {
        match self.state.node(binding.node_id) {
            None => Some("is no node any more".to_owned()),
            Some(node) if !node.ready() => Some(format!("is {}", node_state(node))),
            Some(node) if NodeFilter::new(self.state, self.job, self.group).node(node) => None,
            Some(_) => Some("does not fit the group".to_owned()),
        }
    }

    fn of_doubt(&self, directory: &Directory, doubt: Doubt<'_>) -> Option<String> {
        let proceed = drover("job proceed").namespace(&self.job.namespace).argument(&self.job.id);
        Some(match doubt {
            Doubt::Inventories => return None,
            Doubt::LateNode(node) => format!(
                "{} has not reported since the restore, and may have the job's {directory}. Start that node, or purge it \
                 if it is gone for good.",
                node.name
            ),
            Doubt::Unclaimed(node) => format!(
                "The job may have used its {directory} on {} since the restored backup. `{proceed}` gives it an empty one \
                 on another node.",
                node.name
            ),
            Doubt::UnknownNodes => format!(
                "A node that joined after the restored backup may have the job's {directory}, and has an hour from the \
                 restore to report. If no node has it, `{proceed}` makes an empty one now."
            ),
        })
    }
}
