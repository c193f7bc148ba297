//! Chooses and makes the directory in which the downloader works.

use std::fs::{self, DirBuilder, Permissions};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};

use nix::unistd::geteuid;
use tempfile::TempDir;

use crate::FetchError;
use crate::download::{Access, Site, own_mounts};
use crate::source::Kind;

/// Characters of a name that other users must not guess.
const RANDOM_CHARACTERS: usize = 24;

pub(super) struct Workspace {
    pub(super) site: Site,
    /// Removes a workspace outside the scratch directory.
    _temporary: Option<TempDir>,
}

impl Workspace {
    /// Open other directories only after this call. It may change the mount namespace, and the kernel renames no file
    /// from one namespace's mount to another's.
    pub(super) fn make(scratch: &Path, kind: Kind) -> Result<Self, FetchError> {
        let scratch = scratch.canonicalize()?;
        let access = match kind {
            Kind::Git if !geteuid().is_root() => Access::Absolute,
            Kind::Git if own_mounts().is_ok() => Access::MountedAt(first_closed(&scratch)),
            Kind::Git => return Self::temporary(),
            Kind::Http | Kind::S3 | Kind::Gcs | Kind::File => Access::Relative,
        };
        let path = scratch.join("work");
        DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Workspace { site: Site { path, access }, _temporary: None })
    }

    /// Other processes run as the downloader's user too, so the workspace has a random name in a directory that they
    /// cannot list.
    fn temporary() -> Result<Self, FetchError> {
        // `/tmp` is often kept in memory.
        let on_disk = Some(PathBuf::from("/var/tmp"))
            .filter(|dir| dir.is_dir() && std::env::var_os("TMPDIR").is_none());
        let parent = on_disk.unwrap_or_else(std::env::temp_dir);
        let failed =
            |error| FetchError::during("cannot make a directory for git in TMPDIR or /var/tmp", error);
        let mut builder = tempfile::Builder::new();
        builder
            .prefix("drover-git-")
            .rand_bytes(RANDOM_CHARACTERS)
            .permissions(Permissions::from_mode(0o700));
        let outer = builder.tempdir_in(parent).map_err(failed)?;
        let path = builder.tempdir_in(outer.path())?.keep().canonicalize()?;
        fs::set_permissions(outer.path(), Permissions::from_mode(0o711))?;
        Ok(Workspace { site: Site { path, access: Access::Absolute }, _temporary: Some(outer) })
    }
}

/// The outermost directory on the way to `scratch` that other users may not pass. A mount there hides nothing that they
/// could reach.
fn first_closed(scratch: &Path) -> PathBuf {
    let closed = |dir: &&Path| fs::metadata(dir).is_ok_and(|found| found.mode() & 0o001 == 0);
    scratch.ancestors().filter(closed).last().unwrap_or(scratch).to_owned()
}
