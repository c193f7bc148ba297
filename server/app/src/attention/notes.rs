//! Remembers the faults that only this server sees: its own warnings, and the machines and tokens that it refuses.
//!
//! Their sources repeat them, so nothing is stored. The servers learn of each other's notes through their probes.

use std::collections::BTreeMap;

use model::condition::{ConditionKind, Fault, SubjectType};
use model::machine::{Machine, MachineRefusal};
use model::{Named, Node, NodeId};
use parking_lot::Mutex;
use proto::v1::NotedFault;

use super::Item;
use crate::{Attentions, Machines};

/// A note lasts longer than an agent's longest pause between two attempts.
pub(super) const NOTE_MS: u64 = 90_000;
/// The most notes of each kind. They travel with every probe.
const NOTES_MAX: usize = 20;
/// The most characters of a text that an agent or a user has chosen.
const TEXT_MAX: usize = 400;

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum About {
    ThisServer,
    Machine(NodeId),
    /// By its accessor id.
    Token(String),
}

#[derive(Default)]
pub(crate) struct Notes(Mutex<BTreeMap<(ConditionKind, About), Note>>);

struct Note {
    reason: String,
    end_ms: u64,
}

impl Machines<'_> {
    /// Notes a refusal that lasts until an operator acts.
    pub fn note_refusal(self, node: &Node, why: &str) {
        let reason = format!("The servers refuse node {}: {}.", printable(&node.name), printable(why));
        self.app.attention().note(
            ConditionKind::MachineRefused,
            About::Machine(node.id),
            Some(reason),
            NOTE_MS,
        );
    }

    /// Notes that the agent of a former member keeps trying.
    pub(crate) fn note_former_member(self, id: NodeId, name: &str) {
        let reason = format!("The servers refuse node {}: {}.", printable(name), MachineRefusal::NoMember);
        self.app.attention().note(ConditionKind::MachineRefused, About::Machine(id), Some(reason), NOTE_MS);
    }

    /// Notes why a machine cannot renew its certificate, or that it can.
    pub fn note_renewal(self, machine: &Machine, failure: Option<&str>) {
        let reason = failure
            .map(|why| format!("Machine {} cannot renew its certificate: {}.", machine.name, printable(why)));
        self.app.attention().note(ConditionKind::RenewalFailed, About::Machine(machine.id), reason, NOTE_MS);
    }
}

impl Attentions<'_> {
    /// Notes a warning about this server, or its end. It also ends unless the caller repeats it each minute.
    pub fn note_own_warning(self, kind: ConditionKind, text: Option<&str>) {
        let reason = text.map(|text| format!("Server {}: {}.", self.app.options.raft.name, printable(text)));
        self.note(kind, About::ThisServer, reason, NOTE_MS);
    }

    /// Warns if the disk of one of these directories is filling up, and returns whether one is.
    pub async fn look_at_disks(self, dirs: Vec<std::path::PathBuf>, has_warned: bool) -> bool {
        let look = move || dirs.iter().find_map(|dir| workdir::space::shortage(dir, has_warned));
        let shortage = runtime::task::spawn_blocking(look).await.ok().flatten();
        self.note_own_warning(ConditionKind::DiskFilling, shortage.as_deref());
        shortage.is_some()
    }

    pub(crate) fn own_notes(self) -> Vec<NotedFault> {
        let state = self.app.state();
        let mut notes = self.app.notes.0.lock();
        notes.retain(|key, note| {
            let is_over = match key {
                (ConditionKind::MachineRefused, About::Machine(id)) => {
                    state.node(*id).is_some_and(|node| !node.is_unreachable())
                }
                (_, About::Machine(id)) => state.machine(*id).is_none(),
                (ConditionKind::TokenExpires, About::Token(accessor)) => state
                    .acl()
                    .tokens
                    .get(accessor)
                    .is_none_or(|token| token.is_expired(self.app.clock.now_ns())),
                _ => false,
            };
            !is_over && self.app.now_ms() < note.end_ms
        });
        let shown = notes.iter().map(|((kind, about), note)| {
            let (subject, id) = match about {
                About::ThisServer => (SubjectType::Server, self.app.options.raft.name.clone()),
                About::Machine(id) => (SubjectType::Machine, id.text()),
                About::Token(accessor) => (SubjectType::Token, accessor.clone()),
            };
            NotedFault {
                subject: subject.as_str().to_owned(),
                id,
                kind: kind.as_str().to_owned(),
                reason: note.reason.clone(),
            }
        });
        shown.collect()
    }

    /// The notes of all servers that answer.
    pub(super) fn noted(self) -> Vec<Item> {
        let servers = self.app.raft.members().into_iter().map(|member| member.id);
        let others =
            servers.filter(|id| *id != self.app.raft.server_id() && self.app.servers().reachable(*id));
        let mut distinct = BTreeMap::new();
        for note in
            others.flat_map(|id| self.app.servers().seen(id).condition.notes.clone()).chain(self.own_notes())
        {
            if let Some(subject) = SubjectType::from_name(&note.subject)
                && let Some(kind) = ConditionKind::named(subject, &note.kind)
            {
                let fault = Fault { kind, reason: note.reason };
                distinct.insert((kind, note.id.clone()), Item::new(subject, note.id, fault));
            }
        }
        distinct.into_values().collect()
    }

    pub(super) fn note(self, kind: ConditionKind, about: About, reason: Option<String>, lasts_ms: u64) {
        let key = (kind, about);
        let mut notes = self.app.notes.0.lock();
        notes.remove(&key);
        let has_room = notes.keys().filter(|(other, _)| *other == kind).count() < NOTES_MAX;
        if let Some(reason) = reason.filter(|_| has_room) {
            notes.insert(key, Note { reason, end_ms: self.app.now_ms() + lasts_ms });
        }
    }
}

pub(super) fn printable(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(TEXT_MAX).collect()
}
