//! A server as the others know it.

use model::FeatureLevel;
use serde::{Deserialize, Serialize};

/// Precedes the feature level in [`Member::version`].
const LEVEL_MARK: &str = "+level.";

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
    /// The program's version and the highest feature level that it knows, as in `0.2.0+level.2`. Raft's messages list
    /// fields by position, so older servers could not read a member with one more field.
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
}

/// The text of [`Member::version`].
pub(crate) fn version_with_level(version: &str, level: FeatureLevel) -> String {
    format!("{version}{LEVEL_MARK}{level}")
}
