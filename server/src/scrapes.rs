//! Lets the requests for metrics that wait together share one result. No request gets figures from before it came.

use std::collections::HashMap;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use runtime::metrics::Audience;

use app::requests::message::Response;

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub enum Format {
    Prometheus,
    Json { pretty: bool },
}

type SharedResult = Mutex<Option<Response>>;

#[derive(Default)]
pub struct Scrapes {
    /// The place for the result of each scrape that has not begun.
    next: Mutex<HashMap<(Format, Audience), Weak<SharedResult>>>,
    turn: tokio::sync::Mutex<()>,
}

impl Scrapes {
    /// The result of `scrape`, or that of another request which has waited with this one and may see the same.
    pub async fn share(
        &self,
        format: Format,
        audience: &Audience,
        scrape: impl FnOnce() -> Response,
    ) -> Response {
        let key = (format, audience.clone());
        let result = {
            let mut next = self.next.lock();
            // A caller who has hung up leaves an entry behind.
            next.retain(|_, result| result.strong_count() > 0);
            let result = next.get(&key).and_then(Weak::upgrade).unwrap_or_default();
            next.insert(key.clone(), Arc::downgrade(&result));
            result
        };
        let _turn = self.turn.lock().await;
        let mut result = result.lock();
        result.as_mut().and_then(Response::twin).unwrap_or_else(|| {
            self.next.lock().remove(&key);
            let mut response = runtime::blocking::in_place(scrape);
            // The budget may have room for the next caller's team.
            *result = response.twin().filter(|twin| twin.status.is_success());
            response
        })
    }
}
