//! Keeps the attachments of CSI volumes in line with their claims. See `docs/internals/csi.md`.
//!
//! It looks at a volume and a node only when an event concerns them or a repeat is due, so idle volumes cost nothing.

mod errand;

use std::collections::{BTreeMap, BTreeSet};

use model::csi::VolumeKey;
use model::id::NodeId;
use state::{AttachmentChange, AttachmentNews, Event, State, VolumeStep};

pub use errand::{Errand, ErrandKind};

/// The first pause after a failure, ms. It doubles up to [`PAUSE_MAX_MS`].
const PAUSE_MS: u64 = 250;
const PAUSE_MAX_MS: u64 = 10_000;
/// Errands under way for one plugin. A plugin that hangs holds up neither the others nor its agent's session, which
/// takes 64 requests at a time.
const ERRANDS_MAX: usize = 32;
/// Steps in one command.
const WRITES_MAX: usize = 1_024;

/// A volume on a node.
pub type Place = (VolumeKey, NodeId);

#[derive(Debug, Default)]
pub struct Volumes {
    to_look_at: BTreeSet<Place>,
    /// Places with a write or an errand under way. An errand's has its plugin.
    busy: BTreeMap<Place, Option<String>>,
    errands_by_plugin: BTreeMap<String, usize>,
    pauses: BTreeMap<Place, Pause>,
}

/// The wait after a failure.
#[derive(Debug, Clone, Copy, Default)]
struct Pause {
    /// The attachment's `create_index` and `releasing` then. Another step need not wait.
    step: Option<(u64, bool)>,
    length_ms: u64,
    /// `None` once it is over.
    until_ms: Option<u64>,
}

/// What the leader has to do. It reports the end of each part with [`Volumes::finished`].
#[derive(Debug, Default)]
pub struct Work {
    pub writes: Vec<AttachmentChange>,
    pub errands: Vec<Errand>,
}

impl Volumes {
    pub fn new(state: &State) -> Self {
        let mut volumes = Volumes::default();
        volumes.look_at_all(state, |_| true);
        volumes
    }

    /// `state` may be newer than the event.
    pub fn note(&mut self, state: &State, event: &Event) {
        match event {
            Event::VolumeUse { volume, node } => {
                let nodes = state.nodes_that_take_turns(&volume.key()).into_iter().chain([*node]);
                self.to_look_at.extend(nodes.map(|node| (volume.key(), node)));
            }
            // New secrets may be what a failing call lacks.
            Event::Volume { volume, .. } => {
                let key = volume.key();
                state.attachments_of(&key).for_each(|(node, _)| self.look_now((key.clone(), node)));
                // What was taken over after a restore may have waited for the volume's registration.
                self.to_look_at.extend(state.claims_on(&key).map(|(alloc, _)| (key.clone(), alloc.node_id)));
            }
            Event::Plugin { id, node }
                if state.node(*node).is_some_and(|node| node.csi_controllers.contains_key(id)) =>
            {
                self.look_at_all(state, |key| {
                    state.csi_volume(key).is_some_and(|volume| volume.plugin_id == *id)
                });
            }
            Event::Plugin { node, .. } => self.look_at_node(state, *node),
            Event::Node(node) | Event::NodeRemoved(node)
                if state.volumes_attached_to(node.id).next().is_some() =>
            {
                self.look_at_node(state, node.id);
            }
            _ => {}
        }
    }

    fn look_at_all(&mut self, state: &State, is_wanted: impl Fn(&VolumeKey) -> bool) {
        for (key, node, _) in state.attachments().filter(|(key, ..)| is_wanted(key)) {
            self.look_now((key.clone(), node));
        }
        for key in state.claimed_volumes().filter(|key| is_wanted(key)) {
            self.to_look_at.extend(state.claims_on(key).map(|(alloc, _)| (key.clone(), alloc.node_id)));
        }
    }

    fn look_at_node(&mut self, state: &State, node: NodeId) {
        for key in state.volumes_attached_to(node) {
            self.look_now((key.clone(), node));
            self.to_look_at
                .extend(state.nodes_that_take_turns(key).into_iter().map(|other| (key.clone(), other)));
        }
        for alloc in state.allocs_of_node(node).filter(|alloc| alloc.occupies()) {
            self.to_look_at.extend(alloc.csi_claims().map(|claim| (claim.key(&alloc.namespace), node)));
        }
    }

    fn look_now(&mut self, place: Place) {
        self.pauses.remove(&place);
        self.to_look_at.insert(place);
    }

    /// True if nothing is left to look at.
    pub fn is_idle(&self) -> bool {
        self.to_look_at.is_empty()
    }

    /// When the first pause ends, ms.
    pub fn next_due_ms(&self) -> Option<u64> {
        self.pauses.values().filter_map(|pause| pause.until_ms).min()
    }

    /// Decides what to do now. `state` must include the results of all finished work.
    pub fn take(&mut self, state: &State, now_ms: u64) -> Work {
        for (place, pause) in &mut self.pauses {
            if pause.until_ms.take_if(|until_ms| *until_ms <= now_ms).is_some() {
                self.to_look_at.insert(place.clone());
            }
        }
        let mut work = Work::default();
        for place in std::mem::take(&mut self.to_look_at) {
            self.pauses.entry(place.clone()).and_modify(|pause| pause.forget_unless(step_of(state, &place)));
            let pauses = self.pauses.get(&place).is_some_and(|pause| pause.until_ms.is_some());
            let is_unknown =
                state.csi_volume(&place.0).is_some_and(|volume| !state.knows_attachments(&volume.plugin_id));
            if is_unknown || self.busy.contains_key(&place) {
                continue;
            }
            match state.next_volume_step(&place.0, place.1) {
                None => _ = self.pauses.remove(&place),
                Some(VolumeStep::Write(_)) if work.writes.len() == WRITES_MAX => {
                    self.to_look_at.insert(place);
                }
                Some(VolumeStep::Write(_)) => {
                    let (volume, node) = place.clone();
                    work.writes.push(AttachmentChange {
                        volume,
                        node,
                        attachment: 0,
                        news: AttachmentNews::StepIsDue,
                    });
                    self.busy.insert(place, None);
                }
                Some(_) if pauses => {}
                Some(step) => {
                    work.errands.extend(Errand::of(state, &place, step).and_then(|errand| self.begin(errand)))
                }
            }
        }
        work
    }

    /// `None` if the plugin has too many under way.
    fn begin(&mut self, errand: Errand) -> Option<Errand> {
        let under_way = self.errands_by_plugin.entry(errand.volume.plugin_id.clone()).or_default();
        if *under_way == ERRANDS_MAX {
            self.to_look_at.insert(errand.place());
            return None;
        }
        *under_way += 1;
        self.busy.insert(errand.place(), Some(errand.volume.plugin_id.clone()));
        Some(errand)
    }

    /// Records that the work for a place has ended, and that its result is in `state`, or is lost.
    pub fn finished(&mut self, state: &State, place: Place, succeeded: bool, now_ms: u64) {
        if let Some(under_way) =
            self.busy.remove(&place).flatten().and_then(|id| self.errands_by_plugin.get_mut(&id))
        {
            *under_way -= 1;
        }
        if succeeded {
            return self.look_now(place);
        }
        let pause = self.pauses.entry(place.clone()).or_default();
        let length_ms = (2 * pause.length_ms).clamp(PAUSE_MS, PAUSE_MAX_MS);
        *pause = Pause { step: step_of(state, &place), length_ms, until_ms: Some(now_ms + length_ms) };
        self.to_look_at.insert(place);
    }
}

impl Pause {
    fn forget_unless(&mut self, step: Option<(u64, bool)>) {
        if self.step != step {
            *self = Pause::default();
        }
    }
}

fn step_of(state: &State, (key, node): &Place) -> Option<(u64, bool)> {
    state.attachment(key, *node).map(|attachment| (attachment.create_index, attachment.releasing))
}
