//! Does what `server/app/src/leader/volumes.rs` and the controller's agent do. Any call may be late, also one of a leader
//! that has been replaced.

use controllers::volumes::{Errand, ErrandKind};
use model::csi::Trouble;
use model::csi::call::{Answer, Call, ControllerCall, Reply};
use state::{Command, Operation};

use crate::leader::at;
use crate::world::World;

pub(super) struct UnderWay {
    errand: Errand,
    tenure: u64,
    stage: Stage,
    /// The servers have missed the node at some time since the errand began.
    node_was_gone: bool,
    began_ns: i64,
}

enum Stage {
    Release,
    /// The call has left the leader, with this index. It may attach for reading only.
    Call(u64, bool),
    Record(Answer),
}

impl World {
    pub(crate) fn lead_volumes(&mut self) {
        let (tenure, now_ms) = (self.state.tenure(), at(self.now_ns).ms());
        self.list_attachments();
        let work = self.storage.volumes.take(&self.state, now_ms);
        if !work.writes.is_empty() {
            let operation = Operation::ChangeAttachments { tenure, changes: work.writes.clone() };
            self.apply(Command::Operate { operation });
        }
        for change in work.writes {
            self.storage.volumes.finished(&self.state, (change.volume, change.node), true, now_ms);
        }
        let begun = work.errands.into_iter();
        let begun = begun.map(|errand| UnderWay {
            errand,
            tenure,
            stage: Stage::Release,
            node_was_gone: false,
            began_ns: self.now_ns,
        });
        let all: Vec<_> = std::mem::take(&mut self.storage.under_way).into_iter().chain(begun).collect();
        for mut errand in all {
            errand.node_was_gone |= self.state.node_is_gone(errand.errand.node);
            // A plugin that works must leave an allocation the time to become healthy.
            let is_due =
                self.storage.works("delay").is_ok() && self.now_ns - errand.began_ns >= 3 * crate::SECOND_NS;
            let mut left = Some(errand);
            while let Some(errand) = left.take_if(|_| !self.is_late() || is_due) {
                left = self.advance(errand);
            }
            self.storage.under_way.extend(left);
        }
    }

    fn advance(&mut self, mut own: UnderWay) -> Option<UnderWay> {
        let leads = own.tenure == self.state.tenure();
        own.stage = match own.stage {
            Stage::Release if !leads => return None,
            Stage::Release => {
                let released = own
                    .errand
                    .release(&self.state)
                    .map_or(Ok(()), |call| self.release(own.errand.node, &call));
                match released.and_then(|()| own.errand.controller_call(&self.state)) {
                    Ok(Some((_, Call::Controller { index, call, .. }))) => {
                        Stage::Call(index, matches!(*call, ControllerCall::Attach { read_only: true, .. }))
                    }
                    answer => Stage::Record(answer.map(|_| Reply::Done)),
                }
            }
            Stage::Call(index, read_only) => Stage::Record(self.call_controller(&own, index, read_only)),
            Stage::Record(answer) => {
                let (succeeded, tenure) = (answer.is_ok(), own.tenure);
                if let Some(change) = own.errand.outcome(answer) {
                    let operation = Operation::ChangeAttachments { tenure, changes: vec![change] };
                    self.apply(Command::Operate { operation });
                }
                if leads {
                    self.storage.volumes.finished(
                        &self.state,
                        own.errand.place(),
                        succeeded,
                        at(self.now_ns).ms(),
                    );
                }
                return None;
            }
        };
        Some(own)
    }

    fn call_controller(&mut self, own: &UnderWay, index: u64, read_only: bool) -> Answer {
        let (id, node) = (&own.errand.volume.id, own.errand.node);
        let last = self.storage.last_call.entry(id.clone()).or_default();
        if index < *last {
            return Err(Trouble::new("call", "a later one has been made"));
        }
        *last = index;
        let attaches = own.errand.kind != ErrandKind::Detach;
        self.storage.works(if attaches { "attach" } else { "detach" })?;
        if attaches {
            self.storage.works("refuse").map_err(|trouble| Trouble { permanent: true, ..trouble })?;
            let is_new = self.storage.disks.entry(id.clone()).or_default().insert(node);
            // A backup cannot know that the volume was attached anew. The refusal has the attachment released.
            let is_saved = self
                .state
                .attachment(&own.errand.volume.key(), node)
                .is_some_and(|attachment| attachment.create_index < self.state.restored_index());
            if is_saved && !is_new && self.storage.read_only.contains(&(id.clone(), node)) != read_only {
                return Err(Trouble {
                    permanent: true,
                    ..Trouble::new("attach", "it is attached in another way")
                });
            }
            if self.storage.read_only.remove(&(id.clone(), node)) != read_only && !is_new {
                self.checker.broken(
                    "NoVolumeSticks",
                    "a volume is attached again with another flag",
                    id.clone(),
                );
            }
            self.storage.read_only.extend(read_only.then(|| (id.clone(), node)));
            self.check_attachment(&own.errand.volume);
        } else {
            self.check_detachment(id, node, own.node_was_gone);
            self.storage.disks.get_mut(id).map(|nodes| nodes.remove(&node));
        }
        self.storage.works("answer").map(|()| Reply::Done)
    }
}

impl super::Storage {
    pub(super) fn works(&self, call: &str) -> Result<(), Trouble> {
        if self.broken.contains(call) { Err(Trouble::new(call, "the storage says no")) } else { Ok(()) }
    }
}
