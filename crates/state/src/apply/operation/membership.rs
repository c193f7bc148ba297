//! Writes the cluster's CA, members and join tokens.

use std::sync::Arc;

use model::NodeId;
use model::id::Seed;
use model::machine::{
    ClusterCa, DAY, JOIN_TOKENS_MAX, JoinToken, MACHINES_MAX, Machine, MachineRefusal, RemovedKey,
};

use super::DONE;
use crate::apply::Tx;
use crate::command::membership::MembershipChange;
use crate::state::membership::{MachineStanding, Membership};
use crate::{Answer, Refusal, RowKey, State, Table};

/// An expired token stays this long, so that its user learns why it is refused.
const EXPIRED_TOKENS_STAY: i64 = 7 * DAY;

impl Tx<'_> {
    pub(super) fn change_membership(&mut self, change: &MembershipChange) -> Result<Answer, Refusal> {
        match change {
            MembershipChange::Found { ca, founder, tokens } => {
                self.put_ca(ca.clone())?;
                self.put_machine(founder.clone());
                tokens.iter().for_each(|token| self.put_join_token(token.clone()));
            }
            MembershipChange::PutCa { ca, revokes_tokens } => {
                self.put_ca(ca.clone())?;
                self.revoke_join_tokens(|_| *revokes_tokens);
            }
            MembershipChange::CreateToken { token } => self.create_join_token(token)?,
            MembershipChange::RevokeToken { secret_hash } => {
                self.revoke_join_tokens(|token| token.secret_hash == *secret_hash);
            }
            MembershipChange::Join { machine, secret_hash } => self.join_machine(machine, secret_hash)?,
            MembershipChange::Readmit { machine, issuer } => self.readmit_machine(machine, issuer)?,
            MembershipChange::Remove { id, seed } => self.remove_machine(*id, *seed)?,
            MembershipChange::Expel { id, seed, is_collected, displaced } => {
                self.remove_machine(*id, *seed)?;
                // Its key is refused from now on, so nothing can wait for its return.
                if !is_collected && self.has_rule(crate::Rule::RemovalGivesAllocationsUp) {
                    self.give_up_allocs_of(*id);
                }
                self.record_removed_key(*id, *is_collected, displaced);
            }
        }
        Ok(DONE)
    }

    /// Keeps the running servers' CA, members, removed keys and tokens through a restore. Those of another cluster's backup
    /// are added, with its roots as the predecessors of the present ones.
    pub(in crate::apply) fn keep_membership(&mut self, replaced: &State, saved_index: u64) {
        let Some(own) = replaced.cluster_ca() else { return };
        let foreign = replaced.foreign_ca_of(self.state).cloned();
        let saved = std::mem::replace(&mut self.state.membership, Arc::clone(&replaced.membership));
        let Some(mut ca) = foreign.map(Arc::unwrap_or_clone) else { return };
        ca.roots.retain(|root| own.roots.iter().all(|known| known.pin != root.pin));
        for root in &mut ca.roots {
            root.forgotten_joins.push(saved_index.saturating_add(1)..self.index);
        }
        ca.hand_over(own.roots.iter().cloned(), self.now_seconds());
        let is_inherited = self.has_rule(crate::Rule::InheritedMachinesAreMarked);
        let kept = Arc::make_mut(&mut self.state.membership);
        kept.ca = Some(Arc::new(ClusterCa { origin: own.origin.clone(), modify_index: self.index, ..ca }));
        for (id, machine) in saved.machines.iter().filter(|(id, _)| replaced.removed_key(**id).is_none()) {
            let inherited = || Arc::new(Machine { is_inherited, ..Machine::clone(machine) });
            kept.machines.entry(*id).or_insert_with(inherited);
        }
        for (id, key) in saved.removed_keys.iter().filter(|(id, _)| replaced.machine(**id).is_none()) {
            kept.removed_keys.entry(*id).or_insert(*key);
        }
        for (hash, token) in &saved.tokens {
            kept.tokens.entry(hash.clone()).or_insert_with(|| Arc::clone(token));
        }
    }

    fn join_machine(&mut self, machine: &Machine, secret_hash: &str) -> Result<(), MachineRefusal> {
        if self.state.machine(machine.id).is_some() {
            return Ok(());
        }
        if self.state.removed_key(machine.id).is_some() {
            return Err(MachineRefusal::RemovedKey);
        }
        let token = JoinToken::clone(self.state.valid_join_token(secret_hash, self.now_seconds())?);
        // Nodes must not be able to keep a server out.
        if self.state.membership.machines.len() >= MACHINES_MAX && !token.role.is_server() {
            return Err(MachineRefusal::TooManyMachines);
        }
        self.put_machine(Machine {
            role: token.role,
            node_pool: token.node_pool.clone(),
            is_ephemeral: token.is_ephemeral,
            ..machine.clone()
        });
        self.put_join_token(JoinToken { uses: token.uses.saturating_add(1), ..token });
        Ok(())
    }

    fn readmit_machine(&mut self, machine: &Machine, issuer: &str) -> Result<(), MachineRefusal> {
        let root = self.state.cluster_ca().and_then(|ca| ca.roots.iter().find(|root| root.pin == issuer));
        match self.state.standing_of(machine, root) {
            MachineStanding::Member(_) => return Ok(()),
            MachineStanding::Forgotten => {}
            MachineStanding::Unseen | MachineStanding::Removed | MachineStanding::Stranger => {
                return Err(MachineRefusal::NoMember);
            }
        }
        self.remember_join(machine.join_index)?;
        self.put_machine(machine.clone());
        Ok(())
    }

    fn remove_machine(&mut self, id: NodeId, seed: Seed) -> Result<(), Refusal> {
        let Some(join_index) = self.state.machine(id).map(|machine| machine.join_index) else {
            return Ok(());
        };
        if self.state.node(id).is_some() {
            self.purge_node(id, seed)?;
        }
        self.membership_for(RowKey::machine(id)).machines.remove(&id);
        // A second restore may have brought the row of a machine that the first had forgotten.
        Ok(self.remember_join(join_index)?)
    }

    fn record_removed_key(&mut self, id: NodeId, is_collected: bool, displaced: &[NodeId]) {
        for old in displaced {
            self.membership_for(RowKey::removed_key(*old)).removed_keys.remove(old);
        }
        // If an operator and the leader remove a machine at once, the operator's record counts.
        let is_collected = is_collected && self.state.removed_key(id).is_none_or(|key| key.is_collected);
        let key = RemovedKey { removed_at: self.now_seconds(), is_collected };
        self.membership_for(RowKey::removed_key(id)).removed_keys.insert(id, key);
    }

    /// From now on, the machine that joined at this index is a member only while it has a row.
    fn remember_join(&mut self, join_index: u64) -> Result<(), MachineRefusal> {
        let ca = self
            .state
            .cluster_ca()
            .filter(|ca| ca.roots.iter().any(|root| root.may_have_forgotten(join_index)));
        let Some(mut ca) = ca.map(|ca| ClusterCa::clone(ca)) else { return Ok(()) };
        ca.roots.iter_mut().for_each(|root| root.remember(join_index));
        self.put_ca(ca)
    }

    fn create_join_token(&mut self, token: &JoinToken) -> Result<(), MachineRefusal> {
        let limit = self.now_seconds() - EXPIRED_TOKENS_STAY;
        let old: Vec<_> =
            self.state.join_tokens().filter(|token| token.expires_at < limit).cloned().collect();
        if self.state.membership.tokens.len() - old.len() >= JOIN_TOKENS_MAX && !token.role.is_server() {
            return Err(MachineRefusal::TooManyTokens);
        }
        for token in old {
            self.membership_for(RowKey::join_token(&token.secret_hash)).tokens.remove(&token.secret_hash);
        }
        self.put_join_token(token.clone());
        Ok(())
    }

    fn revoke_join_tokens(&mut self, is_meant: impl Fn(&JoinToken) -> bool) {
        let meant: Vec<_> = self.state.join_tokens().filter(|token| is_meant(token)).cloned().collect();
        for token in meant {
            let expires_at = token.expires_at.min(self.now_seconds());
            self.put_join_token(JoinToken { is_revoked: true, expires_at, ..JoinToken::clone(&token) });
        }
    }

    fn put_ca(&mut self, ca: ClusterCa) -> Result<(), MachineRefusal> {
        if self.state.cluster_ca().map_or(0, |old| old.modify_index) != ca.modify_index {
            return Err(MachineRefusal::CaHasChanged);
        }
        self.membership_for(RowKey::cluster_ca()).ca =
            Some(Arc::new(ClusterCa { modify_index: self.index, ..ca }));
        Ok(())
    }

    fn put_machine(&mut self, machine: Machine) {
        let machine = Machine { joined_at: self.now_seconds(), join_index: self.index, ..machine };
        self.membership_for(RowKey::machine(machine.id)).machines.insert(machine.id, Arc::new(machine));
    }

    fn put_join_token(&mut self, token: JoinToken) {
        self.membership_for(RowKey::join_token(&token.secret_hash))
            .tokens
            .insert(token.secret_hash.clone(), Arc::new(token));
    }

    /// The tables, for a change of this row.
    fn membership_for(&mut self, row: RowKey) -> &mut Membership {
        self.dirty.push(row);
        self.touch_table(Table::Configurations);
        Arc::make_mut(&mut self.state.membership)
    }

    fn now_seconds(&self) -> i64 {
        self.now_ns / 1_000_000_000
    }
}
