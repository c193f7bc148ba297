//! A task on the bridge finds a service through its `resolv.conf`.

use super::free_port;
use crate::nodes::hosts::can;
use crate::setups::agent::Agent;

/// Only one agent of a machine can have this port of the bridge.
pub(super) const PORT_53: &str = "port 53 of the bridge";

const JOB: &str = r#"job "asks" {
  group "g" {
    network {
      mode = "bridge"
      dns { servers = ["${attr.unique.dns.address}"] }
    }
    service {
      name    = "db"
      address = "192.0.2.7"
    }
    service {
      name    = "alias"
      address = "db.service.consul"
    }
    task "t" {
      driver = "exec"
      config {
        command = "/bin/sh"
        args    = ["-c", "until getent ahostsv4 alias.service.consul.; do sleep 1; done; exec sleep 600"]
      }
    }
  }
}"#;

#[test]
fn a_task_resolves_a_service_through_its_alias() {
    if !can("[ $(id -u) = 0 ] && docker info") {
        return;
    }
    let _bridge = tests::reserve::alone(PORT_53);
    let agent = Agent::with_node(&["-dev"], &format!("discovery {{ dns_port = {} }}", free_port()));
    agent.file("job.hcl", JOB);
    agent.run(&["job", "run", "-detach", "job.hcl"]).ok();
    assert!(agent.output("asks", 1).starts_with("192.0.2.7 "));
}
