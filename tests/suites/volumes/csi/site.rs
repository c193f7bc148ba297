//! A cluster whose nodes run the plugin `dirs`, and words for its volumes and jobs.

use std::fs;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use tempfile::TempDir;
use tests::cluster::{Cluster, Setup, Times};
use tests::csi::{self, Storage};
use tests::eventually::eventually;
use tests::fault::process::{self, Signal};

use tests::bin;

pub(super) const ONE_WRITER: &str = "single-node-writer";
/// Leaves a file with the allocation's id in the volume, and adds a line to it at each start.
pub(super) const SIGN: &str = "echo started >> /data/$NOMAD_ALLOC_ID";
/// What an isolated plugin needs of the machine, beside its program and its storage.
pub(super) const LENT: [&str; 3] = ["/lib", "/lib64", "/usr"];

pub(super) struct Site {
    pub(super) cluster: Cluster,
    pub(super) storage: Storage,
    _parent: TempDir,
}

impl Site {
    /// `prefix` begins the name of the directory that holds the cluster.
    pub(super) async fn start(prefix: &str, servers: usize, clients: usize, times: Times) -> Site {
        let parent =
            tempfile::Builder::new().prefix(&format!("csi{prefix}")).rand_bytes(3).tempdir().unwrap();
        let setup = Setup { times, ..Setup::default() };
        let mut cluster = Cluster::start_with(bin(), parent.path(), servers, 0, &setup).await.unwrap();
        let storage = Storage::new(cluster.dir(), env!("CARGO_BIN_EXE_csi-plugin").as_ref()).unwrap();
        let lent = LENT
            .map(Path::new)
            .into_iter()
            .filter(|path| path.exists())
            .chain([&*storage.dir, &storage.program]);
        let volume = |(number, path)| format!("host_volume \"lent{number}\" {{ path = {path:?} }}\n");
        let mut lines: String = lent.enumerate().map(volume).collect();
        // This ends the block `client`, and the caller's brace ends the last one.
        lines += "}\nplugin \"exec\" {\nconfig { allow_caps = [\"all\"] }\n";
        for _ in 0..clients {
            cluster.add_client(&lines).unwrap();
        }
        cluster.await_ready_nodes(clients).await.unwrap();
        let site = Site { cluster, storage, _parent: parent };
        site.submit(&site.storage.plugin_job("dirs", "monolith")).await;
        site.healthy("dirs", clients).await;
        site
    }

    pub(super) fn server(&self) -> usize {
        self.cluster.running_servers()[0]
    }

    pub(super) async fn until(&self, path: &str, holds: impl Fn(&Value) -> bool) -> Value {
        self.cluster.until(self.server(), path, holds).await
    }

    pub(super) async fn healthy(&self, plugin: &str, nodes: usize) -> Value {
        self.until(&format!("/v1/plugin/csi/{plugin}"), |found| found["NodesHealthy"] == nodes).await
    }

    pub(super) async fn submit(&self, job: &Value) {
        eventually("a registration", || self.cluster.put(self.server(), "/v1/jobs", job)).await;
    }

    pub(super) async fn stop(&self, job: &str) {
        let path = format!("/v1/job/{job}");
        eventually("a stop", || self.cluster.delete(self.server(), &path)).await;
    }

    /// Creates the volume, or changes it.
    pub(super) async fn create(&self, volume: &Value) {
        let path = format!("/v1/volume/csi/{}/create", volume["ID"].as_str().unwrap());
        self.cluster.put(self.server(), &path, &json!({ "Volumes": [volume] })).await.unwrap();
    }

    /// Creates a volume of one writer, and submits a job of the same name that signs it.
    pub(super) async fn create_and_use(&self, name: &str) {
        self.create(&csi::volume(name, "dirs", ONE_WRITER)).await;
        self.submit(&csi::user_job(name, name, ONE_WRITER, SIGN)).await;
    }

    /// Waits for an allocation of the job of which `holds` is true.
    pub(super) async fn alloc(&self, job: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let find = |all: &Value| all.as_array().unwrap().iter().find(|alloc| holds(alloc)).cloned();
        find(&self.until(&format!("/v1/job/{job}/allocations"), |all| find(all).is_some()).await).unwrap()
    }

    pub(super) async fn alloc_in(&self, job: &str, status: &str) -> Value {
        self.alloc(job, |alloc| alloc["ClientStatus"] == status).await
    }

    /// Waits until an allocation of the job runs and has signed the volume this often.
    pub(super) async fn signed(&self, job: &str, volume: &str, times: usize) -> Value {
        let has_signed = |alloc: &Value| {
            let file = self.storage.data(volume).join(alloc["ID"].as_str().unwrap());
            fs::read_to_string(file).is_ok_and(|text| text.lines().count() == times)
        };
        self.alloc(job, |alloc| {
            alloc["ClientStatus"] == "running" && alloc["DesiredStatus"] == "run" && has_signed(alloc)
        })
        .await
    }

    /// Waits until a task of the job has printed a whole line, and returns its output.
    pub(super) async fn output(&self, job: &str) -> String {
        let alloc = self.alloc_in(job, "running").await;
        let path = self
            .data_dir(&alloc)
            .join(format!("alloc/{}/alloc/logs/main.stdout.0", alloc["ID"].as_str().unwrap()));
        eventually(job, async || fs::read_to_string(&path).ok().filter(|text| text.ends_with('\n'))).await
    }

    fn data_dir(&self, alloc: &Value) -> PathBuf {
        self.cluster.data_dir(agent_of(alloc))
    }

    pub(super) fn fault(&self, call: &str, volume: &str, fault: &str) {
        self.storage.set_fault(call, volume, fault).unwrap();
    }

    /// Waits until the plugin has logged such a call this often.
    pub(super) async fn called(&self, volume: &str, call: &str, outcome: &str, times: usize) {
        eventually(&format!("{call} of {volume}: {outcome}"), async || {
            let calls = self.storage.calls(volume);
            let count = calls.iter().filter(|one| one.call == call && one.outcome == outcome).count();
            if count >= times { Ok(()) } else { Err(calls) }
        })
        .await;
    }

    pub(super) fn story(&self, volume: &str) -> Vec<String> {
        self.storage.steps(volume).into_iter().map(|step| step.call).collect()
    }

    pub(super) fn broken_rules(&self, volume: &str) -> Vec<String> {
        self.storage.calls(volume).into_iter().flat_map(|call| call.broken).collect()
    }

    /// The mount points of the volume on all nodes.
    pub(super) fn mounts(&self, volume: &str) -> Vec<String> {
        let (all, top) =
            (fs::read_to_string("/proc/self/mounts").unwrap(), self.cluster.dir().canonicalize().unwrap());
        let points = all.lines().filter_map(|line| line.split(' ').nth(1));
        let is_own =
            |point: &&str| Path::new(point).starts_with(&top) && point.contains(&format!("/{volume}/"));
        points.filter(is_own).filter(|point| point.contains("/csi/node/")).map(str::to_owned).collect()
    }

    /// Waits until the volume is detached, and checks that nothing is mounted and that no call has broken a rule.
    pub(super) async fn released(&self, volume: &str) {
        eventually(&format!("the detach of {volume}"), async || {
            // The plugin logs a call only after it has made the change.
            let last = self.story(volume).into_iter().rfind(|call| call == "Attach" || call == "Detach");
            let waits = self.storage.is_attached(volume) || last.is_some_and(|call| call == "Attach");
            if waits { Err(self.storage.calls(volume)) } else { Ok(()) }
        })
        .await;
        assert_eq!((self.mounts(volume), self.broken_rules(volume)), (vec![], vec![]), "{volume}");
    }

    pub(super) fn restart(&mut self, agent: usize) {
        self.cluster.kill(agent).unwrap();
        self.cluster.spawn(agent).unwrap();
    }

    pub(super) fn kill_plugin(&self, agent: usize) {
        let line =
            format!("{}\0{}\0client{agent}\0", self.storage.program.display(), self.storage.dir.display());
        for entry in fs::read_dir("/proc").unwrap().flatten() {
            if fs::read(entry.path().join("cmdline")).is_ok_and(|found| found == line.as_bytes()) {
                // It may have been killed a moment ago.
                let _ = process::send(entry.file_name().to_string_lossy().parse().unwrap(), Signal::Kill);
            }
        }
    }
}

/// The number of the agent that runs the allocation.
pub(super) fn agent_of(alloc: &Value) -> usize {
    alloc["NodeName"].as_str().unwrap().trim_start_matches("client").parse().unwrap()
}

/// The events of the allocation's task, as `TYPE: MESSAGE`.
pub(super) fn events(alloc: &Value) -> Vec<String> {
    let events = alloc["TaskStates"]["main"]["Events"].as_array().into_iter().flatten();
    events
        .map(|event| {
            format!("{}: {}", event["Type"].as_str().unwrap(), event["DisplayMessage"].as_str().unwrap())
        })
        .collect()
}

pub(super) fn group(job: &mut Value) -> &mut Value {
    &mut job["Job"]["TaskGroups"][0]
}

/// Makes the job's task a container. Returns false, and records a skip, if there is no engine.
#[track_caller]
pub(super) fn contain(job: &mut Value) -> bool {
    let task = &mut group(job)["Tasks"][0];
    task["Driver"] = json!("docker");
    (task["Config"]["image"], task["Config"]["network_mode"]) = (json!(tests::image::NAME), json!("none"));
    static MADE: std::sync::LazyLock<bool> = std::sync::LazyLock::new(tests::image::made);
    *MADE
}
