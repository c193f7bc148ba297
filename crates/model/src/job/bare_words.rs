//! Finds words whose quotes were forgotten. A job file leaves each unknown name as `${name}`, for the nodes to replace.

use super::Job;

impl Job {
    /// A warning for each such word where nothing replaces it later.
    pub(super) fn bare_word_warnings(&self) -> Vec<String> {
        let mut texts: Vec<(&str, &String)> =
            self.datacenters.iter().map(|name| ("datacenters", name)).collect();
        let mut constraints = Vec::from_iter(&self.constraints);
        for group in &self.task_groups {
            constraints.extend(&group.constraints);
            texts.extend(group.volumes.values().map(|volume| ("source", &volume.source)));
            for task in &group.tasks {
                constraints.extend(&task.constraints);
                texts.push(("driver", &task.driver));
            }
        }
        texts.extend(constraints.iter().map(|constraint| ("value", &constraint.r_target)));
        let mut warnings = Vec::new();
        for (key, text) in texts {
            let word = text.strip_prefix("${").and_then(|rest| rest.strip_suffix('}'));
            // The names that a node knows have a dot or Nomad's prefix.
            if let Some(word) = word.filter(|word| !word.contains(['.', '$']) && !word.starts_with("NOMAD_"))
            {
                warnings.push(format!("{key} is {text}, which is no variable; write \"{word}\" with quotes"));
            }
        }
        warnings.dedup();
        warnings
    }
}
