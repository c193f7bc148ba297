//! Which data a group has.

use model::job::{VolumeMount, VolumeRequest};
use model::{Task, TaskGroup};
use serde_json::{Value, json};

fn described(group: &TaskGroup) -> String {
    let each = group
        .data()
        .into_iter()
        .map(|data| format!("{data}{}", if data.stays_behind() { " stays" } else { "" }));
    each.collect::<Vec<_>>().join(", ").replace('"', "")
}

fn of_config(driver: &str, config: Value) -> String {
    let task =
        Task { driver: driver.into(), config: serde_json::from_value(config).unwrap(), ..Task::default() };
    described(&TaskGroup { tasks: vec![task], ..TaskGroup::default() })
}

#[test]
fn a_bind_mount_is_data_if_it_is_writable_and_outlives_the_allocation() {
    let data = "/srv/db:/d /srv/ro:/d:rw,z ${meta.root}/db:/d ${meta.mount} ../../db:/d /dev/../srv:/d /devel:/d \
                /run/media/disk:/d /srv:/d:${meta.mode} ${NOMAD_ALLOC_DIR}/db:/d";
    let no_data = "/srv:/d:ro /srv:/d:z,ro /srv:/d:O local/db:/d db:/d ../alloc/db:/d /d /dev/dri:/d //sys/fs:/d \
                   /var/run/docker.sock:/s ${meta.engine}:/docker.sock /var/run/dbus:/d /etc/localtime:/t \
                   /srv/${NOMAD_ALLOC_ID}:/d";
    for driver in ["docker", "podman"] {
        for volume in data.split(' ') {
            let source = volume.split(':').next().unwrap();
            assert_eq!(of_config(driver, json!({"volumes": [volume]})), format!("host path {source} stays"));
        }
        assert_eq!(of_config(driver, json!({"volumes": no_data.split(' ').collect::<Vec<_>>()})), "");
    }
}

#[test]
fn mount_blocks_are_read_in_each_form() {
    let nfs = json!([{"driver_config": {"options": [{"o": "addr=nas"}, {"type": "nfs"}]}}]);
    for (mount, expected) in [
        (json!({"type": "bind", "source": "/srv", "readonly": "false"}), "host path /srv stays"),
        (json!({"type": "bind", "source": "/srv", "readonly": "true"}), ""),
        (json!({"type": "bind", "source": "local"}), ""),
        (json!({"source": "db"}), "Docker volume db stays"),
        (json!({"source": "db", "readonly": true}), ""),
        (json!({"source": "db", "volume_options": nfs}), "Docker volume db"),
        (json!({"type": "volume", "target": "/d"}), ""),
        (json!({"type": "tmpfs", "source": "/srv"}), ""),
        (json!(7), ""),
    ] {
        for config in [json!({"mount": mount}), json!({"mount": [mount]}), json!({"mounts": [mount]})] {
            assert_eq!(of_config("docker", config), expected, "{mount}");
        }
    }
}

#[test]
fn volume_drivers_overlays_and_images_have_data() {
    let named =
        |driver| of_config("docker", json!({"volume_driver": driver, "volumes": ["db:/d", "/srv:/s"]}));
    assert_eq!(named("local"), "Docker volume db stays, host path /srv stays");
    assert_eq!(named("pxd"), "Docker volume db, host path /srv stays");
    assert_eq!(of_config("podman", json!({"volumes": ["/a:/a:O,upperdir=/u"]})), "host path /u stays");
    assert_eq!(of_config("qemu", json!({"image_path": "/vm.img"})), "host path /vm.img stays");
    assert_eq!(of_config("qemu", json!({"image_path": "/vm.img", "args": ["-snapshot"]})), "");
    assert_eq!(of_config("qemu", json!({"image_path": "local/vm.img"})), "");
}

#[test]
fn only_a_written_host_volume_that_is_not_shared_pins() {
    let mut group = TaskGroup { tasks: vec![Task::default()], ..TaskGroup::default() };
    group.ephemeral_disk.sticky = true;
    for name in ["csi", "mounted-ro", "own", "ro", "shared"] {
        let request = VolumeRequest {
            kind: if name == "csi" { "csi" } else { "host" }.into(),
            source: name.into(),
            read_only: name == "ro",
            shared: name == "shared",
            ..VolumeRequest::default()
        };
        group.volumes.insert(name.into(), request);
        let mount =
            VolumeMount { volume: name.into(), read_only: name == "mounted-ro", ..VolumeMount::default() };
        group.tasks[0].volume_mounts.push(mount);
    }
    assert_eq!(
        described(&group),
        "CSI volume csi, host volume mounted-ro, host volume own stays, host volume ro, host volume shared, \
         sticky disk stays"
    );
    assert_eq!(group.pinning_volumes().count(), 0);
    group.protected = true;
    assert_eq!(group.pinning_volumes().map(|request| &request.source).collect::<Vec<_>>(), ["own"]);
}
