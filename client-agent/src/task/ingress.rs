//! Runs the crate `keeper` beside a proxy of the ingress, with the identity of the proxy's task.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;

use futures::future::BoxFuture;
use http::{Method, StatusCode};
use model::AllocId;
use model::ingress::{self, ASSIGNMENT_PART, Assignment, CHALLENGE_PORT, HTTPS_PORT, METRICS_PORT};
use parking_lot::Mutex;
use template::{NodeQuery, Query};
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::config::TaskSite;
use super::context::TaskContext;
use super::template_data::Subscription;
use crate::peers::api_client;

/// `None` for any other task, and for a proxy of release 0.5.0.
pub(crate) fn keep(
    context: &Arc<TaskContext>,
    site: &TaskSite,
    pid: Option<i32>,
) -> Option<AbortOnDropHandle<()>> {
    let is_first_task = || {
        site.alloc
            .group()
            .and_then(|group| group.tasks.first())
            .is_some_and(|task| task.name == site.task.name)
    };
    if !ingress::has_keeper(&site.alloc.job) || !is_first_task() {
        return None;
    }
    let address = |label: &str| {
        let port = site.alloc.resources.ports.iter().find(|port| port.label == label)?;
        Some(SocketAddr::new(port.host_ip.parse().ok()?, port.value))
    };
    let proxy = keeper::Proxy {
        node_id: site.alloc.node_id.text(),
        pid: pid?,
        challenge_port: address(CHALLENGE_PORT)?.port(),
        metrics_port: address(METRICS_PORT)?.port(),
        https: address(HTTPS_PORT)?,
    };
    let subscription = Subscription::new(&context.answers, &site.alloc.id.text(), &site.task.name);
    let api = TaskApi {
        context: Arc::clone(context),
        alloc: site.alloc.id,
        task: site.task.name.clone(),
        token: Mutex::default(),
    };
    let (sender, mut assignments) = watch::channel(Arc::default());
    Some(runtime::task::spawn_owned("ingress-keeper", async move {
        let keeping = async {
            if assignments.changed().await.is_ok() {
                Box::pin(keeper::run(proxy, Arc::new(api), assignments)).await;
            }
        };
        tokio::join!(follow(subscription, sender), keeping);
    }))
}

async fn follow(mut subscription: Subscription, assignments: watch::Sender<Arc<Assignment>>) {
    let query = Query::Nodes(NodeQuery::Ingress(ASSIGNMENT_PART.to_owned()));
    loop {
        if let Err(error) = subscription.follow(BTreeSet::from([query.clone()])) {
            tracing::warn!(%error, "cannot ask for the hosts of the ingress");
            tokio::time::sleep(super::kept::PATIENCE).await;
            continue;
        }
        if let Some(assignment) =
            subscription.told().get(&query).and_then(|told| serde_json::from_str(&told.json).ok())
        {
            assignments.send_replace(Arc::new(assignment));
        }
        subscription.changed().await;
    }
}

/// The token stays in the agent, so the proxy has none.
struct TaskApi {
    context: Arc<TaskContext>,
    alloc: AllocId,
    task: String,
    token: Mutex<Option<String>>,
}

impl TaskApi {
    async fn token(&self) -> Result<String, String> {
        let known = self.token.lock().clone();
        if let Some(token) = known {
            return Ok(token);
        }
        let signed = self.context.signing.sign(self.alloc, &self.task).await?;
        let default = signed.into_iter().find(|identity| identity.name == "default");
        Ok(self.token.lock().insert(default.ok_or("the servers have signed no identity")?.token).clone())
    }
}

impl keeper::Api for TaskApi {
    fn call(
        &self,
        method: Method,
        target: String,
        body: String,
    ) -> BoxFuture<'_, Result<(StatusCode, Vec<u8>), String>> {
        Box::pin(async move {
            let token = self.token().await?;
            let response =
                api_client::call(&self.context.http_address, &token, method, &target, body).await?;
            // The token's key may have been removed, or lost in a restore.
            if response.status == StatusCode::FORBIDDEN {
                *self.token.lock() = None;
            }
            Ok((response.status, response.whole().await?))
        })
    }
}
