//! Finds the files of one image in an archive of `docker save` or in an OCI layout. Pure.

use std::collections::BTreeMap;

use serde::Deserialize;

use super::{ArchiveError, Contents};
use crate::docker::image_pull::parts;

const DOCKER_MANIFEST: &str = "manifest.json";
const OCI_INDEX: &str = "index.json";
const NAME_ANNOTATIONS: [&str; 2] = ["io.containerd.image.name", "org.opencontainers.image.ref.name"];
/// The most indexes within one another.
const INDEXES_MAX: usize = 4;
const ARCHITECTURE: &str = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };

/// An entry of `manifest.json`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(super) struct Image {
    pub(super) config: String,
    pub(super) layers: Vec<String>,
    repo_tags: Option<Vec<String>>,
}

/// An OCI index, or the manifest of an image.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Document {
    manifests: Vec<Descriptor>,
    config: Option<Descriptor>,
    layers: Vec<Descriptor>,
}

#[derive(Deserialize)]
struct Descriptor {
    digest: String,
    #[serde(default)]
    annotations: BTreeMap<String, String>,
    platform: Option<Platform>,
}

#[derive(Deserialize)]
struct Platform {
    architecture: String,
}

pub(super) fn choose(contents: &Contents, wanted: &str) -> Result<Image, ArchiveError> {
    if contents.file(DOCKER_MANIFEST).is_ok() {
        let images: Vec<Image> = contents.document(DOCKER_MANIFEST)?;
        return named(images, wanted, |image| {
            let id = image.config.rsplit('/').next().unwrap_or_default().trim_end_matches(".json");
            image.repo_tags.iter().flatten().cloned().chain([format!("sha256:{id}")]).collect()
        });
    }
    contents.file(OCI_INDEX).map_err(|_| ArchiveError::UnknownFormat)?;
    let runnable = |index: Document| {
        let fits =
            |one: &Descriptor| one.platform.as_ref().is_none_or(|own| own.architecture == ARCHITECTURE);
        let fitting = Vec::from_iter(index.manifests.into_iter().filter(fits));
        if fitting.is_empty() { Err(ArchiveError::OtherPlatform) } else { Ok(fitting) }
    };
    let mut descriptor = named(runnable(contents.document(OCI_INDEX)?)?, wanted, |one| {
        let names = NAME_ANNOTATIONS.iter().filter_map(|key| one.annotations.get(*key));
        names.chain([&one.digest]).cloned().collect()
    })?;
    for _ in 0..INDEXES_MAX {
        let document: Document = contents.document(&descriptor.path())?;
        if let Some(config) = &document.config {
            let layers = document.layers.iter().map(Descriptor::path).collect();
            return Ok(Image { config: config.path(), layers, repo_tags: None });
        }
        descriptor = runnable(document)?.swap_remove(0);
    }
    Err(ArchiveError::OtherPlatform)
}

impl Descriptor {
    fn path(&self) -> String {
        format!("blobs/{}", self.digest.replacen(':', "/", 1))
    }
}

/// The image with this name, or else the only one. An OCI layout may have only a tag for a name.
fn named<T>(mut images: Vec<T>, wanted: &str, names: impl Fn(&T) -> Vec<String>) -> Result<T, ArchiveError> {
    let with =
        |fits: &dyn Fn(&str) -> bool| images.iter().position(|one| names(one).iter().any(|name| fits(name)));
    let position = with(&|name| shortest(name) == shortest(wanted))
        .or_else(|| with(&|name| name == parts(wanted).1))
        .or((images.len() == 1).then_some(0));
    match position {
        Some(position) => Ok(images.swap_remove(position)),
        None => Err(ArchiveError::NoSuchImage {
            wanted: wanted.to_owned(),
            names: images.iter().flat_map(names).collect(),
        }),
    }
}

/// The repository and the tag, without what Docker and Podman put before a short name.
fn shortest(name: &str) -> (&str, &str) {
    let prefixes = ["docker.io/", "localhost/", "library/"];
    parts(prefixes.iter().fold(name, |name, prefix| name.strip_prefix(prefix).unwrap_or(name)))
}
