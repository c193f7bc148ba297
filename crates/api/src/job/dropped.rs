//! Names the obsolete keys of a job that the servers discard, as Nomad's do.

use model::job::mistake::{MISTAKES_MAX, Mistake, Owner};
use model::wire::Ns;

use super::Job;

impl Job {
    pub fn dropped_keys(&self) -> Vec<Mistake> {
        let mut found = Vec::new();
        let mut note = |owner: Owner<'_>, is_set: bool, steps: &[&str], instead: &str| {
            if is_set && found.len() < MISTAKES_MAX {
                found.push(owner.mistake(
                    false,
                    steps,
                    &format!("{} is obsolete and has no effect; {instead}", steps.join(".")),
                ));
            }
        };
        let lasts = |duration: Option<Ns>| duration.is_some_and(|duration| duration.0 != 0);
        for group in self.task_groups.iter().flatten() {
            let owner = Owner { group: group.name.as_deref().unwrap_or_default(), task: None };
            note(
                owner,
                lasts(group.max_client_disconnect),
                &["max_client_disconnect"],
                "set lost_after in a disconnect block",
            );
            note(
                owner,
                lasts(group.stop_after_client_disconnect),
                &["stop_after_client_disconnect"],
                "set stop_on_client_after in a disconnect block",
            );
            note(
                owner,
                group.prevent_reschedule_on_lost == Some(true),
                &["prevent_reschedule_on_lost"],
                "set replace = false in a disconnect block",
            );
            for task in group.tasks.iter().flatten() {
                let owner = Owner { task: task.name.as_deref(), ..owner };
                note(
                    owner,
                    task.vault.as_ref().is_some_and(|vault| !vault.policies.is_empty()),
                    &["vault", "policies"],
                    "set role to a role of Vault that has those policies",
                );
                note(
                    owner,
                    task.resources.as_ref().is_some_and(|asked| asked.disk_mb > Some(0)),
                    &["resources", "disk"],
                    "set size in the group's ephemeral_disk block",
                );
            }
        }
        found
    }
}
