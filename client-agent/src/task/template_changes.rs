//! Connects a task runner to its templates, so that a changed file restarts or signals the task.

use std::future;
use std::sync::Arc;

use drivers::Driver;
use sorting::Inserted;

use super::config::{TaskSite, task_config};
use super::consul_token;
use super::context::TaskContext;
use super::interpolate::Budget;
use super::scope::Scope;
use crate::task::services::{Up, active_services};
use crate::task::templates::remote::Remotes;
use crate::task::templates::{Change, HeldSecrets, Scripts, Site, TemplateWatch, Templates};
use crate::task::vault_token::Token;

/// The task's templates, if it has any. They go on with what an earlier agent has kept of the same start of the task.
pub(crate) fn templates(
    context: &TaskContext,
    site: &TaskSite,
    driver: &dyn Driver,
    vault: Option<&Token>,
) -> Option<Templates> {
    if site.task.templates.is_empty() {
        return None;
    }
    let scope = Scope::before_templates(&context.inputs, site, driver.abilities().root, &Budget::default());
    let mut place = Site::of(site, scope, &context.node);
    place.restore_environment();
    let group = Up { group: true, ..Up::default() };
    let registered = active_services(
        &site.alloc,
        &place.node,
        context.node.region(),
        &place.root,
        &site.network,
        &group,
        &Budget::default(),
    )
    .registrations;
    place.services = registered.into_iter().map(|service| service.service_name).inserted();
    place.settings = Arc::clone(&context.templates);
    let held = HeldSecrets::new(site.dirs.clone());
    let remotes = Remotes::new(&consul_token::sources(context, site), vault.map(Token::access), Some(held));
    Some(Templates::new(place, site.task.templates.0.clone(), &context.answers, remotes))
}

/// Watches a running task's templates. After an agent restart they are rendered again first.
pub(super) fn follow(
    context: &Arc<TaskContext>,
    site: &TaskSite,
    driver: Arc<dyn Driver>,
    rendered: Option<Templates>,
    vault: Option<&Token>,
    overlay_pid: Option<i32>,
) -> Option<TemplateWatch> {
    let templates = rendered.or_else(|| templates(context, site, driver.as_ref(), vault))?;
    let task = task_config(&context.inputs, site, driver.abilities());
    let context = Arc::clone(context);
    Some(templates.follow(Scripts { driver, task }, overlay_pid, move || context.jitter()))
}

/// Waits for the next change; never returns if nothing is watched.
pub(super) async fn next(following: &mut Option<TemplateWatch>) -> Change {
    match following {
        Some(following) => match following.changes.recv().await {
            Some(change) => change,
            None => future::pending().await,
        },
        None => future::pending().await,
    }
}
