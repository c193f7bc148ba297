//! Names the keys of `client.options` and the plugins that have no effect. Both take any name, so decoding finds none.

use super::{Config, docker_options};

const OPTIONS: [&str; 9] = [
    "driver.allowlist",
    "driver.denylist",
    "driver.mock_driver.enable",
    "driver.raw_exec.enable",
    "drover.end_tasks_with_agent",
    "env.allowlist",
    "env.denylist",
    "user.checked_drivers",
    "user.denylist",
];
const OLDER_NAMES: [&str; 4] = ["driver.blacklist", "driver.whitelist", "env.blacklist", "user.blacklist"];
const PLUGINS: [&str; 9] = [
    "cdi",
    "docker",
    "exec",
    "java",
    "mock_driver",
    "nomad-device-nvidia",
    "nomad-driver-podman",
    "qemu",
    "raw_exec",
];
const OTHER_PLUGIN_NAMES: [&str; 2] = ["nvidia-gpu", "podman"];

pub(super) fn warnings(config: &Config) -> impl Iterator<Item = String> {
    let options = config
        .client
        .options
        .keys()
        .filter(|name| !OPTIONS.iter().chain(&OLDER_NAMES).any(|known| known == name))
        .filter(|name| !docker_options::is_known(name));
    let plugins = config
        .plugin
        .keys()
        .filter(|name| !PLUGINS.iter().chain(&OTHER_PLUGIN_NAMES).any(|known| known == name));
    let option = |name| {
        format!("client.options: {name:?} has no effect; the options are Docker's and {}", OPTIONS.join(", "))
    };
    let plugin =
        |name| format!("plugin {name:?} has no effect: Drover loads none, and has {}", PLUGINS.join(", "));
    options.map(option).chain(plugins.map(plugin))
}
