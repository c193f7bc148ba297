//! The steps that take single members of a group out of service, and what an operator does about them.
//!
//! | step | what happens |
//! |---|---|
//! | `hold JOB N` | An operator holds an allocation stopped. |
//! | `proceed JOB` | An operator lets the job's stops go on without the members that they wait for, and the job make the volumes that a restore has left in doubt. |
//! | `heal` | The illnesses of `accident.rs` end, and all that is held is released. |

use model::job::Excused;
use model::{AllocId, Allocation, Job};
use state::{Command, Operation, Outcome};

use crate::SECOND_NS;
use crate::process::Illness;
use crate::world::World;

impl World {
    pub(crate) fn infect(&mut self, id: AllocId, illness: Illness) {
        let processes = self.machines.iter_mut().filter_map(|machine| machine.processes.get_mut(&id));
        processes.for_each(|process| process.illness = Some(illness));
    }

    pub(crate) fn hold(&mut self, alloc: &Allocation, is_held: bool) {
        self.checker.asked_to_run(&alloc.job_id);
        let operation = Operation::HoldAlloc { id: alloc.id, is_held, eval_id: self.seed().eval_id(0) };
        if matches!(self.apply(Command::Operate { operation }), Outcome::Operated(_)) && is_held {
            self.checker.asked_to_replace(alloc, false, self.now_ns);
        }
    }

    pub(crate) fn proceed(&mut self, job: &Job) {
        self.end_doubt(job);
        let names = scheduler::explain::awaited_members(&self.state, job, self.now_ns);
        if !names.is_empty() {
            self.checker.asked_to_run(&job.id);
            let excused =
                Excused { names, seen_index: self.state.index(), until_ns: self.now_ns + 3_600 * SECOND_NS };
            let operation =
                Operation::ExcuseMembers { job: job.key(), job_modify_index: job.job_modify_index, excused };
            self.apply(Command::Operate { operation });
        }
    }

    pub(crate) fn heal(&mut self) {
        let processes = self.machines.iter_mut().flat_map(|machine| machine.processes.values_mut());
        processes.for_each(|process| process.illness = None);
        for alloc in Vec::from_iter(self.state.allocs().filter(|alloc| alloc.is_held()).cloned()) {
            self.hold(&alloc, false);
        }
    }
}
