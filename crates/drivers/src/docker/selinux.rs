//! Has the engine give a container's mounts their SELinux labels.
//!
//! A label is written to every file below the source, and stays there. On a directory of the system it would lock the
//! machine's own services out, and engines refuse only a few exact paths. So such a source never gets one.

#![expect(clippy::disallowed_methods, reason = "it only looks where a path leads, and opens nothing")]

use std::path::{Path, PathBuf};

use bollard::models::{HostConfig, Mount, MountType};
use driver_options::docker::Options;
use nix::sys::statvfs::{FsFlags, statvfs};

use super::description::Description;
use super::{Docker, mounts};
use crate::TaskConfig;

/// Every container may use the files. The tasks of a group share theirs, and so do the users of a volume.
const SHARED: &str = "z";
/// Everything in these is the system's. A `*` stands for the rest of one name.
const SYSTEM_TREES: &str = "/bin /boot /dev /efi /etc /lib /lib32 /lib64 /libx32 /nix /ostree /proc /root /run /sbin \
    /snap /sys /sysroot /usr /home/*/.* /var/home/*/.* /var/cache /var/crash /var/db /var/empty /var/kerberos /var/lock \
    /var/log /var/mail /var/named /var/roothome /var/run /var/spool /var/usrlocal";
/// The same for the names in `/var/lib`, where an application's data may lie too.
const SYSTEM_STATE: &str = "NetworkManager alternatives apt authselect chrony cloud cni containerd containers dbus dhcp \
    dnf docker dpkg fail2ban firewalld ipa kubelet libvirt logrotate machines nfs pcp polkit-1 portables postfix private \
    rhsm rpm rsyslog samba selinux sepolgen snapd sss sudo systemd tailscale unbound yum";
/// These are the system's, but what users put into them is not.
const SYSTEM_PARENTS: &str = "/ /home /home/* /media /mnt /opt /srv /tmp /var /var/home /var/home/* /var/lib /var/local \
    /var/mnt /var/opt /var/srv /var/tmp";

/// The labels of one task's mounts.
pub(super) struct Labels {
    /// Empty if only the job asks for labels.
    usual: String,
    alloc: PathBuf,
    /// The agent's state and the directory of all allocations, which no labelled source may contain.
    guarded: [PathBuf; 2],
}

impl Docker {
    /// `None` if neither the engine nor the operator uses SELinux.
    pub(super) fn labels(
        &self,
        task: &TaskConfig,
        options: &Options,
        engine: &Description,
    ) -> Option<Labels> {
        let configured = self.settings.selinux_label.as_deref();
        if !engine.has_security_option("selinux") && configured.is_none_or(str::is_empty) {
            return None;
        }
        let alloc = resolved(task.dirs.alloc.path());
        let guarded = [resolved(&self.state_dir), alloc.parent().unwrap_or(&alloc).to_owned()];
        let usual = configured.unwrap_or(if is_confined(options) { SHARED } else { "" }).to_owned();
        Some(Labels { usual, alloc, guarded })
    }

    /// An event for each mount that SELinux may deny to the task. A fault in the mounts shows at the start.
    pub(super) async fn label_warnings(&self, task: &TaskConfig, options: &Options) -> Vec<String> {
        let engine = self.description().await.ok().filter(|engine| engine.has_security_option("selinux"));
        let labels =
            engine.filter(|_| is_confined(options)).and_then(|engine| self.labels(task, options, &engine));
        let Some(labels) = labels else { return Vec::new() };
        let binds = mounts::binds(task, options, &self.settings).unwrap_or_default();
        let blocks = mounts::mounts(task, options, &self.settings).unwrap_or_default();
        let sources =
            binds.iter().filter_map(|bind| bind.split(':').next()).chain(blocks.iter().filter_map(source_of));
        let warning = |source: &str| {
            format!(
                "SELinux may deny the task {source}, which gets no label because it is the system's. Mount a directory \
                 of your own, or set security_opt = [\"label=disable\"]"
            )
        };
        sources.filter(|source| source.starts_with('/') && labels.is_system(source)).map(warning).collect()
    }
}

/// False for a container that SELinux lets use any file.
fn is_confined(options: &Options) -> bool {
    let security = options.reader.texts("security_opt").unwrap_or_default();
    let lifts =
        |option: &String| matches!(option.replace(':', "=").as_str(), "label=disable" | "label=type=spc_t");
    !options.reader.flag("privileged").unwrap_or_default() && !security.iter().any(lifts)
}

impl Labels {
    pub(super) fn apply(&self, host: &mut HostConfig) {
        let binds = host.binds.get_or_insert_default();
        for bind in binds.iter_mut() {
            *bind = self.on_bind(bind);
        }
        if let Some(mounts) = &mut host.mounts {
            for mount in std::mem::take(mounts) {
                match self.as_labelled_bind(&mount) {
                    Some(bind) => binds.push(bind),
                    None => mounts.push(mount),
                }
            }
        }
    }

    /// `bind` is `source:target[:options]`.
    fn on_bind(&self, bind: &str) -> String {
        let mut parts = bind.splitn(3, ':');
        let (source, target) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        // The engine labels a named volume by itself.
        if !source.starts_with('/') {
            return bind.to_owned();
        }
        let mut options = Vec::from_iter(parts.flat_map(|list| list.split(',')));
        // Engines refuse a second label, and Podman one on an overlay.
        let takes_label = !options.iter().any(|option| matches!(*option, "z" | "Z" | "O"));
        if self.is_system(source) {
            options.retain(|option| !matches!(*option, "z" | "Z"));
        } else if takes_label && self.wants_label(source) {
            options.push(&self.usual);
        }
        format!("{source}:{target}:{}", options.join(",")).trim_end_matches(':').to_owned()
    }

    /// Only the older form of a mount takes a label. It cannot hold a path with a colon, and it would make a missing
    /// source, which has to stay an error.
    fn as_labelled_bind(&self, mount: &Mount) -> Option<String> {
        let (source, target) = (source_of(mount)?, mount.target.as_deref()?);
        let is_plain = !source.contains(':') && !target.contains(':') && Path::new(source).exists();
        let mode = if mount.read_only == Some(true) { "ro" } else { "rw" };
        let propagation = mount.bind_options.as_ref().and_then(|options| options.propagation);
        let propagation = propagation.map(|mode| format!(",{mode}")).unwrap_or_default();
        (is_plain && !self.is_system(source) && self.wants_label(source))
            .then(|| format!("{source}:{target}:{mode},{}{propagation}", self.usual))
    }

    /// The start would fail on a file system that is read-only.
    fn wants_label(&self, source: &str) -> bool {
        !self.usual.is_empty()
            && !statvfs(source).is_ok_and(|found| found.flags().contains(FsFlags::ST_RDONLY))
    }

    fn is_system(&self, source: &str) -> bool {
        let path = resolved(Path::new(source));
        if path.starts_with(&self.alloc) {
            return false;
        }
        let is_state = |name: &str| path.starts_with(Path::new("/var/lib").join(name));
        self.guarded.iter().any(|own| own.starts_with(&path))
            || SYSTEM_TREES.split(' ').any(|tree| path.ancestors().any(|above| fits(above, tree)))
            || SYSTEM_STATE.split(' ').any(is_state)
            || SYSTEM_PARENTS.split(' ').any(|parent| fits(&path, parent))
    }
}

fn source_of(mount: &Mount) -> Option<&str> {
    mount.source.as_deref().filter(|_| mount.typ == Some(MountType::BIND))
}

fn fits(path: &Path, pattern: &str) -> bool {
    let (path, pattern) = (path.to_string_lossy(), pattern.split('/'));
    let name_fits = |(name, wanted): (&str, &str)| {
        wanted.strip_suffix('*').map_or(name == wanted, |start| name.starts_with(start))
    };
    path.split('/').count() == pattern.clone().count() && path.split('/').zip(pattern).all(name_fits)
}

/// Follows the links in the part of the path that exists, as the engine does.
fn resolved(path: &Path) -> PathBuf {
    let found = path.ancestors().find_map(|above| {
        let rest = path.strip_prefix(above).ok()?;
        Some(above.canonicalize().ok()?.components().chain(rest.components()).collect())
    });
    found.unwrap_or_else(|| path.to_owned())
}

#[cfg(test)]
mod tests;
