//! Fetches the instances and nodes that a name stands for, over the agent's session.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use model::service_registration::Health;
use parking_lot::Mutex;
use proto::v1::{Instance, Told};
use template::{Lookup, Query};
use tokio::time::{Instant, timeout};

use super::Route;
use super::asker::Askers;
use super::name::{Asked, Subject};
use crate::task::template_data::{Subscription, TemplateData};

/// Shorter than the five seconds after which most resolvers ask again.
pub(super) const ANSWER_TIMEOUT: Duration = Duration::from_secs(2);
/// How long a service is followed after the last question about it.
const FOLLOW_TIME: Duration = Duration::from_secs(3600);
/// Services that are followed at once. Further ones are fetched for each question.
const FOLLOWED_MAX: usize = 10_000;

pub(super) struct Lookups {
    data: Arc<TemplateData>,
    /// Subscriptions by service, with the time of their last use.
    followed: Mutex<HashMap<String, (Subscription, Instant)>>,
}

impl Lookups {
    pub(super) fn new(data: Arc<TemplateData>) -> Self {
        Lookups { data, followed: Mutex::default() }
    }

    /// The healthy matches of a name. `None` if no server answers or the datacenter is unknown.
    /// With `asker`, a name without a namespace means that of its sender.
    pub(super) async fn find(
        &self,
        asked: &Asked<'_>,
        asker: Option<(&Askers, Route)>,
        own_datacenter: &str,
    ) -> Option<Vec<Instance>> {
        let (lookup, tag) = match &asked.subject {
            Subject::Service { name, tag } => (Lookup::Service((*name).to_owned()), tag.as_deref()),
            Subject::Node(name) => (Lookup::Node(name.clone()), None),
            Subject::Reverse(address) => (Lookup::Address(address.to_string()), None),
            Subject::Address(_) | Subject::Zone | Subject::Unknown => return Some(Vec::new()),
        };
        let told = self.fetch(lookup).await?;
        let implied = match asker.filter(|_| !told.instances.is_empty()) {
            Some((askers, route)) => {
                let of_others = Some(told.implied_namespace.as_str()).filter(|name| !name.is_empty());
                Some(askers.namespace(route, of_others.unwrap_or(model::id::DEFAULT_NAMESPACE)).await?)
            }
            None => None,
        };
        let is = |wanted: Option<&str>, actual: &str| {
            wanted.is_none_or(|wanted| wanted.eq_ignore_ascii_case(actual))
        };
        let matches = |one: &&Instance| {
            one.status != Health::Critical.as_str()
                && is(asked.datacenter, &one.datacenter)
                && is(asked.namespace, &one.namespace)
                && implied.as_ref().is_none_or(|namespace| *namespace == one.namespace)
                && (tag.is_none() || one.tags.iter().any(|candidate| is(tag, candidate)))
        };
        let found: Vec<_> = told.instances.iter().filter(matches).cloned().collect();
        if let Some(name) =
            asked.datacenter.filter(|_| found.is_empty() && !is(asked.datacenter, own_datacenter))
        {
            self.fetch(Lookup::Datacenter(name.to_owned())).await?.instances.first()?;
        }
        Some(found)
    }

    async fn fetch(&self, lookup: Lookup) -> Option<Arc<Told>> {
        let mut subscription = Subscription::of_node(&self.data);
        subscription.follow([Query::Catalog(lookup.clone())].into()).ok()?;
        if subscription.told().is_empty() {
            timeout(ANSWER_TIMEOUT, subscription.changed()).await.ok()?;
        }
        let told = subscription.told().into_values().next()?;
        // Mistyped names must not fill the table.
        if let Lookup::Service(name) = lookup
            && !told.instances.is_empty()
        {
            self.keep(name, subscription);
        }
        Some(told)
    }

    fn keep(&self, name: String, subscription: Subscription) {
        let mut followed = self.followed.lock();
        if let Some((_, used)) = followed.get_mut(&name) {
            *used = Instant::now();
            return;
        }
        followed.retain(|_, (_, used)| used.elapsed() < FOLLOW_TIME);
        if followed.len() < FOLLOWED_MAX {
            followed.insert(name, (subscription, Instant::now()));
        }
    }
}
