//! Made-up cards, in the form in which NVIDIA's programs list theirs.

use config::Plugin;
use model::resources::AllocatedDevice;
use serde_json::{Value, json};

use super::*;

const FILE: &str = r#"
kind: nvidia.com/gpu
containerEdits:
  env: [NVIDIA_VISIBLE_DEVICES=void]
  deviceNodes: [{path: /dev/nvidiactl}]
  hooks: [{hookName: createContainer, path: /usr/bin/nvidia-cdi-hook}]
  mounts: [{hostPath: /usr/lib/libcuda.so.9, containerPath: /usr/lib/libcuda.so.9, options: [ro, bind]}]
devices:
- {name: 0, containerEdits: {deviceNodes: [{path: /dev/nvidia0}]}}
- {name: "1", containerEdits: {deviceNodes: [{path: /dev/nvidia1}]}}
- {name: GPU-a, containerEdits: {deviceNodes: [{path: /dev/nvidia0}]}}
- {name: GPU-b, containerEdits: {deviceNodes: [{path: /dev/nvidia1}]}}
- {name: all, containerEdits: {deviceNodes: [{path: /dev/nvidia0}, {path: /dev/nvidia1}]}}
"#;
const CARD_A: &str = "0, GPU-a, Tesla T4, 15360, 70.00, 1590, 5001, 550.1, Enabled\n";
const CARD_B: &str = "1, GPU-b, Tesla T4, 15360, [N/A], 1590, 5001, 550.1, Enabled\n";

/// `listings` are the outputs of `nvidia-smi` so far, and `plugins` the content of the `config` blocks.
fn inventory(files: &[&str], listings: &[&str], plugins: Value) -> Inventory {
    let specs: Vec<Spec> = files.iter().map(|text| Spec::parse(text).unwrap()).collect();
    let mut cards = Cards::default();
    listings.iter().for_each(|listing| cards.take(listing));
    let plugin = |(name, config)| (name, Plugin { config, ..Plugin::default() });
    let plugins = serde_json::from_value::<BTreeMap<String, _>>(plugins).unwrap().into_iter().map(plugin);
    let settings = Settings::read(&plugins.collect()).unwrap();
    let specs = specs.iter().map(|spec| (Path::new("/etc/cdi"), spec));
    Inventory::of(specs, &cards, &settings, |path| path != Path::new("/dev/gone"))
}

/// Each instance with its model, and a `!` if it is not healthy.
fn shown(inventory: &Inventory) -> Vec<String> {
    let of_group = |group: &NodeDevice| {
        let NodeDevice { vendor, kind, name, .. } = group;
        let line = |instance: &DeviceInstance| {
            format!("{vendor}/{kind}/{name} {}{}", instance.id, if instance.healthy { "" } else { "!" })
        };
        group.instances.iter().map(line).collect::<Vec<_>>()
    };
    inventory.groups().iter().flat_map(of_group).collect()
}

#[test]
fn a_card_counts_once_and_gets_its_model_from_nvidia_smi() {
    let both = [CARD_A, CARD_B].concat();
    assert_eq!(
        shown(&inventory(&[FILE], &[], json!({}))),
        ["nvidia/gpu/generic GPU-a", "nvidia/gpu/generic GPU-b"]
    );
    let by_index: String =
        FILE.lines().filter(|line| !line.contains("GPU-")).flat_map(|line| [line, "\n"]).collect();
    for files in [&[FILE][..], &[FILE, FILE], &[&by_index]] {
        let found = inventory(files, &[&both], json!({}));
        assert_eq!(shown(&found), ["nvidia/gpu/Tesla T4 GPU-a", "nvidia/gpu/Tesla T4 GPU-b"]);
        let attributes = &found.groups()[0].attributes;
        assert_eq!((attributes["memory"].as_str(), attributes.get("power")), ("15360 MiB", None));
    }
}

#[test]
fn a_card_that_stops_answering_keeps_its_model_and_is_not_healthy() {
    let found = inventory(&[FILE], &[&[CARD_A, CARD_B].concat(), CARD_B], json!({}));
    assert_eq!(shown(&found), ["nvidia/gpu/Tesla T4 GPU-a!", "nvidia/gpu/Tesla T4 GPU-b"]);
}

#[test]
fn the_block_of_nomads_plugin_hides_cards_and_needs_no_file() {
    let both = [CARD_A, CARD_B].concat();
    let with = |files: &[&str], config: Value| {
        shown(&inventory(files, &[&both], json!({"nomad-device-nvidia": config})))
    };
    for files in [&[FILE][..], &[]] {
        assert_eq!(with(files, json!({"ignored_gpu_ids": ["GPU-a"]})), ["nvidia/gpu/Tesla T4 GPU-b"]);
        assert!(with(files, json!({"enabled": false})).is_empty());
    }
}

#[test]
fn annotations_name_models_and_a_later_file_replaces_a_device() {
    let first = "kind: usb.example.org/stick\nannotations: {drover/model: small, drover/attr.lanes: 4}\n\
                 devices: [{name: a}, {name: b}, {name: c}, {name: d, annotations: {drover/model: big}}]";
    let later = "kind: usb.example.org/stick\ndevices: [{name: b, containerEdits: {deviceNodes: [{path: /dev/gone}]}}]";
    let found =
        inventory(&[first, later], &[], json!({"cdi": {"ignored_devices": ["usb.example.org/stick=c"]}}));
    assert_eq!(
        shown(&found),
        ["generic b!", "big d", "small a"].map(|end| format!("usb.example.org/stick/{end}"))
    );
    assert_eq!(found.groups()[1].attributes["lanes"], "4");
}

#[test]
fn a_task_gets_its_own_cards_and_the_edits_of_their_file_once() {
    let grant = |ids: &[&str]| {
        let device_ids = ids.iter().map(|id| (*id).to_owned()).collect();
        let assigned =
            AllocatedDevice { vendor: "nvidia".into(), kind: "gpu".into(), name: "x".into(), device_ids };
        let mut env = BTreeMap::from([("NVIDIA_VISIBLE_DEVICES".to_owned(), "all".to_owned())]);
        let edits = inventory(&[FILE], &[], json!({})).grant(&[assigned], &mut env);
        assert_eq!(env["NVIDIA_VISIBLE_DEVICES"], ids.join(","));
        edits
    };
    let one = grant(&["GPU-b"]);
    assert_eq!(one.names, ["nvidia.com/gpu=GPU-b"]);
    let nodes: Vec<_> = one.nodes.iter().map(|node| node.source.to_str().unwrap()).collect();
    assert_eq!(nodes, ["/dev/nvidia1", "/dev/nvidiactl"]);
    let two = grant(&["GPU-a", "GPU-b"]);
    assert_eq!((two.nodes.len(), two.mounts.len(), two.for_runtime.len(), two.absent), (3, 1, 1, None));
    assert_eq!(grant(&["GPU-c"]).absent.as_deref(), Some("nvidia/gpu/x GPU-c"));
}

#[test]
fn the_order_of_device_files_makes_no_second_device() {
    let file = "kind: example.com/pair\ndevices:\n\
                - {name: a, containerEdits: {deviceNodes: [{path: /dev/x}, {path: /dev/y}]}}\n\
                - {name: b, containerEdits: {deviceNodes: [{path: /dev/y}, {path: /dev/x}]}}";
    assert_eq!(shown(&inventory(&[file], &[], json!({}))), ["example/pair/generic a"]);
}
