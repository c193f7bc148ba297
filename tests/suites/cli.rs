//! The command line, as a user runs it. `recorded` compares it with Nomad's, and the other modules test what the
//! recordings lack.

mod addresses;
mod as_typed;
mod demo;
mod first_day;
mod golden;
mod jobs;
mod large_and_busy;
mod mistakes;
mod monitors;
mod operators;
mod recorded;
mod scripts;
mod secrets;
