//! The deadlines of deployments that have no allocation. The scheduler's scenarios and the stories cover the rest.

use std::sync::Arc;

use controllers::deployment::{DeploymentEffect, Deployments};
use model::deployment::{Deployment, DeploymentStatus, GroupDeployment};
use model::id::DeploymentId;
use state::State;

const SECOND: i64 = 1_000_000_000;

fn open(number: u64, deadline_s: i64, progress_by_s: i64) -> Arc<Deployment> {
    let group = GroupDeployment {
        desired_total: 1,
        progress_deadline_ns: deadline_s * SECOND,
        require_progress_by_ns: progress_by_s * SECOND,
        ..GroupDeployment::default()
    };
    let id = DeploymentId(uuid::Uuid::from_u64_pair(0, number));
    Arc::new(Deployment {
        id,
        task_groups: [("g".to_owned(), group)].into_iter().collect(),
        ..Deployment::default()
    })
}

/// The deployments that fail at this second.
fn failing(deployments: &mut Deployments, now_s: i64) -> Vec<DeploymentId> {
    let id = |effect| match effect {
        DeploymentEffect::End { update, stable: false } if update.status == DeploymentStatus::Failed => {
            update.id
        }
        other => panic!("{other:?}"),
    };
    deployments.tick(&State::new(), now_s * SECOND, |_| false).into_iter().map(id).collect()
}

#[test]
fn a_counter_alone_makes_no_success() {
    let mut counted = Deployment::clone(&open(1, 10, 100));
    counted.task_groups.iter_mut().for_each(|(_, group)| group.healthy_allocs = 1);
    let mut deployments = Deployments::default();
    deployments.note(&Arc::new(counted), 90 * SECOND, 90 * SECOND);
    assert_eq!(failing(&mut deployments, 99), []);
    assert_eq!(failing(&mut deployments, 100).len(), 1);
}

#[test]
fn an_effect_is_not_repeated_while_it_is_under_way() {
    let mut deployments = Deployments::default();
    deployments.note(&open(1, 10, 100), 90 * SECOND, 90 * SECOND);
    assert_eq!(failing(&mut deployments, 100).len(), 1);
    assert_eq!(deployments.tick(&State::new(), 105 * SECOND, |_| true), []);
    assert_eq!(failing(&mut deployments, 106).len(), 1);
}

#[test]
fn deadline_ignores_wall_clock_jumps() {
    // Noted when it was set, or by a new leader whose clock is far behind the one that set it.
    for first_wall_s in [7_200, 0] {
        let mut deployments = Deployments::default();
        for (wall_s, now_s) in [(first_wall_s, 50), (14_400, 52), (0, 54)] {
            deployments.note(&open(1, 10, 7_210), wall_s * SECOND, now_s * SECOND);
            assert_eq!(failing(&mut deployments, 59), []);
        }
        assert_eq!(failing(&mut deployments, 60).len(), 1);
    }
}

#[test]
fn a_failure_is_due_at_its_deadline_and_repeats_until_it_is_applied() {
    let mut deployments = Deployments::default();
    for (number, progress_by_s) in [(1, 300), (2, 100), (3, 0)] {
        deployments.note(&open(number, 400, progress_by_s), 90 * SECOND, 90 * SECOND);
    }
    assert_eq!(failing(&mut deployments, 99), []);
    assert_eq!(failing(&mut deployments, 298), [open(2, 0, 0).id]);
    assert_eq!(failing(&mut deployments, 298), []);
    assert_eq!(failing(&mut deployments, 299), [open(2, 0, 0).id]);
    // Progress extends the deadline.
    deployments.note(&open(2, 400, 400), 90 * SECOND, 90 * SECOND);
    assert_eq!(failing(&mut deployments, 398), [open(1, 0, 0).id]);
    let ended = Deployment { status: DeploymentStatus::Failed, ..Deployment::clone(&open(1, 400, 300)) };
    deployments.note(&Arc::new(ended), 90 * SECOND, 90 * SECOND);
    assert_eq!(failing(&mut deployments, 399), []);
    assert_eq!((failing(&mut deployments, 400).len(), deployments.count()), (1, 2));
}
