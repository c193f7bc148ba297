//! The controller's calls. A volume's id is its name.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::PermissionsExt;

use proto::csi::controller_server::Controller;
use proto::csi::source::Origin;
use proto::csi::{self as wire, ControllerAbility as Can, Mode, Nothing};
use tonic::{Request, Response};

use super::store::Volume;
use super::{Answer, Plugin};

#[tonic::async_trait]
impl Controller for Plugin {
    async fn controller_get_capabilities(&self, _: Request<Nothing>) -> Answer<wire::Abilities> {
        let can = [
            Can::Create,
            Can::Attach,
            Can::ListVolumes,
            Can::Snapshot,
            Can::ListSnapshots,
            Can::ReadOnlyAttach,
            Can::Expand,
        ];
        self.abilities(&can.map(i32::from))
    }

    async fn create_volume(&self, request: Request<wire::Create>) -> Answer<wire::Created> {
        let create = |asked: &wire::Create, volume: &mut Volume| {
            let origin = asked.volume_content_source.as_ref().and_then(|source| source.origin.as_ref());
            if volume.size == 0 {
                self.fill(
                    &asked.name,
                    origin.map(|(Origin::Snapshot(of) | Origin::Volume(of))| of.id.as_str()),
                )?;
                volume.size = asked.capacity_range.map_or(1, |size| size.required_bytes.max(1));
            }
            let made =
                wire::Volume { volume_context: asked.parameters.clone(), ..described(&asked.name, volume) };
            Ok(wire::Created { volume: Some(made) })
        };
        self.store.serve("Create", request, |asked| (&asked.name, None), create).await
    }

    async fn delete_volume(&self, request: Request<wire::Delete>) -> Answer<Nothing> {
        self.delete("Delete", request).await
    }

    async fn validate_volume_capabilities(
        &self,
        request: Request<wire::Validate>,
    ) -> Answer<wire::Validated> {
        let validate = |asked: &wire::Validate, volume: &mut Volume| {
            volume.must_exist()?;
            let mut volume_capabilities = asked.volume_capabilities.clone();
            volume_capabilities.retain(|one| mode(Some(one)) != Mode::MultiNodeSingleWriter);
            // Like some real plugins, it confirms nothing for a mode that it serves.
            let answers = volume_capabilities.iter().all(|one| mode(Some(one)) != Mode::MultiNodeMultiWriter);
            let confirmed = answers.then_some(wire::Confirmed { volume_capabilities });
            Ok(wire::Validated { confirmed, message: "it cannot count writers".into() })
        };
        self.store.serve("Validate", request, |asked| (&asked.volume_id, None), validate).await
    }

    async fn controller_publish_volume(&self, request: Request<wire::Attach>) -> Answer<wire::Attached> {
        let attach = |asked: &wire::Attach, volume: &mut Volume| {
            volume.must_exist()?;
            let is_new = volume.attached.insert(asked.node_id.clone());
            let was_read_only = volume.read_only.insert(asked.node_id.clone(), asked.readonly);
            volume.expect(
                is_new || was_read_only == Some(asked.readonly),
                "attached again with another readonly",
            );
            let is_single =
                mode(asked.volume_capability.as_ref()).as_str_name().starts_with("MODE_SINGLE_NODE");
            volume.expect(!is_single || volume.attached.len() == 1, "attached to a second node");
            Ok(wire::Attached { publish_context: [("slot".to_owned(), asked.node_id.clone())].into() })
        };
        self.store.serve("Attach", request, |asked| (&asked.volume_id, Some(&asked.node_id)), attach).await
    }

    async fn controller_unpublish_volume(&self, request: Request<wire::Detach>) -> Answer<Nothing> {
        let detach = |asked: &wire::Detach, volume: &mut Volume| {
            let node = &asked.node_id;
            volume.expect(
                !volume.staged.contains_key(node) && !volume.is_published_on(node),
                "detached while mounted",
            );
            volume.attached.remove(node);
            volume.staged.remove(node);
            volume.published.remove(node);
            Ok(Nothing {})
        };
        self.store.serve("Detach", request, |asked| (&asked.volume_id, Some(&asked.node_id)), detach).await
    }

    async fn controller_expand_volume(&self, request: Request<wire::Expand>) -> Answer<wire::Expanded> {
        let expand = |asked: &wire::Expand, volume: &mut Volume| {
            volume.must_exist()?;
            volume.size = volume.size.max(asked.capacity_range.unwrap_or_default().required_bytes);
            Ok(wire::Expanded { capacity_bytes: volume.size, node_expansion_required: true })
        };
        self.store.serve("Expand", request, |asked| (&asked.volume_id, None), expand).await
    }

    async fn list_volumes(&self, _: Request<wire::Page>) -> Answer<wire::Volumes> {
        let volumes = self.store.all()?.into_iter().filter(|(_, volume)| volume.source.is_empty());
        let entries = volumes.map(|(id, volume)| {
            let status = wire::Whereabouts {
                published_node_ids: Vec::from_iter(volume.attached.clone()),
                volume_condition: None,
            };
            wire::Listed { volume: Some(described(&id, &volume)), status: Some(status) }
        });
        Ok(Response::new(wire::Volumes { entries: entries.collect(), next_token: String::new() }))
    }

    async fn create_snapshot(&self, request: Request<wire::Snap>) -> Answer<wire::Snapped> {
        let snap = |asked: &wire::Snap, volume: &mut Volume| {
            volume.must_exist()?;
            self.fill(&asked.name, Some(&asked.source_volume_id))?;
            let mut snapshot = Volume::default();
            (snapshot.size, snapshot.source) = (volume.size, asked.source_volume_id.clone());
            self.store.write(&asked.name, &snapshot)?;
            Ok(snapped(asked.name.clone(), snapshot))
        };
        self.store.serve("Snapshot", request, |asked| (&asked.source_volume_id, None), snap).await
    }

    async fn delete_snapshot(&self, request: Request<wire::Delete>) -> Answer<Nothing> {
        self.delete("DeleteSnapshot", request).await
    }

    async fn list_snapshots(&self, _: Request<wire::Page>) -> Answer<wire::Snapshots> {
        let snapshots = self.store.all()?.into_iter().filter(|(_, snapshot)| !snapshot.source.is_empty());
        let entries = snapshots.map(|(id, snapshot)| snapped(id, snapshot)).collect();
        Ok(Response::new(wire::Snapshots { entries, next_token: String::new() }))
    }
}

impl Plugin {
    /// Makes a directory for any user, with the files of another volume or snapshot.
    fn fill(&self, id: &str, origin: Option<&str>) -> io::Result<()> {
        let data = self.store.data(id);
        fs::create_dir_all(&data)?;
        fs::set_permissions(&data, Permissions::from_mode(0o777))?;
        let files = origin.map(|origin| fs::read_dir(self.store.data(origin))).transpose()?;
        files
            .into_iter()
            .flatten()
            .flatten()
            .try_for_each(|file| fs::copy(file.path(), data.join(file.file_name())).map(drop))
    }

    async fn delete(&self, call: &str, request: Request<wire::Delete>) -> Answer<Nothing> {
        let delete = |asked: &wire::Delete, volume: &mut Volume| {
            volume.expect(volume.attached.is_empty(), "deleted while attached");
            if std::mem::take(&mut volume.size) > 0 {
                fs::remove_dir_all(self.store.data(&asked.id))?;
            }
            Ok(Nothing {})
        };
        self.store.serve(call, request, |asked| (&asked.id, None), delete).await
    }
}

fn mode(capability: Option<&wire::Capability>) -> Mode {
    capability.and_then(|capability| capability.access_mode).unwrap_or_default().mode()
}

fn described(id: &str, volume: &Volume) -> wire::Volume {
    wire::Volume { capacity_bytes: volume.size, volume_id: id.to_owned(), ..wire::Volume::default() }
}

fn snapped(snapshot_id: String, snapshot: Volume) -> wire::Snapped {
    let (size_bytes, source_volume_id) = (snapshot.size, snapshot.source);
    let made =
        wire::Snapshot { size_bytes, snapshot_id, source_volume_id, creation_time: None, ready_to_use: true };
    wire::Snapped { snapshot: Some(made) }
}
