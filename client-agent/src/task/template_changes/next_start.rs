//! Watches the data that only a start reads: that of `secret` blocks, of templates with `once`, and of the tasks that
//! run before or after the others.
//!
//! The group's first main task watches for those tasks, because their own runners do not know when the allocation ends.

use std::collections::{BTreeMap, BTreeSet};

use model::job::{SecretProvider, Task};
use sorting::Inserted;
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use crate::task::config::{TaskSite, task_of};
use crate::task::context::TaskContext;
use crate::task::interpolate::Budget;
use crate::task::role::{Hook, TaskRole};
use crate::task::scope::Scope;
use crate::task::templates::remote::Remotes;
use crate::task::templates::{Site, Templates};
use crate::task::{consul_token, secret_blocks};

/// Watches until it is dropped.
pub(super) struct NextStart {
    /// The names of the missing data, by task.
    pub(super) missing: watch::Receiver<BTreeMap<String, BTreeSet<String>>>,
    _rehearsals: Vec<AbortOnDropHandle<()>>,
}

impl NextStart {
    pub(super) fn watch(context: &TaskContext, site: &TaskSite) -> Self {
        let (sender, missing) = watch::channel(BTreeMap::new());
        let rehearse = |task: &Task| {
            let (templates, sender, name) =
                (read_at_start(context, site, task)?, sender.clone(), task.name.clone());
            let whose = if name == site.task.name { String::new() } else { format!(" for task {name}") };
            let tell = move |names: &BTreeSet<String>| {
                let names = names.iter().map(|data| format!("{data}{whose}")).inserted();
                sender.send_modify(|all| drop(all.insert(name.clone(), names)));
            };
            Some(runtime::task::spawn_owned("next-start", templates.rehearse(tell)))
        };
        NextStart { missing, _rehearsals: watched(site).filter_map(rehearse).collect() }
    }
}

fn watched(site: &TaskSite) -> impl Iterator<Item = &Task> {
    // Batch work is not meant to start again, and its tasks often pass variables on and delete them.
    let group = site.alloc.group().filter(|_| !site.alloc.job.kind.runs_to_completion());
    let tasks = group.into_iter().flat_map(|group| group.tasks.iter());
    let first = tasks.clone().find(|task| TaskRole::of(task).hook == Hook::Main);
    let is_first = first.is_some_and(|first| first.name == site.task.name);
    tasks.filter(
        move |task| if TaskRole::of(task).ephemeral() { is_first } else { task.name == site.task.name },
    )
}

fn read_at_start(context: &TaskContext, running: &TaskSite, task: &Task) -> Option<Templates> {
    let unwatched = task.templates.iter().filter(|template| template.once || task.name != running.task.name);
    let mut templates = Vec::from_iter(unwatched.cloned());
    if templates.is_empty() && task.secrets.is_empty() {
        return None;
    }
    let dirs = running.dirs.alloc.task(&task.name);
    let site = TaskSite { task: task_of(&running.alloc, &task.name), dirs, ..running.clone() };
    let (root, budget) = (context.drivers.get(&task.driver)?.abilities().root, Budget::default());
    let mut place =
        Site::of(&site, Scope::before_templates(&context.inputs, &site, root, &budget), &context.node);
    place.settings = context.templates.clone();
    let blocks =
        site.task.secrets.iter().filter(|block| !matches!(block.provider, SecretProvider::Unknown(_)));
    templates.extend(blocks.map(|block| secret_blocks::query(block, &place.variables(&budget))));
    let remotes = Remotes::new(&consul_token::sources(context, &site), None, None);
    Some(Templates::new(place, templates, &context.answers, remotes))
}
