//! Services and secrets: Consul's recorded answers, and a real Consul and Vault where they are installed.

mod attributes;
mod bridge;
mod consul;
mod logins;
mod nodes;
mod prefix;
mod real_logins;
mod recorded;
mod recorded_dns;
mod retries;
mod servers;
mod stand_in;
mod unnamed;
mod vault;

use std::process::{Child, Command, Stdio};

use require::require_some;
use serde_json::Value;

use crate::setups::agent::{Agent, eventually};

/// A program that ends with the test.
pub(crate) struct Peer(Child);

impl Peer {
    /// `None`, with a recorded skip, if the program is not installed.
    #[track_caller]
    fn start(line: &str) -> Option<Peer> {
        let (program, arguments) = line.split_once(' ').unwrap();
        let child = Command::new(program)
            .args(arguments.split(' '))
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
        require_some(program, child.ok()).map(Peer)
    }
}

impl Drop for Peer {
    fn drop(&mut self) {
        let _gone = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// A Consul for development whose API has this port.
pub(crate) fn consul(port: u16) -> Option<Peer> {
    let [lan, rpc] = [free_port(), free_port()];
    let ports = format!(
        "-http-port={port} -serf-lan-port={lan} -server-port={rpc} -serf-wan-port=-1 -dns-port=-1 -grpc-port=-1"
    );
    Peer::start(&format!("consul agent -dev -hcl=disable_update_check=true {ports}"))
}

pub(crate) fn free_port() -> u16 {
    tests::reserve::free_ports(1).unwrap()[0]
}

#[derive(Debug, Default)]
pub(crate) struct Answer {
    /// 0 if there was no answer.
    pub(crate) status: u16,
    index: u64,
    /// A body that is not JSON is a string.
    pub(crate) body: Value,
}

pub(crate) fn request(method: &str, port: u16, path: &str, body: &str) -> Answer {
    let client = ureq::Agent::config_builder().proxy(None).http_status_as_error(false).build().new_agent();
    let request = ureq::http::Request::builder().method(method).uri(format!("http://127.0.0.1:{port}{path}"));
    let sent = if body.is_empty() {
        client.run(request.body(()).unwrap())
    } else {
        client.run(request.body(body).unwrap())
    };
    let Ok(mut response) = sent else { return Answer::default() };
    let index =
        response.headers().get("x-consul-index").map_or(0, |index| index.to_str().unwrap().parse().unwrap());
    let text = response.body_mut().read_to_string().unwrap();
    Answer {
        status: response.status().as_u16(),
        index,
        body: serde_json::from_str(&text).unwrap_or(text.into()),
    }
}

pub(crate) fn get(port: u16, path: &str) -> Answer {
    request("GET", port, path, "")
}

/// Runs a job whose one task prints `VAULT_TOKEN` and sleeps, with more blocks for its group and its task.
fn run_job(agent: &Agent, id: &str, group: &str, task: &str) {
    let text = format!(
        r#"job "{id}" {{
          update {{ min_healthy_time = "1s" }}
          group "g" {{
            {group}
            task "t" {{
              driver = "raw_exec"
              config {{
                command = "/bin/sh"
                args    = ["-c", "echo $VAULT_TOKEN; exec sleep 600"]
              }}
              {task}
            }}
          }}
        }}"#
    );
    agent.file("job.hcl", &text);
    agent.run(&["job", "run", "-detach", "job.hcl"]).ok();
}

/// A `template` block for [`wait_for_file`].
fn template(text: &str) -> String {
    format!("template {{\n destination = \"local/out\"\n change_mode = \"noop\"\n data = {text:?}\n }}\n")
}

fn wait_for_file(agent: &Agent, job: &str, text: &str) {
    eventually(text, || {
        (agent.run(&["alloc", "fs", "-job", job, "t/local/out"]).text() == text).then_some(())
    });
}

fn wait_for_event(agent: &Agent, job: &str, text: &str) {
    eventually(text, || {
        agent.get(&format!("/v1/job/{job}/allocations")).to_string().contains(text).then_some(())
    });
}

/// The port of the agent's own API, which serves as something for checks to reach.
fn api_port(agent: &Agent) -> u16 {
    agent.address.rsplit(':').next().unwrap().parse().unwrap()
}

/// A `check` block that runs every second.
fn check(lines: &str) -> String {
    format!("check {{\n interval = \"1s\"\n timeout = \"20s\"\n {lines}\n }}\n")
}

fn script_check(script: &str) -> String {
    check(&format!(
        "name = \"ready\"\n type = \"script\"\n task = \"t\"\n command = \"/bin/sh\"\n args = [\"-c\", {script:?}]"
    ))
}
