//! Whatever a server wants, the agent reads the same, from messages of bounded size.

use std::sync::Arc;

use model::csi::grant::{Grant, Granted, Mount, Verdict};
use model::csi::{Trouble, VolumeKey};
use model::job::MountOptions;
use prost::Message;

use super::*;
use crate::parts::PART_BYTES;

fn id(number: u64) -> AllocId {
    format!("10000000-0000-0000-0000-{number:012}").parse().unwrap()
}

fn add(set: &mut Desired, number: u64, volume: &VolumeKey, verdict: Verdict) {
    let alloc = DesiredAlloc { alloc_modify_index: number, run: true, no_shutdown_delay: false };
    set.allocs.insert(id(number), alloc);
    set.volumes.grants.push(Grant {
        alloc_id: id(number),
        name: "v".into(),
        volume: volume.clone(),
        verdict,
    });
}

fn mount(bytes: u64) -> Granted {
    let volume_context = [("key".to_owned(), "x".repeat(bytes as usize))].into();
    Mount { volume_context, ..Mount::default() }.into()
}

fn options(bytes: u64) -> Option<Arc<MountOptions>> {
    Some(Arc::new(MountOptions { fs_type: "x".repeat(bytes as usize), ..MountOptions::default() }))
}

/// Returns what the agent has read, if anything, and the size of each message.
fn carry(writer: &mut Writer, reader: &mut Reader, set: &Desired) -> (Option<Desired>, Vec<usize>) {
    let (mut read, messages) = (None, writer.write(set.clone()));
    for message in &messages {
        assert!(read.is_none(), "only the last part completes a set");
        read = reader.read(message).unwrap().cloned();
    }
    (read, messages.iter().map(Message::encoded_len).collect())
}

#[test]
fn the_agent_follows_any_sequence_of_sets() {
    let mut seed = 1_u64;
    let mut below = |bound: u64| {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        (seed >> 33) % bound
    };
    let (mut writer, mut reader, mut known) = (Writer::default(), Reader::default(), None);
    for index in 0..1_000 {
        let mut set = Desired { index, ..Desired::default() };
        let volumes = ["a", "b"].map(|id| (VolumeKey::new("team", id), mount(below(2))));
        for number in 0..below(6) {
            let (key, volume) = &volumes[below(2) as usize];
            let verdict = match below(6) {
                0 => continue,
                1 => Verdict::Attaching,
                2 => Verdict::Hindered(Trouble::new("step", below(2))),
                3 => Verdict::Mount(Granted { own_options: options(below(3)), ..volume.clone() }),
                _ => Verdict::Mount(Granted { read_only: below(2) == 0, ..volume.clone() }),
            };
            add(&mut set, number, key, verdict);
            set.allocs.get_mut(&id(number)).unwrap().run = below(4) > 0;
        }
        set.volumes.releasing.extend((below(4) == 0).then(|| (volumes[0].0.clone(), below(2))));
        known = carry(&mut writer, &mut reader, &set).0.or(known);
        assert_eq!(Desired { index, ..known.clone().unwrap() }, set);
        assert!(writer.write(set).is_empty());
    }
}

#[test]
fn what_is_shared_travels_once_and_a_change_travels_alone() {
    let (key, mut set) = (VolumeKey::new("team", "large"), Desired::default());
    let granted = Verdict::Mount(Granted { own_options: options(60_000), ..mount(60_000) });
    (0..10_000).for_each(|number| add(&mut set, number, &key, granted.clone()));
    let (mut writer, mut reader) = (Writer::default(), Reader::default());
    let (read, sizes) = carry(&mut writer, &mut reader, &set);
    assert!(read.as_ref() == Some(&set));
    assert!(
        (2..5).contains(&sizes.len()) && sizes.iter().all(|size| *size < PART_BYTES * 11 / 10),
        "{sizes:?}"
    );
    add(&mut set, 10_000, &key, granted);
    assert!(matches!(carry(&mut writer, &mut reader, &set).1[..], [..400]));
}
