//! Finds the directories in which an engine keeps images and containers.

#![expect(clippy::disallowed_methods, reason = "the socket and the files are containerd's")]

use std::fs;
use std::path::PathBuf;

use bollard::models::SystemInfo;
use tokio::net::UnixStream;

/// The engine's `DriverStatus` has this word if containerd keeps the images, as it does by default from Docker 29 on.
const CONTAINERD_STORE: &str = "io.containerd.snapshotter.v1";
const CONTAINERD_CONFIG: &str = "/etc/containerd/config.toml";
const CONTAINERD_ROOT: &str = "/var/lib/containerd";

pub(super) async fn of(info: &SystemInfo) -> Vec<PathBuf> {
    let mut dirs = Vec::from_iter(info.docker_root_dir.iter().map(PathBuf::from));
    if info.driver_status.iter().flatten().flatten().any(|word| word == CONTAINERD_STORE) {
        let command_line = containerd_command_line(info).await.unwrap_or_default();
        dirs.push(containerd_root(&Vec::from_iter(command_line.split('\0'))));
    }
    dirs
}

/// A recent engine names containerd's socket, but none names its root.
async fn containerd_command_line(info: &SystemInfo) -> Option<String> {
    let socket = UnixStream::connect(info.containerd.as_ref()?.address.as_ref()?).await.ok()?;
    fs::read_to_string(format!("/proc/{}/cmdline", socket.peer_cred().ok()?.pid()?)).ok()
}

fn containerd_root(arguments: &[&str]) -> PathBuf {
    let configured = || {
        let path = flag(arguments, "config").or(flag(arguments, "c")).unwrap_or(CONTAINERD_CONFIG);
        root_in(&fs::read_to_string(path).ok()?).map(PathBuf::from)
    };
    flag(arguments, "root").map(PathBuf::from).or_else(configured).unwrap_or_else(|| CONTAINERD_ROOT.into())
}

fn flag<'a>(arguments: &[&'a str], name: &str) -> Option<&'a str> {
    arguments.iter().enumerate().find_map(|(at, word)| {
        match word.strip_prefix('-')?.trim_start_matches('-').strip_prefix(name)? {
            "" => arguments.get(at + 1).copied(),
            rest => rest.strip_prefix('='),
        }
    })
}

/// Only the key before the first table counts, because plugins have keys of the same name.
fn root_in(toml: &str) -> Option<&str> {
    let mut top = toml.lines().map(str::trim).take_while(|line| !line.starts_with('['));
    let value = top.find_map(|line| line.strip_prefix("root")?.trim_start().strip_prefix('='))?;
    value.split(['"', '\'']).nth(1).filter(|path| !path.is_empty())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use serde_json::json;

    use super::super::mock_engine::MockEngine;
    use super::*;
    use crate::Driver;

    #[tokio::test]
    async fn containerds_root_counts_only_if_it_keeps_the_images() {
        for (status, count) in [(["driver-type", CONTAINERD_STORE], 2), (["Backing Filesystem", "extfs"], 1)]
        {
            let mut engine = MockEngine::start(json!({"DockerRootDir": "/engine", "DriverStatus": [status]}));
            let driver = engine.driver(false, json!({}));
            assert!(driver.fingerprint(0).await.healthy);
            // A full disk may be what ends the engine.
            engine.stop().await;
            assert!(!driver.fingerprint(0).await.healthy);
            assert_eq!(driver.data_dirs(), [PathBuf::from("/engine"), containerd_root(&[])][..count]);
        }
    }

    #[test]
    fn a_flag_goes_before_the_configuration_and_that_before_the_default() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("config.toml").display().to_string();
        fs::write(&file, "#root = \"/comment\"\n[plugins.runtime]\nroot = \"/plugin\"\n").unwrap();
        assert_eq!(containerd_root(&["containerd", "-c", &file]), Path::new(CONTAINERD_ROOT));
        fs::write(&file, "version = 3\nroot = '/moved' # The large disk.\n").unwrap();
        assert_eq!(containerd_root(&["containerd", "--config", &file]), Path::new("/moved"));
        assert_eq!(containerd_root(&["containerd", "--config", &file, "--root=/flag"]), Path::new("/flag"));
    }
}
