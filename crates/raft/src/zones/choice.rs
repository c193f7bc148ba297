//! Chooses the voters among servers with redundancy zones, without I/O.

use std::collections::BTreeSet;

use sorting::Inserted;

/// Two voters tolerate no failure, so a cluster of three servers or more has at least this many.
const VOTERS_MIN: usize = 3;

/// A member as the leader sees it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Server<'a> {
    pub(super) id: u64,
    /// `None` also while the cluster does not use zones.
    pub(super) zone: Option<&'a str>,
    /// Its operator wants it not to vote.
    pub(super) abstains: bool,
    pub(super) votes: bool,
    pub(super) leads: bool,
    /// A voter that has not failed, or another server that has kept up for a while.
    pub(super) is_able: bool,
}

/// The servers that should vote. A server that is not able keeps a vote only for lack of others, and never gets one.
pub(super) fn voters(servers: &[Server<'_>], min_quorum: usize) -> BTreeSet<u64> {
    let is_plain = |server: &&Server<'_>| server.zone.is_none() && !server.abstains;
    let possible = || servers.iter().filter(|server| server.votes || server.is_able);
    let mut chosen: Vec<&Server<'_>> = possible().filter(is_plain).collect();
    let zones: BTreeSet<&str> = servers.iter().filter_map(|server| server.zone).inserted();
    for zone in zones {
        let able =
            possible().filter(|server| server.zone == Some(zone) && server.is_able && !server.abstains);
        chosen.extend(able.min_by_key(|server| (!server.leads, !server.votes, server.id)));
    }
    let least = if servers.len() < VOTERS_MIN { 1 } else { VOTERS_MIN.max(min_quorum) };
    while chosen.len() < least {
        let in_zone = |zone: Option<&str>| chosen.iter().filter(|voter| voter.zone == zone).count();
        let rest = possible().filter(|server| chosen.iter().all(|voter| voter.id != server.id));
        let rank = |server: &&Server<'_>| {
            (!server.is_able, server.abstains, in_zone(server.zone), !server.leads, !server.votes, server.id)
        };
        let Some(next) = rest.min_by_key(rank) else { break };
        chosen.push(next);
    }
    chosen.into_iter().map(|server| server.id).inserted()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each word is a server: its zone or `-`, then `v` if it votes, `l` if it leads, `n` if it abstains and `x` if it is
    /// not able. Servers count from 0.
    fn chosen(words: &str) -> Vec<u64> {
        let servers = words.split(' ').zip(0..).map(|(word, id)| {
            let (zone, marks) = word.split_at(1);
            let [abstains, votes, leads, fails] = ['n', 'v', 'l', 'x'].map(|mark| marks.contains(mark));
            Server {
                id,
                zone: Some(zone).filter(|zone| *zone != "-"),
                abstains,
                votes,
                leads,
                is_able: !fails,
            }
        });
        voters(&servers.collect::<Vec<_>>(), 0).into_iter().collect()
    }

    #[test]
    fn each_zone_has_one_voter_and_a_standby_takes_its_place() {
        assert_eq!(chosen("av avl bv b c c"), [1, 2, 4]);
        assert_eq!(chosen("a avl bvx b cv c"), [1, 3, 4]);
        assert_eq!(chosen("avl bv cv dv ev e"), [0, 1, 2, 3, 4]);
        assert_eq!(chosen("avl bv cv -v -vx -nv"), [0, 1, 2, 3, 4], "a server without a zone always votes");
    }

    #[test]
    fn three_servers_are_three_voters() {
        assert_eq!(chosen("avl a a a"), [0, 1, 2]);
        assert_eq!(chosen("avl a bv bv"), [0, 2, 3], "a vote does not move without a reason");
        assert_eq!(chosen("-vl -n -n"), [0, 1, 2]);
        assert_eq!(chosen("avl an a bv"), [0, 2, 3], "a standby comes before one that abstains");
        assert_eq!(chosen("-vl -nv"), [0]);
        assert_eq!(chosen("-nvl"), [0]);
    }

    #[test]
    fn a_failed_zone_gives_its_vote_to_another_only_if_that_has_a_server_to_spare() {
        assert_eq!(chosen("avl a bv cvx cx"), [0, 1, 2]);
        assert_eq!(chosen("avl ax bv cvx cx"), [0, 2, 3]);
    }
}
