//! Creates, registers and expands CSI volumes.

use model::csi::call::{ControllerCall, Reply};
use model::csi::{Replaced, Volume};
use state::{Operation, VolumeChange};

use super::{known_plugin, unexpected_reply};
use crate::Csi;
use crate::requests::caller::Caller;
use crate::requests::error::ApiError;

/// A volume that a user has sent. The caller's rights have been checked.
pub struct Definition {
    pub volume: Volume,
    /// The plugin makes the volume, unless it is registered already.
    pub create: bool,
    pub replaced: Replaced,
    /// The volume exists, whether or not its controller knows the external id.
    pub trusts_id: bool,
}

impl Csi<'_> {
    /// Checks all that needs no plugin. Returns the volume as policies are to judge it.
    pub async fn admit(self, asked: &Definition) -> Result<Volume, ApiError> {
        let faults = asked.volume.faults();
        if !faults.is_empty() {
            return Err(ApiError::Refused(format!("validation: {}", faults.join(", "))));
        }
        known_plugin(&self.app.state(), &asked.volume.plugin_id)?;
        self.merged(asked)
    }

    /// Has the plugin make, check or expand an admitted volume, and stores it. Returns the index of the write, and
    /// a warning.
    pub async fn define(
        self,
        caller: &Caller,
        asked: &Definition,
    ) -> Result<(u64, Option<String>), ApiError> {
        let mut volume = self.merged(asked)?;
        let old = self.app.state().csi_volume(&volume.key()).cloned();
        if old.is_none() {
            self.may_define(caller, &volume, asked.create).await?;
        }
        let plugin = volume.plugin_id.clone();
        let attaches =
            self.app.state().controllers_of(&plugin).next().map(|controller| controller.abilities.attach);
        volume.attaches = attaches.or(volume.attaches);
        let mut warning = None;
        if asked.create && old.is_none() {
            self.create(&mut volume).await?;
            // For a name that it knows, a plugin returns the volume that it has made before.
            self.may_use(caller, &plugin, &volume.external_id)?;
        } else if old.as_ref().is_none_or(|old| !old.is_used_like(&volume))
            && self.app.state().plugin_needs_controller(&plugin)
        {
            warning = self.validate(&volume, asked.trusts_id || old.is_some()).await?;
        }
        if old.as_ref().is_some_and(|old| volume.capacity_min > old.capacity.max(old.capacity_min)) {
            self.expand(&mut volume).await?;
        }
        let cas = old.map_or(0, |old| old.modify_index);
        let change = VolumeChange::Put { volume: Box::new(volume), cas, seed: self.app.seed() };
        Ok((self.app.operate(Operation::ChangeVolume { change }).await?.index, warning))
    }

    /// Asks the controller about a volume. Returns a warning if that neither confirms nor refuses it.
    async fn validate(self, volume: &Volume, trusts_id: bool) -> Result<Option<String>, ApiError> {
        let call = ControllerCall::Validate { volume: volume.clone() };
        match self.call_controller(&volume.plugin_id, |_| true, call).await? {
            Reply::Unconfirmed { why, is_unknown: true } if !trusts_id => Err(ApiError::Refused(format!(
                "{why}; if the external id is right and the plugin knows only the volumes that it has made since its \
                 start, as that of JuiceFS does, use `volume register -trust-id`"
            ))),
            Reply::Unconfirmed { why, .. } => {
                Ok(Some(format!("{why}; volume \"{}\" is registered all the same", volume.id)))
            }
            _ => Ok(None),
        }
    }

    async fn create(self, volume: &mut Volume) -> Result<(), ApiError> {
        let call = ControllerCall::Create { volume: volume.clone() };
        let Reply::Created(made) = self.call_controller(&volume.plugin_id, |can| can.create, call).await?
        else {
            return Err(unexpected_reply());
        };
        (volume.external_id, volume.capacity, volume.topologies) =
            (made.external_id, made.capacity, made.topologies);
        volume.context.extend(made.context);
        // It is not deleted again, because a plugin also answers with a volume of that name that existed before.
        volume.size_fault(None).map_or(Ok(()), |fault| {
            Err(ApiError::Refused(format!(
                "with the plugin's answer, {fault}; the storage provider has the volume {:?}, which is not registered",
                volume.name
            )))
        })
    }

    async fn expand(self, volume: &mut Volume) -> Result<(), ApiError> {
        let in_use = self.app.state().attachments_of(&volume.key()).next().is_some();
        let call = ControllerCall::Expand { volume: volume.clone(), in_use };
        let reply = self.call_controller(&volume.plugin_id, |can| can.expand, call).await?;
        let Reply::Expanded { capacity, expand_on_nodes } = reply else { return Err(unexpected_reply()) };
        (volume.capacity, volume.expand_on_nodes) = (capacity, expand_on_nodes);
        Ok(())
    }

    /// The volume as it would be stored, before the plugin has had its say.
    fn merged(self, asked: &Definition) -> Result<Volume, ApiError> {
        let state = self.app.state();
        let mut volume = asked.volume.clone();
        match state.csi_volume(&volume.key()) {
            Some(old) => volume = old.updated_by(volume, asked.replaced).map_err(ApiError::Refused)?,
            None if asked.create => {
                // The plugin says which volume it has made.
                volume.external_id.clear();
                if volume.name.is_empty() {
                    volume.name.clone_from(&volume.id);
                }
            }
            None => {
                // Plugins without a controller often take everything from the context.
                if volume.external_id.is_empty() {
                    volume.external_id.clone_from(&volume.id);
                }
                let required = volume.requested_topologies.iter().flat_map(|request| &request.required);
                volume.topologies.extend(required.cloned().collect::<Vec<_>>());
                volume.topologies.dedup();
            }
        }
        if let Some(fault) = volume.size_fault(state.csi_volume(&volume.key()).map(|old| &**old)) {
            return Err(ApiError::Refused(format!("validation: as it would be stored, {fault}")));
        }
        state.check_volume(&volume)?;
        Ok(volume)
    }
}
