//! Runs a page or an action of the crate `ui`, and makes the calls that it asks for.

use std::sync::{Arc, OnceLock};

use api::query::Params;
use futures::StreamExt;
use ui::shell::Preferences;
use ui::{Absence, Answers, Context, Interrupt, Url};

use super::viewer::Viewer;
use super::{cookie, regions};
use crate::http::handlers::statuses;
use crate::http::page;

/// The longest chain of calls that depend on each other is parse, plan, what-if.
const ROUNDS_MAX: usize = 8;
const CONCURRENT_CALLS_MAX: usize = 32;

/// A viewer at a URL, with the form that they posted.
pub(super) struct Visit {
    pub(super) viewer: Viewer,
    pub(super) url: Url,
    pub(super) form: Option<Params>,
    /// The form's action has asked for the viewer's consent.
    pub(super) needs_consent: bool,
    /// Why the region that the viewer has chosen gave no page.
    pub(super) absence: Option<Absence>,
}

impl Visit {
    /// A field of the form; empty if it is missing.
    pub(super) fn field(&self, name: &str) -> &str {
        self.form.as_ref().and_then(|form| form.get(name)).unwrap_or_default()
    }

    /// Runs `work` on one snapshot until it lacks no answer. The viewer's rights are looked up anew for each run.
    pub(super) async fn run<T>(
        &self,
        work: &(dyn Fn(&Context) -> Result<T, Interrupt> + Sync),
    ) -> Result<T, Interrupt> {
        let app = &self.viewer.app;
        let rights = self.viewer.rights().await;
        let (state, now_ns) = (app.state(), app.clock.now_ns());
        let has_leader = app.servers().known_leader().is_some();
        let (backup_warnings, server_warnings) =
            (app.attention().backup_warnings(), app.attention().warnings_about_machines());
        let regions = regions::view(app, self.absence);
        let filter = page::parse_filter(self.url.param("filter"));
        let filter = filter.map(|filter| filter.map(|filter| (filter, statuses::filter_view())));
        let job_filter = |job: &Arc<model::Job>| match &filter {
            Ok(Some((filter, view))) => view.passes(filter, job).map_err(|error| error.to_string()),
            Ok(None) => Ok(true),
            Err(error) => Err(error.to_string()),
        };
        let overview = OnceLock::new();
        let mut answers = Answers::default();
        let team = app.access().team(&self.viewer.secret);
        let turns = if matches!(filter, Ok(Some(_))) { &app.long_work } else { &app.encoding };
        for _ in 0..ROUNDS_MAX {
            let turn = turns.turn(&team).await;
            let outcome = {
                let render = || {
                    work(&Context {
                        state: &state,
                        url: &self.url,
                        form: self.form.as_ref(),
                        needs_consent: self.needs_consent,
                        rights: &rights,
                        now_ns,
                        has_leader,
                        backup_warnings: &backup_warnings,
                        server_warnings: &server_warnings,
                        autoscaler_status: &|job| app.jobs().autoscaler_status(&state, job),
                        host_conditions: &|| app.ingress().host_conditions(&state),
                        host_troubles: &|job| app.ingress().troubles_of(&state, job),
                        release_of: &|id| release_of(app, id),
                        log_refusal: &|missing| log_refusal(&self.viewer.request.path, missing),
                        regions: &regions,
                        preferences: Preferences::parse(
                            cookie::PREFERENCES.get(&self.viewer.request).unwrap_or_default(),
                        ),
                        answers: &answers,
                        overview: &|| overview.get_or_init(|| app.pages.overview(&state)),
                        job_filter: &job_filter,
                    })
                };
                runtime::blocking::in_place(|| filter::for_one_list(None, render))
            };
            drop(turn);
            let wanted = answers.take_wanted();
            if wanted.is_empty() {
                return outcome;
            }
            let calls =
                futures::stream::iter(wanted).map(|call| async move { (self.viewer.ask(&call).await, call) });
            let mut calls = calls.buffer_unordered(CONCURRENT_CALLS_MAX);
            while let Some((answer, call)) = calls.next().await {
                answers.insert(call, answer);
            }
        }
        Err(Interrupt::Refused(
            500,
            format!("the page still lacks answers after {ROUNDS_MAX} rounds of requests"),
        ))
    }
}

fn release_of(app: &app::App, id: &str) -> String {
    let server = app.raft.servers().into_iter().find(|server| server.id.to_string() == id);
    server.map(|server| server.release().to_owned()).unwrap_or_default()
}

fn log_refusal(path: &str, missing: &str) {
    if transport::may_log_refusal() {
        let [path, missing] = [path, missing].map(transport::cut_for_log);
        tracing::info!(path, missing, "permission denied to a page");
    }
}
