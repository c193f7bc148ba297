//! Machines that compete for one node. The product decides which of them holds it.

use std::collections::BTreeMap;
use std::mem::swap;
use std::time::Duration;

use model::AllocId;
use model::node::firmware;
use model::node::holder::{Admission, Pings};
use state::{Command, Operation};
use uuid::Uuid;

use super::Agent;
use crate::SECOND_NS;
use crate::machine::Machine;
use crate::process::Process;
use crate::world::World;

/// How long an agent stays with a server that has become silent.
const SILENT_SERVER_NS: i64 = 7 * SECOND_NS;

/// A machine that has a node's id and does not hold the node: a clone, or the machine that a clone has displaced.
pub(crate) struct Rival {
    pub(super) agent: Agent,
    /// They run on, and none starts.
    pub(crate) processes: BTreeMap<AllocId, Process>,
    pub(crate) silent_since_ns: Option<i64>,
    /// Since when the server of the holder's session has not answered, ns.
    server_silent_since_ns: Option<i64>,
}

impl Rival {
    pub(super) fn cloned_from(machine: &Machine, option: &str, run: Uuid, now_ns: i64) -> Rival {
        let mut agent = machine.agent.clone();
        agent.start(run);
        if option != "same-uuid" {
            agent.firmware = run;
        }
        Rival {
            agent,
            processes: machine
                .processes
                .iter()
                .map(|(id, process)| (*id, process.rebooted(now_ns)))
                .collect(),
            silent_since_ns: None,
            server_silent_since_ns: (option == "silent-server").then_some(now_ns),
        }
    }

    pub(crate) fn is_refused(&self) -> bool {
        !self.agent.claim.refused.is_nil()
    }

    fn pings(&self, holder_has_session: bool, now_ns: i64) -> Pings {
        match self.server_silent_since_ns.map(|since_ns| now_ns - since_ns) {
            Some(silent_ns) if silent_ns < SILENT_SERVER_NS => {
                Pings::ServerSilent(Duration::from_nanos(silent_ns.unsigned_abs()))
            }
            _ if holder_has_session => Pings::Answered,
            _ => Pings::Unanswered,
        }
    }
}

impl Machine {
    pub(super) fn report_firmware(&mut self) {
        let differs = firmware::differs(self.agent.recorded_firmware, self.agent.firmware);
        self.has_changed |= differs != self.node.awaits_admission();
        self.node.faults.awaits_admission = differs;
    }

    /// Makes a rival the node's machine, and the present one a rival.
    fn change_places(&mut self, number: usize) {
        let rival = &mut self.copies[number];
        rival.agent.claim.refused = Uuid::nil();
        rival.server_silent_since_ns = None;
        swap(&mut self.agent, &mut rival.agent);
        swap(&mut self.processes, &mut rival.processes);
        swap(&mut self.silent_since_ns, &mut rival.silent_since_ns);
        if std::mem::take(&mut self.dead) {
            self.copies.remove(number);
        }
        self.processes.values_mut().for_each(|process| process.unreported = true);
        self.enter_epoch();
        self.report_firmware();
    }
}

impl World {
    /// One second of a node's rivals.
    pub(crate) fn try_copies(&mut self, at: usize) {
        for number in (0..self.machines[at].copies.len()).rev() {
            let rival = &mut self.machines[at].copies[number];
            for process in rival.processes.values_mut() {
                process.run(self.now_ns, true, rival.silent_since_ns, &mut self.flaked);
            }
            if rival.silent_since_ns.is_none() {
                self.try_copy(at, number);
            }
        }
    }

    fn try_copy(&mut self, at: usize, number: usize) {
        let machine = &mut self.machines[at];
        let node = self.state.node(machine.id).map(|node| &**node);
        let has_session = machine.connected() && !machine.has_changed && node.is_some();
        let rival = &mut machine.copies[number];
        match rival.agent.claim.admission(node, rival.pings(has_session, self.now_ns)) {
            Admission::Undecided => {}
            Admission::Refused => {
                let claim = &mut rival.agent.claim;
                let entry = node.and_then(|node| claim.to_list(node, "copy"));
                if claim.refused.is_nil() {
                    claim.refused = claim.run;
                }
                if let Some(copy) = entry {
                    let operation = Operation::NoteCopy { node_id: machine.id, copy };
                    self.apply(Command::Operate { operation });
                }
            }
            Admission::Admitted => {
                let is_heard = has_session && node.is_some_and(|node| !node.is_unreachable());
                if is_heard || rival.is_refused() {
                    self.checker.broken("NoDoubles", "a copy becomes the node", machine.node.name.clone());
                }
                let can_be_told_apart = rival.agent.is_on_other_machine();
                self.checker.clone_takes_over(machine, can_be_told_apart);
                machine.change_places(number);
                machine.has_changed = false;
                self.register_machine(at);
            }
        }
    }

    pub(super) fn admit_copy(&mut self, at: usize) {
        let machine = &mut self.machines[at];
        let Some((rival, node)) = machine.copies.first().zip(self.state.node(machine.id)) else { return };
        let run = rival.agent.claim.run;
        if node.copies.iter().all(|copy| copy.run != run) {
            return;
        }
        machine.change_places(0);
        machine.last_away_ns = self.now_ns;
        let operation = Operation::SettleCopies { node_id: machine.id, admit: Some(run) };
        self.apply(Command::Operate { operation });
        self.switch_copies_off(at);
    }

    /// An operator turns off all machines of a node but its holder, and admits that.
    pub(crate) fn switch_copies_off(&mut self, at: usize) {
        let machine = &mut self.machines[at];
        if machine.copies.is_empty() && !machine.agent.is_on_other_machine() {
            return;
        }
        machine.copies.clear();
        machine.agent.recorded_firmware = machine.agent.firmware;
        machine.report_firmware();
        let operation = Operation::SettleCopies { node_id: machine.id, admit: None };
        self.apply(Command::Operate { operation });
    }
}
