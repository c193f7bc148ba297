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
        own_promise(bug).is_none_or(|promise| breach.promise == promise).then_some(())?;
        tell_with(None, &story).is_ok().then_some((seed, breach))
    })
}

/// The promise that has to find the bug, if another would find it first, and hide that this one checks nothing.
fn own_promise(bug: Bug) -> Option<&'static str> {
    match bug {
        Bug::JobsShareTheirVolumes | Bug::PurgeForgetsOwnVolumes | Bug::UnknownNodesNotAwaited => {
            Some(crate::own_volumes::PROMISE)
        }
        Bug::HostVolumeFilesIgnored | Bug::StickyDiskFilesIgnored => Some(crate::check::files::PROMISE),
        _ => None,
    }
}

fn needed_features(bug: Bug) -> &'static [Feature] {
    match bug {
        Bug::AttachedBeforeDetach | Bug::DetachedWhileMounted => &[Feature::Volumes],
        Bug::DependencyOnlyRuns
        | Bug::QueuePlaceFreedEarly
        | Bug::SurgeEndsEarly
        | Bug::RoundIgnoresVerdict => &[Feature::Pacing],
        Bug::RestartIgnoresBudget => &[Feature::Pacing, Feature::Illnesses],
        Bug::ProtectedIgnoresIdleMembers => &[Feature::Protected, Feature::Illnesses],
        Bug::UpdateTrustsOldVerdict
        | Bug::LowerCountTrustsOldVerdict
        | Bug::MoveIgnoresBudget
        | Bug::UpdateIgnoresBudget => &[Feature::Illnesses],
        Bug::ChecksIgnoredAfterDeployment | Bug::ConditionNeverClears | Bug::SilentServerAdmitsCopy => {
            &[Feature::Accidents]
        }
        Bug::FirmwareIgnored => &[Feature::Accidents, Feature::Protected],
        Bug::ProtectedEvicted | Bug::ProtectedLeavesItsVolume => &[Feature::Protected, Feature::HostVolumes],
        Bug::JobsShareTheirVolumes | Bug::PurgeForgetsOwnVolumes => &[Feature::OwnVolumes],
        Bug::HostVolumeFilesIgnored | Bug::StickyDiskFilesIgnored => &[Feature::Newcomers],
        Bug::UnknownNodesNotAwaited => &[Feature::OwnVolumes, Feature::Restores],
        Bug::LateNodeNotAwaited => &[Feature::Restores, Feature::Volumes],
        _ => &[],
    }
}
