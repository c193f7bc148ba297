//! Who claims a volume, and whose claim stands in the way of another.

use std::collections::BTreeSet;
use std::sync::Arc;

use model::Allocation;
use model::csi::{Attachment, Claim, Sharing, VolumeKey};
use model::id::{AllocId, NodeId};
use sorting::Inserted;

use crate::State;
use crate::table::csi::{ClaimKind, Holders};

impl State {
    /// The volumes that allocations claim.
    pub fn claimed_volumes(&self) -> impl Iterator<Item = &VolumeKey> {
        self.csi.claims.keys()
    }

    /// The claims on a volume, with their allocations.
    pub fn claims_on<'a>(
        &'a self,
        key: &'a VolumeKey,
    ) -> impl Iterator<Item = (&'a Arc<Allocation>, Claim<'a>)> {
        self.kinds_of_claims(key).flat_map(move |(_, holders)| self.claims_of(holders))
    }

    /// The allocations whose claims do not go with this one, if it were held on `node`. Where there are none, the cost
    /// does not grow with the number of claims.
    pub fn claims_against<'a>(
        &'a self,
        key: &'a VolumeKey,
        claim: &'a Claim<'a>,
        node: NodeId,
    ) -> impl Iterator<Item = &'a Arc<Allocation>> {
        let kinds = self.kinds_of_claims(key).flat_map(move |(_, holders)| {
            self.claims_of(holders).take_while(move |(_, other)| !claim.goes_with(other, false))
        });
        kinds
            .filter(move |(alloc, other)| !claim.goes_with(other, alloc.node_id == node))
            .map(|(alloc, _)| alloc)
    }

    /// An allocation that should go on running, apart from those that are `leaving`, and rules out a new claim.
    pub fn staying_claim_against(
        &self,
        key: &VolumeKey,
        claim: &Claim<'_>,
        node: NodeId,
        leaving: &BTreeSet<AllocId>,
    ) -> Option<AllocId> {
        let mut others = self.claims_against(key, claim, node);
        others.find(|other| !other.terminal() && !leaving.contains(&other.id)).map(|other| other.id)
    }

    /// An older allocation that has to end before this one's claim is admitted.
    pub(super) fn older_claim_against(&self, alloc: &Allocation, claim: &Claim<'_>) -> Option<AllocId> {
        let (key, age) = (claim.key(&alloc.namespace), (alloc.create_index, alloc.id));
        let mut others = self.claims_against(&key, claim, alloc.node_id);
        others.find(|other| (other.create_index, other.id) < age).map(|other| other.id)
    }

    /// A writer on a reader's node that this attachment would shut out for as long as the reader runs. The reader lets
    /// it go first, unless the reader is older and the attachment is stored already, so that it may be mounted.
    pub(super) fn writer_ahead(
        &self,
        alloc: &Allocation,
        claim: &Claim<'_>,
        attachment: &Attachment,
    ) -> Option<AllocId> {
        if !claim.request.read_only || attachment.sharing() == Sharing::Writers {
            return None;
        }
        let key = claim.key(&alloc.namespace);
        let kinds = self.kinds_of_claims(&key).filter(|((.., read_only), _)| !read_only);
        let mut writers = kinds.flat_map(|(_, holders)| self.claims_of(holders));
        // The servers placed such a writer before a restore, so they were giving up the attachment that the backup has.
        let is_outdated = |writer: &Allocation| {
            self.has_rule(crate::Rule::LateMountsAreReleased)
                && (attachment.create_index..self.restored_index()).contains(&writer.create_index)
                && alloc.client_status == model::ClientStatus::Pending
                && !alloc.terminal()
        };
        let ahead = writers.find(|(writer, writes)| {
            writer.node_id == alloc.node_id
                && !writer.terminal()
                && !attachment.suits(writes)
                && (writer.id == alloc.id || writes.goes_with(claim, true))
                && (attachment.create_index == 0
                    || writer.create_index <= alloc.create_index
                    || is_outdated(writer))
        });
        ahead.map(|(writer, _)| writer.id)
    }

    /// The claims on a volume that are held on one node and admitted.
    pub(super) fn admitted_claims<'a>(
        &'a self,
        key: &'a VolumeKey,
        node: NodeId,
    ) -> impl Iterator<Item = (&'a Arc<Allocation>, Claim<'a>)> {
        let from = self.csi.claims_by_node.range((key.clone(), node, AllocId::NIL, String::new())..);
        from.take_while(move |(volume, at, ..)| (volume, *at) == (key, node))
            .filter_map(|(.., id, label)| self.claim(*id, label))
            .filter(|(alloc, claim)| self.older_claim_against(alloc, claim).is_none())
    }

    /// The nodes whose claims may be waiting for what happens to the volume on another node.
    pub fn nodes_that_take_turns(&self, key: &VolumeKey) -> BTreeSet<NodeId> {
        let Some(volume) = self.csi_volume(key).filter(|volume| !volume.is_free_for_all()) else {
            return BTreeSet::new();
        };
        let kinds =
            self.kinds_of_claims(key).filter(|((.., read_only), _)| !(*read_only && volume.is_shared()));
        let claims = kinds.flat_map(|(_, holders)| self.claims_of(holders));
        claims.map(|(alloc, _)| alloc.node_id).inserted()
    }

    fn kinds_of_claims(&self, key: &VolumeKey) -> impl Iterator<Item = (&ClaimKind, &Holders)> + use<'_> {
        self.csi.claims.get(key).into_iter().flatten()
    }

    fn claims_of<'a>(
        &'a self,
        holders: &'a Holders,
    ) -> impl Iterator<Item = (&'a Arc<Allocation>, Claim<'a>)> {
        holders.iter().filter_map(|((_, id), label)| self.claim(*id, label))
    }

    fn claim(&self, id: AllocId, label: &str) -> Option<(&Arc<Allocation>, Claim<'_>)> {
        let alloc = self.alloc(id)?;
        Some((alloc, alloc.csi_claim(label)?))
    }
}
