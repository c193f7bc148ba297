//! A node on a machine of its own, with its own network, firewall and mounts.

use std::process::Command;

use super::agent::{Agent, Done, eventually};
use crate::nodes::hosts::can;

const MACHINE: &str = "set -e; ip link set lo up; ip link add eth0 type veth peer name eth1; ip link set eth1 up
    ip addr add 192.0.2.1/24 dev eth0; ip link set eth0 up; mount -t tmpfs none /var/lib; mount -t tmpfs none /run";
pub(crate) const VISIT: &str = "curl -m 2 --noproxy '*' http://192.0.2.1:8080/";
pub(crate) const ATTENTION: &str = "$drover operator attention";

pub(crate) struct Machine(pub(super) Agent);

impl Machine {
    pub(crate) fn start(prepare: &str, client: &str) -> Option<Machine> {
        Machine::start_with(prepare, client, "")
    }

    /// The same with further blocks of the configuration.
    pub(crate) fn start_with(prepare: &str, client: &str, blocks: &str) -> Option<Machine> {
        can("test -x /usr/lib/cni/portmap && which busybox curl && unshare --net iptables -S").then(|| {
            let script = format!("{MACHINE}\n{prepare}\nexec \"$@\"");
            let interface =
                if client.contains("network_interface") { "" } else { "network_interface = \"eth0\"" };
            let config = format!("client {{\n{interface}\n{client}\n}}\n{blocks}");
            let wrapper = ["unshare", "--net", "--mount", "sh", "-c", &script, "sh"];
            let machine = Machine(Agent::start_under(&wrapper, &["-dev"], &config));
            machine.until("$drover node status", "ready");
            machine
        })
    }

    pub(crate) fn serving(prepare: &str, client: &str) -> Option<Machine> {
        let machine = Machine::start(prepare, client)?;
        machine.submit("web", "network {\nmode = \"bridge\"\nport \"p\" { static = 8080 }\n}", "");
        machine.until(VISIT, "page");
        Some(machine)
    }

    pub(crate) fn sh(&self, script: &str) -> Done {
        let mut command = Command::new("nsenter");
        command.args(["--net", "--mount", "--target", &self.0.pid().to_string(), "sh", "-ec", script]);
        Done(command.env("drover", tests::bin()).env("NOMAD_ADDR", &self.0.address).output().unwrap())
    }

    pub(crate) fn until(&self, script: &str, part: &str) -> String {
        eventually(&format!("{part:?} from {script}"), || {
            Some(self.sh(script).text()).filter(|text| text.contains(part))
        })
    }

    pub(crate) fn until_event(&self, job: &str, part: &str) -> String {
        self.until(&format!("$drover operator api /v1/job/{job}/allocations"), part)
    }

    pub(crate) fn submit(&self, name: &str, group: &str, task: &str) {
        let job = format!(
            r#"job "{name}" {{
              group "g" {{
                {group}
                task "t" {{
                  {task}
                  driver       = "exec"
                  kill_timeout = "100ms"
                  config {{
                    command = "/bin/sh"
                    args    = ["-c", "echo page >local/index.html; exec busybox httpd -f -p 8080 -h local"]
                  }}
                }}
              }}
            }}"#
        );
        self.sh(&format!("$drover job run -detach {}", self.0.file("job.hcl", &job).display())).ok();
    }
}
