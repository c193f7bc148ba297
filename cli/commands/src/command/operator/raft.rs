//! `operator raft`: manage the Raft peers.

mod list_peers;
mod remove_peer;
mod transfer_leadership;

use crate::args::General;
use crate::definition::Command;
use crate::flags;

flags! {
    #[derive(Debug)]
    struct RaftPeer {
        general: General,
        /// Address of the server. Only for a transfer: a removal needs -peer-id
        peer_address: Option<String> = value("host:port"),
        /// ID of the server
        peer_id: Option<String> = value("id"),
    }
}

pub(super) fn command() -> Command {
    let subcommands = vec![
        list_peers::command(),
        remove_peer::command(),
        transfer_leadership::command(),
        Command::unsupported("info"),
        Command::unsupported("logs"),
        Command::unsupported("state"),
    ];
    Command::group("raft", "Manage the Raft peers", subcommands).usage("<subcommand> [options]")
}

/// The query parameter and value that identify the peer.
fn named(args: &RaftPeer) -> Option<(&'static str, &str)> {
    let both = [("id", &args.peer_id), ("address", &args.peer_address)];
    both.into_iter().find_map(|(how, text)| {
        let text = text.as_deref().filter(|text| !text.is_empty())?;
        Some((how, text))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_server_is_named_by_id_or_address() {
        let peer = |id: Option<&str>, address: Option<&str>| RaftPeer {
            general: crate::args::General::default(),
            peer_id: id.map(str::to_owned),
            peer_address: address.map(str::to_owned),
        };
        assert_eq!(named(&peer(Some("7"), Some("h:1"))), Some(("id", "7")));
        assert_eq!(named(&peer(Some(""), Some("h:1"))), Some(("address", "h:1")));
        assert_eq!(named(&peer(None, Some(""))), None);
    }
}
