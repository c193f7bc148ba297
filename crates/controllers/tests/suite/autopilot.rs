//! When the leader gives up a server that does not answer.

use controllers::autopilot::{Autopilot, ServerStatus};
use model::AutopilotConfiguration;

fn servers(answers: &[bool]) -> Vec<ServerStatus> {
    let seen = |(id, answers): (usize, &bool)| ServerStatus { id: id as u64, voter: true, answers: *answers };
    answers.iter().enumerate().map(seen).collect()
}

/// Checks every second and returns when which server was removed.
fn given_up(servers: &[ServerStatus], config: &AutopilotConfiguration, seconds: u64) -> Option<(u64, u64)> {
    let mut autopilot = Autopilot::default();
    (0..=seconds).find_map(|second| {
        let id = autopilot.check(second * 1_000, servers, config)?;
        Some((second, id))
    })
}

#[test]
fn dead_server_is_removed_when_enough_voters_remain() {
    let config = AutopilotConfiguration::initial();
    assert_eq!(given_up(&servers(&[true, true, true, false]), &config, 60), Some((10, 3)));
    assert_eq!(given_up(&servers(&[true, true, false]), &config, 60), None, "two survive nothing");
    assert_eq!(given_up(&servers(&[true, true, false, false]), &config, 60), None, "no majority lives");
    assert_eq!(given_up(&servers(&[true, true, true, true, true]), &config, 60), None);
    let off = AutopilotConfiguration { cleanup_dead_servers: false, ..config.clone() };
    assert_eq!(given_up(&servers(&[true, true, true, false]), &off, 60), None);
    let four = AutopilotConfiguration { min_quorum: 4, ..config.clone() };
    assert_eq!(given_up(&servers(&[true, true, true, false]), &four, 60), None);
    assert_eq!(given_up(&servers(&[true, true, true, true, false]), &four, 60), Some((10, 4)));
    let mut learner = servers(&[true, true, true, false]);
    learner[3].voter = false;
    assert_eq!(given_up(&learner, &four, 60), Some((10, 3)), "it never voted");
}

#[test]
fn timer_restarts_after_a_response_or_a_leader_stall() {
    let config = AutopilotConfiguration::initial();
    let (dead, alive) = (servers(&[true, true, true, false]), servers(&[true; 4]));
    let mut autopilot = Autopilot::default();
    for second in 0..30 {
        let now = if second % 8 == 0 { &alive } else { &dead };
        assert_eq!(autopilot.check(second * 1_000, now, &config), None);
    }
    let mut autopilot = Autopilot::default();
    autopilot.check(0, &dead, &config);
    assert_eq!(autopilot.check(40_000, &dead, &config), None, "it was asleep itself");
    assert_eq!(autopilot.check(45_000, &dead, &config), None);
    assert_eq!(autopilot.check(50_000, &dead, &config), Some(3));
}

#[test]
fn longest_unresponsive_server_is_removed_first() {
    let config = AutopilotConfiguration::initial();
    let mut autopilot = Autopilot::default();
    autopilot.check(0, &servers(&[true, true, true, true, true, true, false]), &config);
    let two = servers(&[true, true, true, true, true, false, false]);
    let first = (1..=10).find_map(|second| autopilot.check(second * 1_000, &two, &config));
    assert_eq!(first, Some(6));
}

#[test]
fn a_silent_server_that_joins_again_at_once_gets_its_time_again() {
    let (config, mut autopilot) = (AutopilotConfiguration::initial(), Autopilot::default());
    let one_silent = servers(&[true, true, true, false]);
    let removals = (0..30).filter(|second| autopilot.check(second * 1_000, &one_silent, &config).is_some());
    assert_eq!(removals.collect::<Vec<_>>(), [10, 21]);
}
