//! Refuses tasks that this agent cannot run as their job asks.

use std::sync::Arc;

use drivers::Driver;
use sorting::Inserted;

use super::{HookFailure, Preparation};
use crate::clock::now_ns;
use crate::task::interpolate::{Budget, OverBudget};
use crate::task::scope::Scope;
use crate::task::services::{Up, active_services};
use crate::task::{event, schedule};

/// Validates the task and returns its driver.
pub(super) fn driver(preparation: &Preparation) -> Result<Arc<dyn Driver>, HookFailure> {
    let task = &preparation.site.task;
    let refuse = |why: &str| HookFailure::permanent(event::failed_validation(now_ns(), why));
    if let Some(why) = mistakes::secrets::refusal(task).or_else(|| schedule::refusal(task)) {
        return Err(refuse(&why));
    }
    let driver = preparation.context.drivers.get(&task.driver);
    let driver =
        driver.ok_or_else(|| refuse(&format!("driver {:?} is not available on this node", task.driver)))?;
    admit(preparation, driver.as_ref(), &task.user)?;
    within_budget(preparation, driver.as_ref()).map_err(|error| refuse(&error.to_string()))?;
    Ok(driver)
}

/// Interpolates what the hooks and the services use, before any of them works with an incomplete value.
fn within_budget(preparation: &Preparation, driver: &dyn Driver) -> Result<(), OverBudget> {
    let (context, site, budget) = (&preparation.context, &preparation.site, Budget::default());
    Scope::before_templates(&context.inputs, site, driver.abilities().root, &budget);
    budget.check()?;
    services_within_budget(preparation, driver)
}

pub(super) fn services_within_budget(
    preparation: &Preparation,
    driver: &dyn Driver,
) -> Result<(), OverBudget> {
    let (context, site) = (&preparation.context, &preparation.site);
    let own = (!site.task.services.is_empty()).then(|| {
        let scope = Scope::whole(&context.inputs, site, driver.abilities().root, &Budget::default());
        (site.task.name.clone(), Arc::new(scope))
    });
    let tasks = site.alloc.group().into_iter().flat_map(|group| &group.tasks);
    let tasks = tasks.filter(|task| !task.services.is_empty()).map(|task| task.name.clone()).inserted();
    let (all, budget) =
        (Up { group: true, tasks, scopes: own.into_iter().inserted(), ..Up::default() }, Budget::default());
    active_services(
        &site.alloc,
        &context.node.now(),
        context.node.region(),
        &site.dirs.alloc,
        &site.network,
        &all,
        &budget,
    );
    budget.check()
}

/// Rejects a denied user. A name with variables is checked again after interpolation.
pub(super) fn admit(preparation: &Preparation, driver: &dyn Driver, user: &str) -> Result<(), HookFailure> {
    if user.contains("${") {
        return Ok(());
    }
    let admitted = preparation.context.users.admit(driver.name(), user).and_then(|()| driver.admit(user));
    admitted.map_err(|why| HookFailure::of_step("validate", &why))
}
