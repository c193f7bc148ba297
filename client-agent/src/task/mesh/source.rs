//! Follows a proxy's answers at the servers, or at Consul if the cluster uses one.

use std::sync::Arc;

use serde_json::Value;
use sorting::Inserted;
use template::{NodeQuery, Query};
use tokio::sync::watch;
use tokio_util::task::AbortOnDropHandle;

use super::answers::Part;
use crate::peers::consul::mesh::AsService;
use crate::task::config::TaskSite;
use crate::task::context::TaskContext;
use crate::task::template_data::Subscription;

/// The error is empty while there is neither an answer nor a refusal.
type Answer = Result<Value, String>;

pub(super) struct Source {
    consul: AsService,
    servers: Subscription,
    following: Following,
}

enum Following {
    NotYet,
    Servers,
    Consul { answers: watch::Receiver<Vec<Answer>>, _readers: Vec<AbortOnDropHandle<()>> },
}

impl Source {
    pub(super) fn new(context: &Arc<TaskContext>, site: &TaskSite, service: &str) -> Source {
        Source {
            consul: super::native::as_service(context, site.alloc.id, service),
            servers: Subscription::new(&context.answers, &site.alloc.id.text(), &site.task.name),
            following: Following::NotYet,
        }
    }

    /// Waits for a change, and returns the answer for each part. The parts must be the same in each call.
    pub(super) async fn next(&mut self, parts: &[Part]) -> Vec<Answer> {
        let query = |part: &Part| Query::Nodes(NodeQuery::Mesh(part.path(&self.consul.service, false)));
        match &mut self.following {
            Following::Consul { answers, .. } => {
                // The readers keep the sender.
                let _ = answers.changed().await;
                return answers.borrow_and_update().clone();
            }
            Following::Servers => self.servers.changed().await,
            Following::NotYet if self.consul.link.decided().await.is_some() => {
                self.following = self.read_consul(parts)
            }
            Following::NotYet => {
                if let Err(limit) = self.servers.follow(parts.iter().map(query).inserted()) {
                    tokio::time::sleep(super::RETRY).await;
                    return vec![Err(limit.to_string()); parts.len()];
                }
                self.following = Following::Servers;
            }
        }
        let told = self.servers.told();
        let answer = |part| {
            let told = told.get(&query(part)).ok_or_else(String::new)?;
            serde_json::from_str(&told.json).map_err(|_| told.error.clone())
        };
        parts.iter().map(answer).collect()
    }

    fn read_consul(&self, parts: &[Part]) -> Following {
        let (sender, answers) = watch::channel(vec![Err(String::new()); parts.len()]);
        let reader = |(at, part): (usize, &Part)| {
            let (path, sender) = (part.path(&self.consul.service, true), sender.clone());
            let publish = move |answer| sender.send_modify(|all| all[at] = answer);
            runtime::task::spawn_owned(
                "mesh-consul",
                self.consul.clone().follow(path, matches!(part, Part::Callers), publish),
            )
        };
        Following::Consul { answers, _readers: parts.iter().enumerate().map(reader).collect() }
    }
}
