//! Which servers of other regions count as alive, and which of them gets a request.

use model::region::{Departure, RegionServer};
use sorting::SliceOrder;

use super::{Directory, Known, Place};

/// Servers call each other once a second. One that has not answered for this long gets no new request while another
/// does answer, and what it has got is given up.
pub const SILENT_MS: u64 = 4_000;
/// One that has not answered for this long is listed as failed.
pub const FAILED_MS: u64 = 15_000;
/// One that has answered within this time has missed no call.
const PROMPT_MS: u64 = 2_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    Alive,
    Failed,
    Left,
}

impl Directory {
    /// True if a server of the region is alive.
    pub fn is_alive(&self, region: &str, now_ms: u64) -> bool {
        self.regions.get(region).is_some_and(|known| known.within(FAILED_MS, now_ms).next().is_some())
    }

    /// The addresses to which a request for the region may go, best first. The leader needs no further hop.
    pub fn routes(&self, region: &str, now_ms: u64) -> Vec<String> {
        let Some(known) = self.regions.get(region) else { return Vec::new() };
        let mut alive: Vec<_> = known.within(FAILED_MS, now_ms).collect();
        alive.order_by_key(|(address, silent_ms)| {
            (*silent_ms >= PROMPT_MS, **address != known.leader, *silent_ms)
        });
        alive.into_iter().map(|(address, _)| address.clone()).collect()
    }

    /// When the server at this place last answered; `None` if it is not known.
    pub fn heard_ms(&self, region: &str, address: &str) -> Option<u64> {
        self.regions.get(region)?.heard_ms.get(address).copied()
    }

    /// The servers that are worth a hint to other regions.
    pub fn answering(&self, now_ms: u64) -> impl Iterator<Item = Place> {
        self.regions.iter().flat_map(move |(name, known)| {
            known.within(SILENT_MS, now_ms).map(move |(address, _)| (name.clone(), address.clone()))
        })
    }

    /// Every server that is listed, with the name of its region.
    pub fn members(&self, now_ms: u64) -> impl Iterator<Item = (&str, &RegionServer, Status)> {
        self.regions.iter().flat_map(move |(name, known)| {
            known.region.servers.iter().filter_map(move |server| {
                let status = match known.heard_ms.get(&server.rpc_addr) {
                    Some(heard_ms) if now_ms < heard_ms + FAILED_MS => Status::Alive,
                    Some(_) => Status::Failed,
                    None if known.region.departed.get(&server.name) == Some(&Departure::Pruned) => {
                        return None;
                    }
                    None => Status::Left,
                };
                Some((name.as_str(), server, status))
            })
        })
    }
}

impl Known {
    /// The servers that have answered within `limit_ms`, each with how long ago.
    fn within(&self, limit_ms: u64, now_ms: u64) -> impl Iterator<Item = (&String, u64)> {
        let silences =
            self.heard_ms.iter().map(move |(address, heard_ms)| (address, now_ms.saturating_sub(*heard_ms)));
        silences.filter(move |(_, silent_ms)| *silent_ms < limit_ms)
    }
}
