//! Fits a request to what Podman can do on this machine.

use bollard::models::HostConfig;

pub(in crate::docker) struct Machine {
    pub(in crate::docker) is_rootless: bool,
    pub(in crate::docker) has_swappiness: bool,
}

impl Machine {
    pub(in crate::docker) fn fit(&self, host: &mut HostConfig) {
        // systemd does not give a user's services the CPU controller unless it is told to.
        host.cpu_shares = host.cpu_shares.filter(|_| !self.is_rootless);
        // Podman's runtime refuses it on cgroups v2.
        host.memory_swappiness = host.memory_swappiness.filter(|_| self.has_swappiness);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_machine_refuses_is_left_out() {
        let before =
            HostConfig { cpu_shares: Some(100), memory_swappiness: Some(60), ..HostConfig::default() };
        let (mut plain, mut fitted) = (before.clone(), before.clone());
        Machine { is_rootless: false, has_swappiness: true }.fit(&mut plain);
        assert_eq!(plain, before);
        Machine { is_rootless: true, has_swappiness: false }.fit(&mut fitted);
        assert_eq!(fitted, HostConfig::default());
    }
}
