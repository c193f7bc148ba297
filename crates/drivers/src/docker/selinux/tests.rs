//! The mounts in the request for an engine that confines its containers. The request is never sent.

use std::fs;

use serde_json::{Value, json};
use workdir::AllocDir;

use super::super::mock_engine::MockEngine;
use crate::TaskConfig;

const OWN: [&str; 3] = ["/alloc:z", "/local:z", "/secrets:z"];

/// The mounts that get a label, each as `target:options`, and the task's warnings.
async fn labelled(security: &str, mut volumes: Value, mut config: Value) -> (Vec<String>, Vec<String>) {
    let engine = MockEngine::start(json!({"SecurityOptions": [security]}));
    let alloc = AllocDir::at(engine.dir().join("allocs/1"));
    for dir in ["allocs", "volume"] {
        fs::create_dir(engine.dir().join(dir)).unwrap();
    }
    std::os::unix::fs::symlink("/etc", engine.dir().join("link")).unwrap();
    alloc.make().unwrap();
    let dirs = alloc.task("t");
    dirs.make(1).unwrap();
    let volume = |source, target: &str| crate::Mount { source, target: target.into(), ..Default::default() };
    let mounts = vec![volume(engine.dir().join("volume"), "/volume"), volume("/usr/share".into(), "/system")];
    (config["image"], volumes["enabled"]) = (json!("box"), json!(true));
    let config = config.to_string().replace("DIR", &engine.dir().display().to_string());
    let task =
        TaskConfig { dirs, mounts, config: serde_json::from_str(&config).unwrap(), ..Default::default() };
    let driver = engine.driver(false, json!({"volumes": volumes, "allow_privileged": true}));
    let options = driver.options_of(&task).unwrap();
    let (request, warnings) = (
        driver.request(&task, &options, &Default::default()).await,
        driver.label_warnings(&task, &options).await,
    );
    task.dirs.release_pins().unwrap();
    alloc.unmount().unwrap();
    let binds = request.unwrap().0.host_config.unwrap().binds.unwrap();
    let ends = binds.iter().map(|bind| bind.split_once(':').unwrap().1.to_owned());
    (ends.filter(|end| end.split([':', ',']).any(|word| word.eq_ignore_ascii_case("z"))).collect(), warnings)
}

#[tokio::test]
async fn mounts_and_volumes_get_a_label_without_any_setting() {
    let config = json!({
        "volumes": ["local/site:/site:ro", "DIR/new:/private:Z"],
        "mount": [
            {"type": "bind", "source": "DIR/volume", "target": "/block", "readonly": true,
             "bind_options": [{"propagation": "rslave"}]},
            {"type": "bind", "source": "DIR/missing", "target": "/missing"},
        ],
    });
    let (found, warnings) = labelled("name=selinux", json!({}), config).await;
    assert_eq!(
        found,
        [&OWN[..], &["/site:ro,z", "/private:Z", "/volume:rw,z", "/block:ro,z,rslave"]].concat()
    );
    assert!(warnings.len() == 1 && warnings[0].contains("/usr/share, which gets no label"), "{warnings:?}");
}

#[tokio::test]
async fn no_setting_and_no_job_labels_a_directory_of_the_system() {
    let sources = "/ /etc/ssh /usr/ /var /var/log/audit /var/lib /var/lib/rpm /var/run/shop /home/ann \
                   /home/ann/.ssh/keys /srv /srv/../etc DIR DIR/state DIR/allocs DIR/link DIR/link/new";
    let asking = |sources: &str, mode: &str| {
        Vec::from_iter(sources.split(' ').map(|source| format!("{source}:/in{mode}")))
    };
    for (volumes, mode) in [(json!({}), ""), (json!({"selinuxlabel": "z"}), ":ro"), (json!({}), ":Z")] {
        let (found, _) = labelled("name=selinux", volumes, json!({"volumes": asking(sources, mode)})).await;
        assert_eq!(found, [&OWN[..], &["/volume:rw,z"]].concat());
    }
    let users = asking("/srv/site /var/lib/shop /home/ann/site /shop-data", "");
    let (found, _) = labelled("name=selinux", json!({}), json!({"volumes": users})).await;
    assert_eq!(found[OWN.len()..], ["/in:z", "/in:z", "/in:z", "/in:z", "/volume:rw,z"]);
}

#[tokio::test]
async fn nothing_is_labelled_where_no_label_is_needed_or_wanted() {
    for (security, volumes, config) in [
        ("name=apparmor", json!({}), json!({})),
        ("name=selinux", json!({"selinuxlabel": ""}), json!({})),
        ("name=selinux", json!({}), json!({"privileged": true})),
        ("name=selinux", json!({}), json!({"security_opt": ["label=disable"]})),
    ] {
        assert_eq!(labelled(security, volumes, config).await.0, [""; 0]);
    }
    let (configured, _) = labelled("name=apparmor", json!({"selinuxlabel": "z"}), json!({})).await;
    assert_eq!(configured, [&OWN[..], &["/volume:rw,z"]].concat());
}
