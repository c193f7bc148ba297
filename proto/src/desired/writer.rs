//! The server's end: finds what has changed in a desired set, and cuts that into messages.

use std::collections::BTreeMap;

use model::AllocId;
use model::codec::encode;
use model::csi::grant::rows::{self, Rows};

use super::{Desired, DesiredAlloc, to_message};
use crate::parts::parts;
use crate::v1::DesiredSet;

/// More than the bytes of an allocation in a message.
const ALLOC_BYTES: usize = 64;

/// What one session has been sent so far.
#[derive(Default)]
pub struct Writer {
    has_begun: bool,
    allocs: BTreeMap<AllocId, DesiredAlloc>,
    rows: Rows,
}

enum Change {
    Alloc((AllocId, Option<DesiredAlloc>)),
    Volume(Vec<u8>),
}

impl Writer {
    /// The messages that bring the agent to `set`; none if it is there.
    pub fn write(&mut self, set: Desired) -> Vec<DesiredSet> {
        let Desired { index, allocs, volumes } = set;
        let allocs = replace(&mut self.allocs, allocs);
        let rows = replace(&mut self.rows, rows::split(&volumes));
        if std::mem::replace(&mut self.has_begun, true) && allocs.is_empty() && rows.is_empty() {
            return Vec::new();
        }
        let rows = rows.iter().map(|change| Change::Volume(encode(change)));
        let changes = allocs.into_iter().map(Change::Alloc).chain(rows);
        let mut messages = Vec::from_iter(parts(changes, Change::bytes).map(message));
        let last = messages.pop().unwrap_or_default();
        messages.push(DesiredSet { index, has_more: false, ..last });
        messages
    }
}

impl Change {
    fn bytes(&self) -> usize {
        match self {
            Change::Alloc(_) => ALLOC_BYTES,
            Change::Volume(encoded) => encoded.len(),
        }
    }
}

/// Returns the entries that differ, with `None` for those that are gone.
fn replace<K: Ord + Clone, V: PartialEq + Clone>(
    sent: &mut BTreeMap<K, V>,
    now: BTreeMap<K, V>,
) -> Vec<(K, Option<V>)> {
    let (mut before, mut changes) = (std::mem::replace(sent, now).into_iter().peekable(), Vec::new());
    for (key, value) in &*sent {
        while let Some((gone, _)) = before.next_if(|(old, _)| old < key) {
            changes.push((gone, None));
        }
        if before.next_if(|(old, _)| old == key).is_none_or(|(_, old)| old != *value) {
            changes.push((key.clone(), Some(value.clone())));
        }
    }
    changes.extend(before.map(|(gone, _)| (gone, None)));
    changes
}

fn message(changes: Vec<Change>) -> DesiredSet {
    let mut message = DesiredSet { is_change: true, has_more: true, ..DesiredSet::default() };
    for change in changes {
        match change {
            Change::Alloc((id, Some(alloc))) => message.allocs.push(to_message(id, alloc)),
            Change::Alloc((id, None)) => message.removed.push(id.text()),
            Change::Volume(encoded) => message.volume_changes.push(encoded.into()),
        }
    }
    message
}
