//! Shows a task the machine's files with the permissions that its user has outside.
//!
//! An isolated task has capabilities that override permissions, and it can become root. Jobs need both for their own
//! directories and volumes. An overlay, however, checks each access a second time, with the credentials of the process
//! that has mounted the overlay. So the launcher mounts a *view* with the user's credentials, and nothing that the task
//! does can change those. A list of closed files would miss those that the machine gets later.

use std::path::{Path, PathBuf};

use caps::{CapSet, Capability, CapsHashSet};
use nix::errno::Errno;
use nix::fcntl::{OFlag, open};
use nix::mount::MsFlags;
use nix::sys::stat::Mode;
use nix::unistd::{Gid, Uid, getegid, geteuid, getgroups, setfsgid, setfsuid, setgroups};

use super::account::{Account, groups_of};
use super::mounts::{Lower, Staged, Staging, fresh, handle};
use super::new_root::path_of;

/// A task with one of these reaches every file anyway. Only the operator's `allow_caps` grants them.
const UNLIMITED: [Capability; 2] = [Capability::CAP_DAC_READ_SEARCH, Capability::CAP_SYS_ADMIN];
/// Neither opens a file. Some kernels let an overlay open only files whose owner it may act as.
const FOR_MOUNTING: [Capability; 2] = [Capability::CAP_SYS_ADMIN, Capability::CAP_FOWNER];

/// A task's user, with the groups that the machine gives that user.
pub(super) struct Reader {
    uid: Uid,
    gid: Gid,
    groups: Vec<Gid>,
}

#[derive(Debug, thiserror::Error)]
enum SwitchError {
    #[error(transparent)]
    System(#[from] Errno),
    #[error(transparent)]
    Capabilities(#[from] caps::errors::CapsError),
}

impl Reader {
    /// `None` for a task that may read everything.
    pub(super) fn of(account: &Account, capabilities: u64) -> Result<Option<Reader>, String> {
        let is_unlimited = UNLIMITED.iter().any(|capability| capability.bitmask() & capabilities != 0);
        let user = account.user().filter(|user| !user.uid.is_root() && !is_unlimited);
        user.map(|user| Ok(Reader { uid: user.uid, gid: user.gid, groups: groups_of(user)? })).transpose()
    }

    /// Mounts directories read-only, the first on top. The kernel wants at least two.
    pub(super) fn view(&self, staging: &Staging, layers: &[PathBuf]) -> Result<Staged, String> {
        let (lower, at) = (Lower::open(layers)?, staging.make(true)?);
        // The user could not follow the paths themselves.
        let point = handle(&at)?;
        let flags = MsFlags::MS_NODEV | MsFlags::MS_RDONLY;
        self.acting(|| fresh("overlay", &path_of(&point), flags, &lower.option()))??;
        Ok(Staged(at))
    }

    /// True if the user may read the file, or enter the directory. The directories above it do not count.
    pub(super) fn opens(&self, path: &Path) -> bool {
        let Ok(found) = handle(path) else { return false };
        let (path, flags) = match path.is_dir() {
            true => (path_of(&found).join("."), OFlag::O_PATH),
            false => (path_of(&found), OFlag::O_RDONLY | OFlag::O_NONBLOCK | OFlag::O_NOCTTY),
        };
        // A socket gives `ENXIO` after its permissions have been checked.
        matches!(self.acting(|| open(&path, flags, Mode::empty())), Ok(Ok(_) | Err(Errno::ENXIO)))
    }

    fn acting<T>(&self, work: impl FnOnce() -> T) -> Result<T, String> {
        let switched = || -> Result<T, SwitchError> {
            let launcher = Reader { uid: geteuid(), gid: getegid(), groups: getgroups()? };
            let effective = caps::read(None, CapSet::Effective)?;
            let done = self.assume().and_then(|()| {
                caps::set(None, CapSet::Effective, &CapsHashSet::from(FOR_MOUNTING))?;
                Ok(work())
            });
            caps::set(None, CapSet::Effective, &effective)?;
            launcher.assume().and(done)
        };
        switched().map_err(|error| format!("cannot act as the task's user: {error}"))
    }

    fn assume(&self) -> Result<(), SwitchError> {
        setgroups(&self.groups)?;
        // These calls report no error. Each returns the former id, so a second call shows whether the first has worked.
        let set = || (setfsgid(self.gid), setfsuid(self.uid));
        set();
        if set() == (self.gid, self.uid) { Ok(()) } else { Err(Errno::EPERM.into()) }
    }
}
