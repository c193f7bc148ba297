//! Follows what a proxy needs at the servers, or at Consul while the cluster uses one.

use std::sync::Arc;

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::job::Service;
use model::mesh::{Callers, Read};
use proto::v1::Told;
use sorting::Inserted;
use template::{NodeQuery, Query};
use tokio::sync::watch;

use super::answers::Part;
use crate::peers::consul::Api;
use crate::peers::consul::mesh::AsService;
use crate::peers::consul::mesh_queries::{Latest, Reply, SharedQuery};
use crate::task::config::TaskSite;
use crate::task::context::TaskContext;
use crate::task::template_data::{Subscription, TooMuch};

pub(super) struct Source {
    consul: AsService,
    logs_in: bool,
    link: watch::Receiver<Option<Arc<Api>>>,
    servers: Subscription,
    following: Following,
}

enum Following {
    NotYet,
    Servers,
    Consul(Vec<(Arc<SharedQuery>, watch::Receiver<Latest>)>),
}

impl Source {
    pub(super) fn new(context: &Arc<TaskContext>, site: &TaskSite, service: &Service) -> Source {
        Source {
            consul: super::native::as_service(context, site.alloc.id, &service.name),
            logs_in: service.identity.is_some(),
            link: context.consul.link.subscribe(),
            servers: Subscription::new(&context.answers, &site.alloc.id.text(), &site.task.name),
            following: Following::NotYet,
        }
    }

    /// Waits for a change, and returns what one source has for each part. The parts must be the same in each call.
    pub(super) async fn next(&mut self, parts: &[Part]) -> Vec<Latest> {
        self.changed().await;
        if matches!(self.following, Following::NotYet)
            && let Err(limit) = self.begin(parts).await
        {
            tokio::time::sleep(super::RETRY).await;
            return vec![Some(Err(limit.to_string())); parts.len()];
        }
        if let Following::Consul(queries) = &mut self.following {
            return queries.iter_mut().map(|(_, latest)| latest.borrow_and_update().clone()).collect();
        }
        let told = self.servers.told();
        let latest = |part| {
            told.get(&self.query(part)).map(|told| match told.failure() {
                None => Ok(Reply { json: told.json.clone(), allows_unmatched: true }),
                Some(_) => Err(told.error.clone()),
            })
        };
        parts.iter().map(latest).collect()
    }

    /// The callers that the source's intentions may allow. `None` until the servers have said so.
    pub(super) fn not_denied(&self) -> Option<Callers> {
        if !matches!(self.following, Following::Consul(_)) {
            return Some(Callers::all());
        }
        callers_in(self.servers.told().get(&self.kept_denies())?)
    }

    fn kept_denies(&self) -> Query {
        Query::Nodes(NodeQuery::Mesh(Read::KeptDenies(&self.consul.service).to_string()))
    }

    async fn changed(&mut self) {
        let answers = async {
            match &mut self.following {
                Following::NotYet => {}
                Following::Servers => self.servers.changed().await,
                Following::Consul(queries) => {
                    let mut changes =
                        FuturesUnordered::from_iter(queries.iter_mut().map(|(_, latest)| latest.changed()));
                    tokio::select! {
                        _ = changes.next() => {}
                        () = self.servers.changed() => {}
                    }
                }
            }
        };
        tokio::select! {
            biased;
            _ = self.link.changed() => self.following = Following::NotYet,
            () = answers => {}
        }
    }

    async fn begin(&mut self, parts: &[Part]) -> Result<(), TooMuch> {
        if self.consul.link.decided().await.is_none() {
            self.servers.follow(parts.iter().map(|part| self.query(part)).inserted())?;
            self.following = Following::Servers;
            return Ok(());
        }
        self.servers.follow([self.kept_denies()].into())?;
        let share = |part: &Part| {
            let query = self.consul.link.mesh_queries.share(
                part.path(&self.consul.service, true),
                &self.consul,
                self.logs_in,
            );
            let latest = query.latest.subscribe();
            (query, latest)
        };
        self.following = Following::Consul(parts.iter().map(share).collect());
        Ok(())
    }

    fn query(&self, part: &Part) -> Query {
        Query::Nodes(NodeQuery::Mesh(part.path(&self.consul.service, false)))
    }
}

/// `None` after any error of the servers, which says nothing about their denies.
fn callers_in(told: &Told) -> Option<Callers> {
    if told.failure().is_some() { None } else { serde_json::from_str(&told.json).ok() }
}

#[cfg(test)]
mod tests {
    use model::ErrorCode;

    use super::*;

    #[test]
    fn no_error_of_the_servers_allows_a_caller() {
        let json = serde_json::to_string(&Callers::all()).unwrap();
        assert_eq!(callers_in(&Told { json, ..Told::default() }), Some(Callers::all()));
        for code in [ErrorCode::Other, ErrorCode::PermissionDenied, ErrorCode::UnknownQuery] {
            assert_eq!(callers_in(&Told::failed(code, "no")), None);
        }
        let of_earlier_release = Told { error: "the answer is longer than 8 MiB".into(), ..Told::default() };
        assert_eq!(callers_in(&of_earlier_release), None);
    }
}
