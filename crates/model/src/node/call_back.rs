//! What one node finds when it calls the ports that another has opened to test its network.

use std::net::SocketAddr;

use serde::{Deserialize, Serialize};

/// The most ports that a node asks another to call: one for each bridge, and one in the machine's own network.
pub const PORTS_MAX: usize = 8;

/// Which packets of a call have arrived. The better ones are greater.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Arrival {
    Nothing,
    /// Packets of this many bytes have arrived, and those of full size have not.
    UpTo(u16),
    Whole,
}

impl Arrival {
    /// The form of the API: 0 for nothing, and the largest size that IP has for all.
    pub fn bytes(self) -> u16 {
        match self {
            Arrival::Nothing => 0,
            Arrival::UpTo(bytes) => bytes,
            Arrival::Whole => u16::MAX,
        }
    }

    pub fn from_bytes(bytes: u16) -> Arrival {
        match bytes {
            0 => Arrival::Nothing,
            u16::MAX => Arrival::Whole,
            bytes => Arrival::UpTo(bytes),
        }
    }
}

/// One node's calls.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CallBack {
    /// The name of the node that has called.
    pub caller: String,
    /// The address of its tasks.
    pub address: String,
    pub arrivals: Vec<(SocketAddr, Arrival)>,
}
