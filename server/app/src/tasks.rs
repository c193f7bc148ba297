//! The tasks that run for as long as a server does.

use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt};
use runtime::Background;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::{App, access, health, keys, leader, regions, sessions, watch};

impl App {
    /// Starts them in `tasks`, the leader's on the threads of `background`. They end with `cancel`.
    pub fn start_tasks(
        self: &Arc<App>,
        tasks: &TaskTracker,
        background: &Background,
        cancel: &CancellationToken,
    ) {
        self.metrics.register(self);
        let until_cancelled =
            |work: BoxFuture<'static, ()>| cancel.clone().run_until_cancelled_owned(work).map(drop).boxed();
        for task in [
            watch::run(self.clone(), cancel.clone()).boxed(),
            health::probe(self.clone(), cancel.clone()).boxed(),
            until_cancelled(regions::keep_in_touch(self.clone()).boxed()),
            until_cancelled(access::keep_fresh(self.clone()).boxed()),
            keys::replicate(self.clone(), cancel.clone()).boxed(),
            sessions::report::report_alive(self.clone(), cancel.clone()).boxed(),
        ] {
            tasks.spawn(task);
        }
        tasks.spawn_on(
            leader::tenure::watch_leadership(self.clone(), cancel.clone()).boxed(),
            background.tasks(),
        );
    }
}
