//! Finds what a task writes outside its allocation in its driver's `config`, which it reads as `crates/drivers` does.
//!
//! Only the node resolves variables. So a source that begins with one counts as a path of the host, and a mount whose
//! mode is one counts as writable.

use serde_json::Value;

use super::Store;
use crate::Task;

/// Devices, kernel file systems, the sockets of daemons, and settings that jobs often mount without `ro`.
const WITHOUT_DATA: [&[&str]; 11] = [
    &["dev"],
    &["proc"],
    &["sys"],
    &["run", "containerd"],
    &["run", "dbus"],
    &["run", "docker"],
    &["run", "podman"],
    &["run", "systemd"],
    &["run", "udev"],
    &["etc", "localtime"],
    &["etc", "timezone"],
];
/// No other allocation finds a path or a name with one of these.
const OWN_IDS: [&str; 2] = ["${NOMAD_ALLOC_ID}", "${NOMAD_SHORT_ALLOC_ID}"];
/// In the source of a container's mount, these are not the allocation's: they become `/alloc` and so on of the host.
const OWN_DIRS: [&str; 3] = ["${NOMAD_ALLOC_DIR}", "${NOMAD_TASK_DIR}", "${NOMAD_SECRETS_DIR}"];
const NETWORK_FILE_SYSTEMS: [&str; 5] = ["nfs", "nfs4", "cifs", "ceph", "glusterfs"];

pub(super) fn add_stores<'a>(task: &'a Task, stores: &mut Vec<Store<'a>>) {
    let option = |name: &str| task.config.get(name).unwrap_or(&Value::Null);
    match task.driver.as_str() {
        "docker" | "podman" => {
            let driver = text(option("volume_driver"));
            stores
                .extend(items(option("volumes")).iter().filter_map(|volume| of_volume(text(volume), driver)));
            stores.extend(items(option("mount")).iter().chain(items(option("mounts"))).filter_map(of_mount));
        }
        "qemu" => {
            let image = text(option("image_path"));
            let discards_writes = items(option("args")).iter().any(|arg| arg == "-snapshot");
            if !discards_writes && !OWN_DIRS.iter().any(|dir| image.starts_with(dir)) {
                stores.extend(host_path(image));
            }
        }
        _ => {}
    }
}

/// The sources of a container's `volumes` and `mount` blocks.
pub(super) fn mount_sources(task: &Task) -> impl Iterator<Item = &str> {
    let is_container = matches!(task.driver.as_str(), "docker" | "podman");
    let option =
        move |name: &str| items(task.config.get(name).filter(|_| is_container).unwrap_or(&Value::Null));
    let volumes = option("volumes").iter().filter_map(|volume| text(volume).split(':').next());
    volumes.chain(option("mount").iter().chain(option("mounts")).map(|mount| text(&mount["source"])))
}

/// Reads `source:target[:options]`. Without a `volume_driver`, a bare name is a path in the task's directory.
fn of_volume<'a>(volume: &'a str, driver: &str) -> Option<Store<'a>> {
    let mut parts = volume.splitn(3, ':');
    let (source, target) = (parts.next()?, parts.next());
    let mut options = parts.next().unwrap_or("").split(',');
    // Podman's option `O` writes to an overlay, which lasts only if it has a directory.
    if let Some(overlay) = options.clone().find_map(|option| option.strip_prefix("upperdir=")) {
        return host_path(overlay);
    }
    let is_anonymous = target.is_none() && !source.contains("${");
    if is_anonymous || target.is_some_and(is_socket) || options.any(|option| matches!(option, "ro" | "O")) {
        return None;
    }
    if driver.is_empty() || source.starts_with('/') {
        host_path(source)
    } else {
        named_volume(source, driver, "")
    }
}

fn of_mount(mount: &Value) -> Option<Store<'_>> {
    let is_read_only = mount["readonly"] == true || matches!(text(&mount["readonly"]), "true" | "1");
    if is_read_only || is_socket(text(&mount["target"])) {
        return None;
    }
    let source = text(&mount["source"]);
    match text(&mount["type"]) {
        "tmpfs" => None,
        "bind" => host_path(source),
        _ => {
            let driver = in_block(&mount["volume_options"], "driver_config");
            let file_system = text(in_block(in_block(driver, "options"), "type"));
            // An anonymous volume can be a directory of the host too.
            let device = text(in_block(in_block(driver, "options"), "device"));
            named_volume(source, text(in_block(driver, "name")), file_system).or_else(|| host_path(device))
        }
    }
}

fn named_volume<'a>(name: &'a str, driver: &str, file_system: &str) -> Option<Store<'a>> {
    let is_remote = !matches!(driver, "" | "local") || NETWORK_FILE_SYSTEMS.contains(&file_system);
    let lasts = !name.is_empty() && !has_own_id(name) && file_system != "tmpfs";
    lasts.then_some(Store::NamedVolume { name, is_remote })
}

fn host_path(path: &str) -> Option<Store<'_>> {
    let (mut names, mut levels_up) = (Vec::new(), 0);
    for name in path.split('/') {
        match name {
            "" | "." => {}
            ".." => levels_up += usize::from(names.pop().is_none()),
            _ => names.push(name),
        }
    }
    let holds_data = if path.starts_with('/') {
        let names = if names.starts_with(&["var", "run"]) { &names[1..] } else { &names[..] };
        names != ["run"] && !WITHOUT_DATA.iter().any(|start| names.starts_with(start))
    } else {
        // A relative path begins in the task's directory, one level below the allocation's.
        path.starts_with("${") || levels_up > 1
    };
    (holds_data && !is_socket(path) && !has_own_id(path)).then_some(Store::HostPath { path })
}

fn is_socket(path: &str) -> bool {
    matches!(path.rsplit_once('.'), Some((_, "sock" | "socket")))
}

fn has_own_id(source: &str) -> bool {
    OWN_IDS.iter().any(|id| source.contains(id))
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or("")
}

/// A block may be an object, or a list of objects.
fn items(value: &Value) -> &[Value] {
    match value {
        Value::Array(items) => items,
        Value::Null => &[],
        one => std::slice::from_ref(one),
    }
}

fn in_block<'a>(block: &'a Value, key: &str) -> &'a Value {
    items(block).iter().find_map(|object| object.get(key)).unwrap_or(&Value::Null)
}
