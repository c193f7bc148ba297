//! Connects a task runner to its templates, so that a changed file restarts or signals the task.

mod next_start;

use std::collections::BTreeSet;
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
use next_start::NextStart;

/// All that is watched for a running task.
pub(super) struct Following {
    own: Option<TemplateWatch>,
    /// What `own` has last reported as missing.
    missing: BTreeSet<String>,
    next_start: NextStart,
}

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
) -> Following {
    let own = rendered.or_else(|| templates(context, site, driver.as_ref(), vault)).map(|templates| {
        let task = task_config(&context.inputs, site, driver.abilities());
        let context = Arc::clone(context);
        let inbox = context.inquiries.inbox(site.alloc.id.to_string(), site.task.name.clone());
        templates.follow(Scripts { driver, task }, inbox, overlay_pid, move || context.jitter())
    });
    Following { own, missing: BTreeSet::new(), next_start: NextStart::watch(context, site) }
}

/// Waits for the next change; never returns if nothing is watched. Cancel-safe.
pub(super) async fn next(following: &mut Option<Following>) -> Change {
    let Some(Following { own, missing, next_start }) = following else { return future::pending().await };
    tokio::select! {
        Some(change) = async { own.as_mut()?.changes.recv().await } => match change {
            Change::Missing(names) => *missing = names,
            other => return other,
        },
        Ok(()) = next_start.missing.changed() => {}
        else => future::pending().await,
    }
    Change::Missing(next_start.missing.borrow().values().flatten().chain(&*missing).cloned().inserted())
}
