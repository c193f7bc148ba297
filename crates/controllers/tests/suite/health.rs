//! When a server counts as unhealthy.

use controllers::health::{Fault, Report, fault, successor};
use model::AutopilotConfiguration;

#[test]
fn a_server_lags_when_it_stands_still_or_is_far_behind() {
    let at = |applied| Report { applied, ..Report::default() };
    let judge = |before, now| {
        fault(2, &now, &[(1, at(1_000)), (2, at(before))].into(), &AutopilotConfiguration::initial())
    };
    assert_eq!(judge(1_000, at(1_000)), None);
    assert_eq!(judge(500, at(952)), None);
    assert_eq!(judge(952, at(952)), Some(Fault::Lags(48)));
    assert_eq!(judge(500, at(600)), Some(Fault::Lags(400)));
    assert_eq!(judge(1_000, Report { disk_full: true, ..at(1_000) }), Some(Fault::DiskFull));
    assert_eq!(judge(1_000, Report { last_contact_ms: 2_000, ..at(1_000) }), Some(Fault::CutOff));
}

#[test]
fn a_leader_with_a_full_disk_hands_over_only_to_healthy_voters() {
    let full = Some(Fault::DiskFull);
    let voters = [(1, full), (2, full), (3, Some(Fault::Silent)), (4, None), (5, None)];
    assert_eq!([0, 1, 2].map(|failures| successor(1, &voters, failures)), [4, 5, 4].map(Some));
    assert_eq!(successor(1, &voters[..3], 0), None);
    assert_eq!(successor(4, &voters, 0), None);
}
