//! Each trial starts the node as a clone would start: with another firmware UUID, and without a volume's disk.

use std::fs;
use std::path::Path;

use serde_json::{Value, json};
use tests::eventually::blocking::eventually;

use super::{Fleet, Harm, assert_names, assert_needs_token, attention, files_below, has_ended, restart};

const VOLUME: &str = r#"
name      = "data"
type      = "host"
plugin_id = "mkdir"
capability {
  access_mode     = "single-node-writer"
  attachment_mode = "file-system"
}
"#;

struct Site {
    fleet: Fleet,
    id: String,
    /// The number of the machine's firmware UUID.
    firmware: u32,
}

#[test]
fn no_truncated_file_of_a_node_opens_a_guard() {
    Site::new().try_each_file(Harm::Truncate);
}

#[test]
fn no_garbled_file_of_a_node_opens_a_guard() {
    Site::new().try_each_file(Harm::Garble);
}

#[test]
fn no_removed_file_of_a_node_opens_a_guard() {
    Site::new().try_each_file(Harm::Remove);
}

#[test]
fn a_machine_with_a_damaged_identity_can_be_reset_and_joins_again() {
    let mut fleet = Fleet::of(&["node"]);
    let mut machine = fleet.machines.pop().unwrap();
    machine.kill();
    for name in ["client/client-id", "client/secret-id", "cluster/key.pem", "cluster/grant.json"] {
        Harm::Garble.apply(&machine.path("data").join(name));
    }
    machine.reset().unwrap();
    machine.join(&fleet.machines[0].rpc(), &fleet.token("-role=node")).unwrap();
    machine.start();
    fleet.machines.push(machine);
    fleet.await_whole();
}

impl Site {
    /// A node on which a protected database writes a dynamic host volume.
    fn new() -> Site {
        let fleet = Fleet::of(&["node"]);
        let (id, disk) = (fleet.machines[1].id(), fleet.machines[1].path("disk"));
        fs::create_dir(&disk).unwrap();
        fleet.machines[1].configure(&format!("client {{ host_volume \"disk\" {{ path = {disk:?} }} }}"));
        fleet.write("volume.hcl", &format!("{VOLUME}node_id = {id:?}\n"));
        let mut site = Site { fleet, id, firmware: 0 };
        site.start_on_another_machine();
        site.fleet.await_whole();
        site.fleet.run(&format!("node admit {}", site.id));
        site.fleet.run("volume create volume.hcl");
        let starts = site.fleet.machines[1].path("starts");
        let script = format!("echo $$ >>{}; exec sleep 3600", starts.display());
        let mut job = tests::job::raw_exec("db", "service", 1, "/bin/sh", &["-c", &script]);
        let group = &mut job["Job"]["TaskGroups"][0];
        group["Protected"] = true.into();
        group["RestartPolicy"] = json!({ "Attempts": 100, "Delay": 100_000_000, "Mode": "delay" });
        group["Volumes"] = json!({ "data": { "Type": "host", "Source": "data" } });
        group["Tasks"][0]["Templates"] = json!([{ "EmbeddedTmpl": "text", "DestPath": "local/file" }]);
        site.fleet.write("job.json", &job.to_string());
        site.fleet.run("job run -detach -json job.json");
        site.fleet.running("db");
        site
    }

    fn try_each_file(mut self, harm: Harm) {
        let data = self.fleet.machines[1].path("data");
        let mut files = files_below(&data);
        // The rest of an allocation's directory belongs to its tasks.
        files.retain(|file| {
            !file.starts_with(data.join("alloc")) || file.iter().any(|name| name == ".drover")
        });
        for name in ["firmware.json", "marks.json", "volume-disks.json", "key.pem", "supervisor.start"] {
            assert!(files.iter().any(|file| file.ends_with(name)), "{name} is not among {files:#?}");
        }
        for file in files {
            self.fleet.machines[1].kill();
            self.record_the_disk_as_a_mount_point();
            // A database replaces its files.
            let Ok(whole) = fs::read(&file) else { continue };
            println!("{harm:?} {}", file.display());
            harm.apply(&file);
            self.start_on_another_machine();
            if let Some(refusal) = self.refusal() {
                assert_names(&refusal, &file);
                assert!(refusal.contains("`drover "), "no command is named: {refusal}");
                if has_ended(&mut self.fleet.machines[1]) {
                    fs::write(&file, whole).unwrap();
                } else {
                    self.admit_the_copy();
                }
                self.start_on_another_machine();
                assert_eq!(self.refusal(), None);
            }
            self.assert_guards_hold();
            self.follow_the_advice(&file);
        }
    }

    fn record_the_disk_as_a_mount_point(&self) {
        let machine = &self.fleet.machines[1];
        let record = json!({ machine.path("disk").to_str().unwrap(): { "is_mount_point": true, "is_writable": true } });
        fs::write(machine.path("data/client/volume-disks.json"), record.to_string()).unwrap();
    }

    fn start_on_another_machine(&mut self) {
        self.firmware += 1;
        let uuid = format!("00000000-0000-4000-8000-{:012}", self.firmware);
        restart(&mut self.fleet.machines[1], &[("DROVER_TEST_FIRMWARE_UUID", uuid)]);
    }

    /// The agent's log if it has ended or is refused, and `None` once it has a session.
    fn refusal(&mut self) -> Option<String> {
        eventually("a session or a refusal", || {
            let machine = &mut self.fleet.machines[1];
            if has_ended(machine) || machine.log().contains("another agent is this node") {
                return Ok(Some(machine.log()));
            }
            self.fleet.attempt(&format!("node meta read -node-id {}", self.id)).map(|_| None)
        })
    }

    fn admit_the_copy(&self) {
        let listed = attention(&self.fleet).unwrap();
        assert!(listed.contains("marks.json") && listed.contains("`drover node copies -admit`"), "{listed}");
        let copy = eventually("the copy", || self.node()["KnownCopies"][0]["ID"].as_str().map(str::to_owned));
        self.fleet.run(&format!("node copies -admit={copy} {}", self.id));
        eventually("a session", || self.fleet.attempt(&format!("node meta read -node-id {}", self.id)));
    }

    fn node(&self) -> Value {
        serde_json::from_str(&self.fleet.run(&format!("operator api -X GET /v1/node/{}", self.id))).unwrap()
    }

    fn assert_guards_hold(&self) {
        let (node, machine) = (self.node(), &self.fleet.machines[1]);
        assert_eq!(node["Attributes"]["drover.awaits_admission"], "true", "a clone is admitted");
        assert!(node["HostVolumes"]["disk"].is_null(), "a mount point without its disk is offered");
        assert_eq!(self.fleet.list("volume claim list").len(), 1, "the database is not pinned to its data");
        assert_needs_token(&self.fleet, machine, "/v1/client/metadata");
    }

    /// Runs the commands that `operator attention` names, after which the node has to work.
    fn follow_the_advice(&self, file: &Path) {
        let listed = attention(&self.fleet).unwrap();
        let note = file.with_added_extension("damaged");
        if note.exists() {
            assert!(listed.contains("file damaged"), "{listed}");
            assert_names(&listed, file);
        }
        for verb in ["repair", "admit"]
            .into_iter()
            .filter(|verb| listed.contains(&format!("run `drover node {verb} ")))
        {
            self.fleet.run(&format!("node {verb} {}", self.id));
        }
        eventually("a node that works", || {
            let node = self.node();
            let attributes = node["Attributes"].to_string();
            let is_held = attributes.contains("awaits_admission") || attributes.contains("file_damaged");
            if is_held || node["HostVolumes"]["data"].is_null() { Err(node.to_string()) } else { Ok(()) }
        });
        assert!(!note.exists());
        self.fleet.running("db");
        let databases = || {
            let starts = fs::read_to_string(self.fleet.machines[1].path("starts")).unwrap();
            let runs = |pid: &&str| {
                fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
            };
            starts.lines().filter(runs).count()
        };
        assert_eq!(eventually("the database", || Some(databases()).filter(|count| *count > 0)), 1);
    }
}
