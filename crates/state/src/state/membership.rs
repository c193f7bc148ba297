//! Queries of the cluster's CA, members and join tokens. Their writes advance [`crate::Table::Configurations`].

use std::sync::Arc;

use imbl::OrdMap;
use model::NodeId;
use model::id::Seed;
use model::machine::{
    COLLECTED_KEYS_MAX, CaRoot, ClusterCa, JoinToken, Machine, MachineRefusal, MachineRole, REMOVED_KEYS_MAX,
    RemovedKey,
};
use sorting::SliceOrder;

use crate::{MembershipChange, State};

/// A restore can add a backup's records to a full table. Each later removal then drops at most this many.
const DISPLACED_MAX: usize = 1_000;

#[derive(Debug, Clone, Default)]
pub(crate) struct Membership {
    pub(crate) ca: Option<Arc<ClusterCa>>,
    pub(crate) machines: OrdMap<NodeId, Arc<Machine>>,
    /// By the hashes of their secrets.
    pub(crate) tokens: OrdMap<String, Arc<JoinToken>>,
    /// No key is both here and in `machines`.
    pub(crate) removed_keys: OrdMap<NodeId, RemovedKey>,
}

/// What a state knows about the holder of a key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MachineStanding {
    Member(Arc<Machine>),
    /// It says that it joined later than this state reaches.
    Unseen,
    /// It is a node that joined after the backup from which this state was restored.
    Forgotten,
    /// Its key is on record as removed, or its certificate shows that it was a member which no restore has lost.
    Removed,
    /// It may join with a token.
    Stranger,
}

impl State {
    /// `None` unless the cluster comes from `cluster init`.
    pub fn cluster_ca(&self) -> Option<&Arc<ClusterCa>> {
        self.membership.ca.as_ref()
    }

    pub fn machine(&self, id: NodeId) -> Option<&Arc<Machine>> {
        self.membership.machines.get(&id)
    }

    pub fn machines(&self) -> impl Iterator<Item = &Arc<Machine>> {
        self.membership.machines.values()
    }

    /// The machine of raft's member with this name and IP address. Raft knows a server by its name, which a reinstalled
    /// machine takes over. The servers of a restored backup were members of another raft, and so they come last.
    pub fn server_named(&self, name: &str, ip: Option<&str>) -> Option<&Arc<Machine>> {
        let named = self.machines().filter(|machine| machine.role.is_server() && machine.name == name);
        named.max_by_key(|machine| {
            (!machine.is_inherited, ip == Some(&machine.address), machine.joined_at, machine.join_index)
        })
    }

    pub fn removed_key(&self, id: NodeId) -> Option<&RemovedKey> {
        self.membership.removed_keys.get(&id)
    }

    /// The change that removes a member. The oldest records of the same kind make room for that of its key.
    pub fn removal_of(&self, id: NodeId, seed: Seed, is_collected: bool) -> MembershipChange {
        let alike = self.membership.removed_keys.iter().filter(|(_, key)| key.is_collected == is_collected);
        let mut alike = Vec::from_iter(alike.map(|(id, key)| (key.removed_at, *id)));
        let keys_max = if is_collected { COLLECTED_KEYS_MAX } else { REMOVED_KEYS_MAX };
        let surplus = (alike.len() + 1).saturating_sub(keys_max).min(DISPLACED_MAX);
        if surplus > 0 {
            alike.order();
        }
        let displaced = alike.into_iter().take(surplus).map(|(_, id)| id).collect();
        MembershipChange::Expel { id, seed, is_collected, displaced }
    }

    /// Includes those that have lately ceased to be valid.
    pub fn join_tokens(&self) -> impl Iterator<Item = &Arc<JoinToken>> {
        self.membership.tokens.values()
    }

    /// # Errors
    /// Says why no machine can join with this token at `now`, in seconds since 1970.
    pub fn valid_join_token(&self, secret_hash: &str, now: i64) -> Result<&Arc<JoinToken>, MachineRefusal> {
        let token = self.membership.tokens.get(secret_hash).ok_or(MachineRefusal::UnknownToken)?;
        token.check(now).map(|()| token)
    }

    /// `claimed` is what a certificate says, and `issuer` the root of this state that has signed it.
    pub fn standing_of(&self, claimed: &Machine, issuer: Option<&CaRoot>) -> MachineStanding {
        if let Some(machine) = self.machine(claimed.id) {
            MachineStanding::Member(Arc::clone(machine))
        } else if self.removed_key(claimed.id).is_some() {
            MachineStanding::Removed
        } else if self.cluster_ca().is_none() || claimed.join_index > self.index() {
            MachineStanding::Unseen
        } else if claimed.role == MachineRole::Node
            && issuer.is_some_and(|root| root.may_have_forgotten(claimed.join_index))
        {
            MachineStanding::Forgotten
        } else if issuer.is_some_and(|root| !root.has_gap_at(claimed.join_index)) {
            MachineStanding::Removed
        } else {
            MachineStanding::Stranger
        }
    }

    /// The CA of a backup if a restore would take over its roots, members and tokens. It does not if the backup is this
    /// cluster's own, because the present ones are newer.
    pub fn foreign_ca_of<'a>(&self, backup: &'a State) -> Option<&'a Arc<ClusterCa>> {
        backup.cluster_ca().filter(|saved| self.cluster_ca().is_none_or(|own| own.origin != saved.origin))
    }
}
