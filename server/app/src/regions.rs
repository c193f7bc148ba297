//! The other regions of the federation. See `docs/internals/regions.md`.
//!
//! `exchange` finds them and keeps in touch, `calls` carries requests to them, and `shared` has the authoritative
//! region's side of replication.

mod calls;
mod exchange;
mod shared;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use controllers::directory::{Directory, Place, Status};
use model::region::{Departure, RegionServer};
use parking_lot::{Mutex, MutexGuard};
use sorting::SliceOrder;
use state::Operation;
use tokio::sync::Notify;
use transport::Target;

pub(crate) use exchange::keep_in_touch;

use super::Regions;
use super::requests::peers::Peers;
use crate::requests::error::ApiError;

/// What a server holds about the other regions.
#[derive(Default)]
pub(crate) struct Federation {
    directory: Mutex<Directory>,
    /// The connections to each region, which accept only its servers' certificates.
    peers: Mutex<BTreeMap<String, Arc<Peers>>>,
    /// The servers whose last regular call has worked. The next one fails when their connection falls silent.
    connected: Mutex<BTreeSet<Place>>,
    /// Notified when there is a new address to call, or a new region to store.
    news: Notify,
    /// Held while the leader stores the directory, so that an older entry cannot overtake a newer one.
    storing: tokio::sync::Mutex<()>,
}

impl Federation {
    fn note_call(&self, place: &Place, has_worked: bool) {
        let mut connected = self.connected.lock();
        if has_worked {
            connected.insert(place.clone())
        } else {
            connected.remove(place)
        };
    }
}

/// Nomad's answer for a region that is unknown or has failed.
pub(crate) fn no_path() -> ApiError {
    ApiError::Internal("No path to region".to_owned())
}

impl<'a> Regions<'a> {
    /// The name of this server's region.
    pub fn own(self) -> &'a str {
        &self.app.options.raft.region
    }

    /// The authoritative region, if this one copies from it.
    pub fn followed(self) -> Option<&'a str> {
        let region = self.app.options.authoritative_region.as_str();
        Some(region).filter(|region| self.app.acls_enabled() && !region.is_empty() && *region != self.own())
    }

    /// True if this server knows another region, even a failed one.
    pub fn are_several(self) -> bool {
        self.directory().regions().next().is_some()
    }

    /// True for another region that this server knows, even if it has failed.
    pub fn knows(self, region: &str) -> bool {
        self.directory().regions().any(|known| known.name == region)
    }

    /// The other regions that this server knows, failed ones too, by name.
    pub fn known(self) -> Vec<String> {
        self.directory().regions().map(|region| region.name.clone()).collect()
    }

    /// The regions that have a live server, this one included, by name.
    pub fn alive(self) -> Vec<String> {
        let mut names: Vec<_> = self.known().into_iter().filter(|name| self.is_alive(name)).collect();
        names.push(self.own().to_owned());
        names.order();
        names
    }

    /// True for this region, and for another that has a live server.
    pub fn is_alive(self, region: &str) -> bool {
        region == self.own() || self.directory().is_alive(region, self.app.now_ms())
    }

    /// The RPC addresses of a region's live servers, best first.
    pub fn routes(self, region: &str) -> Vec<String> {
        self.directory().routes(region, self.app.now_ms())
    }

    /// The servers of the other regions, each with the name of its region.
    pub fn members(self) -> Vec<(String, RegionServer, Status)> {
        let directory = self.directory();
        let members = directory.members(self.app.now_ms());
        members.map(|(region, server, status)| (region.to_owned(), server.clone(), status)).collect()
    }

    /// Forces out the server called `name.region`, unless it answers. Returns its region if that is another one.
    pub async fn force_out(self, member: &str, how: Departure) -> Result<Option<String>, ApiError> {
        let is_its_region = |region: &String| {
            let name = member.strip_suffix(region.as_str()).and_then(|rest| rest.strip_suffix('.'));
            name.is_some_and(|name| self.directory().force_out(region, name, how, self.app.now_ms()))
        };
        let region = self.known().into_iter().find(is_its_region);
        self.store_directory().await?;
        Ok(region)
    }

    /// Writes the entries that differ from the stored ones, so that they outlast a restart. Fails on a follower.
    async fn store_directory(self) -> Result<(), ApiError> {
        let _alone = self.app.federation.storing.lock().await;
        let state = self.app.state();
        let changed: Vec<_> = {
            let directory = self.directory();
            let is_stored = |region: &model::region::Region| {
                state.region(&region.name).is_some_and(|stored| **stored == *region)
            };
            directory.regions().filter(|region| !is_stored(region)).cloned().collect()
        };
        for region in changed {
            self.app.operate(Operation::PutRegion { region: region.into() }).await?;
        }
        Ok(())
    }

    fn directory(self) -> MutexGuard<'a, Directory> {
        self.app.federation.directory.lock()
    }

    fn peers(self, region: &str) -> Arc<Peers> {
        let new =
            || Arc::new(Peers::new(self.app.options.raft.transport.toward(Target::Region(region.into()))));
        self.app.federation.peers.lock().entry(region.to_owned()).or_insert_with(new).clone()
    }
}
