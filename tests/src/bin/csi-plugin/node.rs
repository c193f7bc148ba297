//! The node's calls, as bind mounts.
//!
//! A volume's context may name a `device` to publish in place of the directory, or a `link` to leave at the target.

use std::fs;
use std::io;
use std::path::Path;

use nix::mount::{MsFlags, mount, umount};
use proto::csi::node_server::Node;
use proto::csi::{self as wire, NodeAbility, Nothing};
use tonic::{Request, Response};

use super::store::Volume;
use super::{Answer, Plugin};

#[tonic::async_trait]
impl Node for Plugin {
    async fn node_get_capabilities(&self, _: Request<Nothing>) -> Answer<wire::Abilities> {
        self.abilities(&[NodeAbility::Stage, NodeAbility::Expand].map(i32::from))
    }

    async fn node_get_info(&self, _: Request<Nothing>) -> Answer<wire::NodeName> {
        let accessible_topology =
            Some(wire::Topology { segments: [("zone".to_owned(), self.node.clone())].into() });
        Ok(Response::new(wire::NodeName {
            node_id: self.node.clone(),
            max_volumes_per_node: 0,
            accessible_topology,
        }))
    }

    async fn node_stage_volume(&self, request: Request<wire::Stage>) -> Answer<Nothing> {
        let stage = |asked: &wire::Stage, volume: &mut Volume| {
            let (node, path) = (&self.node, &asked.staging_target_path);
            volume.expect(volume.attached.contains(node), "staged before it was attached");
            volume.expect(
                asked.publish_context.get("slot") == Some(node),
                "staged without the controller's answer",
            );
            bind(&self.store.data(&asked.volume_id), path)?;
            let earlier = volume.staged.insert(node.clone(), path.clone());
            volume.expect(earlier.is_none_or(|earlier| earlier == *path), "staged at a second path");
            Ok(Nothing {})
        };
        self.store.serve("Stage", request, |asked| (&asked.volume_id, None), stage).await
    }

    async fn node_unstage_volume(&self, request: Request<wire::Unmount>) -> Answer<Nothing> {
        let unstage = |asked: &wire::Unmount, volume: &mut Volume| {
            volume.expect(!volume.is_published_on(&self.node), "unstaged while published");
            unbind(&asked.path)?;
            volume.staged.remove(&self.node);
            Ok(Nothing {})
        };
        self.store.serve("Unstage", request, |asked| (&asked.volume_id, None), unstage).await
    }

    async fn node_publish_volume(&self, request: Request<wire::Publish>) -> Answer<Nothing> {
        let publish = |asked: &wire::Publish, volume: &mut Volume| {
            let (staging, target) = (&asked.staging_target_path, &asked.target_path);
            let is_staged = volume.staged.get(&self.node) == Some(staging) && is_mounted(staging)?;
            volume.expect(self.plain || is_staged, "published before it was staged");
            if let Some(link) = asked.volume_context.get("link") {
                std::os::unix::fs::symlink(link, target)?;
            } else if let Some(device) = asked.volume_context.get("device") {
                fs::File::options().create(true).append(true).open(target)?;
                bind(device.as_ref(), target)?;
            } else {
                if !Path::new(target).exists() {
                    fs::create_dir(target)?;
                }
                if self.plain {
                    fs::write(Path::new(target).join("plain"), "")?
                } else {
                    bind(staging.as_ref(), target)?
                }
            }
            volume.published.entry(self.node.clone()).or_default().insert(target.clone());
            Ok(Nothing {})
        };
        self.store.serve("Publish", request, |asked| (&asked.volume_id, None), publish).await
    }

    async fn node_unpublish_volume(&self, request: Request<wire::Unmount>) -> Answer<Nothing> {
        let unpublish = |asked: &wire::Unmount, volume: &mut Volume| {
            unbind(&asked.path)?;
            match fs::symlink_metadata(&asked.path) {
                Ok(found) if !found.is_dir() => fs::remove_file(&asked.path)?,
                Ok(_) if self.plain => fs::remove_dir_all(&asked.path)?,
                // Like many plugins, it leaves the empty directory to the agent.
                _ => {}
            }
            volume.published.entry(self.node.clone()).or_default().remove(&asked.path);
            Ok(Nothing {})
        };
        self.store.serve("Unpublish", request, |asked| (&asked.volume_id, None), unpublish).await
    }

    async fn node_expand_volume(&self, request: Request<wire::ExpandMounted>) -> Answer<wire::Expanded> {
        let expand = |asked: &wire::ExpandMounted, volume: &mut Volume| {
            volume.expect(is_mounted(&asked.volume_path)?, "expanded where it is not mounted");
            Ok(wire::Expanded { capacity_bytes: volume.size, node_expansion_required: false })
        };
        self.store.serve("NodeExpand", request, |asked| (&asked.volume_id, None), expand).await
    }
}

fn is_mounted(path: &str) -> io::Result<bool> {
    Ok(fs::read_to_string("/proc/self/mounts")?.lines().any(|line| line.split(' ').nth(1) == Some(path)))
}

fn bind(source: &Path, target: &str) -> io::Result<()> {
    let no_text: Option<&str> = None;
    if !is_mounted(target)? {
        mount(Some(source), target, no_text, MsFlags::MS_BIND, no_text)?;
    }
    Ok(())
}

fn unbind(target: &str) -> io::Result<()> {
    if is_mounted(target)? {
        umount(target)?;
    }
    Ok(())
}
