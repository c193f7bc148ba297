//! Copies a Nomad cluster's objects into Drover, and hands its jobs over one by one. See `docs/internals/import.md`.
//!
//! Objects stay JSON on their way, so that each cluster judges what it is sent. Decisions read them through the
//! types of the API.

mod check;
mod checks;
mod cluster;
mod command;
mod connect;
mod contents;
mod copy;
mod data;
mod decide;
mod error;
mod handover;
mod health;
mod homes;
mod inputs;
mod job;
mod keys;
mod kind;
mod moves;
mod object;
mod obstacles;
mod partial;
mod record;
mod remains;
mod report;
mod slots;
mod stub;
mod volumes;
mod write;

pub use check::ClientErrors;
pub use check::upgrade::command as upgrade_check;
pub use command::command;

use cluster::Name;
use connect::{Clusters, SOURCE_PREFIX};
use copy::Import;
use error::Error;
use handover::Rules;
use moves::{Direction, Moves};
