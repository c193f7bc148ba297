//! Rejects tasks that use blocks which Drover does not support, instead of starting them without those features.

use model::Task;

/// The error for a task with unsupported blocks, if it has any.
pub(crate) fn refusal(task: &Task) -> Option<String> {
    let asked = [
        ("csi_plugin", task.csi_plugin_config.is_some()),
        ("secret", !task.secrets.is_empty()),
        ("schedule", task.schedule.is_some()),
    ];
    let names: Vec<&str> = asked.into_iter().filter_map(|(name, used)| used.then_some(name)).collect();
    match names.as_slice() {
        [] => None,
        [name] => Some(format!("the {name} block is not supported, and the task is not started without it")),
        names => {
            let names = names.join(", ");
            Some(format!("the blocks {names} are not supported, and the task is not started without them"))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::job::{CsiPluginConfig, Schedule};

    #[test]
    fn error_names_the_unsupported_blocks() {
        assert_eq!(refusal(&Task::default()), None);
        let mut task = Task { schedule: Some(Schedule::default()), ..Task::default() };
        let one = "the schedule block is not supported, and the task is not started without it";
        assert_eq!(refusal(&task).as_deref(), Some(one));
        task.csi_plugin_config = Some(CsiPluginConfig::default());
        assert!(refusal(&task).unwrap().contains("csi_plugin, schedule"));
    }
}
