//! Services and checks of a running allocation, kept in step with the states of its tasks.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use model::{Allocation, ServiceRegistration, TaskRunState};
use sorting::Inserted;
use workdir::AllocDir;

use super::network_lease::NetworkLease;
use super::task_set::TaskSet;
use super::withdrawal::GroupServices;
use crate::alloc::checks::{CheckHealth, Checks, Results};
use crate::peers::consul::registrations::Registrations;
use crate::peers::services::ActiveServices;
use crate::task::config::TaskSite;
use crate::task::context::TaskContext;
use crate::task::interpolate::Budget;
use crate::task::lifecycle::Standing;
use crate::task::role::{Hook, TaskRole};
use crate::task::scope::Scope;
use crate::task::services::{Up, active_services};

pub(super) struct ServiceRegistrations {
    context: Arc<TaskContext>,
    consul: Arc<Registrations>,
    root: AllocDir,
    checks: Checks,
    /// An update in place may remove the last service, which then has to be deregistered.
    had_services: bool,
    /// The values of each task with services, and the start at which they were read. The task may change its files.
    scopes: BTreeMap<String, (i64, Arc<Scope>)>,
}

impl ServiceRegistrations {
    pub(super) fn new(
        context: Arc<TaskContext>,
        consul: Arc<Registrations>,
        root: AllocDir,
        checks: Checks,
    ) -> Self {
        ServiceRegistrations { context, consul, root, checks, had_services: false, scopes: BTreeMap::new() }
    }

    pub(super) fn check_results(&self) -> Arc<Results> {
        self.checks.results()
    }

    /// Starts and stops checks, and returns the services to register; `None` for an allocation without services.
    ///
    /// The group's services are registered from the start of its first task, and stay through restarts, unless
    /// `withdrawal.rs` takes them out. If they are returning and the group serves again, `of_group` becomes `Offered`.
    pub(super) fn update(
        &mut self,
        alloc: &Arc<Allocation>,
        tasks: &TaskSet,
        network: &NetworkLease,
        stopping: bool,
        of_group: &mut GroupServices,
    ) -> Option<Vec<ServiceRegistration>> {
        let group = alloc.group()?;
        let none = group.services.is_empty() && group.tasks.iter().all(|task| task.services.is_empty());
        self.had_services |= !none;
        if none || stopping {
            self.checks.keep(BTreeMap::new());
            self.consul.set(alloc.id, ActiveServices::default(), self.checks.results());
            return self.had_services.then(Vec::new);
        }
        let network = network.current();
        let names = tasks.roles().iter().map(|role| role.name.clone());
        let up: BTreeSet<String> = names.filter(|task| tasks.is_up(task)).inserted();
        let with_services =
            group.tasks.iter().filter(|task| !task.services.is_empty() && up.contains(&task.name));
        let scopes: BTreeMap<_, _> = with_services
            .filter_map(|task| {
                let site = TaskSite {
                    alloc: Arc::clone(alloc),
                    task: task.clone(),
                    dirs: self.root.task(&task.name),
                    network: network.clone(),
                    generation: 0,
                    started_at_ns: tasks.states().get(&task.name)?.started_at_ns,
                };
                Some((task.name.clone(), self.scope(&site)?))
            })
            .inserted();
        let node = &self.context.node;
        let services = |group: bool| {
            let up =
                Up { group, tasks: up.clone(), addresses: tasks.addresses().clone(), scopes: scopes.clone() };
            active_services(alloc, &node.now(), node.region(), &self.root, &network, &up, &Budget::default())
        };
        // A poststart task may be the one that provides the group's services.
        let mains = || tasks.roles().iter().filter(|role| matches!(role.hook, Hook::Main | Hook::Poststart));
        // Group checks start only when a main task runs.
        let running = *of_group != GroupServices::Withdrawn && mains().any(|role| tasks.is_up(&role.name));
        let mut active = services(running);
        self.checks.keep(active.checks.clone());
        let up_since_ns = up_since_ns(tasks);
        self.checks.results().set_group_up_since(up_since_ns);
        let mut proxies = tasks.roles().iter().filter(|role| role.proxy);
        self.checks.results().set_proxies_up(proxies.all(|role| tasks.is_up(&role.name)));
        let serves = up_since_ns.is_some() && self.checks.results().health() != CheckHealth::NotPassing;
        if *of_group == GroupServices::Returning && serves {
            *of_group = GroupServices::Offered;
        }
        let is_paused = mains().any(|role| tasks.standing(&role.name) == Standing::Paused);
        let mut starters = tasks.roles().iter().filter(|role| role.hook != Hook::Prestart || !is_paused);
        let registered =
            *of_group == GroupServices::Offered && starters.any(|role| tasks.is_up_or_starting(&role.name));
        if registered != running {
            active = services(registered);
        }
        let results = self.checks.results();
        let details = active.registrations.iter_mut().flat_map(|registration| &mut registration.details);
        details.flat_map(|details| &mut details.checks).for_each(|check| results.describe(check));
        crate::task::services::sidecar::mirror_health(&mut active.registrations);
        let registrations = active.registrations.clone();
        self.consul.set(alloc.id, active, results);
        Some(registrations)
    }

    fn scope(&mut self, site: &TaskSite) -> Option<Arc<Scope>> {
        if let Some((_, scope)) = self.scopes.get(&site.task.name).filter(|(at, _)| *at == site.started_at_ns)
        {
            return Some(Arc::clone(scope));
        }
        let root = self.context.drivers.get(&site.task.driver)?.abilities().root;
        let scope = Arc::new(Scope::whole(&self.context.inputs, site, root, &Budget::default()));
        self.scopes.insert(site.task.name.clone(), (site.started_at_ns, Arc::clone(&scope)));
        Some(scope)
    }
}

/// The last start among the tasks that may serve the group's services; `None` while one of them is on its way.
fn up_since_ns(tasks: &TaskSet) -> Option<i64> {
    let serves = |role: &&TaskRole| {
        let is_dead = tasks.states().get(&role.name).is_none_or(|state| state.state == TaskRunState::Dead);
        role.hook != Hook::Poststop && !is_dead && tasks.standing(&role.name) != Standing::Paused
    };
    tasks.roles().iter().filter(serves).try_fold(0, |latest: i64, role| {
        tasks
            .states()
            .get(&role.name)
            .filter(|_| tasks.is_up(&role.name))
            .map(|state| latest.max(state.started_at_ns))
    })
}
