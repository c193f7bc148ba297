//! Which devices match a name, and which are free.

use model::node::{DeviceInstance, NodeDevice};
use model::resources::devices::{free, named};
use model::resources::used::{Instance, Used};

#[test]
fn names_have_up_to_three_parts() {
    let device = NodeDevice {
        vendor: "nvidia".into(),
        kind: "gpu".into(),
        name: "1080/ti".into(),
        ..NodeDevice::default()
    };
    assert!(["gpu", "nvidia/gpu", "nvidia/gpu/1080/ti"].iter().all(|name| named(&device, name)));
    assert!(!["nvidia", "amd/gpu", "nvidia/gpu/1080", ""].iter().any(|name| named(&device, name)));
}

#[test]
fn only_working_instances_are_free() {
    let instances = [("a", true), ("b", false), ("c", true)];
    let instances = instances.map(|(id, healthy)| DeviceInstance { id: id.into(), healthy });
    let device = NodeDevice { instances: instances.into(), ..NodeDevice::default() };
    let used = Used { devices: vec![Instance { id: "a".into(), ..Instance::default() }], ..Used::default() };
    let ids: Vec<String> = free(&device, &used).map(|instance| instance.id).collect();
    assert_eq!(ids, ["c"]);
}
