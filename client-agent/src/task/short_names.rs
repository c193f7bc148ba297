//! Keeps the services of a task's namespace in its `/etc/hosts`. See `docs/internals/discovery.md`.

mod caller;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use drivers::{Driver, ShortName, TaskConfig};
use model::Allocation;
use sorting::SliceOrder;
use template::{Lookup, Query};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};
use workdir::TaskDirs;

use super::config::TaskSite;
use super::context::TaskContext;
use super::kept;
use super::template_data::Subscription;
use super::warnings::Warnings;
use caller::Caller;

/// The last names, for a start while no server answers. Only a task that has short names has this file.
const KEPT: &str = "short-names.json";
/// How long a restart waits for newer names than those.
const RESTART_PATIENCE: Duration = Duration::from_secs(1);
/// How long an old address stays beside a new one. A lookup that has read past the new line still finds the old.
const OVERLAP: Duration = Duration::from_millis(100);
/// The pause after a failure, such as a full disk or an engine that is away.
const RETRY_DELAY: Duration = Duration::from_secs(5);

/// Decides whether the task's next start has short names, and stores them.
pub(super) async fn prepare(
    context: &TaskContext,
    site: &TaskSite,
    driver: &dyn Driver,
    config: &TaskConfig,
) -> io::Result<()> {
    let task = &site.task;
    if !context.short_names {
        return last(&config.dirs).map_or(Ok(()), |_| config.dirs.open_control()?.remove_file(KEPT));
    }
    let renders_own = driver.abilities().root == drivers::Root::Own
        && task.templates.iter().any(|one| one.dest_path.trim_start_matches(['.', '/']) == "etc/hosts");
    if renders_own || task.driver == model::mesh::PROXY || !driver.takes_short_names(config) {
        return config.dirs.open_control()?.remove_file(KEPT);
    }
    let mut subscription = Subscription::of_node(&context.answers);
    let last = last(&config.dirs);
    let patience = if last.is_some() { RESTART_PATIENCE } else { kept::PATIENCE };
    let caller = Caller::of(&site.alloc.job, &context.node.now());
    let names = timeout(patience, current(&mut subscription, config, &caller)).await.ok();
    kept::write(&config.dirs, KEPT, &names.or(last).unwrap_or_else(|| caller.choose(&[])))
}

/// `None` for a task without short names.
pub(super) fn last(dirs: &TaskDirs) -> Option<Vec<ShortName>> {
    kept::read(dirs, KEPT)
}

/// Follows the servers while the task runs. While none answers, the file stays as it is.
pub(super) async fn follow(
    context: Arc<TaskContext>,
    driver: Arc<dyn Driver>,
    config: TaskConfig,
    mut alloc: watch::Receiver<Arc<Allocation>>,
    mut warnings: Warnings,
) {
    let (mut subscription, mut has_failed) = (Subscription::of_node(&context.answers), false);
    loop {
        let caller = Caller::of(&alloc.borrow_and_update().job, &context.node.now());
        let names = current(&mut subscription, &config, &caller).await;
        if let Err(error) = write(driver.as_ref(), &config, &names).await {
            // One failure may be that of a container which has just ended.
            if std::mem::replace(&mut has_failed, true) {
                warnings.tell(format!(
                    "The short names in /etc/hosts are stale, because the agent cannot write that file: {error}"
                ));
            } else {
                tracing::warn!(task = config.label, %error, "cannot update the short names in /etc/hosts");
            }
            sleep(RETRY_DELAY).await;
        } else {
            has_failed = false;
            warnings.end();
            tokio::select! {
                () = subscription.changed() => {}
                // A new version may have other services, and leave this task running.
                Ok(()) = alloc.changed() => {}
            }
        }
    }
}

/// Most programs take a name's first address, so each task has them in an order of its own.
async fn current(subscription: &mut Subscription, config: &TaskConfig, caller: &Caller) -> Vec<ShortName> {
    let query = Query::Catalog(Lookup::ShortNames(config.owner.namespace.clone()));
    while let Err(error) = subscription.follow([query.clone()].into()) {
        tracing::warn!(task = config.label, %error, "cannot ask for the short names");
        sleep(RETRY_DELAY).await;
    }
    loop {
        if let Some(told) = subscription.told().remove(&query) {
            let entries = told
                .instances
                .iter()
                .map(|one| (one.job_id.as_str(), one.name.as_str(), one.address.as_str()));
            let (mut names, hasher) =
                (caller.choose(&Vec::from_iter(entries)), BuildHasherDefault::<DefaultHasher>::new());
            names.order_by_cached_key(|one| hasher.hash_one((&config.label, one)));
            return names;
        }
        subscription.changed().await;
    }
}

async fn write(driver: &dyn Driver, config: &TaskConfig, names: &[ShortName]) -> io::Result<()> {
    let Some(file) = driver.hosts_file(config).await? else { return Ok(()) };
    // A full disk must not keep an address that another service may get.
    let added = file.add(names);
    sleep(OVERLAP).await;
    file.retain(names).and(added)?;
    kept::write(&config.dirs, KEPT, &names)
}
