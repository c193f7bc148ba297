//! The machines of one cluster, and an operator who uses the command line.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;
use tests::bin;
use tests::eventually::blocking::eventually;

use super::machine::Machine;
use crate::setups::servers::text_of;

pub(super) struct Fleet {
    pub(super) machines: Vec<Machine>,
    /// What `cluster init -json` has printed.
    pub(super) founded: Value,
    /// The operator's directory. Its `ca.pem` stays the first CA.
    pub(super) desk: TempDir,
}

impl Fleet {
    /// The first machine is `m0`, and each role adds another.
    pub(super) fn of(roles: &[&str]) -> Fleet {
        Fleet::on(Machine::new("m0"), "720h", roles)
    }

    pub(super) fn on(first: Machine, lifetime: &str, roles: &[&str]) -> Fleet {
        let output =
            first.set_up("init").args(["-json", "-certificate-lifetime", lifetime]).output().unwrap();
        text_of(&output).unwrap();
        let mut fleet = Fleet::founded_by(first, serde_json::from_slice(&output.stdout).unwrap());
        roles.iter().for_each(|role| fleet.add(role));
        fleet.await_whole();
        fleet
    }

    /// Starts a machine on which `cluster init` has run.
    pub(super) fn founded_by(mut first: Machine, founded: Value) -> Fleet {
        let desk = tempfile::tempdir().unwrap();
        fs::copy(first.dir().ca_file(), desk.path().join("ca.pem")).unwrap();
        first.start();
        let fleet = Fleet { machines: vec![first], founded, desk };
        fleet.await_whole();
        fleet
    }

    /// Joins through the newest server that runs, which is mostly a follower.
    pub(super) fn add(&mut self, role: &str) {
        let mut machine = Machine::new(&format!("m{}", self.machines.len()));
        machine.join(&self.servers().last().unwrap().rpc(), &self.token(&format!("-role={role}"))).unwrap();
        machine.start();
        machine.await_log("agent started");
        self.machines.push(machine);
    }

    pub(super) fn token(&self, flags: &str) -> String {
        self.run(&format!("cluster token create -quiet {flags}")).trim().to_owned()
    }

    pub(super) fn secret(&self) -> &str {
        self.founded["ManagementToken"].as_str().unwrap()
    }

    fn servers(&self) -> impl Iterator<Item = &Machine> {
        // A test may have damaged a node's grant.
        let is_server = |machine: &Machine| matches!(machine.dir().grant(), Ok(Some(grant)) if grant.machine.role.is_server());
        self.machines.iter().filter(move |machine| machine.agent.is_some() && is_server(machine))
    }

    pub(super) fn command(&self, line: &str) -> Command {
        let addresses: Vec<_> = self.servers().map(|server| format!("https://{}", server.http())).collect();
        let mut command = Command::new(bin());
        command
            .args(line.split_whitespace())
            .current_dir(self.desk.path())
            .env("XDG_CONFIG_HOME", self.desk.path());
        command
            .env("NOMAD_ADDR", addresses.join(","))
            .env("NOMAD_CACERT", "ca.pem")
            .env("NOMAD_TOKEN", self.secret());
        command
    }

    pub(super) fn attempt(&self, line: &str) -> Result<String, String> {
        text_of(&self.command(line).output().unwrap())
    }

    #[track_caller]
    pub(super) fn run(&self, line: &str) -> String {
        self.attempt(line).unwrap()
    }

    /// Waits for a leader if there is none.
    pub(super) fn list(&self, line: &str) -> Vec<Value> {
        let output = eventually(line, || {
            let output = self.command(&format!("{line} -json")).output().unwrap();
            text_of(&output).map(|_| output)
        });
        serde_json::from_slice(&output.stdout).unwrap()
    }

    pub(super) fn members(&self) -> Vec<Value> {
        self.list("cluster machines")
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        fs::write(self.desk.path().join(name), text).unwrap();
    }

    /// Waits until each agent that runs takes its part: a server in raft, and a node with a session.
    pub(super) fn await_whole(&self) {
        let may_stand_by = self.servers().count() == 2;
        for machine in self.machines.iter().filter(|machine| machine.agent.is_some()) {
            eventually(&format!("{} is in the cluster", machine.name), || {
                let row =
                    self.members().into_iter().find(|row| row["ID"] == machine.id()).ok_or("no member")?;
                match (row["ServerStatus"].as_str().unwrap(), row["NodeStatus"].as_str().unwrap()) {
                    ("absent" | "unreachable", _) => Err(row.to_string()),
                    ("standby", _) if !may_stand_by => Err(row.to_string()),
                    (_, "") => Ok(String::new()),
                    (_, "ready") => self.attempt(&format!("node meta read -node-id {}", machine.id())),
                    _ => Err(row.to_string()),
                }
            });
        }
    }

    /// Runs a task that prints a line each second, if possible on that machine. `group` has further keys of its group.
    pub(super) fn run_job(&self, id: &str, machine: usize, group: &Value) -> Value {
        let mut job =
            tests::job::raw_exec(id, "service", 1, "/bin/sh", &["-c", "while date; do sleep 1; done"]);
        let name = &self.machines[machine].name;
        job["Job"]["Affinities"] =
            json!([{ "LTarget": "${node.unique.name}", "Operand": "=", "RTarget": name, "Weight": 100 }]);
        job["Job"]["TaskGroups"][0]
            .as_object_mut()
            .unwrap()
            .extend(group.as_object().cloned().unwrap_or_default());
        self.write("job.json", &job.to_string());
        self.run("job run -json job.json");
        let task = self.running(id);
        assert_eq!(task["node"], *name);
        task
    }

    /// Where the job's one task runs, and since when. Any restart changes this.
    pub(super) fn running(&self, job: &str) -> Value {
        eventually(&format!("{job} runs once"), || {
            let mut allocs = self.list(&format!("job allocs {job}"));
            allocs.retain(|alloc| alloc["DesiredStatus"] == "run" && alloc["ClientStatus"] == "running");
            let [alloc] = &allocs[..] else { return None };
            let task = &alloc["TaskStates"]["main"];
            Some(
                json!({ "id": alloc["ID"], "node": alloc["NodeName"], "start": task["StartedAt"], "restarts": task["Restarts"] }),
            )
        })
    }

    /// Waits until the list of what needs attention has this text, or no longer has it.
    pub(super) fn await_attention(&self, text: &str, is_listed: bool) {
        eventually(&format!("attention has {text:?}: {is_listed}"), || {
            let list = self.attempt("operator api -X GET /v1/operator/attention?namespace=*")?;
            if list.contains("Items") && list.contains(text) == is_listed { Ok(()) } else { Err(list) }
        });
    }
}
