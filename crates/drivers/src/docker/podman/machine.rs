//! Fits a request to what Podman can do on this machine.

use bollard::models::{HostConfig, Mount};

pub(in crate::docker) struct Machine<'a> {
    pub(in crate::docker) is_rootless: bool,
    pub(in crate::docker) has_swappiness: bool,
    /// The plugin's `volumes.selinuxlabel`.
    pub(in crate::docker) selinux_label: &'a str,
}

impl Machine<'_> {
    /// The first `volumes` of the request's mounts are the task's `volume_mount` blocks.
    pub(in crate::docker) fn fit(&self, host: &mut HostConfig, volumes: usize) {
        // systemd does not give a user's services the CPU controller unless it is told to.
        host.cpu_shares = host.cpu_shares.filter(|_| !self.is_rootless);
        // Podman's runtime refuses it on cgroups v2.
        host.memory_swappiness = host.memory_swappiness.filter(|_| self.has_swappiness);
        let Some(mounts) = host.mounts.as_mut().filter(|_| !self.selinux_label.is_empty()) else { return };
        for mount in mounts.drain(..volumes.min(mounts.len())).collect::<Vec<_>>() {
            match self.labelled(&mount) {
                Some(bind) => host.binds.get_or_insert_default().push(bind),
                None => mounts.push(mount),
            }
        }
    }

    /// Only this older form of a mount takes a label. It cannot hold a path with a colon.
    fn labelled(&self, mount: &Mount) -> Option<String> {
        let [source, target] =
            [&mount.source, &mount.target].map(|path| path.as_ref().filter(|path| !path.contains(':')));
        let mode = if mount.read_only == Some(true) { "ro" } else { "rw" };
        let propagation = mount.bind_options.as_ref().and_then(|options| options.propagation);
        let propagation = propagation.map(|mode| format!(",{mode}")).unwrap_or_default();
        Some(format!("{}:{}:{mode},{}{propagation}", source?, target?, self.selinux_label))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn volumes_get_the_label_and_what_the_machine_refuses_is_left_out() {
        let request = serde_json::json!({
            "CpuShares": 100, "MemorySwappiness": 60,
            "Mounts": [
                {"Source": "/srv/data", "Target": "/data", "ReadOnly": true, "BindOptions": {"Propagation": "rslave"}},
                {"Source": "/etc/own", "Target": "/own"},
            ],
        });
        let before: HostConfig = serde_json::from_value(request).unwrap();
        let (mut plain, mut fitted) = (before.clone(), before.clone());
        Machine { is_rootless: false, has_swappiness: true, selinux_label: "" }.fit(&mut plain, 1);
        assert_eq!(plain, before);
        Machine { is_rootless: true, has_swappiness: false, selinux_label: "z" }.fit(&mut fitted, 1);
        assert_eq!((fitted.cpu_shares, fitted.memory_swappiness), (None, None));
        assert_eq!(fitted.binds.unwrap(), ["/srv/data:/data:ro,z,rslave"]);
        assert_eq!(fitted.mounts.unwrap(), before.mounts.unwrap()[1..]);
    }
}
