//! Keeps new connections away from a group's ports while its tasks start or stop, if the group asks for that.
//!
//! Many servers listen before they are ready, and drop what they have just accepted when they stop. A client that is
//! refused tries another address, but one that is dropped shows an error.

use std::net::SocketAddr;
use std::time::Duration;

use drivers::closed_ports::ClosedPorts;
use model::{Allocation, EventKind, Node};

use super::checks::{CheckHealth, Results};
use super::task_set::TaskSet;
use crate::clock::now_ns;
use crate::task::role::Hook;
use crate::task::runner::Control;
use crate::task::{event, ports};

/// The ports open this long after a start in any case. A wrong check must not take a site down.
const START_MAX_NS: i64 = 30_000_000_000;

#[derive(Default)]
pub(super) enum PortGate {
    #[default]
    Open,
    Closed {
        _ports: ClosedPorts,
    },
    /// It should be closed, and the tasks have an event that says why it is not.
    Failed,
}

impl PortGate {
    /// Call this before a task gets its start or its kill signal.
    pub(super) async fn close_unless_up(&mut self, alloc: &Allocation, node: &Node, tasks: &TaskSet) {
        let is_due = matches!(self, PortGate::Open) && applies(alloc, tasks) && up_since_ns(tasks).is_none();
        if !is_due {
            return;
        }
        // The other holders of a shared port go on serving.
        let all = ports::with_ipv6_copies(alloc.resources.ports.to_vec(), alloc, node);
        let own = all.iter().filter(|port| !port.shared);
        let ports = own.filter_map(|port| Some(SocketAddr::new(port.host_ip.parse().ok()?, port.value)));
        *self = match ClosedPorts::close(&Vec::from_iter(ports)).await {
            Ok(ports) => PortGate::Closed { _ports: ports },
            Err(error) => {
                let text = format!("The ports stay open while the task starts or stops: {error}");
                tasks.broadcast(&Control::Note(event::told(EventKind::Driver, now_ns(), &text)));
                PortGate::Failed
            }
        };
    }

    /// Call this after the checks have started. Returns the time until it opens without them.
    pub(super) fn open_if_ready(
        &mut self,
        alloc: &Allocation,
        tasks: &TaskSet,
        checks: &Results,
    ) -> Option<Duration> {
        if !matches!(self, PortGate::Open) && applies(alloc, tasks) {
            let since_ns = up_since_ns(tasks)?;
            let left_ns = START_MAX_NS.saturating_sub_unsigned(now_ns().abs_diff(since_ns));
            if left_ns > 0 && checks.health() == CheckHealth::NotPassing {
                return Some(Duration::from_nanos(left_ns.unsigned_abs()));
            }
        }
        *self = PortGate::Open;
        None
    }
}

fn applies(alloc: &Allocation, tasks: &TaskSet) -> bool {
    let value = alloc.group().and_then(|group| group.meta.get(proto::GATE_PORTS_KEY));
    value.is_some_and(|value| value == "true") && tasks.are_recovered() && !tasks.all_dead()
}

/// The last start among the main tasks that run and stay; `None` if there is none.
fn up_since_ns(tasks: &TaskSet) -> Option<i64> {
    let up = tasks.roles().iter().filter(|role| role.hook == Hook::Main && tasks.is_up(&role.name));
    up.filter_map(|role| Some(tasks.states().get(&role.name)?.started_at_ns)).max()
}
