//! The user and groups that a task runs as.

use std::collections::BTreeMap;
use std::ffi::CString;
use std::io::{IsTerminal, stderr, stdin, stdout};
use std::os::fd::AsFd;

use nix::sys::stat::{SFlag, fstat};
use nix::unistd::{Gid, User, fchown, getgrouplist, setgid, setgroups, setuid};

use super::{DEFAULT_USER, ISOLATED_GID, capabilities};
use crate::wire::RootSpec;

/// A user with primary and supplementary groups; `None` keeps the current user.
pub(super) struct Account(Option<(User, Gid, Vec<Gid>)>);

impl Account {
    /// Looks up a user. As in Nomad, an isolated task gets root's group in place of its user's, and those of `gids`.
    pub(super) fn find(name: &str, gids: &[u32], root: &RootSpec) -> Result<Self, String> {
        let on_host = matches!(root, RootSpec::Host);
        if name.is_empty() && on_host {
            return Ok(Account(None));
        }
        let name = if name.is_empty() { DEFAULT_USER } else { name };
        let user = User::from_name(name).ok().flatten().ok_or_else(|| format!("unknown user {name:?}"))?;
        if !on_host {
            let groups = gids.iter().copied().map(Gid::from_raw).collect();
            return Ok(Account(Some((user, Gid::from_raw(ISOLATED_GID), groups))));
        }
        let groups = groups_of(&user)?;
        let gid = user.gid;
        Ok(Account(Some((user, gid, groups))))
    }

    pub(super) fn user(&self) -> Option<&User> {
        self.0.as_ref().map(|(user, ..)| user)
    }

    /// Sets the environment variables that describe the user.
    pub(super) fn set_environment(&self, env: &mut BTreeMap<String, String>) {
        if let Some(user) = self.user() {
            env.insert("HOME".to_owned(), user.dir.display().to_string());
            env.insert("USER".to_owned(), user.name.clone());
            env.insert("LOGNAME".to_owned(), user.name.clone());
        }
    }

    /// Gives the user the pipes or the terminal behind the standard streams. Opening `/dev/stdout` opens the pipe anew,
    /// and the kernel then checks its owner.
    pub(super) fn take_streams(&self) {
        let Some(user) = self.user() else { return };
        let is_pipe = |mode| SFlag::from_bits_truncate(mode) & SFlag::S_IFMT == SFlag::S_IFIFO;
        for stream in [stdin().as_fd(), stdout().as_fd(), stderr().as_fd()] {
            // Any other stream is the machine's `/dev/null`.
            if fstat(stream).is_ok_and(|found| is_pipe(found.st_mode)) || stream.is_terminal() {
                // Where the file system refuses, the task can still use the open descriptor.
                let _ = fchown(stream, Some(user.uid), None);
            }
        }
    }

    /// Switches to the user permanently. If `capabilities` is given, those are kept and no others can be gained.
    pub(super) fn switch_user(&self, capabilities: Option<u64>) -> Result<(), String> {
        let failed = |what: &'static str| move |error: nix::Error| format!("cannot set {what}: {error}");
        if let Some(bits) = capabilities {
            capabilities::bound(bits)?;
            nix::sys::prctl::set_keepcaps(true).map_err(failed("the capabilities"))?;
        }
        if let Some((user, gid, groups)) = &self.0 {
            setgroups(groups).map_err(failed("the groups"))?;
            setgid(*gid).map_err(failed("the group"))?;
            setuid(user.uid).map_err(failed("the user"))?;
        }
        capabilities.map_or(Ok(()), capabilities::hold)
    }
}

/// The groups that the machine gives a user.
pub(super) fn groups_of(user: &User) -> Result<Vec<Gid>, String> {
    let unknown =
        |error: &dyn std::fmt::Display| format!("cannot read the groups of {:?}: {error}", user.name);
    let name = CString::new(user.name.as_str()).map_err(|error| unknown(&error))?;
    getgrouplist(&name, user.gid).map_err(|error| unknown(&error))
}
