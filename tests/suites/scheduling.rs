//! Where allocations run, what makes room for them, and how they leave a node.

mod blocked;
mod devices;
mod disconnects;
mod drain_commands;
mod drains;
mod evictions;
mod explain;
mod protected;
mod quotas;
mod room;
