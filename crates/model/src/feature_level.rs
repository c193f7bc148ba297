//! The feature level: which commands a cluster accepts, and by which rules it applies them. See
//! `docs/internals/feature-levels.md`.

use std::fmt;

use serde::{Deserialize, Serialize};

/// A higher level includes all lower ones. The meaning of a released level never changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, Default)]
#[serde(transparent)]
pub struct FeatureLevel(pub u32);

impl FeatureLevel {
    /// The level of a new state, and of every agent that reports none.
    pub const FIRST: FeatureLevel = FeatureLevel(0);
    /// Deployments, drains and disconnects are decided from the allocations that exist.
    pub const PROMISES: FeatureLevel = FeatureLevel(1);
    /// Other regions, multiregion jobs and Sentinel policies are stored.
    pub const REGIONS: FeatureLevel = FeatureLevel(2);
    /// CSI volumes and the nodes' plugins are stored.
    pub const STORAGE: FeatureLevel = FeatureLevel(3);
    /// Jobs wait for others and in queues, and allocations surge, rebalance and restart in turns.
    pub const PACING: FeatureLevel = FeatureLevel(4);
    /// All that release 0.3 adds.
    pub const RELEASE_0_3: FeatureLevel = FeatureLevel(5);
    /// All that release 0.4 adds.
    pub const RELEASE_0_4: FeatureLevel = FeatureLevel(6);
    /// All that release 0.5 adds.
    pub const RELEASE_0_5: FeatureLevel = FeatureLevel(7);
    /// All that release 0.6 adds.
    pub const RELEASE_0_6: FeatureLevel = FeatureLevel(8);
    /// All that release 0.7 adds.
    pub const RELEASE_0_7: FeatureLevel = FeatureLevel(9);
    /// The highest level that this program knows.
    pub const KNOWN: FeatureLevel = FeatureLevel::RELEASE_0_7;
    /// The level of the previous release. This program works with no agent below it, and only replays lower levels.
    pub const OLDEST_SERVED: FeatureLevel = FeatureLevel::RELEASE_0_6;
    /// The release that has [`FeatureLevel::OLDEST_SERVED`].
    pub const OLDEST_SERVED_RELEASE: &str = "0.6.0";

    /// Checks that this program can work with data of this level.
    ///
    /// # Errors
    /// The level is above [`FeatureLevel::KNOWN`].
    pub fn check_known(self) -> Result<(), UnknownLevel> {
        if self > FeatureLevel::KNOWN { Err(UnknownLevel(self)) } else { Ok(()) }
    }

    /// Checks that this program can work with an agent of this level.
    ///
    /// # Errors
    /// The level is below [`FeatureLevel::OLDEST_SERVED`].
    pub fn check_served(self) -> Result<(), TooOld> {
        if self < FeatureLevel::OLDEST_SERVED { Err(TooOld) } else { Ok(()) }
    }
}

/// Another agent is older than the previous release. The text follows that agent's name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "runs a release before {oldest}; install {oldest} on it first",
    oldest = FeatureLevel::OLDEST_SERVED_RELEASE
)]
pub struct TooOld;

/// A later release wrote the data, at this level.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "it needs feature level {0}, and this program knows only level {known}; use a newer release",
    known = FeatureLevel::KNOWN
)]
pub struct UnknownLevel(pub FeatureLevel);

impl fmt::Display for FeatureLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}
