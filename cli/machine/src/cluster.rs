//! `cluster init`, `join` and `reset`: the commands that set up this machine.

mod checks;
mod config_dir;
mod error;
mod firewall;
mod flags;
mod init;
mod join;
mod network;
mod presence;
mod reset;
mod setup;
mod systemd;
mod text;

use commands::definition::Command;

pub fn commands() -> Vec<Command> {
    vec![init::command(), join::command(), reset::command()]
}
