//! Finds words whose quotes were forgotten, and times whose unit was. A job file leaves each unknown name as
//! `${name}`, for the nodes to replace.

use super::Job;

impl Job {
    /// A warning for each time that is too short to be meant. A bare number counts nanoseconds.
    pub(super) fn bare_number_warnings(&self) -> Vec<String> {
        let mut times = Vec::new();
        for group in &self.task_groups {
            times.extend(group.shutdown_delay_ns.map(|ns| ("shutdown_delay", ns)));
            times.extend(group.max_run_duration.map(|ns| ("max_run_duration", ns.0)));
            times.extend(group.lost_after_ns().map(|ns| ("lost_after", ns)));
            times.extend(group.stop_on_client_after_ns().map(|ns| ("stop_on_client_after", ns)));
            times
                .extend(group.update.as_ref().map(|update| ("min_healthy_time", update.min_healthy_time_ns)));
            for task in &group.tasks {
                times.extend([
                    ("kill_timeout", task.kill_timeout_ns),
                    ("shutdown_delay", task.shutdown_delay_ns),
                ]);
                times.push(("delay", task.restart_policy.delay_ns));
                times.extend(task.pre_stop.as_ref().map(|block| ("timeout", block.timeout_ns())));
            }
        }
        // One nanosecond is the usual way to ask for no wait where 0 means the default.
        times.retain(|(_, ns)| (2..100_000).contains(ns));
        times.dedup();
        times
            .iter()
            .map(|(key, ns)| format!("{key} is {ns} nanoseconds; write \"{ns}s\" for seconds"))
            .collect()
    }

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
