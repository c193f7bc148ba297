//! The tasks that run for as long as a server does.

use std::sync::Arc;

use futures::future::{BoxFuture, FutureExt};
use runtime::Background;
use runtime::task::restarting;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::backups::notes;
use crate::nodes::sessions;
use crate::requests::watch;
use crate::servers::health;
use crate::{App, access, keys, leader, machines, regions};

type Start = fn(Arc<App>, CancellationToken) -> BoxFuture<'static, ()>;

impl App {
    /// Starts them in `tasks`, the leader's on the threads of `background`. They end with `cancel`.
    pub fn start_tasks(
        self: &Arc<App>,
        tasks: &TaskTracker,
        background: &Background,
        cancel: &CancellationToken,
    ) {
        self.metrics.register(self);
        let all: [(&str, Start); 9] = [
            ("roster", |app, cancel| {
                cancel.run_until_cancelled_owned(machines::review_connections(app)).map(drop).boxed()
            }),
            ("watchers", |app, cancel| watch::run(app, cancel).boxed()),
            ("server-health", |app, cancel| health::probe(app, cancel).boxed()),
            ("large-probes", |app, cancel| {
                cancel.run_until_cancelled_owned(health::large_probes::run(app)).map(drop).boxed()
            }),
            ("regions", |app, cancel| {
                cancel.run_until_cancelled_owned(regions::keep_in_touch(app)).map(drop).boxed()
            }),
            ("access", |app, cancel| {
                cancel.run_until_cancelled_owned(access::keep_fresh(app)).map(drop).boxed()
            }),
            ("backup-notes", |app, cancel| {
                cancel.run_until_cancelled_owned(notes::watch(app)).map(drop).boxed()
            }),
            ("root-keys", |app, cancel| keys::replicate(app, cancel).boxed()),
            ("node-reports", |app, cancel| sessions::report::report_alive(app, cancel).boxed()),
        ];
        let task = |name, start: Start| {
            let (app, cancel) = (self.clone(), cancel.clone());
            restarting(name, move || start(app.clone(), cancel.clone()))
        };
        for (name, start) in all {
            tasks.spawn(task(name, start));
        }
        let leadership =
            task("leadership", |app, cancel| leader::tenure::watch_leadership(app, cancel).boxed());
        tasks.spawn_on(leadership, background.tasks());
    }
}
