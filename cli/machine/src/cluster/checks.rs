//! Finds out what would keep the agent from starting, and what the machine lacks for tasks. It changes nothing.

use super::error::SetupError;
use config::Config;
use std::io::ErrorKind::NotFound;
use std::net::{SocketAddr, TcpListener, UdpSocket};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};

/// Where the agent looks for the firewall's programs.
const SYSTEM_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/// Fails unless this user can write in the directory, or create it.
pub(super) fn writable(dir: &Path) -> Result<(), SetupError> {
    let existing = dir.ancestors().find(|dir| dir.symlink_metadata().is_ok()).unwrap_or(dir);
    tempfile::tempfile_in(existing).map(drop).map_err(SetupError::file(dir))
}

/// Whether an agent has stored anything in this directory.
pub(super) fn has_data(dir: &Path) -> Result<bool, SetupError> {
    match std::fs::read_dir(dir) {
        Err(error) if error.kind() == NotFound => Ok(false),
        read => {
            Ok(read.map_err(SetupError::file(dir))?.flatten().any(|entry| entry.file_name() != "lost+found"))
        }
    }
}

/// A copy of a member has its key, and would pass for it.
pub(super) fn has_its_address(config: &Config) -> Result<(), SetupError> {
    let is_missing = |ip: &_| {
        UdpSocket::bind(SocketAddr::new(*ip, 0))
            .is_err_and(|error| error.kind() == std::io::ErrorKind::AddrNotAvailable)
    };
    let missing = config.http_listen()?.iter().map(SocketAddr::ip).find(is_missing);
    missing.map_or(Ok(()), |ip| Err(SetupError::Moved(ip)))
}

pub(super) fn ports_are_free(config: &Config) -> Result<(), SetupError> {
    let mut wanted: Vec<_> =
        config.http_listen()?.into_iter().map(|address| (address, "-http-port")).collect();
    if config.server.enabled {
        wanted.extend([(config.rpc_listen()?, "-rpc-port"), (config.serf_listen()?, "-serf-port")]);
    }
    if config.client.enabled && config.discovery.dns_port != 0 {
        let (address, flag) =
            (SocketAddr::new(config.discovery.bind_addr, config.discovery.dns_port), "-dns-port");
        UdpSocket::bind(address).map_err(|source| SetupError::Port { address, flag, source })?;
        wanted.push((address, flag));
    }
    let bind = |(address, flag): (SocketAddr, &'static str)| match address.port() {
        0 => Err(SetupError::NoPort(flag)),
        _ => TcpListener::bind(address).map_err(|source| SetupError::Port { address, flag, source }),
    };
    // All are open at once, which finds a port that was given twice.
    wanted.into_iter().map(bind).collect::<Result<Vec<_>, _>>().map(drop)
}

/// One sentence for each thing that a node lacks.
pub(super) fn lacks(config: &Config) -> Vec<&'static str> {
    let has = |dirs: &[PathBuf], name: &str| dirs.iter().any(|dir| dir.join(name).is_file());
    let cni_dirs = match config.client.cni_path.as_str() {
        "" => client_agent::CniSettings::default().plugins,
        paths => std::env::split_paths(paths).collect(),
    };
    let has_docker = UnixStream::connect(docker_socket(config)).is_ok();
    let has_cni = ["bridge", "host-local", "portmap"].iter().all(|plugin| has(&cni_dirs, plugin));
    let needs = [
        (
            has_docker,
            "Docker does not respond, and the driver \"docker\" needs it. Debian's package is docker.io.",
        ),
        (
            has_docker || has_cni,
            "The CNI plugins are missing, and without Docker bridge networks need them. Debian's package is \
             containernetworking-plugins.",
        ),
        (has_program("iptables"), "iptables is missing, and bridge networks need it."),
        (
            has_program("nft"),
            "nftables is missing, and without it private ports are open to the public link, and a restart of the ingress \
             drops requests.",
        ),
        (nix::unistd::geteuid().is_root(), "The driver \"exec\" needs an agent that runs as root."),
    ];
    needs.into_iter().filter(|(is_met, _)| !is_met && config.client.enabled).map(|(_, text)| text).collect()
}

pub(super) fn has_program(name: &str) -> bool {
    std::env::split_paths(SYSTEM_PATH).any(|dir| dir.join(name).is_file())
}

fn docker_socket(config: &Config) -> String {
    let endpoint = || Some(config.plugin.get("docker")?.config.get("endpoint")?.as_str()?.to_owned());
    let url = endpoint().or_else(|| commands::console::environment("DOCKER_HOST")).unwrap_or_default();
    url.strip_prefix("unix://").unwrap_or("/var/run/docker.sock").to_owned()
}
