//! Watches template data while the task runs and renders again when it changes.

#[cfg(test)]
pub(crate) mod observed;

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use ::template::{Query, Remote};
use config::Template as Settings;
use futures::FutureExt;
use model::TaskEvent;
use model::job::{ChangeMode, ChangeScript, Template};
use sorting::Inserted;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep_until};
use tokio_util::task::AbortOnDropHandle;

use super::change_script::{Scripts, script_outcome};
use super::inquiries::{self, Currency, Inbox, Reply, is_rolling};
use super::pending::Pending;
use super::render::{self, Occasion, Stage};
use super::{DIGESTS, Fault, Templates, certificate};
use crate::task::interpolate::Budget;
use crate::task::kept;

/// Each render may use its whole budget of memory, so only these run at a time on a node.
static RENDERS: tokio::sync::Semaphore = tokio::sync::Semaphore::const_new(2);
/// Bytes of the texts that stay in memory, which are those of `secret` blocks.
const TEXTS_MAX: usize = 4 << 20;
/// Changes that wait for the task.
const CHANGES: usize = 16;
/// A `wait` without `max` uses this multiple of `min`, as in consul-template.
const WAIT_FACTOR: u32 = 4;

/// How long data may be missing before the task says so. New queries and a new session take less.
pub(super) const TELL_MISSING: Duration = Duration::from_secs(10);

/// When a file that could not be written is tried again.
const TRY_AGAIN: Duration = Duration::from_secs(10);

/// The action that a task needs after its files changed.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Change {
    /// `follows_catalogue` says that a template which restarts the task reads services.
    Restart { follows_catalogue: bool },
    /// Restart when the servers say that it is the allocation's turn.
    Rolling { follows_catalogue: bool },
    /// Send the named signal.
    Signal(String),
    /// Add this task event.
    Note(Box<TaskEvent>),
    /// The data that the templates lack now, which may be none.
    Missing(BTreeSet<String>),
    /// Fail the task with this reason.
    Fail(String),
}

/// Watches templates until it is dropped. The files stay.
pub(crate) struct TemplateWatch {
    pub(crate) changes: mpsc::Receiver<Change>,
    _task: AbortOnDropHandle<()>,
}

/// The times of a template's pending data changes, for `wait`.
#[derive(Debug, Clone, Copy)]
struct Debounce {
    first: Instant,
    last: Instant,
}

impl Debounce {
    /// When to render: the job's `wait` clamped to `wait_bounds`, or else the agent's default.
    fn due(self, template: &Template, settings: &Settings) -> Instant {
        let (own, bounds) = (&settings.wait, &settings.wait_bounds);
        let (least, most) = match &template.wait {
            Some(wait) => {
                let least = wait.min.map_or(Duration::ZERO, |min| pause(min.0)).max(bounds.min);
                let most = wait.max.map_or(least * WAIT_FACTOR, |max| pause(max.0));
                let limit = if bounds.max.is_zero() { Duration::MAX } else { bounds.max };
                (least.min(limit), most.min(limit))
            }
            None => (own.min, if own.max.is_zero() { own.min * WAIT_FACTOR } else { own.max }),
        };
        if least.is_zero() {
            return self.last;
        }
        (self.last + least).min(self.first + most.max(least))
    }
}

fn pause(ns: i64) -> Duration {
    Duration::from_nanos(u64::try_from(ns).unwrap_or(0))
}

impl Templates {
    /// Renders again whenever data changes, for as long as the result lives. `jitter` draws a number in 0..1.
    pub(crate) fn follow(
        mut self,
        scripts: Scripts,
        inbox: Inbox,
        overlay_pid: Option<i32>,
        jitter: impl Fn() -> f64 + Send + Sync + 'static,
    ) -> TemplateWatch {
        self.stage = Stage::Running { overlay_pid };
        if !self.fresh {
            self.remotes.be_patient();
        }
        if !self.fresh && self.written.is_empty() {
            self.remotes.adopt(certificate::in_files(&self.templates, &self.site));
        }
        let (sender, changes) = mpsc::channel(CHANGES);
        let task =
            runtime::task::spawn(runtime::task::vital("templates", self.run(sender, scripts, inbox, jitter)));
        TemplateWatch { changes, _task: AbortOnDropHandle::new(task) }
    }

    async fn run(
        mut self,
        changes: mpsc::Sender<Change>,
        scripts: Scripts,
        mut inbox: Inbox,
        jitter: impl Fn() -> f64 + Sync,
    ) {
        let now = Instant::now();
        // The data may have changed while the agent was down.
        let again = |template: &Template| !self.fresh && !template.once;
        let unsettled = |template| again(template).then_some(Debounce { first: now, last: now });
        let mut unsettled: Vec<Option<Debounce>> = self.templates.iter().map(unsettled).collect();
        let mut pending = Pending::read(&self.site.dirs);
        let mut effects = self.owed(&pending, &jitter);
        let (mut queue, mut running) = (VecDeque::from_iter(effects.take_rolling()), JoinSet::new());
        // A restart is owed until the task's next start.
        let mut restarts = false;
        for script in self.first_scripts() {
            running.spawn(scripts.clone().run(self.located(script)).boxed());
        }
        // The last agent may have told of data that is back.
        let (mut missing, mut tell_at) = (BTreeSet::new(), (!self.fresh).then_some(now + TELL_MISSING));
        loop {
            let lacking: BTreeSet<String> = self.missing.values().flatten().cloned().inserted();
            if lacking != missing {
                missing = lacking;
                tell_at =
                    Some(Instant::now() + if missing.is_empty() { Duration::ZERO } else { TELL_MISSING });
            }
            inbox.owes_restart |= queue.iter().any(|change| matches!(change, Change::Rolling { .. }));
            let next = [self.next_due(&unsettled), effects.at].into_iter().flatten().min();
            let handed_over = !restarts && effects.at.is_none() && queue.is_empty() && running.is_empty();
            tokio::select! {
                // All room is free once the task's runner has taken every change.
                Ok(_) = changes.reserve_many(CHANGES), if handed_over && !pending.templates.is_empty() => {
                    pending.clear(&self.site.dirs);
                }
                () = sleep_until(tell_at.unwrap_or(now)), if tell_at.is_some() => {
                    tell_at = None;
                    queue.push_back(Change::Missing(missing.clone()));
                }
                Some(reply) = inbox.next(self.currency(&unsettled)) => self.catch_up(reply, &mut inbox, &mut unsettled).await,
                () = self.subscription.changed() => self.unsettle(&mut unsettled),
                () = self.remotes.changed() => self.unsettle(&mut unsettled),
                () = sleep_until(next.unwrap_or(now)), if next.is_some() => {
                    queue.extend(self.settle(&mut unsettled, &mut effects, &mut pending, &jitter).await);
                    queue.extend(effects.take_rolling());
                    if effects.at.is_some_and(|at| at <= Instant::now()) {
                        restarts |= effects.restart;
                        let (needs, commands) = std::mem::take(&mut effects).split();
                        queue.extend(needs);
                        for command in commands {
                            running.spawn(scripts.clone().run(self.located(command)).boxed());
                        }
                    }
                }
                Some(Ok((script, outcome))) = running.join_next(), if !running.is_empty() => {
                    queue.extend(script_outcome(&script, &outcome));
                }
                permit = changes.reserve(), if !queue.is_empty() => {
                    let Ok(permit) = permit else { return };
                    if let Some(change) = queue.pop_front() {
                        permit.send(self.with_cause(change));
                    }
                }
            }
        }
    }

    /// What the last agent has left undone.
    fn owed(&self, pending: &Pending, jitter: &impl Fn() -> f64) -> Effects {
        let mut effects = Effects::default();
        for template in pending.templates.iter().filter_map(|at| self.templates.get(*at)) {
            effects.add(template, jitter);
        }
        // The clock may have been set back, so the rest of the splay is bounded by the longest one.
        let longest = self.templates.iter().filter_map(|template| Some(pause(template.splay?.0))).max();
        effects.at = effects.at.map(|_| pending.due().min(Instant::now() + longest.unwrap_or_default()));
        effects
    }

    fn next_due(&self, unsettled: &[Option<Debounce>]) -> Option<Instant> {
        let dues = unsettled.iter().zip(self.templates.iter());
        dues.filter_map(|(change, template)| Some((*change)?.due(template, &self.site.settings))).min()
    }

    /// Pending while a rolling template waits to be rendered, or for the first answer of a source.
    fn currency(&self, unsettled: &[Option<Debounce>]) -> Currency {
        let rolling = || (0..self.templates.len()).filter(|at| is_rolling(&self.templates[*at]));
        let is_rendered = rolling().all(|at| {
            let ((queries, remotes), told, read) =
                (&self.queries[at], self.subscription.told(), self.remotes.data());
            unsettled[at].is_none()
                && queries.iter().all(|query| told.contains_key(query))
                && remotes.iter().all(|remote| read.answers.contains_key(remote))
        });
        let lacks_data = |at| self.missing.get(&at).is_some_and(|names| !names.is_empty());
        match is_rendered {
            false => Currency::Pending,
            true if rolling().any(lacks_data) => Currency::LacksData,
            true => Currency::Current,
        }
    }

    /// Takes in each change of the rolling templates' data up to now. The reply is dropped if Vault does not answer.
    async fn catch_up(&mut self, reply: Reply, inbox: &mut Inbox, unsettled: &mut [Option<Debounce>]) {
        if reply.is_closed() || inbox.owes_restart {
            return;
        }
        let rolling = self.templates.iter().zip(&self.queries).filter(|(template, _)| is_rolling(template));
        let remotes: BTreeSet<&Remote> = rolling.flat_map(|(_, (_, remotes))| remotes).inserted();
        let polled = tokio::time::timeout(inquiries::LIMIT, self.remotes.poll_now(remotes)).await;
        if self.remotes.changed().now_or_never().or(self.subscription.changed().now_or_never()).is_some() {
            self.unsettle(unsettled);
        }
        if polled == Ok(true) {
            inbox.hold(reply);
        }
    }

    fn with_cause(&self, change: Change) -> Change {
        let restarts = |template: &Template| {
            matches!(template.change_mode, None | Some(ChangeMode::Restart | ChangeMode::Rolling))
        };
        let follows_catalogue =
            self.templates.iter().zip(&self.queries).any(|(template, (queries, remotes))| {
                let is_service =
                    |query: &Query| !matches!(query, Query::Variable { .. } | Query::Variables { .. });
                let is_consuls =
                    |remote: &Remote| matches!(remote, Remote::Consul(read) if !read.route.starts_with("kv"));
                restarts(template) && (queries.iter().any(is_service) || remotes.iter().any(is_consuls))
            });
        match change {
            Change::Restart { .. } => Change::Restart { follows_catalogue },
            Change::Rolling { .. } => Change::Rolling { follows_catalogue },
            other => other,
        }
    }

    /// Commands that are to run once the task has started, not only after changes.
    fn first_scripts(&self) -> Vec<ChangeScript> {
        let scripts =
            self.templates.iter().filter(|template| template.change_mode == Some(ChangeMode::Script));
        let scripts = scripts.filter_map(|template| template.change_script.clone());
        scripts.filter(|script| self.fresh && script.run_on_first_render).collect()
    }

    fn located(&self, script: ChangeScript) -> ChangeScript {
        self.site.variables(&Budget::default()).change_script(script)
    }

    /// Starts the debounce timers after a data change. Rendering shows which templates it affects.
    fn unsettle(&self, unsettled: &mut [Option<Debounce>]) {
        let now = Instant::now();
        for (change, template) in unsettled.iter_mut().zip(self.templates.iter()) {
            if !template.once {
                let first = change.map_or(now, |change| change.first);
                *change = Some(Debounce { first, last: now });
            }
        }
    }

    /// Renders the templates that are due. As in Nomad, a render error fails the task, unless the template is rolling.
    async fn settle(
        &mut self,
        unsettled: &mut [Option<Debounce>],
        effects: &mut Effects,
        pending: &mut Pending,
        jitter: &(impl Fn() -> f64 + Sync),
    ) -> Option<Change> {
        let templates = Arc::clone(&self.templates);
        let now = Instant::now();
        for (at, template) in templates.iter().enumerate() {
            if unsettled[at].is_none_or(|change| change.due(template, &self.site.settings) > now) {
                continue;
            }
            unsettled[at] = None;
            match self.render(at, false).await {
                Ok(outcome) if outcome.changed => {
                    effects.add(template, jitter);
                    if let Some(due) = effects.at.or(effects.rolling.then_some(now)) {
                        pending.add(&self.site.dirs, at, due);
                    }
                    kept::write_or_warn(&self.site.dirs, DIGESTS, &self.written);
                }
                Ok(_) => {}
                // Every allocation gets the same data at once, so failing would end them all without a turn.
                Err(Fault::Permanent(why)) if is_rolling(template) => {
                    let cause = why.rsplit_once("executing \"\" at ").map_or(&*why, |(_, cause)| cause);
                    let lacking = format!("data that fits the template {}: {cause}", template.dest_path);
                    self.missing.insert(at, BTreeSet::from([lacking]));
                }
                Err(Fault::Permanent(why)) => return Some(Change::Fail(why)),
                Err(fault) => {
                    let super::Site { job, alloc, task, .. } = &*self.site;
                    let secrets = self.site.scope.secrets.values().filter(|value| !value.is_empty());
                    let fault = ::template::redacted(&fault.to_string(), &secrets.cloned().inserted());
                    tracing::warn!(job, %alloc, task, %fault, "cannot write the rendered template; retrying");
                    let later = now + TRY_AGAIN;
                    unsettled[at] = Some(Debounce { first: later, last: later });
                }
            }
        }
        None
    }

    /// Renders one template and keeps what it depends on.
    pub(super) async fn render(&mut self, at: usize, expects: bool) -> Result<render::Outcome, Fault> {
        loop {
            let (site, templates, told) =
                (Arc::clone(&self.site), Arc::clone(&self.templates), self.subscription.told());
            let (known, remote) = (told.len(), self.remotes.data());
            let again = self.stage != Stage::BeforeStart || self.complete.contains(&at);
            let occasion =
                Occasion { stage: self.stage, expects, last: self.written.get(&at).copied(), again };
            let turn = RENDERS.acquire().await;
            let rendering = runtime::task::spawn_blocking(move || {
                let _turn = turn;
                render::render(&templates[at], &site, &told, &remote, occasion)
            });
            let mut outcome =
                rendering.await.map_err(|error| Fault::Permanent(format!("Template failed: {error}")))??;
            let runs = matches!(self.stage, Stage::Running { .. });
            let differs = occasion.last.zip(outcome.digests).is_some_and(|(old, new)| old.text != new.text);
            // The last agent may have ended between writing the file and keeping its digests.
            outcome.changed |= differs && runs && !self.complete.contains(&at);
            if differs && !runs {
                self.changed_since_last_start(at);
            }
            self.complete.extend(outcome.digests.map(|_| at));
            self.texts.extend(outcome.text.take().map(|text| (at, text)));
            if self.texts.values().map(Vec::len).sum::<usize>() > TEXTS_MAX {
                let why = format!("the task's secrets have more than the limit of {} MiB", TEXTS_MAX >> 20);
                return Err(Fault::Permanent(why));
            }
            if let Some(digests) = outcome.digests.filter(|digests| occasion.last != Some(*digests)) {
                self.written.insert(at, digests);
                // For a change under a running task, `settle` first keeps what the task is owed.
                if !(runs && outcome.changed) {
                    kept::write_or_warn(&self.site.dirs, DIGESTS, &self.written);
                }
            }
            self.queries[at] = (outcome.queries.clone(), outcome.remotes.clone());
            self.subscription
                .follow(self.queries.iter().flat_map(|(queries, _)| queries).cloned().inserted())
                .map_err(|why| Fault::Permanent(format!("Template failed: {why}")))?;
            let reading = self.queries.iter().filter(|_| self.stage != Stage::Rehearsal);
            let remotes: BTreeSet<_> = reading.flat_map(|(_, remote)| remote).inserted();
            self.remotes
                .follow(&remotes)
                .map_err(|why| Fault::Permanent(format!("Template failed: {why}")))?;
            // Render again at once if another task has already fetched the missing data.
            if outcome.missing.is_empty() || self.subscription.told().len() <= known {
                self.subscription.name_denied(&mut outcome.missing, &self.site.region);
                self.missing.insert(at, outcome.missing.clone());
                return Ok(outcome);
            }
        }
    }
}

/// The combined actions of several changed files.
#[derive(Default)]
struct Effects {
    /// When to act; `None` if nothing is pending.
    at: Option<Instant>,
    restart: bool,
    /// It does not wait for `at`, because the servers spread these restarts.
    rolling: bool,
    /// One for each template, as in Nomad.
    signals: Vec<String>,
    scripts: Vec<ChangeScript>,
}

impl Effects {
    fn add(&mut self, template: &Template, jitter: &impl Fn() -> f64) {
        match template.change_mode.as_ref().unwrap_or(&ChangeMode::Restart) {
            ChangeMode::Restart => self.restart = true,
            ChangeMode::Rolling => {
                self.rolling = true;
                return;
            }
            ChangeMode::Signal => self.signals.push(template.change_signal.clone().unwrap_or_default()),
            ChangeMode::Script => self.scripts.extend(template.change_script.clone()),
            ChangeMode::Noop | ChangeMode::Unset | ChangeMode::Unknown(_) => return,
        }
        // Many nodes get the same change at once. Splay keeps their tasks from restarting together.
        let splay = template.splay.map_or(Duration::ZERO, |splay| pause(splay.0));
        self.at.get_or_insert(Instant::now() + splay.mul_f64(jitter()));
    }

    fn take_rolling(&mut self) -> Option<Change> {
        std::mem::take(&mut self.rolling).then_some(Change::Rolling { follows_catalogue: false })
    }

    /// Splits into task actions and scripts. A restart replaces all others, because the task rereads its files.
    fn split(self) -> (Vec<Change>, Vec<ChangeScript>) {
        if self.restart {
            return (vec![Change::Restart { follows_catalogue: false }], Vec::new());
        }
        (self.signals.into_iter().map(Change::Signal).collect(), self.scripts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use config::Wait;
    use model::job::WaitConfig;
    use model::wire::Ns;

    #[test]
    fn wait_ends_after_quiet_period_or_at_max() {
        let template = |min, max: Option<i64>| Template {
            wait: Some(WaitConfig { min: Some(Ns(min)), max: max.map(Ns) }),
            ..Template::default()
        };
        let first = Instant::now();
        let change = Debounce { first, last: first + Duration::from_nanos(70) };
        let due = |template: &Template| change.due(template, &Settings::default()) - first;
        assert_eq!(due(&template(20, None)), Duration::from_nanos(80));
        assert_eq!(due(&template(20, Some(1000))), Duration::from_nanos(90));
        assert_eq!(due(&Template::default()), Duration::from_nanos(70));
        let wait = |min, max| Wait { min: Duration::from_nanos(min), max: Duration::from_nanos(max) };
        let settings = Settings { wait: wait(5, 0), wait_bounds: wait(10, 15), ..Settings::default() };
        let due = |template: &Template| change.due(template, &settings) - first;
        assert_eq!(due(&Template::default()), Duration::from_nanos(20));
        assert_eq!(due(&template(1, None)), Duration::from_nanos(15));
    }

    #[test]
    fn restart_replaces_other_actions() {
        let mut effects = Effects::default();
        let of = |mode: &str| Template { change_mode: Some(mode.into()), ..Template::default() };
        effects.add(&of("noop"), &|| 0.0);
        assert!(effects.at.is_none());
        effects.add(&Template { change_signal: Some("SIGHUP".into()), ..of("signal") }, &|| 0.0);
        effects.add(&Template { change_script: Some(ChangeScript::default()), ..of("script") }, &|| 0.0);
        assert!(effects.at.is_some() && effects.signals.len() == 1 && effects.scripts.len() == 1);
        effects.add(&of("restart"), &|| 0.0);
        assert_eq!(effects.split(), (vec![Change::Restart { follows_catalogue: false }], Vec::new()));
    }
}
