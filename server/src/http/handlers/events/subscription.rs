//! Which events a subscriber has asked for, and may read.

use std::collections::BTreeMap;

use acl::{Capability, Right, Rights, Scope};
use state::State;

use super::line::Line;
use app::requests::caller::require;
use app::requests::error::ApiError;
use app::requests::message::Request;
use app::requests::message::namespace_or_default;
use app::requests::team::Team;

/// Maximum number of topics per stream.
const TOPICS_MAX: usize = 256;

pub(super) struct Subscription {
    /// Keys by topic; `*` stands for any of either.
    topics: BTreeMap<String, Vec<String>>,
    namespace: String,
    pub(super) rights: Rights,
    pub(super) team: Team,
}

impl Subscription {
    pub(super) fn of(request: &Request) -> Result<Subscription, ApiError> {
        Ok(Subscription {
            topics: checked_topics(request)?,
            namespace: namespace_or_default(request.namespace()).to_owned(),
            rights: request.caller.rights.clone(),
            team: request.caller.team(),
        })
    }

    /// Refuses unless the caller may read every topic that it asks for, in every namespace that it asks for.
    pub(super) fn check_rights(&self, state: &State) -> Result<(), ApiError> {
        self.topics.keys().try_for_each(|topic| {
            let right = match topic.as_str() {
                "Job" | "Evaluation" | "Allocation" | "Deployment" | "Service" | "Attention" => {
                    let reads_all = || {
                        state
                            .namespaces("")
                            .all(|one| self.rights.namespace(&one.name, &[Capability::ReadJob]))
                    };
                    require(self.namespace != "*" || reads_all(), "read-job in every namespace")?;
                    Right::In(&self.namespace, &[Capability::ReadJob])
                }
                // As in the list of variables, each path is checked by itself.
                "Variable" => return require(self.rights.searches_variables("*"), "list on a variable"),
                "HostVolume" => Right::In(&self.namespace, &[Capability::HostVolumeRead]),
                "CSIVolume" => Right::In(&self.namespace, &[Capability::CsiReadVolume]),
                "CSIPlugin" => Right::Cluster(Scope::Plugin, Capability::Read),
                "Node" => Right::Cluster(Scope::Node, Capability::Read),
                _ => Right::Management,
            };
            require(self.rights.has(right), right)
        })
    }

    pub(super) fn matches(&self, line: &Line<'_>) -> bool {
        let mine = self.namespace == "*" || line.namespace.is_empty() || line.namespace == self.namespace;
        let mut keys = [line.topic, "*"].into_iter().filter_map(|topic| self.topics.get(topic)).flatten();
        mine && keys.any(|key| key == "*" || *key == line.key || line.filter_keys.contains(key))
            && self.may_read(line)
            && line.scope.is_none_or(|scope| self.rights.cluster(scope, Capability::Read))
    }

    fn may_read(&self, line: &Line<'_>) -> bool {
        match line.topic {
            "Variable" => self.rights.variable(line.namespace, &line.key, Capability::List),
            "HostVolume" => self.rights.namespace(line.namespace, &[Capability::HostVolumeRead]),
            "CSIVolume" => self.rights.namespace(line.namespace, &[Capability::CsiReadVolume]),
            _ => line.namespace.is_empty() || self.rights.namespace(line.namespace, &[Capability::ReadJob]),
        }
    }
}

pub(crate) fn checked_topics(request: &Request) -> Result<BTreeMap<String, Vec<String>>, ApiError> {
    topics(request)
        .map_err(|fault| ApiError::BadRequest(format!("Invalid topic query: error parsing topics: {fault}")))
}

/// Parses repeated `topic=Job:web` parameters. Without any, all topics match.
pub fn topics(request: &Request) -> Result<BTreeMap<String, Vec<String>>, String> {
    let mut topics: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for pair in request.query.split('&') {
        let Some(("topic", value)) = pair.split_once('=') else { continue };
        let value = api::query::percent_decode(value, true);
        let mut parts = value.split(':');
        let (topic, key, more) = (parts.next().unwrap_or_default(), parts.next(), parts.next());
        if more.is_some() {
            return Err(format!("Invalid key value pair for topic, topic: {value}"));
        }
        topics.entry(topic.to_owned()).or_default().push(key.unwrap_or("*").to_owned());
        if topics.len() > TOPICS_MAX {
            return Err(format!("more than {TOPICS_MAX} topics"));
        }
    }
    if topics.is_empty() {
        topics.insert("*".to_owned(), vec!["*".to_owned()]);
    }
    Ok(topics)
}
