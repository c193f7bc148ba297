//! The public parts of root keys, by id.

use std::sync::Arc;

use imbl::OrdMap;
use model::RootKey;

#[derive(Debug, Clone, Default)]
pub(crate) struct RootKeys {
    pub(crate) by_id: OrdMap<String, Arc<RootKey>>,
}
