//! The plugin `mkdir`: a plain directory, with the parameters `mode`, `uid` and `gid`.

use std::fs::{self, Permissions};
use std::io;
use std::os::unix::fs::{PermissionsExt, chown};
use std::path::Path;

use model::node::DynamicVolume;
use workdir::{DirIdentity, Loaded, StateFile};

/// The folder of the volumes that jobs bring. Only the agent enters it, so each user of a container may enter a volume.
const OF_JOBS: &str = "jobs";

/// Makes the directory below `dir`, and notes its path in the volume.
pub(super) fn create(dir: &Path, volume: &mut DynamicVolume) -> Result<(), String> {
    let failed = |error: io::Error| format!("{}: {error}", dir.display());
    let mut path = dir.join(&volume.id);
    if !volume.job_id.is_empty() {
        let parent = dir.join(OF_JOBS);
        // So a reinstalled machine finds the directory again, also if the servers have never heard of it.
        path = parent.join(hex::encode(&model::codec::digest(volume.name.as_bytes())[..16]));
        fs::create_dir_all(&parent)
            .and_then(|()| fs::set_permissions(&parent, Permissions::from_mode(0o700)))
            .map_err(failed)?;
        workdir::sync_parent(&parent).map_err(failed)?;
    }
    create_at(&path, volume)?;
    (volume.host_path, volume.capacity_bytes) =
        (path.canonicalize().map_err(failed)?.display().to_string(), 0);
    Ok(())
}

pub(super) fn create_at(path: &Path, volume: &DynamicVolume) -> Result<(), String> {
    let (mut mode, mut uid, mut gid) = (if volume.job_id.is_empty() { 0o700 } else { 0o755 }, None, None);
    for (name, value) in volume.parameters.iter() {
        let number = |radix| {
            u32::from_str_radix(value, radix).map_err(|_| format!("invalid value for {name:?}: {value:?}"))
        };
        match name.as_str() {
            "mode" => mode = number(8)?,
            "uid" => uid = Some(number(10)?),
            "gid" => gid = Some(number(10)?),
            _ => return Err(format!("plugin mkdir has the parameters mode, uid and gid, not {name:?}")),
        }
    }
    let make = || {
        let is_new = !path.exists();
        if !is_new && !volume.job_id.is_empty() && volume.parameters.is_empty() {
            return Ok(());
        }
        fs::create_dir_all(path)?;
        chown(path, uid, gid)?;
        fs::set_permissions(path, Permissions::from_mode(mode))?;
        if !volume.parameters.is_empty() {
            unowned_mark(path).remove()?;
        } else if is_new {
            unowned_mark(path).store(&DirIdentity::of(path)?)?;
        }
        workdir::sync_parent(path)
    };
    make().map_err(|error| format!("{}: {error}", path.display()))
}

pub(super) fn awaits_owner(path: &Path) -> bool {
    runtime::blocking::in_place(|| unowned_mark(path).path().exists())
}

/// Changes the owner only of the very directory that [`create_at`] has made, and only once and while it is empty.
pub(super) fn hand_over(path: &Path, owner: Option<(u32, u32)>) -> io::Result<()> {
    let mark = unowned_mark(path);
    if let (Loaded::Found(made), Some((uid, gid))) = (mark.load::<DirIdentity>(), owner)
        && made.matches(&DirIdentity::of(path)?)
        && fs::read_dir(path)?.next().is_none()
        && nix::unistd::geteuid().is_root()
    {
        chown(path, Some(uid), Some(gid))?;
    }
    mark.remove()
}

/// It lies beside a directory that no task has mounted yet, and holds that directory's identity.
fn unowned_mark(path: &Path) -> StateFile {
    StateFile::at(&path.with_extension("unowned"))
}

pub(super) async fn delete(volume: &DynamicVolume) -> Result<(), String> {
    // A mark without its directory does no harm.
    let _ = unowned_mark(Path::new(&volume.host_path)).remove();
    match tokio::fs::remove_dir_all(&volume.host_path).await {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(format!("{}: {error}", volume.host_path))
        }
        _ => Ok(()),
    }
}
