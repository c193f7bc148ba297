//! Separates a task's mount namespace from the machine's, except for the mounts that both are to share.
//!
//! A mount that has become a slave cannot rejoin its peers, and only a slave can take a mount that the machine does not
//! see. The shared sources usually lie on the same mount as the task's root. So their copies wait below `/proc`, which
//! is always a mount of its own, while all others become slaves. `open_tree` would need Linux 5.2.

use std::path::Path;

use nix::errno::Errno;
use nix::mount::{MsFlags, mount};

use super::mounts::{Staged, Staging};
use crate::Mount;

const PROC: &str = "/proc";
const WAITING_PLACE: &str = "/proc/fs";

/// True for a mount through which the task's own mounts reach the machine.
pub(super) fn is_shared(mount: &Mount) -> bool {
    mount.propagation == "bidirectional" && !mount.read_only
}

/// Call this in the new namespace. The machine's mounts still propagate in, but none propagate out, except below the
/// shared ones among `mounts`. Returns those, in their order.
pub(super) fn separate(mounts: &[Mount]) -> Result<Vec<Staged>, String> {
    let cannot = |error: Errno| format!("cannot separate the mounts: {error}");
    if !mounts.iter().any(is_shared) {
        return make_slave("/".as_ref(), MsFlags::MS_REC).map(|()| Vec::new()).map_err(cannot);
    }
    make_slave(PROC.as_ref(), MsFlags::MS_REC).map_err(cannot)?;
    let waiting = Staging::new(WAITING_PLACE.into())?;
    let shared = mounts.iter().filter(|mount| is_shared(mount));
    let staged =
        shared.map(|mount| waiting.bind(&mount.source, MsFlags::MS_REC)).collect::<Result<_, _>>()?;
    make_slave("/".as_ref(), MsFlags::empty()).map_err(cannot)?;
    for point in workdir::mounts::points().iter().filter(|point| !point.starts_with(PROC)) {
        match make_slave(point, MsFlags::empty()) {
            // No path leads to it, so the launcher mounts nothing on it either.
            Err(
                Errno::EINVAL
                | Errno::ENOENT
                | Errno::ENOTDIR
                | Errno::EACCES
                | Errno::ESTALE
                | Errno::ENOTCONN,
            ) => {}
            other => other.map_err(cannot)?,
        }
    }
    Ok(staged)
}

pub(super) fn make_slave(point: &Path, also: MsFlags) -> nix::Result<()> {
    let no_text: Option<&str> = None;
    mount(no_text, point, no_text, MsFlags::MS_SLAVE | also, no_text)
}
