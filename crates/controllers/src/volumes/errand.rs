//! The calls that one step of an attachment needs, and what their answers mean.

use std::sync::Arc;

use model::csi::call::{Answer, Call, ControllerCall, Reply};
use model::csi::{Attachment, Trouble, Volume};
use model::id::NodeId;
use model::injected_faults::{self, Bug};
use model::job::MountOptions;
use state::{AttachmentChange, AttachmentNews, State, VolumeStep};

use super::Place;

/// One attempt to attach or to detach: first [`Errand::release`], and if that succeeds, [`Errand::controller_call`].
#[derive(Debug, Clone)]
pub struct Errand {
    pub volume: Arc<Volume>,
    pub node: NodeId,
    pub kind: ErrandKind,
    attachment: Attachment,
    /// The state's index when it was decided.
    index: u64,
}

#[derive(Debug, Clone, PartialEq)]
pub enum ErrandKind {
    Attach(MountOptions),
    Detach,
}

impl ErrandKind {
    /// The word for its success.
    pub fn done(&self) -> &'static str {
        if *self == ErrandKind::Detach { "detached" } else { "attached" }
    }
}

impl Errand {
    /// `None` for a step that needs no call.
    pub fn of(state: &State, (key, node): &Place, step: VolumeStep) -> Option<Errand> {
        let kind = match step {
            VolumeStep::Write(_) => return None,
            VolumeStep::Attach(options) => ErrandKind::Attach(options),
            VolumeStep::Detach => ErrandKind::Detach,
        };
        let (volume, attachment) = (state.csi_volume(key)?.clone(), state.attachment(key, *node)?.clone());
        Some(Errand { volume, node: *node, kind, attachment, index: state.index() })
    }

    pub fn place(&self) -> Place {
        (self.volume.key(), self.node)
    }

    /// What the volume's node has to confirm first, if anything.
    pub fn release(&self, state: &State) -> Option<Call> {
        let asks = self.kind == ErrandKind::Detach
            && !state.node_is_gone(self.node)
            && !injected_faults::is_active(Bug::DetachedWhileMounted);
        asks.then(|| Call::Release { volume: self.volume.key(), attachment: self.attachment.create_index })
    }

    /// The controller's node and the call for it; `None` if the plugin attaches nothing.
    ///
    /// # Errors
    /// No controller can be called.
    pub fn controller_call(&self, state: &State) -> Result<Option<(NodeId, Call)>, Trouble> {
        let Errand { volume, attachment, .. } = self;
        if !attachment.needs_controller {
            return Ok(None);
        }
        let controller = state.controller_of(&volume.plugin_id)?;
        if !controller.abilities.attach {
            return Ok(None);
        }
        let external_node_id = attachment.external_node_id.clone();
        let call = match &self.kind {
            ErrandKind::Attach(options) => ControllerCall::Attach {
                volume: (**volume).clone(),
                external_node_id,
                capability: attachment.capability.clone(),
                options: options.clone(),
                read_only: attachment.read_only,
            },
            ErrandKind::Detach => {
                let (external_id, secrets) = (volume.external_id.clone(), volume.secrets.clone());
                ControllerCall::Detach { external_id, external_node_id, secrets }
            }
        };
        let (plugin_id, index) = (volume.plugin_id.clone(), self.index);
        Ok(Some((controller.node, Call::Controller { plugin_id, index, call: Box::new(call) })))
    }

    /// What to record about the last answer. `None` for the same trouble as before, so that repeats write nothing.
    pub fn outcome(&self, answer: Answer) -> Option<AttachmentChange> {
        let attaches = self.kind != ErrandKind::Detach;
        let news = match answer {
            Err(trouble)
                if Some(&trouble) == self.attachment.trouble.as_ref() && !(attaches && trouble.permanent) =>
            {
                return None;
            }
            Err(trouble) if attaches => AttachmentNews::AttachFailed(trouble),
            Err(trouble) => AttachmentNews::DetachFailed(trouble),
            Ok(Reply::Attached { publish_context }) => {
                AttachmentNews::Attached { granted: self.attachment.asked, publish_context }
            }
            Ok(_) if attaches => AttachmentNews::Attached {
                granted: self.attachment.asked,
                publish_context: Default::default(),
            },
            Ok(_) => AttachmentNews::Detached,
        };
        let attachment = self.attachment.create_index;
        Some(AttachmentChange { volume: self.volume.key(), node: self.node, attachment, news })
    }
}
