//! The order of steps in the cases that are hard to reach with processes.

use model::csi::grant::Mount;

use super::*;
use crate::node::csi::mounts::record::Progress;

const DONE: Option<Progress> = Some(Progress::Done { mounted: true });

fn target(number: u128) -> Target {
    Target { alloc: AllocId(uuid::Uuid::from_u128(number)), read_only: false }
}

/// Staged through attachment 1, and published for these allocations.
fn mounted(numbers: &[u128]) -> Volume {
    let mut record = Record { attachment: 1, stage: DONE, ..Record::default() };
    let mut volume = Volume::default();
    for number in numbers {
        record.holders.insert(target(*number).alloc);
        record.set(target(*number), DONE);
        grant(&mut volume, *number, 1);
    }
    Volume { record: Some(record), ..volume }
}

fn grant(volume: &mut Volume, number: u128, attachment: u64) {
    let (alloc, mount) = (target(number).alloc, Mount { attachment, ..Mount::default() });
    volume.users.insert(alloc, User { blocks: [("v".to_owned(), false)].into(), ..User::default() });
    volume.verdicts.insert((alloc, "v".to_owned()), Verdict::Mount(mount.into()));
}

fn end(volume: &mut Volume, number: u128) {
    volume.users.get_mut(&target(number).alloc).unwrap().ended = true;
}

fn record(volume: &mut Volume) -> &mut Record {
    volume.record.as_mut().unwrap()
}

#[test]
fn only_the_last_holder_waits_for_the_unstaging() {
    let mut volume = mounted(&[1, 2]);
    assert_eq!(volume.steps(true), []);
    end(&mut volume, 1);
    assert_eq!(volume.steps(true), [Step::Unpublish(target(1))]);
    record(&mut volume).set(target(1), None);
    assert_eq!(volume.steps(true), [Step::Leave(target(1).alloc)]);
    record(&mut volume).holders.remove(&target(1).alloc);
    end(&mut volume, 2);
    record(&mut volume).set(target(2), None);
    assert_eq!(volume.steps(true), [Step::Unstage]);
    assert_eq!([1, 2].map(|number| volume.standing("v", target(number).alloc).is_settled()), [true, false]);
    grant(&mut volume, 3, 1);
    assert_eq!(volume.steps(true), [Step::Mount(target(3))]);
}

#[test]
fn a_holder_that_the_agent_has_forgotten_keeps_its_mount() {
    let mut volume = Volume { record: mounted(&[1]).record, ..Volume::default() };
    volume.releasing.insert(1);
    assert_eq!(volume.steps(true), []);
}

#[test]
fn an_allocation_fails_whose_attachment_is_being_taken_away() {
    let mut volume = mounted(&[1]);
    volume.releasing.insert(1);
    assert!(matches!(volume.standing("v", target(1).alloc), Standing::Refused(..)));
}

#[test]
fn what_was_mounted_through_another_attachment_is_undone_first() {
    let mut volume = mounted(&[1]);
    grant(&mut volume, 1, 2);
    assert_eq!(volume.steps(true), []);
    assert!(matches!(volume.standing("v", target(1).alloc), Standing::Refused(..)));
    record(&mut volume).compare("the next boot", &[], "/".as_ref(), None);
    assert_eq!(volume.standing("v", target(1).alloc), Standing::UnderWay);
    assert_eq!(volume.steps(true), [Step::Unpublish(target(1))]);
    record(&mut volume).set(target(1), None);
    assert_eq!(volume.steps(true), [Step::Unstage]);
    volume.record = None;
    assert_eq!(volume.steps(true), [Step::Mount(target(1))]);
    volume.releasing.insert(2);
    assert_eq!(volume.steps(true), []);
}

#[test]
fn a_restarted_agent_undoes_nothing_before_it_is_told() {
    let mut volume = mounted(&[1]);
    volume.verdicts.clear();
    record(&mut volume).set(target(1), None);
    assert_eq!((volume.steps(false), volume.steps(true)), (vec![], vec![Step::Unstage]));
}

#[test]
fn each_size_is_expanded_to_once() {
    let mut volume = mounted(&[1, 2]);
    for verdict in volume.verdicts.values_mut() {
        let mount = Mount { attachment: 1, expand_to: Some((8, 0)), ..Mount::default() };
        *verdict = Verdict::Mount(mount.into());
    }
    assert_eq!(volume.steps(true), [Step::Expand(target(1), (8, 0))]);
    record(&mut volume).expanded_to = Some((8, 0));
    assert_eq!(volume.steps(true), []);
}
