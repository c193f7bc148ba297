//! Agents ask stand-ins for the clouds. Each test has a network with only loopback, so no mistake can reach a
//! real cloud.

mod attributes;
mod backups;
mod joining;
mod proxies;
pub(super) mod stand_in;
mod validation;

use std::path::Path;
use std::process::Command;

use nix::sched::{CloneFlags, unshare};

use self::stand_in::StandIn;
use crate::nodes::hosts::can;
use crate::setups::agent::Agent;

/// Runs a test in a thread with a network of its own, which its threads and processes inherit.
pub(super) fn isolated(test: impl FnOnce() + Send + 'static) {
    if !can("unshare --net ip link set lo up") {
        return;
    }
    let thread = std::thread::spawn(|| {
        unshare(CloneFlags::CLONE_NEWNET).unwrap();
        assert!(Command::new("ip").args(["link", "set", "lo", "up"]).status().unwrap().success());
        test();
    });
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
}

/// Starts an agent at `127.0.0.HOST` with the usual RPC port, on a machine whose metadata service is the stand-in.
fn start(cloud: &StandIn, host: u8, data: &Path, config: &str) -> Agent {
    start_with("", cloud, host, data, config)
}

/// Like `start`, with further variables as `NAME=VALUE` between blanks.
fn start_with(variables: &str, cloud: &StandIn, host: u8, data: &Path, config: &str) -> Agent {
    let environment = format!(
        "env -u AWS_ACCESS_KEY_ID -u AWS_EC2_METADATA_DISABLED -u GOOGLE_APPLICATION_CREDENTIALS \
         -u AWS_REGION -u AWS_DEFAULT_REGION -u NO_PROXY -u no_proxy {variables} \
         AWS_EC2_METADATA_SERVICE_ENDPOINT=http://{0} GCE_METADATA_HOST={0}",
        cloud.address
    );
    let name = data.file_name().unwrap();
    let own = format!(
        "name = {name:?}\ndata_dir = {data:?}\nbind_addr = \"127.0.0.{host}\"\nports {{ rpc = 4647 }}\n\
         advertise {{ http = \"127.0.0.{host}\"  rpc = \"127.0.0.{host}\"  serf = \"127.0.0.{host}\" }}\n"
    );
    Agent::start_under(&environment.split_whitespace().collect::<Vec<_>>(), &[], &(own + config))
}

/// Every secret of these tests has this word.
const SECRET: &str = "hunter2";

fn assert_shows_no_secret(agent: &Agent) {
    let own = agent.get("/v1/agent/self");
    assert!(own["config"].is_object(), "{own}");
    for shown in [own.to_string(), agent.get("/v1/agent/servers").to_string(), agent.log()] {
        assert!(!shown.contains(SECRET), "{shown}");
    }
}
