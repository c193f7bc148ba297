//! What the probes say is wrong with each server.

use controllers::attention::ServerFaults;
use controllers::health;
use model::condition::{
    CLOCK_OFF_SECONDS, ConditionKind, Conditions, Delay, Fault, Subject, SubjectType, skew_in_words,
};
use model::id::DEFAULT_NAMESPACE;
use raft::Member;
use sorting::{Inserted, SliceOrder};

use super::Item;
use crate::Attentions;

impl Attentions<'_> {
    /// A sentence for each server and machine that needs attention or has a warning.
    pub fn warnings_about_machines(self) -> Vec<String> {
        let noted = self.noted().into_iter().filter(|item| item.subject != SubjectType::Token);
        let conditions = self.server_items().into_iter().chain(noted).flat_map(|item| item.conditions.each());
        let sentences = conditions.map(|condition| match condition.well_since_ns {
            0 => condition.reason,
            _ => format!("This has ended less than a minute ago: {}", condition.reason),
        });
        sentences.collect()
    }

    /// One lost probe says little, so a silent server counts only once the leader has stored that. The rest counts at
    /// once, because servers that cannot write store nothing.
    pub(super) fn server_items(self) -> Vec<Item> {
        let state = self.app.state();
        let items = self.server_faults().into_iter().filter_map(|(name, faults)| {
            let evident = faults.into_iter().filter(|fault| fault.kind.policy().delay == Delay::Evident);
            let conditions = Conditions::present(state.condition(&Subject::Server(name.clone())), evident)?;
            Some(Item::new(SubjectType::Server, name, conditions))
        });
        items.chain(self.servers_without_notifications()).collect()
    }

    /// Any server may lead tomorrow, and one that lacks the block of the others would post nothing.
    fn servers_without_notifications(self) -> Vec<Item> {
        let (with, without) = self.servers_by_notifications_block();
        let has_settings =
            self.app.state().variable(DEFAULT_NAMESPACE, acl::NOTIFICATIONS_VARIABLE).is_some();
        let Some(other) = with.first().filter(|_| !has_settings) else { return Vec::new() };
        let warning = |name: String| {
            let reason = format!(
                "Server {name} posts no notifications while it leads, because it lacks the block server.notifications, \
                 which server {other} has. Run `drover setup notifications`, or give every server that block."
            );
            Item::new(SubjectType::Server, name, Fault { kind: ConditionKind::WebhookFails, reason })
        };
        without.into_iter().map(warning).collect()
    }

    /// The names of the servers that have the block `notifications`, and of those that are known to lack it. A silent
    /// server counts with its last report, because its failure may be what has made another one lead.
    pub(crate) fn servers_by_notifications_block(self) -> (Vec<String>, Vec<String>) {
        let (mut with, mut without) = (Vec::new(), Vec::new());
        for Member { id, name, .. } in self.app.raft.members() {
            let has_block = if id == self.app.raft.server_id() {
                Some(self.app.options.notifications.is_some())
            } else {
                self.app.servers().seen(id).condition.has_notifications
            };
            match has_block {
                Some(true) => with.push(name),
                Some(false) => without.push(name),
                None => {}
            }
        }
        (with, without)
    }

    pub(crate) fn server_faults(self) -> ServerFaults {
        let followers = self.app.servers().followers();
        let of_member = |(member, skew): (Member, i64)| {
            let Member { id, name, rpc_addr, .. } = member;
            let mut faults = Vec::new();
            let mut add = |kind, reason| faults.push(Fault { kind, reason });
            let behind = followers.iter().find(|follower| follower.id == id && !follower.obstacle.is_empty());
            // A server that is silent or cannot write falls behind too.
            match (self.app.servers().seen(id).fault, behind) {
                (Some(fault @ health::Fault::DiskFull), _) => {
                    add(ConditionKind::CannotWrite, format!("Server {name} cannot write: {fault}."));
                }
                (Some(fault @ (health::Fault::Silent | health::Fault::CutOff)), _) => {
                    add(
                        ConditionKind::Unreachable,
                        format!("Server {name} at {rpc_addr} takes no part: {fault}."),
                    );
                }
                (_, behind) => {
                    let behind = behind.map(|behind| {
                        format!("Server {name} is not catching up with the leader: {}.", behind.obstacle)
                    });
                    let path = self
                        .app
                        .servers()
                        .leader_beyond_large_probes(id)
                        .map(|leader| wrong_mtu(&name, &leader.name));
                    if let Some(reason) =
                        behind.into_iter().chain(path).reduce(|first, second| format!("{first} {second}"))
                    {
                        add(ConditionKind::Lagging, reason);
                    }
                }
            }
            if skew != 0 && self.app.servers().reachable(id) {
                let reason =
                    format!("The clock of server {name} is {} the other servers'.", skew_in_words(skew));
                add(ConditionKind::ClockOff, reason);
            }
            (name, faults)
        };
        self.server_skews().into_iter().map(of_member).inserted()
    }

    /// By how many seconds each server's clock is ahead of the median, which blames this server too if it is the one.
    pub(crate) fn server_skews(self) -> Vec<(Member, i64)> {
        let members = self.app.raft.members();
        let ahead = |member: &Member| self.app.servers().seen(member.id).skew.seconds;
        let mut all: Vec<_> = members.iter().filter_map(ahead).collect();
        all.order();
        let median = all.get(all.len() / 2).copied().unwrap_or(0);
        let with_skew = |member: Member| {
            let skew = ahead(&member).map(|own| own - median).filter(|skew| skew.abs() >= CLOCK_OFF_SECONDS);
            (member, skew.unwrap_or(0))
        };
        members.into_iter().map(with_skew).collect()
    }
}

fn wrong_mtu(server: &str, leader: &str) -> String {
    format!(
        "Small probes pass between server {server} and the leader {leader}, but large ones do not, so large writes may \
         fail. Check that the MTU of their interfaces is no larger than that of the path."
    )
}
