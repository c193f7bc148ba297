//! Answers DNS questions about services and nodes, over UDP and TCP. See `docs/internals/discovery.md`.

mod asker;
pub(crate) mod bridge;
mod datagrams;
mod forward;
mod listen;
mod lookup;
mod name;
mod records;
mod reply;

use std::net::SocketAddr;
use std::sync::Arc;

use runtime::Mint;
use simple_dns::rdata::{CNAME, RData};
use simple_dns::{CLASS, OPCODE, Packet, PacketFlag, QTYPE, Question, RCODE, SimpleDnsError, TYPE};
use sorting::SliceOrder;

use crate::node::live::LiveNode;
use crate::task::context::TaskContext;
use asker::Askers;
pub(crate) use listen::Sockets;
use lookup::Lookups;
use name::{Asked, Subject};
use reply::{Entry, Reply};

/// Shared by all listeners of an agent.
pub(crate) struct Resolver {
    node: Arc<LiveNode>,
    lookups: Lookups,
    mint: Mint,
    /// `None` if a name without a namespace covers all of them.
    askers: Option<Askers>,
    callers: Arc<config::Callers>,
}

/// How a question arrived.
#[derive(Clone, Copy)]
struct Route {
    tcp: bool,
    peer: SocketAddr,
    /// The address that was asked.
    own: SocketAddr,
    /// The sender is on the bridge, so names outside the cluster go to the machine's resolvers.
    forwards: bool,
}

impl Resolver {
    pub(crate) fn new(tasks: &TaskContext, callers: Arc<config::Callers>) -> Arc<Self> {
        Arc::new(Resolver {
            node: Arc::clone(&tasks.node),
            lookups: Lookups::new(Arc::clone(&tasks.answers)),
            mint: tasks.mint.clone(),
            askers: tasks.addresses.clone().map(Askers::new),
            callers,
        })
    }

    /// A refused sender gets no response, because its address may be forged.
    fn serves(&self, route: Route) -> bool {
        let sender = route.peer.ip();
        route.forwards
            || self
                .callers
                .admit_address(config::OpenPort::Dns, sender)
                .inspect_err(|refusal| transport::log_refusal(sender, &refusal.to_string()))
                .is_ok()
    }

    /// The response to a message; `None` for one that is no question.
    async fn respond(&self, message: &[u8], route: Route) -> Option<Vec<u8>> {
        let packet = match Packet::parse(message) {
            Ok(packet) => packet,
            Err(SimpleDnsError::TooManyQuestions) => return reply::format_error(message),
            // The machine's resolvers may know a type of record that the parser does not.
            Err(_) if route.forwards => return forward::ask(message, route.tcp).await,
            Err(_) => return reply::format_error(message),
        };
        if packet.has_flags(PacketFlag::RESPONSE) {
            return None;
        }
        let ([question], OPCODE::StandardQuery) = (&packet.questions[..], packet.opcode()) else {
            return reply::format_error(message);
        };
        let written = question.qname.to_string().to_ascii_lowercase();
        let mut reply = match Asked::parse(&written) {
            Some(asked) => self.resolve(&asked, question, route).await,
            None => None,
        };
        if let Some(reply) = reply.as_mut().filter(|_| route.forwards) {
            self.follow_alias(reply, question.qtype, route).await;
        }
        if reply.is_none()
            && route.forwards
            && let Some(response) = forward::ask(message, route.tcp).await
        {
            return Some(response);
        }
        reply
            .unwrap_or(Reply { authoritative: false, ..Reply::new(RCODE::ServerFailure) })
            .encode(&packet, route)
    }

    /// Adds the addresses of a service that is registered with a host name. A task's C library does not ask for them.
    async fn follow_alias(&self, reply: &mut Reply, kind: QTYPE, route: Route) {
        let ([only], QTYPE::TYPE(TYPE::A | TYPE::AAAA)) = (&reply.entries[..], kind) else { return };
        let RData::CNAME(CNAME(host)) = &only.answer.rdata else { return };
        let found = match Asked::parse(&host.to_string().to_ascii_lowercase()) {
            Some(asked) => {
                let question = Question::new(host.clone(), kind, CLASS::IN.into(), false);
                self.resolve(&asked, &question, route).await.map(|answer| answer.entries)
            }
            None => {
                let found = forward::addresses(host, kind, self.mint.below(1 << 16) as u16).await;
                found.map(|all| all.into_iter().map(|answer| Entry { answer, additional: None }).collect())
            }
        };
        reply.entries.extend(found.unwrap_or_default());
    }

    /// `None` for an address that is not the cluster's.
    async fn resolve(&self, asked: &Asked<'_>, question: &Question<'_>, route: Route) -> Option<Reply> {
        let node = self.node.now();
        let lacks_namespace = matches!(asked.subject, Subject::Service { .. }) && asked.namespace.is_none();
        let askers = self.askers.as_ref().filter(|_| lacks_namespace);
        let found = self.lookups.find(asked, askers.map(|askers| (askers, route)), &node.datacenter).await;
        if matches!(asked.subject, Subject::Reverse(_)) && found.as_ref().is_none_or(Vec::is_empty) {
            return None;
        }
        let Some(mut found) = found else { return Some(Reply::new(RCODE::ServerFailure)) };
        found.order_by_cached_key(|_| self.mint.below(u64::MAX));
        Some(records::reply(asked, question, &found, &node))
    }
}
