//! The list of a node's allocations: what it holds, and how much it copies.

use std::collections::BTreeMap;

use model::id::{AllocId, Seed};
use state::table::allocs::on_node::{Entry, OnNode};

#[test]
fn it_holds_what_an_ordered_map_would() {
    let (mut list, mut map) = (OnNode::default(), BTreeMap::new());
    for step in 0..2_000 {
        let [number, kind, ..] = *Seed(uuid::Uuid::nil()).uuid(step).as_bytes();
        let id = AllocId(uuid::Uuid::from_u128(u128::from(number % 60)));
        let (before, expected) = (list.clone(), map.clone());
        if kind % 4 == 0 {
            list.remove(id);
            map.remove(&id);
        } else {
            list.put(Entry { id, create_index: step, desired: None });
            map.insert(id, Entry { id, create_index: step, desired: None });
        }
        assert!(list.iter().eq(map.values()) && list.get(id) == map.get(&id), "step {step}");
        assert!(before.iter().eq(expected.values()), "step {step} has changed a snapshot");
    }
}

#[test]
fn filling_a_long_list_copies_each_entry_only_a_few_times() {
    let (mut list, mut copied, count) = (OnNode::default(), 0, 10_000);
    for step in 0..count {
        let before = list.clone();
        list.put(Entry {
            id: AllocId(Seed(uuid::Uuid::nil()).uuid(step)),
            create_index: step,
            desired: None,
        });
        if !std::ptr::eq(before.settled(), list.settled()) {
            copied += list.settled().len() as u64;
        }
    }
    assert_eq!(list.iter().count() as u64, count);
    assert!(copied < 12 * count, "{copied} entries were copied");
}
