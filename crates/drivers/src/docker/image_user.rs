//! Finds the ids with which a container will write files. A name means what the image's own files say.

use std::collections::HashMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::Read;

use bollard::errors::Error;
use bollard::models::{ContainerCreateBody, HostConfig};
use bollard::query_parameters::{CreateContainerOptions, DownloadFromContainerOptions, InspectImageOptions};
use driver_options::docker::Options;
use futures::StreamExt;

use super::Docker;
use super::engine::status;
use super::labels::{ALLOC_ID, NODE_ID, ROLE};
use crate::TaskConfig;

/// Of `/etc/passwd` and `/etc/group`, each.
const FILE_BYTES_MAX: usize = 1 << 20;

impl Docker {
    /// `None` if the image lacks the user, which the start then reports, or if only the engine knows how it shifts ids.
    pub(super) async fn find_user(
        &self,
        task: &TaskConfig,
        options: &Options,
    ) -> Result<Option<(u32, u32)>, Error> {
        let engine = self.description().await?;
        let mode = options.reader.text("userns_mode").unwrap_or_default();
        let shift = match mode.as_str() {
            _ if engine.has_security_option("rootless") => None,
            "" if engine.has_security_option("userns") => {
                engine.info.docker_root_dir.as_deref().and_then(shift_of)
            }
            "" | "host" => Some((0, 0)),
            _ => None,
        };
        let Some((first_uid, first_gid)) = shift else { return Ok(None) };
        let user = match task.user.as_str() {
            "" => {
                let image =
                    self.engine.client()?.inspect_image(&options.image, None::<InspectImageOptions>).await?;
                image.config.and_then(|config| config.user).unwrap_or_default()
            }
            user => user.to_owned(),
        };
        let ids = match user.as_str() {
            "" => Some((0, 0)),
            user => {
                let [users, groups] = self.read_accounts(task, &options.image).await?;
                resolve(user, &users, &groups)
            }
        };
        Ok(ids.and_then(|(uid, gid)| first_uid.checked_add(uid).zip(first_gid.checked_add(gid))))
    }

    /// Only a container shows an image's files. This one never starts, and the caller removes it by the returned name.
    pub(super) async fn create_probe(&self, task: &TaskConfig, image: &str) -> Result<String, Error> {
        let name = format!(
            "drover_accounts_{:x}",
            BuildHasherDefault::<DefaultHasher>::new().hash_one((task.owner.alloc_id, &task.label))
        );
        // With the first two labels, it ends with the node's tasks. No allocation has such an id.
        let labels = [(NODE_ID, self.node_id.to_string()), (ALLOC_ID, "none".into()), (ROLE, "probe".into())];
        let body = ContainerCreateBody {
            image: Some(image.to_owned()),
            entrypoint: Some(vec!["/none".to_owned()]),
            labels: Some(HashMap::from(labels.map(|(label, value)| (label.to_owned(), value)))),
            host_config: Some(HostConfig { network_mode: Some("none".to_owned()), ..HostConfig::default() }),
            ..ContainerCreateBody::default()
        };
        // A start that was cancelled may have left one.
        self.engine.remove(&name).await?;
        let options = CreateContainerOptions { name: Some(name.clone()), ..Default::default() };
        self.engine.client()?.create_container(Some(options), body).await?;
        Ok(name)
    }

    async fn read_accounts(&self, task: &TaskConfig, image: &str) -> Result<[String; 2], Error> {
        let name = self.create_probe(task, image).await?;
        let (users, groups) =
            (self.read_file(&name, "/etc/passwd").await, self.read_file(&name, "/etc/group").await);
        self.engine.remove(&name).await?;
        Ok([users?, groups?])
    }

    /// A missing file is empty.
    async fn read_file(&self, container: &str, path: &str) -> Result<String, Error> {
        let (client, mut archive) = (self.engine.client()?, Vec::new());
        let mut parts = client
            .download_from_container(container, Some(DownloadFromContainerOptions { path: path.to_owned() }));
        while let Some(part) = parts.next().await.filter(|_| archive.len() < FILE_BYTES_MAX) {
            match part {
                Err(error) if status(&error) == Some(404) => break,
                part => archive.extend(part?),
            }
        }
        let (mut archive, mut bytes) = (tar::Archive::new(&archive[..]), Vec::new());
        if let Some(Ok(mut entry)) = archive.entries().ok().and_then(|mut entries| entries.next()) {
            // A file beyond the limit is cut.
            let _ = entry.read_to_end(&mut bytes);
        }
        Ok(String::from_utf8_lossy(&bytes).into_owned())
    }
}

/// With `userns-remap`, the engine's directory is named after the machine's ids of a container's root.
fn shift_of(root_dir: &str) -> Option<(u32, u32)> {
    let (uid, gid) = root_dir.rsplit('/').next()?.split_once('.')?;
    uid.parse().ok().zip(gid.parse().ok())
}

/// Reads `USER[:GROUP]` as the engine does. A number that the image does not list has the group 0.
fn resolve(written: &str, users: &str, groups: &str) -> Option<(u32, u32)> {
    let (user, group) = written.split_once(':').unwrap_or((written, ""));
    let find = |file: &str, wanted: &str| {
        let mut rows = file.lines().map(|line| Vec::from_iter(line.split(':')));
        let row = rows.find(|row| row.len() > 3 && (row[0] == wanted || row[2] == wanted))?;
        Some((row[2].parse().ok()?, row[3].parse().unwrap_or(0)))
    };
    let (uid, gid) = find(users, user).or_else(|| Some((user.parse().ok()?, 0)))?;
    match group {
        "" => Some((uid, gid)),
        group => Some((uid, group.parse().ok().or_else(|| Some(find(groups, group)?.0))?)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_has_the_images_ids() {
        let ids =
            |written| resolve(written, "root:x:0:0::/:/bin/sh\napp:x:70:71::/:/bin/sh\n", "staff:x:50:\n");
        assert_eq!(
            ["app", "70", "app:staff", "9:8", "9"].map(ids),
            [(70, 71), (70, 71), (70, 50), (9, 8), (9, 0)].map(Some)
        );
        assert_eq!(["other", "app:other"].map(ids), [None, None]);
        assert_eq!(shift_of("/var/lib/docker/165536.231072"), Some((165_536, 231_072)));
    }
}
