//! The steps in which a part stops doing its work without failing.
//!
//! | step | what happens until `mend-all` |
//! |---|---|
//! | `hang JOB N` | A task runs on, and fails its check. |
//! | `flap JOB N` | Its check passes for two of every twenty seconds. |
//! | `loop JOB N` | It crashes every 15 seconds, and is restarted. |
//! | `oom JOB N` | The kernel kills one of its processes for lack of memory, once. |
//! | `lose-secret JOB` | The job's tasks run on, and none can start. |
//! | `jam NODE` | The node's driver starts nothing, and reports no error. |
//! | `driver-off NODE` | Its agent has no driver, and its tasks run on. |
//! | `fill NODE` | Its disk is full. |
//! | `unplug NODE` | The link of one of its host networks is dead. |
//! | `skew NODE SECONDS` | Its clock is ahead. |
//! | `readdress NODE` | It has another address. That stays. |

use std::collections::BTreeSet;

use model::condition::ConditionKind;

use crate::process::Illness;
use crate::world::World;

/// The lasting accidents that no machine's or process's own state shows.
#[derive(Default)]
pub(crate) struct Accidents {
    /// The jobs whose secret is gone.
    pub(crate) lost_secrets: BTreeSet<String>,
    /// The nodes whose driver hangs.
    pub(crate) jammed: BTreeSet<String>,
    /// A call of the CSI plugin is broken, or its controller is down.
    pub(crate) plugin_fails: bool,
}

impl World {
    pub(crate) fn have_accident(&mut self, verb: &str, name: &str, number: i64) {
        let illness = match verb {
            "hang" => Some(Illness::Hangs),
            "flap" => Some(Illness::Flaps),
            "loop" => Some(Illness::Loops),
            "oom" => None,
            "lose-secret" => return self.accidents.lost_secrets.extend([name.to_owned()]),
            "jam" => return self.accidents.jammed.extend([name.to_owned()]),
            _ => return self.befall_node(verb, name, number),
        };
        let all = self.machines.iter_mut().flat_map(|machine| machine.processes.values_mut());
        let mut own: Vec<_> = all.filter(|process| process.alloc.job_id == name && process.alive()).collect();
        let at = number.unsigned_abs() as usize % own.len().max(1);
        let Some(process) = own.get_mut(at) else { return };
        match illness {
            Some(_) => process.illness = illness,
            None => process.run_out_of_memory(self.now_ns),
        }
    }

    pub(crate) fn mend_all(&mut self) {
        self.heal();
        self.accidents.lost_secrets.clear();
        self.accidents.jammed.clear();
        (0..self.machines.len()).for_each(|at| self.switch_copies_off(at));
        for machine in &mut self.machines {
            for driver in machine.node.drivers.values_mut() {
                machine.has_changed |= !std::mem::replace(&mut driver.healthy, true);
            }
            machine.has_changed |= std::mem::take(&mut machine.node.faults.clock_skew_seconds) != 0;
            for kind in [ConditionKind::CannotWrite, ConditionKind::LinkDown] {
                machine.has_changed |= machine.node.faults.reasons.remove(&kind).is_some();
            }
        }
    }

    fn befall_node(&mut self, verb: &str, name: &str, seconds: i64) {
        let Some(machine) = self.machines.iter_mut().find(|machine| machine.node.name == name) else {
            return;
        };
        machine.has_changed = true;
        match verb {
            "driver-off" => machine.node.drivers.values_mut().for_each(|driver| driver.healthy = false),
            "fill" => machine.node.faults.set(ConditionKind::CannotWrite, Some("The disk is full".into())),
            "unplug" => machine.node.faults.set(ConditionKind::LinkDown, Some("eth1 is down".into())),
            "skew" => machine.node.faults.clock_skew_seconds = seconds,
            _ => {
                machine.node.resources.networks.iter_mut().for_each(|network| network.ip = "192.0.2.2".into())
            }
        }
    }
}
