//! Tests of the domain types.
#![expect(clippy::unwrap_used, reason = "helpers of tests may unwrap as tests may")]

mod artifacts;
mod by_name;
mod codec;
mod cores;
mod cron;
mod csi_clash;
mod csi_update;
mod data;
mod devices;
mod extra_claims;
mod fit;
mod gateway;
mod go_duration;
mod groups;
mod handover;
mod index_conflict;
mod injected_faults;
mod keyword;
mod multiregion;
mod namespace;
mod node_class;
mod node_faults;
mod ports;
mod rare;
mod rollback;
mod schedule;
mod task_event;
mod used;
mod variable;
mod without_consul;
