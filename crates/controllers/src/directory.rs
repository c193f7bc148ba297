//! What one server knows of the other regions: their servers, and which of those answer. See `docs/internals/regions.md`.
//!
//! A region's entry comes only from a server of that region that this one has called. What any other server says about it
//! is a hint: an address that is worth a call.

mod liveness;

use std::collections::{BTreeMap, BTreeSet};

use model::region::{Departure, REGIONS_MAX, Region, SERVERS_MAX};
use sorting::Inserted;

pub use liveness::{FAILED_MS, SILENT_MS, Status};

/// How long a hint is followed after it was last given.
pub const HINT_MS: u64 = 10_000;
const HINTS_MAX: usize = REGIONS_MAX * SERVERS_MAX;

/// A region's name and the RPC address of one of its servers.
pub type Place = (String, String);

#[derive(Debug, Default)]
pub struct Directory {
    regions: BTreeMap<String, Known>,
    /// When each hint was last given.
    hints: BTreeMap<Place, u64>,
}

#[derive(Debug)]
struct Known {
    region: Region,
    /// The address of the server that last answered as the leader.
    leader: String,
    /// When each server last answered, by address. One that has not counts from when it became known.
    heard_ms: BTreeMap<String, u64>,
}

/// Why a region's answer was not taken.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rejection {
    /// A cluster with this id has the region's name, and still answers.
    NameTaken(String),
    TooManyRegions,
    TooManyServers,
}

impl Directory {
    /// Takes an entry of the replicated state: after a start, all of it, and later the servers that were forced out.
    pub fn remember(&mut self, stored: &Region, now_ms: u64) {
        let Some(known) = self.regions.get(&stored.name) else {
            let mut known =
                Known { region: stored.clone(), leader: String::new(), heard_ms: BTreeMap::new() };
            known.follow_servers(now_ms);
            self.regions.insert(stored.name.clone(), known);
            return;
        };
        if known.region.cluster_id == stored.cluster_id {
            self.force_out_all(stored, now_ms);
        }
    }

    /// Notes that a server may be at this place. Returns true if that is news.
    pub fn hint(&mut self, place: Place, now_ms: u64) -> bool {
        self.hints.retain(|_, given_ms| now_ms < *given_ms + HINT_MS);
        let is_called = self.regions.get(&place.0).is_some_and(|known| known.heard_ms.contains_key(&place.1));
        !is_called && self.hints.len() < HINTS_MAX && self.hints.insert(place, now_ms).is_none()
    }

    /// Takes the answer of the server at `address`. `region` is what it says of its own.
    ///
    /// # Errors
    /// See [`Rejection`]. Nothing has changed.
    pub fn heard(
        &mut self,
        region: Region,
        address: &str,
        leads: bool,
        now_ms: u64,
    ) -> Result<(), Rejection> {
        if region.servers.len() > SERVERS_MAX {
            return Err(Rejection::TooManyServers);
        }
        let region = Region { departed: BTreeMap::new(), ..region };
        let is_same =
            self.regions.get(&region.name).map(|known| known.region.cluster_id == region.cluster_id);
        match is_same {
            Some(false) if self.is_alive(&region.name, now_ms) => {
                return Err(Rejection::NameTaken(self.regions[&region.name].region.cluster_id.clone()));
            }
            None if self.regions.values().filter(|known| !known.heard_ms.is_empty()).count()
                >= REGIONS_MAX =>
            {
                return Err(Rejection::TooManyRegions);
            }
            Some(true) => {}
            Some(false) | None => {
                self.regions.remove(&region.name);
                self.remember(&region, now_ms);
            }
        }
        let name = region.name.clone();
        let listed: Vec<_> = region.servers.iter().map(|server| server.rpc_addr.clone()).collect();
        if let Some(known) = self.regions.get_mut(&name) {
            known.answered(region, address, leads, now_ms);
        }
        // A follower's list may be out of date, but it leads to the leader.
        for address in listed {
            self.hint((name.clone(), address), now_ms);
        }
        Ok(())
    }

    /// Marks a server as forced out, unless it answers. Returns true if the name is that of a known server.
    pub fn force_out(&mut self, region: &str, server: &str, how: Departure, now_ms: u64) -> bool {
        let Some(known) = self.regions.get_mut(region) else { return false };
        let Some(found) = known.region.servers.iter().find(|known| known.name == server) else {
            return false;
        };
        if known.heard_ms.get(&found.rpc_addr).is_none_or(|heard_ms| now_ms >= heard_ms + SILENT_MS) {
            known.heard_ms.remove(&found.rpc_addr);
            let departure = known.region.departed.entry(server.to_owned()).or_insert(how);
            *departure = how.max(*departure);
        }
        true
    }

    /// Takes over the servers that another server has seen forced out of a region.
    pub fn force_out_all(&mut self, told: &Region, now_ms: u64) {
        for (server, how) in &told.departed {
            self.force_out(&told.name, server, *how, now_ms);
        }
    }

    /// The entries, by name.
    pub fn regions(&self) -> impl Iterator<Item = &Region> {
        self.regions.values().map(|known| &known.region)
    }

    /// The places to call regularly.
    pub fn to_call(&self, now_ms: u64) -> BTreeSet<Place> {
        let known = self.regions.iter().flat_map(|(name, known)| {
            known.heard_ms.keys().map(move |address| (name.clone(), address.clone()))
        });
        let hinted = self.hints.iter().filter(|(_, given_ms)| now_ms < **given_ms + HINT_MS);
        known.chain(hinted.map(|(place, _)| place.clone())).inserted()
    }
}

impl Known {
    fn answered(&mut self, region: Region, address: &str, leads: bool, now_ms: u64) {
        if leads {
            address.clone_into(&mut self.leader);
            self.region = Region { departed: std::mem::take(&mut self.region.departed), ..region };
        }
        let Region { servers, departed, .. } = &mut self.region;
        departed.retain(|name, _| {
            servers.iter().any(|server| server.name == *name && server.rpc_addr != address)
        });
        self.follow_servers(now_ms);
        self.heard_ms.entry(address.to_owned()).and_modify(|heard_ms| *heard_ms = now_ms);
    }

    /// Keeps a time for exactly those servers that have not been forced out.
    fn follow_servers(&mut self, now_ms: u64) {
        let staying =
            self.region.servers.iter().filter(|server| !self.region.departed.contains_key(&server.name));
        let time =
            |address: &String| (address.clone(), self.heard_ms.get(address).copied().unwrap_or(now_ms));
        self.heard_ms = staying.map(|server| time(&server.rpc_addr)).inserted();
    }
}
