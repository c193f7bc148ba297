//! Root keys: one is active, at most one waits to follow it, and the retired ones stay published.

use std::sync::Arc;

use model::RootKey;
use sorting::SliceOrder;

use super::Tx;
use crate::outcome::{Outcome, Refusal};
use crate::row::RowKey;
use crate::rules::Rule;
use crate::table::Table;

/// Above this number of keys, the oldest ones are removed at once, unless something needs them.
const KEYS_MAX: usize = 16;

impl Tx<'_> {
    /// A key without a publish time becomes active at once. One with it waits until it is put again as active.
    pub(super) fn put_root_key(&mut self, key: &RootKey) -> Outcome {
        let mut keys: Vec<RootKey> = self.state.root_keys().map(|key| (**key).clone()).collect();
        let fresh = if key.active && key.publish_time_ns != 0 {
            // An operator may have removed or replaced the key since the leader chose it.
            let Some(waiting) = keys.iter().find(|stored| stored.id == key.id && stored.is_prepublished())
            else {
                return Outcome::Refused(Refusal::UnknownRootKey);
            };
            RootKey { active: true, ..waiting.clone() }
        } else {
            let active = !key.is_prepublished();
            RootKey { active, create_time_ns: self.now_ns, create_index: self.index, ..key.clone() }
        };
        keys.retain(|old| old.id != key.id);
        // A waiting key is retired too: a thief of the active key has that one as well.
        for old in keys.iter().filter(|old| fresh.active || !old.active) {
            let retired = self.retired(old);
            if retired != *old {
                self.write_root_key(RootKey { modify_index: self.index, ..retired });
            }
        }
        self.write_root_key(RootKey { modify_index: self.index, ..fresh });
        keys.order_by_key(|key| key.create_index);
        let excess = (keys.len() + 1).saturating_sub(KEYS_MAX);
        let needed = self.state.needed_root_keys(self.now_ns);
        for old in keys.iter().take(excess).filter(|old| !needed.contains(&old.id)) {
            self.state.root_keys.by_id.remove(&old.id);
            self.dirty.push(RowKey::root_key(&old.id));
        }
        Outcome::Done
    }

    /// The key as it is once it will sign and encrypt nothing more.
    pub(super) fn retired(&self, key: &RootKey) -> RootKey {
        let is_news = key.retire_time_ns == 0 && self.state.has_rule(Rule::RootKeysRotate);
        let retire_time_ns = if is_news { self.now_ns } else { key.retire_time_ns };
        RootKey { active: false, retire_time_ns, ..key.clone() }
    }

    fn write_root_key(&mut self, key: RootKey) {
        self.dirty.push(RowKey::root_key(&key.id));
        self.state.root_keys.by_id.insert(key.id.clone(), Arc::new(key));
        self.touch_table(Table::RootKeys);
    }
}
