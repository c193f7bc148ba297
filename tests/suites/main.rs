//! The suites, as one program so that they are linked once. `contributing/testing.md` says what each checks.

mod agent;
mod api;
mod arch;
mod attention;
mod backups;
mod chaos;
mod cli;
mod contract;
mod costs;
mod fuzz;
mod import;
mod jobs;
mod machines;
mod networking;
mod nodes;
mod regions;
mod rig;
mod scheduling;
mod security;
mod servers;
mod session;
mod setups;
mod tasks;
mod ui;
mod upgrades;
mod volumes;
