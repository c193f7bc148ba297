//! A task's own `/etc/resolv.conf`, `/etc/hosts` and `/etc/hostname`. They lie in the control directory, which no task
//! can reach by path.

use std::io;
use std::net::IpAddr;
use std::path::Path;

use workdir::Owner;

use crate::{Dns, Mount, SharedNetwork, TaskConfig, TaskNetwork, hosts_file};

const LOOPBACK: &str = "127.0.0.1\tlocalhost\n::1\tlocalhost ip6-localhost ip6-loopback\n\
                        fe00::0\tip6-localnet\nff00::0\tip6-mcastprefix\n\
                        ff02::1\tip6-allnodes\nff02::2\tip6-allrouters\nff02::3\tip6-allhosts\n";

/// A file of the task's `/etc`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct NameFile {
    name: &'static str,
    text: String,
}

impl NameFile {
    /// What `dns` leaves out comes from the machine.
    pub(crate) fn resolv_conf(dns: &Dns, own_network: bool) -> Self {
        NameFile { name: "resolv.conf", text: dns.or(&Dns::of_machine(own_network)).text() }
    }

    pub(crate) fn hosts(network: &SharedNetwork, extra: &[(String, IpAddr)]) -> Self {
        let mut text = LOOPBACK.to_owned();
        // The engine names a container after the start of its id.
        let usual = network.container.get(..12).unwrap_or_default();
        let hostname = if network.hostname.is_empty() { usual } else { &network.hostname };
        if !hostname.is_empty() {
            let ip = if network.ip.is_empty() { "127.0.1.1" } else { &network.ip };
            text.push_str(&format!("{ip}\t{hostname}\n"));
        }
        for (name, address) in extra {
            text.push_str(&format!("{address} {name}\n"));
        }
        NameFile { name: hosts_file::NAME, text }
    }

    /// Adds the task's short names to a file of hosts.
    pub(crate) fn with_short_names(mut self, task: &TaskConfig) -> Self {
        for (name, address) in hosts_file::first_entries(task, &self.text) {
            self.text.push_str(&format!("{address} {name}\n"));
        }
        self
    }

    #[expect(clippy::disallowed_methods, reason = "the file is the machine's")]
    fn hosts_of_machine() -> Self {
        let text = std::fs::read_to_string(hosts_file::TARGET).unwrap_or_else(|_| LOOPBACK.to_owned());
        NameFile { name: hosts_file::NAME, text: text + "\n" }
    }

    /// The files in which an isolated process differs from the machine.
    pub(crate) fn of_process(task: &TaskConfig) -> Vec<Self> {
        let (dns, mut files) = (Dns::of_task(task), Vec::new());
        let own_network = task.network != TaskNetwork::Host;
        if dns != Dns::default() || own_network && Dns::of_machine(true) != Dns::of_machine(false) {
            files.push(NameFile::resolv_conf(&dns, own_network));
        }
        if let TaskNetwork::Shared(network) = &task.network
            && !network.hostname.is_empty()
        {
            files.push(NameFile::hosts(network, &[]).with_short_names(task));
            files.push(NameFile { name: "hostname", text: format!("{}\n", network.hostname) });
        } else if task.short_names.is_some() {
            files.push(NameFile::hosts_of_machine().with_short_names(task));
        }
        files
    }

    /// Writes the file, and returns the mount that puts it into the task's root.
    pub(crate) fn write(&self, task: &TaskConfig) -> io::Result<Mount> {
        task.dirs.open_control()?.write(self.name, self.text.as_bytes(), Owner::agent(0o644))?;
        Ok(Mount {
            source: Path::new(&task.dirs.control).join(self.name),
            target: format!("/etc/{}", self.name),
            read_only: true,
            propagation: String::new(),
            from_plugin: false,
        })
    }
}
