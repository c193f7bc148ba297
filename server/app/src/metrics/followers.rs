//! How each other server follows the leader.

use raft::{Following, Raft};
use runtime::metrics::Scrape;

pub(super) fn collect(raft: &Raft, scrape: &mut Scrape) {
    let members = raft.members();
    for follower in raft.followers() {
        let Some(member) = members.iter().find(|member| member.id == follower.id) else { continue };
        let labels = scrape.labels([("server", member.name.as_str())]);
        let is_not_gaining = matches!(follower.following, Following::NotGaining(_));
        scrape.gauge("nomad.raft.follower.round_trip", &labels, follower.round_trip.as_secs_f64() * 1_000.0);
        scrape.gauge("nomad.raft.follower.entries_behind", &labels, follower.entries_behind as f64);
        scrape.gauge("nomad.raft.follower.not_gaining", &labels, f64::from(is_not_gaining));
    }
}
