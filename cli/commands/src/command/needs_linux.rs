//! The commands that run or set up an agent. The binary for workstations lists them, and refuses them.

use model::shell::Suggestion;

use crate::definition::{Command, Kind};

/// A command's name, and its line in the help text.
#[derive(Clone, Copy)]
pub struct Listing {
    pub name: &'static str,
    pub about: &'static str,
}

pub const AGENT: Listing =
    Listing { name: "agent", about: "Run a Drover agent: a server, a client, or both" };
pub const DEMO: Listing =
    Listing { name: "demo", about: "Run a demo cluster of several servers and clients on this machine" };
pub const CLUSTER_INIT: Listing =
    Listing { name: "init", about: "Make this machine the first server and node of a new cluster" };
pub const CLUSTER_JOIN: Listing = Listing { name: "join", about: "Add this machine to a cluster" };
pub const CLUSTER_RESET: Listing =
    Listing { name: "reset", about: "Stop this machine's agent and tasks, and set its key and state aside" };
pub const CONFIG_VALIDATE: Listing =
    Listing { name: "validate", about: "Check configuration files and directories" };

impl Listing {
    pub fn refused(self) -> Command {
        Command { name: self.name, about: self.about, kind: Kind::NeedsLinux, ..Command::default() }
    }
}

pub fn message(command: &Suggestion) -> String {
    format!(
        "\"{command}\" needs Linux and the full binary, and this is the binary for workstations. Run it on a \
         Linux machine that has Drover installed."
    )
}
