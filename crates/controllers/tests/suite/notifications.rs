//! What a webhook hears, and when.

use controllers::attention::notifications::{Listed, Notice, Notifications};
use controllers::leader::Now;
use model::condition::{Condition, ConditionKind};

const SECOND_NS: i64 = 1_000_000_000;

fn notice(kind: ConditionKind, since: i64, well_since: i64) -> Notice {
    let condition = Condition {
        kind,
        since_ns: since * SECOND_NS,
        well_since_ns: well_since * SECOND_NS,
        ..Condition::default()
    };
    Notice { subject: kind.policy().subjects[0], condition, is_shown: well_since == 0, ..Notice::default() }
}

/// How many have begun and ended at this second, with a delay of a minute.
fn news(known: &mut Notifications, listed: &[Notice], second: i64) -> (usize, usize) {
    known.note(
        &Listed { notices: listed.to_vec(), ..Listed::default() },
        60 * SECOND_NS,
        Now { ticks_ns: second * SECOND_NS, wall_ns: second * SECOND_NS },
    );
    (known.news().begun.len(), known.news().ended.len())
}

#[test]
fn a_beginning_and_an_end_are_offered_until_they_are_delivered() {
    let mut known = Notifications::default();
    let down = [notice(ConditionKind::Down, 0, 0)];
    assert_eq!([100, 159, 160, 170].map(|second| news(&mut known, &down, second).0), [0, 0, 1, 1]);
    known.delivered();
    assert_eq!(news(&mut known, &down, 180), (0, 0));
    assert_eq!([190, 200].map(|second| news(&mut known, &[], second)), [(0, 1); 2]);
    known.delivered();
    assert_eq!(news(&mut known, &[], 210), (0, 0));
}

#[test]
fn short_trouble_and_maintenance_are_not_posted() {
    let mut known = Notifications::default();
    let draining = notice(ConditionKind::Draining, 100, 0);
    assert_eq!(news(&mut known, &[notice(ConditionKind::Down, 100, 0), draining.clone()], 130), (0, 0));
    assert_eq!(news(&mut known, &[notice(ConditionKind::Down, 100, 140), draining.clone()], 190), (0, 0));
    assert_eq!(news(&mut known, &[draining], 3_700), (1, 0));
}

#[test]
fn a_new_leader_repeats_what_is_open_and_ends_what_was_in_its_good_minute() {
    let mut known = Notifications::default();
    let stored = [notice(ConditionKind::Down, 100, 0), notice(ConditionKind::ClockOff, 100, 490)];
    assert_eq!(news(&mut known, &stored, 500), (1, 0));
    known.delivered();
    assert_eq!(news(&mut known, &stored[..1], 560), (0, 1));
}

#[test]
fn a_subject_beyond_the_limit_of_the_list_is_not_resolved() {
    let mut known = Notifications::default();
    assert_eq!(news(&mut known, &[notice(ConditionKind::Failed, 100, 0)], 500), (1, 0));
    known.delivered();
    let crowded_out = Listed { omitted: [Default::default()].into(), ..Listed::default() };
    known.note(&crowded_out, 0, Now { ticks_ns: 510 * SECOND_NS, wall_ns: 510 * SECOND_NS });
    assert_eq!(known.news().lasting.len(), 1);
    assert_eq!(news(&mut known, &[], 520), (0, 1));
}

#[test]
fn a_job_that_goes_from_one_kind_to_the_next_is_resolved_only_when_it_works() {
    let mut known = Notifications::default();
    let mut round = |kind| {
        let counts = news(&mut known, &[notice(kind, 100, 0)], 500);
        known.delivered();
        counts
    };
    let kinds = [ConditionKind::CrashLoop, ConditionKind::Failed];
    assert_eq!(kinds.map(&mut round), [(1, 0); 2]);
    assert_eq!(kinds.map(&mut round), [(0, 0); 2]);
    assert_eq!(news(&mut known, &[], 600), (0, 2));
}

#[test]
fn a_second_disk_is_posted_once() {
    let mut known = Notifications::default();
    let reasons = [
        "Client n: /b fills.",
        "Client n: /a fills. /b fills.",
        "Client n: /b fills.",
        "Client n: /a fills.",
    ];
    let begun = reasons.map(|reason| {
        let mut filling = notice(ConditionKind::DiskFilling, 100, 0);
        filling.condition.reason = reason.to_owned();
        let (begun, _) = news(&mut known, &[filling], 500);
        known.delivered();
        begun
    });
    assert_eq!(begun, [1, 1, 0, 0]);
}

#[test]
fn a_new_leader_posts_what_comes_back_from_its_good_minute() {
    let mut known = Notifications::default();
    assert_eq!(news(&mut known, &[notice(ConditionKind::Restarting, 100, 490)], 500), (0, 0));
    assert_eq!(news(&mut known, &[notice(ConditionKind::Restarting, 100, 0)], 510), (1, 0));
}

/// A chat's news at each of these seconds, when the job has these conditions. All of it is delivered.
fn chat<const N: usize>(rounds: [(i64, &[ConditionKind]); N]) -> [(usize, usize); N] {
    let mut known = Notifications::for_chat();
    rounds.map(|(second, kinds)| {
        let counts = news(&mut known, &Vec::from_iter(kinds.iter().map(|kind| notice(*kind, 1, 0))), second);
        known.delivered();
        counts
    })
}

#[test]
fn a_chat_hears_one_beginning_and_one_end_of_a_failure_with_many_names() {
    use ConditionKind::{CrashLoop, Degraded, DeploymentFailed, Failed, Restarting};
    let heard = chat([
        (100, &[Degraded, Restarting]),
        (160, &[CrashLoop]),
        (700, &[Failed, DeploymentFailed]),
        (800, &[DeploymentFailed]),
        (900, &[]),
    ]);
    assert_eq!(heard, [(1, 0), (0, 0), (0, 0), (0, 0), (0, 1)]);
}

#[test]
fn a_chat_hears_of_the_next_failure_of_a_job() {
    use ConditionKind::{CrashLoop, Degraded, DeploymentFailed, Failed, NotRunning, Unplaced, UpstreamFails};
    let after_an_event = chat([(100, &[DeploymentFailed]), (400, &[CrashLoop, DeploymentFailed])]);
    let worse_later = chat([(100, &[Degraded]), (4_000, &[Failed, CrashLoop])]);
    let another_cause = chat([(100, &[CrashLoop]), (110, &[CrashLoop, UpstreamFails])]);
    let placed_at_last = chat([(100, &[Unplaced, NotRunning]), (110, &[CrashLoop])]);
    assert_eq!([after_an_event, worse_later, another_cause, placed_at_last], [[(1, 0); 2]; 4]);
}

#[test]
fn a_new_leader_ends_a_failure_with_many_names_once() {
    let mut known = Notifications::for_chat();
    let stored = [notice(ConditionKind::Failed, 100, 490), notice(ConditionKind::CrashLoop, 100, 490)];
    assert_eq!(news(&mut known, &stored, 500), (0, 0));
    assert_eq!(news(&mut known, &[], 560), (0, 1));
}

#[test]
fn a_further_refusal_on_a_host_is_news() {
    let (mut known, mut refused) = (Notifications::for_chat(), notice(ConditionKind::HostRefused, 1, 0));
    for (second, reason) in
        [(100, "No route for a.test/api."), (110, "No route for a.test/api. No route for a.test/x.")]
    {
        reason.clone_into(&mut refused.condition.reason);
        assert_eq!(news(&mut known, std::slice::from_ref(&refused), second), (1, 0));
        known.delivered();
    }
}
