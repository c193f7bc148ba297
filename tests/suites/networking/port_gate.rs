//! A group with `meta.drover_gate_ports`, as a visitor from another machine sees it.

use crate::nodes::hosts::can;
use crate::setups::agent::eventually;
use crate::setups::own_machine::{Machine, VISIT};

const OUTSIDE: &str = "ip netns add outside; ip link set eth1 netns outside
    ip -n outside addr add 192.0.2.2/24 dev eth1; ip -n outside link set eth1 up";
const GATED: &str = r#"
    meta { drover_gate_ports = "true" }
    shutdown_delay = "5m"
    network {
      port "p" { static = 8080 }
    }
    service {
      provider = "nomad"
      port     = "p"
      check {
        type     = "http"
        path     = "/ready"
        interval = "1s"
        timeout  = "5s"
      }
    }"#;
/// curl's exit status for a connection that is refused.
const REFUSED: &str = "status 7";

fn from_outside() -> String {
    format!("nsenter --net=/run/netns/outside {VISIT} || echo status $?")
}

fn serving(prepare: &str) -> Option<Machine> {
    can("unshare --net nft 'table inet probe { flags owner; }'").then_some(())?;
    let machine = Machine::start(&format!("{OUTSIDE}\n{prepare}"), "alloc_dir = \"/run/alloc\"")?;
    machine.submit("web", GATED, "");
    machine.until(VISIT, "page");
    Some(machine)
}

#[test]
fn a_port_is_open_from_the_first_good_check_until_the_stop_begins() {
    let Some(machine) = serving("") else { return };
    machine.until(&from_outside(), REFUSED);
    machine.sh("cd /run/alloc/*/t/local; touch ready").ok();
    machine.until(&from_outside(), "page");
    machine.sh("$drover job stop -detach web").ok();
    machine.until(&from_outside(), REFUSED);
    machine.until(VISIT, "page");
}

#[test]
fn a_check_that_never_passes_does_not_keep_the_port_closed() {
    let Some(machine) = serving("") else { return };
    machine.until(&from_outside(), "page");
    eventually("the end of the table", || {
        (!machine.sh("nft list tables").ok().contains("drover")).then_some(())
    });
}

#[test]
fn without_nft_the_task_serves_and_has_an_event() {
    let Some(machine) = serving("mount --bind /dev/null $(which nft)") else { return };
    machine.until_event("web", "The ports stay open while the task starts or stops: cannot run nft");
    machine.until(&from_outside(), "page");
}
