//! Made-up devices of the Container Device Interface reach the tasks that ask for them.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use serde_json::{Value, json};

use crate::nodes::hosts::can;
use crate::setups::agent::{Agent, eventually, job};

/// Prints what the task sees of the devices, and ends on a signal.
const REPORT: &str = "echo $FAKE $(ls /dev | grep fake) $(head -c 3 /dev/fake* | wc -c) $(cat /opt/fake/driver) \
                      $(echo 2>/dev/null >/opt/fake/driver || echo read-only) $(id -G | grep -o 4321); \
                      trap 'exit 0' INT TERM; sleep 600 & wait";

/// A job whose task asks for one device.
fn asking(id: &str, driver: &str, device: Value, script: &str) -> String {
    let mut job: Value = serde_json::from_str(&job(id, "service", script, "")).unwrap();
    let task = &mut job["Job"]["TaskGroups"][0]["Tasks"][0];
    (task["Driver"], task["Resources"]["Devices"]) = (json!(driver), json!([device]));
    if driver == "docker" {
        task["Config"]["image"] = json!(tests::image::NAME);
    }
    task["RestartPolicy"] = json!({"Attempts": 5, "Delay": 1_000_000, "Interval": 600_000_000_000_i64});
    job.to_string()
}

fn write_two_devices(dir: &Path) {
    let device = |name: &str| {
        let nodes = json!([{"path": format!("/dev/fake-{name}"), "hostPath": "/dev/zero"}]);
        json!({"name": name, "containerEdits": {"env": [format!("FAKE={name}")], "deviceNodes": nodes}})
    };
    std::fs::write(dir.join("driver"), "v1").unwrap();
    let mount =
        json!({"hostPath": dir.join("driver"), "containerPath": "/opt/fake/driver", "options": ["ro"]});
    let spec = json!({
        "cdiVersion": "0.7.0", "kind": "example.com/fake", "devices": [device("one"), device("two")],
        "containerEdits": {"mounts": [mount], "additionalGids": [4321]},
    });
    std::fs::write(dir.join("fake.json"), spec.to_string()).unwrap();
}

fn devices_of_node(agent: &Agent) -> Value {
    let id = agent.get("/v1/nodes")[0]["ID"].as_str().unwrap_or_default().to_owned();
    agent.get(&format!("/v1/node/{id}"))["NodeResources"]["Devices"].take()
}

fn wait_until_blocked(agent: &Agent, job: &str, reason: &str) {
    eventually(reason, || agent.run(&["job", "status", job]).text().contains(reason));
    assert_eq!(agent.get(&format!("/v1/job/{job}/allocations")), json!([]));
}

/// Ends the tasks that an agent outside of development mode leaves, also after a failed assertion.
struct Home(tempfile::TempDir);

impl Drop for Home {
    fn drop(&mut self) {
        let mut ending = crate::setups::agent::drover(self.0.path());
        ending.args(["agent", "-client", "-servers=127.0.0.1", "-end-tasks", "-data-dir"]);
        assert!(
            ending.arg(self.0.path().join("data")).status().unwrap().success() || std::thread::panicking()
        );
    }
}

#[test]
fn each_device_serves_one_task_through_restarts_until_its_file_is_removed() {
    if !can("[ $(id -u) = 0 ]") || !tests::image::made() {
        return;
    }
    let home = Home(tempfile::tempdir().unwrap());
    let dir = home.0.path();
    write_two_devices(dir);
    let config = format!(
        "data_dir = {:?}\nbind_addr = \"127.0.0.1\"\n\
         plugin \"cdi\" {{ config {{ spec_dirs = [{dir:?}]  fingerprint_period = \"50ms\" }} }}",
        dir.join("data")
    );
    let start = || Agent::with_node(&["-server", "-client", "-bootstrap-expect=1"], &config);
    let seen = |name: &str| format!("{name} fake-{name} 3 v1 read-only 4321\n");
    let fake = || json!({"Name": "example/fake", "Count": 1});

    let mut agent = start();
    for (id, driver, device) in [("isolated", "exec", "one"), ("container", "docker", "two")] {
        agent.submit(&asking(id, driver, fake(), REPORT));
        assert_eq!(agent.output(id, 1), seen(device), "{driver}");
    }
    agent.submit(&asking("third", "exec", fake(), REPORT));
    wait_until_blocked(&agent, "third", "no devices match request");
    let alloc = |agent: &Agent, job: &str| agent.get(&format!("/v1/job/{job}/allocations"))[0].take();
    let isolated = alloc(&agent, "isolated")["ID"].as_str().unwrap().to_owned();
    let status = agent.run(&["node", "status", "-self"]).ok();
    assert!(status.contains(&format!("example/fake/generic  one  true     {}", &isolated[..8])), "{status}");

    agent.kill();
    let agent = start();
    eventually("a restart", || agent.run(&["alloc", "restart", &isolated]).exit() == Some(0));
    assert_eq!(agent.output("isolated", 2), seen("one").repeat(2));
    wait_until_blocked(&agent, "third", "no devices match request");
    agent.run(&["job", "stop", "-detach", "container"]).ok();
    assert_eq!(agent.output("third", 1), seen("two"));

    std::fs::remove_file(dir.join("fake.json")).unwrap();
    eventually("a node without devices", || devices_of_node(&agent).is_null());
    agent.submit(&asking("late", "exec", fake(), REPORT));
    wait_until_blocked(&agent, "late", "missing devices");
    assert_eq!(
        agent.run(&["alloc", "exec", "-job", "third", "/bin/ls", "/dev/fake-two"]).ok(),
        "/dev/fake-two\n"
    );
    agent.run(&["alloc", "restart", &isolated]).ok();
    let lacking = "the node no longer has the task's device example/fake/generic one";
    eventually(lacking, || agent.get(&format!("/v1/allocation/{isolated}")).to_string().contains(lacking));
}

#[test]
fn the_block_of_nomads_nvidia_plugin_is_honoured() {
    let dir = tempfile::tempdir().unwrap();
    let program = dir.path().join("nvidia-smi");
    let script = "#!/bin/sh\nfor n in 0 1; do echo $n, GPU-$n, Made Up, 16384, 70.00, 1590, 5001, 1.2, Enabled; done\n";
    std::fs::write(&program, script).unwrap();
    std::fs::set_permissions(&program, std::fs::Permissions::from_mode(0o755)).unwrap();
    std::fs::write(dir.path().join("wrong.yaml"), "kind: [").unwrap();
    let config = format!(
        r#"plugin "cdi" {{ config {{ spec_dirs = [{:?}] }} }}
           plugin "nomad-device-nvidia" {{
             config {{ enabled = true  ignored_gpu_ids = ["GPU-0"]  fingerprint_period = "1m" }}
           }}"#,
        dir.path()
    );
    let path = format!("PATH={}:{}", dir.path().display(), std::env::var("PATH").unwrap());
    let agent = Agent::start_under(&["env", &path], &["-dev"], &config);
    agent.wait_for_log("cannot use a CDI file");
    let large = json!({"LTarget": "${device.attr.memory}", "Operand": ">=", "RTarget": "16 GiB"});
    let card = json!({"Name": "nvidia/gpu/Made Up", "Count": 1, "Constraints": [large]});
    agent.submit(&asking("card", "raw_exec", card, "echo $NVIDIA_VISIBLE_DEVICES; exec sleep 600"));
    assert_eq!(agent.output("card", 1), "GPU-1\n");
    assert_eq!(devices_of_node(&agent)[0]["Instances"].as_array().unwrap().len(), 1);
    assert!(!agent.log().contains("has no effect"), "{}", agent.log());
}

#[test]
fn files_past_a_limit_of_the_node_are_named_and_the_node_goes_on() {
    let dir = tempfile::tempdir().unwrap();
    let write = |name: &str, devices: usize, width: usize, attribute: &str| {
        let devices: Vec<_> =
            (0..devices).map(|number| json!({"name": format!("{number:0width$}")})).collect();
        let spec = json!({"kind": format!("a.com/{name}"), "devices": devices, "annotations": {"drover/attr.a": attribute}});
        std::fs::write(dir.path().join(name), spec.to_string()).unwrap();
    };
    write("a.json", 1000, 1, &"x".repeat(900_000));
    (10..23).for_each(|number| write(&format!("b{number}.json"), 1000, 250, ""));
    write("c.json", 1, 1, "");
    write("d.yml", 1, 1, "");
    (1016..2003).for_each(|number| write(&format!("e{number}.json"), 0, 1, ""));
    let config = format!(
        "plugin \"cdi\" {{ config {{ spec_dirs = [{:?}], fingerprint_period = \"1s\" }} }}",
        dir.path()
    );
    let agent = Agent::with_node(&["-dev"], &config);
    for (file, why) in [
        ("a.json", "limit of 4 MiB"),
        ("b22.json", "limit of 4 MiB"),
        ("d.yml", "must end in"),
        ("e2000.json", "2 more are past the limit of 1000 files"),
    ] {
        eventually(file, || agent.log().lines().any(|line| line.contains(file) && line.contains(why)));
    }
    agent.submit(&asking("small", "raw_exec", json!({"Name": "a/c.json"}), "echo runs; sleep 600"));
    assert_eq!(agent.output("small", 1).trim(), "runs");

    (10..22).for_each(|number| std::fs::remove_file(dir.path().join(format!("b{number}.json"))).unwrap());
    eventually("the file that has got room", || devices_of_node(&agent)[0]["Type"] == "b22.json");
}
