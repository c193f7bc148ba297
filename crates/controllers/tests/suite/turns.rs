//! The step of the middle one of three regions, for each strategy.

use controllers::turns::step;
use model::job::Multiregion;
use model::job::multiregion::{MultiregionRegion, MultiregionStrategy};
use model::{Deployment, DeploymentStatus, Job};
use state::Standing::*;
use state::{Standing, TurnStep};

fn decide(
    strategy: (i64, &str),
    status: DeploymentStatus,
    others: [Option<Standing>; 2],
) -> Option<TurnStep> {
    let region = |name: &str| MultiregionRegion { name: name.to_owned(), ..MultiregionRegion::default() };
    let block = Multiregion {
        regions: Vec::from(["first", "own", "last"].map(region)).into(),
        strategy: Some(MultiregionStrategy {
            max_parallel: Some(strategy.0),
            on_failure: Some(strategy.1.to_owned()),
        }),
    };
    let job = Job { region: "own".to_owned(), multiregion: Some(block.into()), ..Job::default() };
    step(
        &job,
        &Deployment { status, awaits_turn: status == DeploymentStatus::Pending, ..Deployment::default() },
        |name| others[usize::from(name == "last")],
    )
}

#[test]
fn a_turn_comes_when_few_enough_earlier_regions_are_unfinished() {
    let begins = |max_parallel, first| {
        decide((max_parallel, ""), DeploymentStatus::Pending, [Some(first), Some(Waiting)])
            == Some(TurnStep::Begin)
    };
    assert!(!begins(1, Waiting) && !begins(1, Running));
    assert!(begins(1, Complete) && begins(1, Withdrawn) && begins(2, Running) && begins(0, Waiting));
}

#[test]
fn no_turn_comes_while_a_region_lacks_the_version_or_is_silent() {
    for last in [None, Some(Absent), Some(Superseded)] {
        assert_eq!(decide((0, ""), DeploymentStatus::Pending, [Some(Waiting), last]), None);
    }
}

#[test]
fn a_region_that_has_lost_its_copy_holds_up_no_other() {
    assert_eq!(
        decide((1, ""), DeploymentStatus::Pending, [Some(Absent), Some(Waiting)]),
        Some(TurnStep::Begin)
    );
    assert_eq!(
        decide((1, ""), DeploymentStatus::Pending, [Some(Complete), Some(Absent)]),
        Some(TurnStep::Begin)
    );
    assert_eq!(
        decide((1, ""), DeploymentStatus::Blocked, [Some(Absent), Some(Absent)]),
        Some(TurnStep::Succeed)
    );
}

#[test]
fn a_failure_spreads_as_on_failure_says() {
    let fails = |on_failure, others| {
        decide((1, on_failure), DeploymentStatus::Blocked, others) == Some(TurnStep::Fail)
    };
    let (before, after) = ([Some(Failed), None], [None, Some(Failed)]);
    assert!(fails("", before) && !fails("", after));
    assert!(fails("fail_all", before) && fails("fail_all", after));
    assert!(!fails("fail_local", before) && !fails("fail_local", after));
}

#[test]
fn a_blocked_deployment_succeeds_only_when_no_other_region_is_left() {
    let step = |last| decide((1, "fail_local"), DeploymentStatus::Blocked, [Some(Complete), last]);
    assert_eq!([step(Some(Complete)), step(Some(Withdrawn))], [Some(TurnStep::Succeed); 2]);
    assert_eq!([step(Some(Running)), step(Some(Failed)), step(None)], [None; 3]);
}
