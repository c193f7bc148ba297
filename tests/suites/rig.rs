//! The parts of the test rig itself, which other suites rely on.

mod damage;
mod history;
mod owner;
mod plans;
mod proxy;
mod pulse;
mod reserve;
