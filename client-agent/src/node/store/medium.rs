//! Where the store's rows outlast the agent: a database, or the modelled disk of a story.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::BoxFuture;

use super::StoreError;

/// Values by key.
pub(crate) type Rows = BTreeMap<Vec<u8>, Arc<[u8]>>;
/// New values by key; `None` removes a row.
pub(crate) type Changes = BTreeMap<Vec<u8>, Option<Arc<[u8]>>>;

pub(crate) trait Medium: Send {
    /// Writes all of the changes or none, so that they outlast this process. After an error, only
    /// [`Medium::replace`] may be called.
    fn change(&mut self, changes: Changes) -> BoxFuture<'_, Result<(), StoreError>>;
    /// Puts these rows in the place of all others. After an error, the old ones are still there.
    fn replace(&mut self, rows: Rows) -> BoxFuture<'_, Result<(), StoreError>>;
    /// Makes what was written outlast a power cut.
    fn sync(&mut self) -> BoxFuture<'_, Result<(), StoreError>>;
    /// Keeps the name of the [store's life](super::Store::life) for the next agent. Forgetting it needs no room.
    /// Returns whether that has worked.
    fn set_life(&mut self, life: Option<&str>) -> bool;
}
