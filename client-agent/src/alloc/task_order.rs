//! Decides the order in which an allocation's tasks start and stop: lifecycle hooks, leader and siblings. Pure.

use std::collections::BTreeMap;

use model::{TaskRunState, TaskState};

use crate::task::lifecycle::KillReason;
use crate::task::role::{Hook, TaskRole};

/// An instruction to a task. Repeating it is harmless.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Order {
    Start,
    Kill(KillReason),
}

/// Returns the orders that are due now. `ending` is an external reason to kill all tasks.
pub(crate) fn decide(
    roles: &[TaskRole],
    states: &BTreeMap<String, TaskState>,
    ending: Option<KillReason>,
) -> Vec<(String, Order)> {
    let view = View { roles, states };
    if let Some(reason) = view.kill_reason(ending) {
        let orders = view.kills(&reason);
        if !orders.is_empty() {
            return orders;
        }
        return match reason {
            // `max_run_duration` leaves no time for poststop tasks.
            KillReason::Overtime => {
                view.kill_alive(&reason, |role| role.hook == Hook::Poststop || role.proxy)
            }
            _ if view.dead(|role| role.hook == Hook::Poststop) => view.kill_alive(&reason, |role| role.proxy),
            _ => view.starts(Hook::Poststop),
        };
    }
    let mut orders = view.starts(Hook::Prestart);
    if !view.all(|role| role.proxy, |state| state.started_at_ns != 0) {
        orders.retain(|(task, _)| roles.iter().any(|role| role.proxy && role.name == *task));
    } else if view.prestarted() {
        orders.extend(view.starts(Hook::Main));
        if view.all(|role| role.hook == Hook::Main, |state| state.started_at_ns != 0) {
            orders.extend(view.starts(Hook::Poststart));
        }
    }
    orders
}

/// True if the group is on its way to its end, for whatever reason.
pub(crate) fn ends(
    roles: &[TaskRole],
    states: &BTreeMap<String, TaskState>,
    ending: Option<KillReason>,
) -> bool {
    View { roles, states }.kill_reason(ending).is_some()
}

struct View<'a> {
    roles: &'a [TaskRole],
    states: &'a BTreeMap<String, TaskState>,
}

impl View<'_> {
    fn all(&self, which: impl Fn(&TaskRole) -> bool, holds: impl Fn(&TaskState) -> bool) -> bool {
        self.roles
            .iter()
            .filter(|role| which(role))
            .all(|role| self.states.get(&role.name).is_some_and(&holds))
    }

    fn dead(&self, which: impl Fn(&TaskRole) -> bool) -> bool {
        self.all(which, |state| state.state == TaskRunState::Dead)
    }

    fn prestarted(&self) -> bool {
        self.all(|role| role.hook == Hook::Prestart && !role.sidecar, TaskState::successful)
            && self.all(|role| role.hook == Hook::Prestart && role.sidecar, |state| state.started_at_ns != 0)
    }

    /// Why the tasks other than `poststop` have to end, if they have to.
    fn kill_reason(&self, ending: Option<KillReason>) -> Option<KillReason> {
        if ending.is_some() {
            return ending;
        }
        let ended = |role: &&TaskRole| {
            let dead = self.states.get(&role.name).is_some_and(|state| state.state == TaskRunState::Dead);
            dead && role.hook != Hook::Poststop
        };
        if self.roles.iter().filter(ended).any(|role| role.leader) {
            return Some(KillReason::LeaderDead);
        }
        let failed = |role: &&TaskRole| self.states.get(&role.name).is_some_and(|state| state.failed);
        if let Some(role) = self.roles.iter().filter(ended).find(failed) {
            return Some(KillReason::SiblingFailed(role.name.clone()));
        }
        let main = |role: &TaskRole| role.hook == Hook::Main;
        (self.roles.iter().any(main) && self.dead(main)).then_some(KillReason::MainDead)
    }

    /// Kills the lowest tier that is alive.
    fn kills(&self, reason: &KillReason) -> Vec<(String, Order)> {
        let tiers = (0..3).map(|number| {
            self.kill_alive(reason, |role| role.hook != Hook::Poststop && role.tier() == number)
        });
        tiers.into_iter().find(|orders| !orders.is_empty()).unwrap_or_default()
    }

    fn kill_alive(&self, reason: &KillReason, which: impl Fn(&TaskRole) -> bool) -> Vec<(String, Order)> {
        let alive = |role: &&TaskRole| {
            self.states.get(&role.name).is_none_or(|state| state.state != TaskRunState::Dead)
        };
        let roles = self.roles.iter().filter(|role| which(role)).filter(alive);
        roles.map(|role| (role.name.clone(), Order::Kill(reason.clone()))).collect()
    }

    fn starts(&self, hook: Hook) -> Vec<(String, Order)> {
        let waiting = |role: &&TaskRole| {
            let state = self.states.get(&role.name);
            role.hook == hook && state.is_none_or(|state| state.state == TaskRunState::Pending)
        };
        self.roles.iter().filter(waiting).map(|role| (role.name.clone(), Order::Start)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn role(name: &str, hook: Hook, sidecar: bool, leader: bool) -> TaskRole {
        TaskRole { proxy: false, name: name.into(), hook, sidecar, leader }
    }

    /// `name=state`, with state `p`ending, `r`unning, `d`one, `f`ailed.
    fn show(roles: &[TaskRole], states: &str, ending: Option<KillReason>) -> String {
        let states = states.split_whitespace().map(|pair| {
            let (name, letter) = pair.split_once('=').unwrap();
            let state = match letter {
                "p" => TaskRunState::Pending,
                "r" => TaskRunState::Running,
                _ => TaskRunState::Dead,
            };
            let started_at_ns = i64::from(letter != "p");
            (
                name.to_owned(),
                TaskState { state, failed: letter == "f", started_at_ns, ..TaskState::default() },
            )
        });
        let orders = decide(roles, &states.collect(), ending);
        let shown = orders.iter().map(|(name, order)| match order {
            Order::Start => format!("start {name}"),
            Order::Kill(KillReason::SiblingFailed(sibling)) => format!("kill {name} for {sibling}"),
            Order::Kill(reason) => format!("kill {name} {reason:?}"),
        });
        shown.collect::<Vec<_>>().join(", ")
    }

    #[test]
    fn lifecycle_hooks_start_in_order() {
        let roles = [
            role("pre", Hook::Prestart, false, false),
            role("side", Hook::Prestart, true, false),
            role("main", Hook::Main, false, false),
            role("post", Hook::Poststart, false, false),
            role("stop", Hook::Poststop, false, false),
        ];
        let cases = [
            ("pre=p side=p main=p post=p stop=p", false, "start pre, start side"),
            ("pre=r side=r main=p post=p stop=p", false, ""),
            ("pre=d side=p main=p post=p stop=p", false, "start side"),
            ("pre=d side=r main=p post=p stop=p", false, "start main"),
            ("pre=d side=r main=r post=p stop=p", false, "start post"),
            ("pre=d side=r main=r post=d stop=p", false, ""),
            ("pre=d side=r main=d post=d stop=p", false, "kill side MainDead"),
            ("pre=d side=d main=d post=d stop=p", false, "start stop"),
            ("pre=d side=d main=d post=d stop=d", false, ""),
            ("pre=f side=r main=p post=p stop=p", false, "kill main for pre, kill post for pre"),
            ("pre=d side=r main=r post=d stop=p", true, "kill main Stopped"),
            ("pre=d side=r main=d post=d stop=p", true, "kill side Stopped"),
            ("pre=d side=d main=d post=d stop=p", true, "start stop"),
        ];
        for (states, stopping, expected) in cases {
            let ending = stopping.then_some(KillReason::Stopped);
            assert_eq!(show(&roles, states, ending), expected, "{states} {stopping}");
        }
    }

    #[test]
    fn a_group_may_have_no_main_task() {
        let roles = [role("pre", Hook::Prestart, false, false), role("post", Hook::Poststart, false, false)];
        assert_eq!(show(&roles, "pre=p post=p", None), "start pre");
        assert_eq!(show(&roles, "pre=d post=p", None), "start post");
        assert_eq!(show(&roles, "pre=d post=r", None), "");
    }

    #[test]
    fn max_run_duration_skips_poststop() {
        let roles = [role("main", Hook::Main, false, false), role("stop", Hook::Poststop, false, false)];
        let overtime = |states| show(&roles, states, Some(KillReason::Overtime));
        assert_eq!(overtime("main=r stop=p"), "kill main Overtime");
        assert_eq!(overtime("main=d stop=p"), "kill stop Overtime");
        assert_eq!(overtime("main=d stop=d"), "");
    }

    #[test]
    fn dead_leader_or_failed_sibling_kills_the_group() {
        let roles = [role("lead", Hook::Main, false, true), role("log", Hook::Main, false, false)];
        let cases = [
            ("lead=p log=p", false, "start lead, start log"),
            ("lead=d log=r", false, "kill log LeaderDead"),
            ("lead=r log=f", false, "kill lead for log"),
            ("lead=r log=d", false, ""),
            ("lead=r log=r", true, "kill lead Stopped"),
            ("lead=d log=r", true, "kill log Stopped"),
        ];
        for (states, stopping, expected) in cases {
            let ending = stopping.then_some(KillReason::Stopped);
            assert_eq!(show(&roles, states, ending), expected, "{states} {stopping}");
        }
    }
}
