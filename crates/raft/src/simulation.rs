//! The disk and the network of a simulation.

use std::sync::Arc;

pub use disk::simulation::{DiskCounts, DiskSpeed, Draws, PowerLoss, Process, SimulatedDisk};
use futures::future::BoxFuture;
use proto::v1::Payload;
use tonic::Status;

pub use crate::network::method::{Method, Route};

/// Carries a message to an address, in place of gRPC.
pub type Carrier =
    Arc<dyn Fn(String, Method, Payload) -> BoxFuture<'static, Result<Payload, Status>> + Send + Sync>;

/// The disk and network of a simulated server.
#[derive(Clone)]
pub struct Simulated {
    pub disk: SimulatedDisk,
    pub carrier: Carrier,
}
