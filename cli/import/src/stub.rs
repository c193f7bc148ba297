//! The fields by which the import names and dates an object of any kind. A kind that lacks one has it empty.

use serde::Deserialize;

#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Stub {
    pub(super) accessor_id: String,
    pub(super) id: String,
    pub(super) name: String,
    pub(super) namespace: String,
    pub(super) path: String,
    pub(super) node_id: String,
    pub(super) create_index: u64,
    pub(super) modify_index: u64,
    expiration_time: String,
}

impl Stub {
    /// True for a token whose time is over.
    pub(super) fn has_expired(&self) -> bool {
        self.expiration_time.parse::<jiff::Timestamp>().is_ok_and(|end| end <= jiff::Timestamp::now())
    }
}
