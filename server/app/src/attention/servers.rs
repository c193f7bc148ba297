//! What the probes say is wrong with each server.

use controllers::attention::ServerFaults;
use controllers::health::Fault;
use model::condition::{CLOCK_OFF_SECONDS, Condition, ConditionKind, Subject, skew_in_words};
use raft::Member;
use scheduler::explain::with_stored;
use sorting::{Inserted, SliceOrder};

use crate::App;

impl App {
    /// A sentence for each server that needs attention.
    pub fn server_warnings(&self) -> Vec<String> {
        let sentence = |(_, condition): (_, Condition)| match condition.well_since_ns {
            0 => condition.reason,
            _ => format!("This has ended less than a minute ago: {}", condition.reason),
        };
        self.server_conditions().into_iter().map(sentence).collect()
    }

    /// One lost probe says little, so a silent server counts only once the leader has stored that. The rest counts at
    /// once, because servers that cannot write store nothing.
    pub(super) fn server_conditions(&self) -> Vec<(Subject, Condition)> {
        let state = self.state();
        let conditions = self.server_faults().into_iter().filter_map(|(name, fault)| {
            let subject = Subject::Server(name);
            let evident = fault.filter(|(kind, _)| *kind != ConditionKind::Unreachable);
            with_stored(&state, &subject, evident).map(|condition| (subject, condition))
        });
        conditions.collect()
    }

    pub(crate) fn server_faults(&self) -> ServerFaults {
        let followers = self.followers();
        let of_member = |(member, skew): (Member, i64)| {
            let (name, address) = (&member.name, &member.rpc_addr);
            let behind =
                followers.iter().find(|follower| follower.id == member.id && !follower.obstacle.is_empty());
            let fault = match (self.seen(member.id).fault, behind) {
                (Some(fault @ Fault::DiskFull), _) => {
                    Some((ConditionKind::CannotWrite, format!("Server {name} cannot write: {fault}.")))
                }
                (Some(fault @ (Fault::Silent | Fault::CutOff)), _) => Some((
                    ConditionKind::Unreachable,
                    format!("Server {name} at {address} takes no part: {fault}."),
                )),
                (_, Some(behind)) => Some((
                    ConditionKind::Lagging,
                    format!("Server {name} does not gain on the leader: {}.", behind.obstacle),
                )),
                _ if skew != 0 => Some((
                    ConditionKind::ClockOff,
                    format!("The clock of server {name} is {} the other servers'.", skew_in_words(skew)),
                )),
                _ => None,
            };
            (member.name, fault)
        };
        self.server_skews().into_iter().map(of_member).inserted()
    }

    /// By how many seconds each server's clock is ahead of the median, which blames this server too if it is the one.
    pub(crate) fn server_skews(&self) -> Vec<(Member, i64)> {
        let members = self.raft.members();
        let ahead = |member: &Member| self.seen(member.id).skew.seconds;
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
