//! What `job explain` and the web interface say about the autoscaler. Any server can tell from its state.

use model::Job;
use state::State;

use super::event::standing_reason;
use super::{Policy, Survey, events, managed};

/// One sentence for each group whose policy has checks. `is_enabled` is the servers' switch.
pub fn status(state: &State, job: &Job, is_enabled: bool, now_ns: i64) -> Vec<String> {
    let survey = std::cell::LazyCell::new(|| Survey::of(state, job));
    let sentences = managed(job).filter_map(|(group, stored)| {
        let (name, past) = (&group.name, events(state, job, &group.name));
        let text = match Policy::read(stored) {
            // Events suggest that an external autoscaler is at work.
            _ if !is_enabled && !past.is_empty() => return None,
            _ if !is_enabled => "not scaling: server.autoscaling is not enabled".to_owned(),
            Err(mistake) => format!("not scaling: the policy is invalid: {mistake}"),
            Ok(policy) => {
                standing_reason(past).unwrap_or_else(|| match survey.pause(name, &policy, now_ns) {
                    Some(pause) => format!("not scaling: {pause}"),
                    None => format!("keeping the count between {} and {}", policy.min, policy.max),
                })
            }
        };
        Some(format!("Group {name:?}: the autoscaler is {}.", text.trim_end_matches('.')))
    });
    sentences.collect()
}
