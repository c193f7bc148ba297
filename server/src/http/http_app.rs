//! The state of a server as its HTTP API sees it.

use std::ops::Deref;
use std::sync::Arc;

use app::App;

use crate::HttpOptions;
use crate::equal_queries::EqualQueries;
use crate::json_cache::JsonCache;
use crate::open_pages::OpenPages;

/// The [`App`], with what only HTTP needs: its options, and the answers that are made once for many readers.
pub struct HttpApp {
    app: Arc<App>,
    pub(super) http_options: HttpOptions,
    pub(super) json_cache: JsonCache,
    pub(super) equal_queries: EqualQueries,
    pub(super) pages: OpenPages,
}

impl HttpApp {
    pub fn new(app: Arc<App>, http_options: HttpOptions) -> Arc<HttpApp> {
        Arc::new(HttpApp {
            app,
            http_options,
            json_cache: JsonCache::default(),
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
