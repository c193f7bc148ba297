//! The state of a server as its HTTP API sees it.

use std::ops::Deref;
use std::sync::Arc;

use app::App;
use app::requests::long_work::LongWork;
use runtime::metrics::Summary;

use crate::HttpOptions;
use crate::encoded_events::EncodedEvents;
use crate::equal_queries::EqualQueries;
use crate::json_cache::JsonCache;
use crate::open_pages::OpenPages;
use crate::scrapes::Scrapes;

/// The [`App`], with what only HTTP needs: its options, and the answers that are made once for many readers.
pub struct HttpApp {
    app: Arc<App>,
    pub(crate) http_options: HttpOptions,
    pub(super) json_cache: JsonCache,
    pub(super) equal_queries: EqualQueries,
    pub(super) pages: OpenPages,
    /// The turns for encoding large answers. They are short, so they do not wait behind plans and filters.
    pub(super) encoding: LongWork,
    /// The turns for explanations, diffs and searches. Commands poll them, so they do not wait behind plans either.
    pub(super) reports: LongWork,
    pub(super) encoded_events: EncodedEvents,
    pub(super) event_streams: Arc<()>,
    pub(super) scrapes: Scrapes,
    /// A write of a namespace keeps a part of the stored one, so no other write may come between.
    pub(super) namespace_writes: tokio::sync::Mutex<()>,
    pub(super) request_times: Summary,
}

impl HttpApp {
    pub fn new(app: Arc<App>, http_options: HttpOptions) -> Arc<HttpApp> {
        let for_caches = app.answer_memory.for_caches();
        let for_events = for_caches / 5;
        Arc::new(HttpApp {
            encoding: LongWork::for_this_machine(app.acls_enabled()),
            reports: LongWork::for_this_machine(app.acls_enabled()),
            encoded_events: EncodedEvents::new(for_events),
            event_streams: Arc::default(),
            scrapes: Scrapes::default(),
            namespace_writes: tokio::sync::Mutex::default(),
            request_times: app.metrics.summary("nomad.http.request", &[]),
            app,
            http_options,
            json_cache: JsonCache::new(for_caches - for_events),
            equal_queries: EqualQueries::default(),
            pages: OpenPages::default(),
        })
    }

    /// The [`App`] alone, for a task that needs no more.
    pub(crate) fn shared(&self) -> Arc<App> {
        Arc::clone(&self.app)
    }
}

impl Deref for HttpApp {
    type Target = Arc<App>;

    fn deref(&self) -> &Arc<App> {
        &self.app
    }
}
