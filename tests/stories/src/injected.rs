//! Injects a bug into the product, and looks for a story in which the checker finds it.

use std::ops::Range;

use model::injected_faults::{self, Bug};

use crate::{Breach, Feature, invent, tell};

/// The first seed whose story breaks a promise with the bug, and none without it. A bug is active in the whole process,
/// so no other thread may tell a story meanwhile.
pub fn find_injected(bug: Bug, mut seeds: Range<u64>) -> Option<(u64, Breach)> {
    let tell_with = |bug, story: &str| {
        assert!(injected_faults::plant(bug), "this package asks for the feature `planted`");
        tell(story, false)
    };
    seeds.find_map(|seed| {
        let story = invent(seed, needed_features(bug));
        let breach = tell_with(Some(bug), &story).err()?;
        tell_with(None, &story).is_ok().then_some((seed, breach))
    })
}

fn needed_features(bug: Bug) -> &'static [Feature] {
    match bug {
        Bug::AttachedBeforeDetach | Bug::DetachedWhileMounted => &[Feature::Volumes],
        Bug::DependencyOnlyRuns
        | Bug::QueuePlaceFreedEarly
        | Bug::SurgeEndsEarly
        | Bug::RoundIgnoresVerdict => &[Feature::Pacing],
        Bug::ChecksIgnoredAfterDeployment | Bug::ConditionNeverClears | Bug::SilentServerAdmitsCopy => {
            &[Feature::Accidents]
        }
        Bug::FirmwareIgnored => &[Feature::Accidents, Feature::Protected],
        Bug::ProtectedEvicted | Bug::ProtectedLeavesItsVolume => &[Feature::Protected, Feature::HostVolumes],
        Bug::JobsShareTheirVolumes | Bug::PurgeForgetsOwnVolumes => &[Feature::OwnVolumes],
        Bug::LateNodeNotAwaited => &[Feature::Restores, Feature::Volumes],
        _ => &[],
    }
}
