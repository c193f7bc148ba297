//! Renders a task's templates before it starts, and again when their data changes.
//!
//! This module does not control the task. [`Templates::prepare`] waits until every file exists, and
//! [`Templates::follow`] then reports the actions that changes require.

mod certificate;
mod change_script;
mod data;
mod environment;
pub(crate) mod event;
mod files;
mod follow;
mod held_secrets;
pub(crate) mod inquiries;
mod pending;
mod rehearsal;
pub(crate) mod remote;
mod render;
mod site;
mod stray_bytes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use ::template::{Query, Remote};
use model::TaskEvent;
use model::job::{ChangeMode, Template};
use tokio::time::{Instant, sleep_until};
use workdir::TaskDirs;

use crate::clock::now_ns;
use crate::task::kept;
use crate::task::template_data::{Subscription, TemplateData};

pub(crate) use change_script::Scripts;
pub(crate) use environment::environment;
#[cfg(test)]
pub(crate) use follow::observed;
pub(crate) use follow::{Change, TemplateWatch};
pub(crate) use held_secrets::HeldSecrets;
use remote::Remotes;
pub(crate) use render::Fault;
use render::{Digests, Stage};
pub(crate) use site::Site;

/// How long data may be missing before the task's events say so.
const MISSING_TIMEOUT: Duration = Duration::from_secs(3);
/// How long templates wait for the allocation's own services to be registered.
const SERVICES_TIMEOUT: Duration = Duration::from_secs(2);

const NO_ANSWER: &str = "Template failed: the servers gave no answer within client.template.nomad_retry";

/// The file with what was last rendered for each template. It outlasts restarts of the task and of the agent.
const DIGESTS: &str = "template_digests.json";

/// How the wait for the templates' data has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Prepared {
    Rendered,
    /// A source does not answer, and the results of the last start serve instead.
    Reused,
}

/// The templates of one task.
pub(crate) struct Templates {
    site: Arc<Site>,
    templates: Arc<[Template]>,
    subscription: Subscription,
    /// What each template depends on.
    queries: Vec<(BTreeSet<Query>, BTreeSet<Remote>)>,
    remotes: Remotes,
    /// By the position of the template.
    written: BTreeMap<usize, Digests>,
    /// The templates that have been rendered in full since these were made.
    complete: BTreeSet<usize>,
    /// The data that each template lacked at its last rendering.
    missing: BTreeMap<usize, BTreeSet<String>>,
    stage: Stage,
    /// The last text of each template, if they are not written.
    texts: BTreeMap<usize, Vec<u8>>,
    /// True once this agent process has rendered the templates.
    fresh: bool,
    rolling_change: bool,
}

impl Templates {
    pub(crate) fn new(
        site: Site,
        templates: Vec<Template>,
        answers: &Arc<TemplateData>,
        remotes: Remotes,
    ) -> Self {
        Templates {
            subscription: Subscription::new(answers, &site.alloc, &site.task),
            written: kept::read(&site.dirs, DIGESTS).unwrap_or_default(),
            site: Arc::new(site),
            queries: vec![Default::default(); templates.len()],
            remotes,
            templates: templates.into(),
            complete: BTreeSet::new(),
            missing: BTreeMap::new(),
            stage: Stage::BeforeStart,
            texts: BTreeMap::new(),
            fresh: false,
            rolling_change: false,
        }
    }

    /// True if a rolling template has another text than the task's last process started with.
    pub(crate) fn starts_with_rolling_change(&self) -> bool {
        self.rolling_change
    }

    /// Removes what holds for only one start of the task. Returns the positions of the templates whose files changed
    /// under the last process, which ended before their `change_mode` was applied.
    pub(crate) fn forget_start(dirs: &TaskDirs) -> BTreeSet<usize> {
        let unapplied = pending::Pending::read(dirs).templates;
        kept::forget(dirs, site::ENVIRONMENT);
        kept::forget(dirs, pending::FILE);
        unapplied
    }

    /// Notes that the template at this position has another text than the task's last process started with.
    pub(crate) fn changed_since_last_start(&mut self, at: usize) {
        self.rolling_change |=
            self.templates.get(at).is_some_and(|template| template.change_mode == Some(ChangeMode::Rolling));
    }

    /// Keeps the variables of this start, so that the next agent renders with the same ones.
    pub(crate) fn keep_environment(&self) {
        self.site.keep_environment();
    }

    /// Checks that the variables of all rendered files are within their limit.
    pub(crate) fn check_environment(&self, templates: &[Template]) -> Result<(), Fault> {
        let failed = |why| Fault::Permanent(format!("Template failed to read environment variables: {why}"));
        environment(templates, &self.site).map(drop).map_err(failed)
    }

    /// Like [`Templates::prepare`], but returns the texts and writes no file. `None` if the last ones must serve.
    pub(crate) async fn texts(
        mut self,
        may_reuse: bool,
        emit: impl Fn(TaskEvent),
    ) -> Result<Option<Vec<Vec<u8>>>, Fault> {
        self.stage = Stage::InMemory;
        let prepared = self.prepare(may_reuse, emit).await?;
        Ok((prepared == Prepared::Rendered).then(|| self.texts.into_values().collect()))
    }

    /// Renders all templates, waiting for missing data. `emit` receives task events. With `may_reuse`, the wait
    /// also ends if only templates are left that have a file and get no answer.
    ///
    /// # Errors
    ///
    /// Fails if a template is invalid or cannot be rendered or written. The task must not start then.
    pub(crate) async fn prepare(
        &mut self,
        may_reuse: bool,
        emit: impl Fn(TaskEvent),
    ) -> Result<Prepared, Fault> {
        self.remotes.ask_anew();
        let mut impatient = Instant::now() + kept::PATIENCE;
        let mut told = BTreeSet::new();
        let mut timeout = Instant::now() + MISSING_TIMEOUT;
        let registered = Instant::now() + SERVICES_TIMEOUT;
        let patience = self.remotes.patience_with_servers().map(|set| set.max(MISSING_TIMEOUT));
        let mut give_up = None;
        loop {
            let (mut missing, mut waiting) = (BTreeSet::new(), Vec::new());
            let expects = Instant::now() < registered;
            // The change that ended the wait may concern a template that is complete already.
            for at in 0..self.templates.len() {
                let lacks = self.render(at, expects).await?.missing;
                waiting.extend((!lacks.is_empty()).then_some(at));
                missing.extend(lacks);
            }
            if missing.is_empty() {
                self.fresh = true;
                self.remotes.forget_unused();
                return Ok(Prepared::Rendered);
            }
            give_up =
                patience.filter(|_| self.awaits_servers()).map(|set| give_up.unwrap_or(Instant::now() + set));
            loop {
                tokio::select! {
                    () = sleep_until(give_up.unwrap_or(timeout)), if give_up.is_some() => {
                        let reuses = may_reuse && self.can_reuse(&waiting).await;
                        return reuses.then_some(Prepared::Reused).ok_or(Fault::Permanent(NO_ANSWER.to_owned()));
                    }
                    () = self.subscription.changed() => break,
                    () = self.remotes.changed() => break,
                    () = sleep_until(registered), if expects => break,
                    () = sleep_until(timeout), if told != missing => {
                        emit(event::missing(now_ns(), &missing));
                        told.clone_from(&missing);
                        timeout = Instant::now() + MISSING_TIMEOUT;
                    }
                    () = sleep_until(impatient), if may_reuse => {
                        if self.can_reuse(&waiting).await {
                            return Ok(Prepared::Reused);
                        }
                        impatient = Instant::now() + kept::PATIENCE;
                    }
                }
            }
        }
    }

    /// True if a query has no answer. That a variable does not exist is an answer.
    fn awaits_servers(&self) -> bool {
        let told = self.subscription.told();
        self.queries.iter().flat_map(|(queries, _)| queries).any(|query| !told.contains_key(query))
    }

    /// True if each of these templates has its file, and waits for a source that does not answer.
    async fn can_reuse(&self, waiting: &[usize]) -> bool {
        let has_file = |at: &usize| {
            let place = self.site.locate(&self.templates[*at].dest_path);
            place.is_ok_and(|place| {
                self.site.root.open().is_ok_and(|tree| render::has_file(&tree, &place, self.written.get(at)))
            })
        };
        if self.stage != Stage::InMemory && !waiting.iter().all(has_file) {
            return false;
        }
        let vault_is_away = self.remotes.vault_is_away().await;
        let (told, answers) = (self.subscription.told(), self.remotes.data().answers);
        let is_silent = |remote: &Remote| {
            !answers.contains_key(remote) && (vault_is_away || matches!(remote, Remote::Consul(_)))
        };
        waiting.iter().map(|at| &self.queries[*at]).all(|(queries, remotes)| {
            queries.iter().any(|query| !told.contains_key(query)) || remotes.iter().any(is_silent)
        })
    }
}
