//! A server as the others know it.

use model::FeatureLevel;
use serde::{Deserialize, Serialize};

use crate::options::Options;

/// Precedes the feature level in [`Member::version`].
const LEVEL_MARK: &str = "+level.";
/// Precedes the redundancy zone, which runs up to the level.
const ZONE_MARK: &str = "+zone.";
/// Stands before both for a server that abstains.
const ABSTAINS_MARK: &str = "+nonvoter";

/// A server's description. The membership carries it, so that every server can list all.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// Raft id, minted with the data directory and never used again.
    pub id: u64,
    /// Name, unique in the region.
    pub name: String,
    pub region: String,
    pub datacenter: String,
    /// `ip:port` of the gRPC service.
    pub rpc_addr: String,
    /// `ip:port` of the HTTP API.
    pub http_addr: String,
    /// The program's version and the highest feature level that it knows, as in `0.2.0+level.2`, and between them what the
    /// server says of its vote. Raft's messages list fields by position, so older servers could not read a member with
    /// one more field.
    pub version: String,
    /// Whether it votes. Filled from the membership when members are listed.
    #[serde(default)]
    pub voter: bool,
}

impl Member {
    /// The highest level that the server knows; [`FeatureLevel::FIRST`] if it reports none.
    pub fn feature_level(&self) -> FeatureLevel {
        let reported = self.version.rsplit_once(LEVEL_MARK).and_then(|(_, level)| level.parse().ok());
        reported.map_or(FeatureLevel::FIRST, FeatureLevel)
    }

    /// Drover's version.
    pub fn release(&self) -> &str {
        self.version.split('+').next().unwrap_or_default()
    }

    /// The server's redundancy zone.
    pub fn zone(&self) -> Option<&str> {
        Some(self.version.rsplit_once(LEVEL_MARK)?.0.split_once(ZONE_MARK)?.1)
    }

    /// True for a server whose operator wants it not to vote.
    pub fn abstains(&self) -> bool {
        self.version.split(ZONE_MARK).next().is_some_and(|head| head.contains(ABSTAINS_MARK))
    }

    /// True if the leader decides whether the server votes. Any other server votes as soon as it has caught up.
    pub(crate) fn may_stand_by(&self) -> bool {
        self.abstains() || self.zone().is_some()
    }
}

/// The text of [`Member::version`].
pub(crate) fn version_text(Options { version, abstains, zone, feature_level, .. }: &Options) -> String {
    let abstains = if *abstains { ABSTAINS_MARK } else { "" };
    let zone_mark = if zone.is_empty() { "" } else { ZONE_MARK };
    format!("{version}{abstains}{zone_mark}{zone}{LEVEL_MARK}{feature_level}")
}
