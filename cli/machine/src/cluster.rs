//! `cluster`: found a secure cluster, and add and remove its machines.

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

pub fn command() -> Command {
    let mut all = vec![init::command(), join::command(), reset::command()];
    all.extend(commands::command::cluster::commands());
    Command::group("cluster", "Set up a secure cluster, and add and remove machines", all)
}
