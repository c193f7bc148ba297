//! A container's resolvers and host names. The engine refuses to set them for a container in another's network, so that
//! one gets files of its own. Pure.

use driver_options::docker::Options;
use driver_options::{ConfigError, ConfigReader};

use crate::name_files::NameFile;
use crate::{Dns, SharedNetwork, TaskConfig, TaskNetwork, hosts_file};

/// The group's network, unless the task has a `network_mode` of its own.
pub(super) fn shared<'a>(task: &'a TaskConfig, reader: &ConfigReader) -> Option<&'a SharedNetwork> {
    match &task.network {
        TaskNetwork::Shared(network) if reader.text("network_mode").is_ok_and(|mode| mode.is_empty()) => {
            Some(network)
        }
        _ => None,
    }
}

/// True for a container in the network of another one.
pub(super) fn joins(task: &TaskConfig, reader: &ConfigReader) -> bool {
    shared(task, reader).is_some()
        || reader.text("network_mode").is_ok_and(|mode| mode.starts_with("container:"))
}

/// The task's settings. What they leave out comes from the group, and then from the network that the task is in.
pub(super) fn dns(task: &TaskConfig, reader: &ConfigReader) -> Result<Dns, ConfigError> {
    let own = Dns {
        servers: reader.texts("dns_servers")?,
        searches: reader.texts("dns_search_domains")?,
        options: reader.texts("dns_options")?,
    };
    Ok(own.or(&if shared(task, reader).is_some() { Dns::of_task(task) } else { task.dns.clone() }))
}

/// True in the group's network and in Docker's default one. In a named network, the engine has names of its own.
pub(super) fn takes_short_names(task: &TaskConfig, options: &Options) -> bool {
    let reader = &options.reader;
    let is_default = options.podman.is_none()
        && reader.text("network_mode").is_ok_and(|mode| matches!(mode.as_str(), "" | "default" | "bridge"));
    (is_default || shared(task, reader).is_some())
        && dns(task, reader).is_ok_and(|dns| hosts_file::is_wanted(task, &dns))
}

/// What the engine adds to its own file: the job's hosts, and the short names that those leave free.
pub(super) fn extra_hosts(task: &TaskConfig, reader: &ConfigReader) -> Result<Vec<String>, ConfigError> {
    let mut hosts = reader.texts("extra_hosts")?;
    let own: Vec<_> = hosts.iter().filter_map(|text| text.split([':', '=']).next()).collect();
    let line = format!(":: {} {}", reader.text("hostname")?, own.join(" "));
    hosts.extend(
        hosts_file::first_entries(task, &line).iter().map(|(name, address)| format!("{name}:{address}")),
    );
    Ok(hosts)
}

/// The files of a container that [`joins`] a network. `gateway` is the address of `host-gateway`.
pub(super) fn files(
    task: &TaskConfig,
    options: &Options,
    gateway: &str,
) -> Result<Vec<NameFile>, ConfigError> {
    let (reader, mut files) = (&options.reader, Vec::new());
    if !joins(task, reader) {
        return Ok(files);
    }
    // The holder has the group's settings. Its file may name the engine's resolver, which knows other containers.
    // Podman joins only the holder's namespace, and gets none of its files.
    let dns = dns(task, reader)?;
    if dns != task.dns || (options.podman.is_some() && shared(task, reader).is_some()) {
        files.push(NameFile::resolv_conf(&dns, true));
    }
    let extra = options.extra_hosts(gateway)?;
    match shared(task, reader) {
        Some(network) => files.push(NameFile::hosts(network, &extra).with_short_names(task)),
        None if !extra.is_empty() => files.push(NameFile::hosts(&SharedNetwork::default(), &extra)),
        None => {}
    }
    Ok(files)
}
