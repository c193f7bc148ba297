//! Devices and memory locality that a task asks for.

use super::{Affinity, Constraint};
use crate::wire::{List, wire};

wire! {
    /// Devices of one kind that a task needs.
    RequestedDevice {
        /// Preferences among the devices.
        "Affinities" affinities: List<Affinity>,
        /// Conditions that a device must meet.
        "Constraints" constraints: List<Constraint>,
        /// The number of devices.
        "Count" count: Option<u64>,
        /// The kind of device: `type`, `vendor/type` or `vendor/type/model`.
        "Name" name: String,
    }
    /// How close a task's cores must be to each other. Drover does not schedule by it.
    Numa {
        /// Must be `none`.
        "Affinity" affinity: String,
        /// Has no effect.
        "Devices" devices: List<String>,
    }
}
