//! What an evaluation writes: a new count, a *note* that says why there is none, or nothing.
//!
//! A note is a scaling event without a count. It goes through the log like any write, so it is written only when the
//! reason changes.

use model::Job;
use model::job::ScalingEvent;
use model::job::scaling::SCALING_EVENTS_MAX;
use serde_json::{Value, json};
use state::State;

use super::{Advice, Pause, Policy, Survey, events};

/// The key in `Meta` that marks a note. Its value is one of the three below.
const KIND: &str = "drover.note";
/// The reason holds until a later event.
const STANDING: &str = "standing";
/// The reason is a [`Pause`], which ends without an event.
const PAUSED: &str = "paused";
/// The reason of the note before has ended.
const RESOLVED: &str = "resolved";
const DRY_RUN_COUNT: &str = "nomad_autoscaler.dry_run.count";
/// The most notes of one group in a minute, for a reason that comes and goes.
const NOTES_PER_MINUTE: usize = 6;
const MINUTE_NS: i64 = 60_000_000_000;

/// The event to write for an advice. Its `count` is set if the group is to be scaled.
pub fn next_event(
    survey: &Survey<'_>,
    group: &str,
    policy: &Policy,
    advice: &Advice,
    now_ns: i64,
) -> Option<ScalingEvent> {
    let (count, past) = (survey.job.group(group)?.count, events(survey.state, survey.job, group));
    let paused = survey.pause(group, policy, now_ns);
    let note = match paused {
        None if advice.count != count && !policy.dry_run => {
            return Some(ScalingEvent { count: Some(advice.count), ..change(policy, advice) });
        }
        Some(Pause::Stopped) => return None,
        // More notes would push out the event from which the cooldown is counted.
        Some(Pause::Cooldown { .. })
            if past.iter().take(SCALING_EVENTS_MAX / 2).all(|event| event.count.is_none()) =>
        {
            return None;
        }
        // A group that is only starting has no metrics yet.
        Some(Pause::Deploying) if advice.error && survey.running(group) == 0 => return None,
        _ if advice.count != count && policy.dry_run => {
            let mut note = change(policy, advice);
            note.meta.insert(KIND.to_owned(), STANDING.into());
            note.meta.insert("nomad_autoscaler.dry_run".to_owned(), true.into());
            note.meta.insert(DRY_RUN_COUNT.to_owned(), advice.count.into());
            note
        }
        Some(pause) if advice.count != count => {
            let way = if advice.count > count { "up" } else { "down" };
            note(&policy.id, PAUSED, format!("not scaling {way}: {pause}"))
        }
        _ if advice.message.is_empty() => {
            standing_reason(past)?;
            note(&policy.id, RESOLVED, format!("the count of {count} suits the checks"))
        }
        _ => ScalingEvent { error: advice.error, ..note(&policy.id, STANDING, advice.message.clone()) },
    };
    is_news(&note, past, now_ns).then_some(note)
}

/// The note to write for a policy that cannot be read, or for a change that was refused.
pub fn failure_event(state: &State, job: &Job, group: &str, why: &str, now_ns: i64) -> Option<ScalingEvent> {
    let id = &job.group(group)?.scaling.as_ref()?.id;
    let note = ScalingEvent { error: true, ..note(id, STANDING, format!("not scaling: {why}")) };
    is_news(&note, events(state, job, group), now_ns).then_some(note)
}

/// The reason of the newest event, if that is a note whose reason still holds.
pub(super) fn standing_reason(past: &[ScalingEvent]) -> Option<String> {
    let note = past.first().filter(|event| event.meta.get(KIND).is_some_and(|kind| kind == STANDING))?;
    Some(match note.meta.get(DRY_RUN_COUNT) {
        Some(count) => format!("not scaling to {count}: the policy is a dry run"),
        None => note.message.clone(),
    })
}

fn note(policy_id: &str, kind: &str, message: String) -> ScalingEvent {
    let mut note = ScalingEvent { message, ..ScalingEvent::default() };
    note.meta.insert("nomad_policy_id".to_owned(), policy_id.into());
    note.meta.insert(KIND.to_owned(), kind.into());
    note
}

/// The message and the `Meta` that nomad-autoscaler gives a change.
fn change(policy: &Policy, advice: &Advice) -> ScalingEvent {
    let mut event = ScalingEvent { message: advice.message.clone(), ..ScalingEvent::default() };
    let mut set = |key: &str, value: Value| event.meta.insert(key.to_owned(), value);
    set("nomad_policy_id", policy.id.as_str().into());
    if let Some(wish) = advice.uncapped {
        set("nomad_autoscaler.count.capped", true.into());
        set("nomad_autoscaler.count.original", wish.into());
        let history: Vec<_> = [&advice.reason].into_iter().filter(|reason| !reason.is_empty()).collect();
        set("nomad_autoscaler.reason_history", json!(history));
    }
    event
}

fn is_news(note: &ScalingEvent, past: &[ScalingEvent], now_ns: i64) -> bool {
    // The message of a dry run has the metric in it, which differs each time.
    let repeats = |last: &ScalingEvent| match note.meta.get(DRY_RUN_COUNT) {
        Some(count) => last.meta.get(DRY_RUN_COUNT) == Some(count),
        None => last.message == note.message,
    };
    let is_recent = |event: &&ScalingEvent| (0..MINUTE_NS).contains(&now_ns.saturating_sub(event.time_ns));
    let recent = past.iter().take_while(|event| event.count.is_none()).filter(is_recent).count();
    !past.first().is_some_and(repeats) && recent < NOTES_PER_MINUTE
}
