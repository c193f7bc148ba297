//! Tasks that run only on the leader and do the I/O for the controllers. They last for one tenure, and a new leader
//! rebuilds them from the state.

pub(crate) mod autopilot;
pub mod autoscaler;
mod backups;
mod feature_level;
pub(crate) mod gc;
mod hand_over;
pub(crate) mod keys;
pub mod liveness;
pub(crate) mod locks;
mod node_status;
mod notifications;
mod orders;
mod replication;
mod restored_volumes;
mod settings;
pub(crate) mod tenure;
mod turns;
mod volumes;
mod worker;
