//! The handler for `/v1/event/stream`: cluster events as JSON lines.

use model::node::NodeEventKind;
use sorting::SliceOrder;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;

use acl::{Capability, Right, Rights, Scope};
use api::events::Batch;
use bytes::Bytes;
use futures::StreamExt;
use http::StatusCode;
use serde_json::{Value, json};
use state::{Event, State};
use tokio::time::Instant;

use crate::csi_view;
use crate::http::{HttpApp, blocking};
use app::access::require;
use app::error::ApiError;
use app::events::CommandEvents;
use app::jobs::namespace_or_default;
use app::message::{Body, Request, Response};

/// Interval between heartbeat lines.
const HEARTBEAT: Duration = Duration::from_secs(30);
/// Maximum number of topics per stream.
const TOPICS_MAX: usize = 256;

/// The events that a subscriber asked for.
struct Subscription {
    /// Keys by topic; `*` stands for any of either.
    topics: BTreeMap<String, Vec<String>>,
    namespace: String,
    rights: Rights,
}

/// One event on the wire.
struct Line {
    topic: &'static str,
    key: String,
    namespace: String,
    filter_keys: Vec<String>,
    payload: Value,
}

/// A subscriber and its position in the stream.
struct Subscriber {
    app: Arc<HttpApp>,
    subscription: Subscription,
    /// Sequence number of the next command to send.
    number: u64,
    /// When the next heartbeat is due.
    next_heartbeat: Instant,
}

impl Subscriber {
    /// Returns the next line. Heartbeats stay on schedule even while other events are being filtered out.
    async fn next(&mut self) -> Option<Bytes> {
        loop {
            let next = match Instant::now() < self.next_heartbeat {
                true => {
                    tokio::time::timeout_at(self.next_heartbeat, self.app.events.next(self.number)).await.ok()
                }
                false => None,
            };
            let Some(command) = next else {
                self.next_heartbeat = Instant::now() + HEARTBEAT;
                return Some(Bytes::from_static(b"{}\n"));
            };
            let command = command?;
            self.number = command.number + 1;
            if let Some(line) = encode_matching(&command, &self.app.state(), &self.subscription) {
                return Some(line);
            }
        }
    }
}

pub(crate) async fn stream(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    if app.options.limits.event_buffer.is_none() {
        return Err(ApiError::Internal(
            "the event stream is off: server.enable_event_broker is false".into(),
        ));
    }
    let topics = checked_topics(request)?;
    let index = match request.params.get("index").unwrap_or_default() {
        "" => 0,
        text => {
            let number = gotext::strconv::atoi(text);
            number.map_err(|fault| ApiError::BadRequest(format!("Unable to parse index: {fault}")))?
        }
    };
    let subscription = Subscription {
        topics,
        namespace: namespace_or_default(request.namespace()).to_owned(),
        rights: request.caller.rights.clone(),
    };
    if let Err(refusal) = subscription.check_rights(&app.state()) {
        // Nomad's clients expect a refused stream to open and to close without a line.
        crate::http::pipeline::guard::log_refusal(request, &refusal);
        let needs = if let ApiError::Lacks(right) = refusal {
            format!(": this needs {right}")
        } else {
            String::new()
        };
        return Ok(Response::empty(StatusCode::OK)
            .with_header(api::acl::DETAIL_HEADER, format!("Permission denied{needs}")));
    }
    let first = app.events.number_at(u64::try_from(index).unwrap_or(0));
    let subscriber =
        Subscriber { app: app.clone(), subscription, number: first, next_heartbeat: Instant::now() };
    let lines = futures::stream::unfold(subscriber, |mut subscriber| async move {
        let line = subscriber.next().await?;
        Some((Ok(line), subscriber))
    });
    let mut response = Response::typed(StatusCode::OK, "application/json", Bytes::new());
    let lines = lines.map(|line: io::Result<Bytes>| line);
    response.body = Body::Stream(match request.params.stale()? {
        true => lines.boxed(),
        false => lines.take_until(blocking::leaderless(app.leadership.clone())).boxed(),
    });
    Ok(response)
}

pub(crate) fn checked_topics(request: &Request) -> Result<BTreeMap<String, Vec<String>>, ApiError> {
    topics(request)
        .map_err(|fault| ApiError::BadRequest(format!("Invalid topic query: error parsing topics: {fault}")))
}

/// Parses repeated `topic=Job:web` parameters. Without any, all topics match.
fn topics(request: &Request) -> Result<BTreeMap<String, Vec<String>>, String> {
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

/// Encodes the events of a command that match the subscription, if any.
fn encode_matching(command: &CommandEvents, state: &State, subscription: &Subscription) -> Option<Bytes> {
    let kind = kind(command);
    // A command may write a job twice, such as its stop and its status. Both events would show the same job.
    let mut jobs = BTreeSet::new();
    let is_new = |event: &&Event| !matches!(event, Event::Job { key, .. } if !jobs.insert(key.clone()));
    let is_wanted = |event: &&Event| match event {
        Event::Volume { .. } | Event::VolumeUse { .. } => subscription.has_topic("CSIVolume"),
        Event::Plugin { .. } => subscription.has_topic("CSIPlugin"),
        _ => true,
    };
    let lines = command
        .events
        .iter()
        .filter(is_new)
        .filter(is_wanted)
        .filter_map(|event| Some((event, line(event, command, state)?)));
    let events: Vec<api::events::Event> = lines
        .filter(|(_, line)| subscription.matches(line))
        .map(|(event, line)| {
            // Drover writes these with the allocation status; Nomad uses commands of their own.
            let kind = if has_own_kind(event) { kind_of(event) } else { kind };
            api::events::Event {
                filter_keys: line.filter_keys,
                index: command.index,
                key: line.key,
                namespace: line.namespace,
                payload: line.payload,
                topic: line.topic.to_owned(),
                kind: if matches!(event, Event::Acl { .. }) {
                    [line.topic, kind_of(event)].concat()
                } else {
                    kind.to_owned()
                },
            }
        })
        .collect();
    if events.is_empty() {
        return None;
    }
    let mut bytes = api::json::to_vec(&Batch { events, index: command.index }, false)
        .inspect_err(|error| tracing::error!(index = command.index, %error, "failed to encode events; the stream lacks them"))
        .ok()?;
    bytes.push(b'\n');
    Some(bytes.into())
}

impl Subscription {
    /// True if the caller may read every topic that it asks for, in every namespace that it asks for.
    fn check_rights(&self, state: &State) -> Result<(), ApiError> {
        self.topics.keys().try_for_each(|topic| {
            let right = match topic.as_str() {
                "Job" | "Evaluation" | "Allocation" | "Deployment" | "Service" => {
                    let reads_all = || state.namespaces("").all(|one| self.reads(&one.name));
                    require(self.namespace != "*" || reads_all(), "read-job in every namespace")?;
                    Right::In(&self.namespace, &[Capability::ReadJob])
                }
                "CSIVolume" => Right::In(&self.namespace, &[Capability::CsiReadVolume]),
                "CSIPlugin" => Right::Cluster(Scope::Plugin, Capability::Read),
                "Node" => Right::Cluster(Scope::Node, Capability::Read),
                _ => Right::Management,
            };
            require(self.rights.has(right), right)
        })
    }

    fn reads(&self, namespace: &str) -> bool {
        self.rights.namespace(namespace, &[Capability::ReadJob])
    }

    fn has_topic(&self, topic: &str) -> bool {
        self.topics.contains_key(topic) || self.topics.contains_key("*")
    }

    fn reads_volumes(&self, namespace: &str) -> bool {
        self.rights.namespace(namespace, &[Capability::CsiReadVolume])
    }

    fn matches(&self, line: &Line) -> bool {
        let mine = self.namespace == "*" || line.namespace.is_empty() || line.namespace == self.namespace;
        let keys = [line.topic, "*"].into_iter().filter_map(|topic| self.topics.get(topic)).flatten();
        let fits = |key: &String| key == "*" || *key == line.key || line.filter_keys.contains(key);
        let reads = if line.topic == "CSIVolume" { Self::reads_volumes } else { Self::reads };
        mine && keys.into_iter().any(fits) && (line.namespace.is_empty() || reads(self, &line.namespace))
    }
}

/// Infers the event type from what a command changed. Nomad gives all events of one command the same type.
fn kind(command: &CommandEvents) -> &'static str {
    let mut jobs = command.events.iter().filter_map(|event| match event {
        Event::Job { key, .. } => Some(command.job(key)),
        _ => None,
    });
    let registered = jobs.find_map(|job| match job {
        None => Some("JobDeregistered"),
        Some(job) if job.job_modify_index != command.index => None,
        Some(job) => Some(if job.stop { "JobDeregistered" } else { "JobRegistered" }),
    });
    let of_others = || {
        let planned = |event: &Event| matches!(event, Event::Alloc { desired_changed: true, .. });
        if command.events.iter().any(planned) {
            return "PlanResult";
        }
        let others = command.events.iter().filter(|event| !has_own_kind(event));
        let mut kinds: Vec<&'static str> = others.map(kind_of).collect();
        kinds.order_by_key(|kind| ORDER.iter().position(|known| known == kind));
        kinds.first().copied().unwrap_or("EvaluationUpdated")
    };
    registered.unwrap_or_else(of_others)
}

fn has_own_kind(event: &Event) -> bool {
    matches!(event, Event::Service { .. } | Event::Volume { .. } | Event::VolumeUse { .. })
}

const REGISTERED: &str = "ServiceRegistration";
const DEREGISTERED: &str = "ServiceDeregistration";

/// Event types by precedence, for a command that changed several things.
const ORDER: [&str; 9] = [
    "NodeRegistration",
    "NodeDeregistration",
    "NodeDrain",
    "NodeStreamEvent",
    "NodePoolUpserted",
    "NodePoolDeleted",
    "AllocationUpdated",
    "DeploymentStatusUpdate",
    "EvaluationUpdated",
];

fn kind_of(event: &Event) -> &'static str {
    match event {
        Event::Node(node) => {
            let newest = node.events.last().filter(|last| last.create_index == node.modify_index);
            match newest.map(model::node::NodeEvent::kind) {
                None | Some(NodeEventKind::Registration) => "NodeRegistration",
                Some(NodeEventKind::Scheduling) => "NodeDrain",
                Some(NodeEventKind::Other) => "NodeStreamEvent",
            }
        }
        // The topic goes before these two.
        Event::Acl { deleted: false, .. } => "Upserted",
        Event::Acl { deleted: true, .. } => "Deleted",
        Event::NodeRemoved(_) => "NodeDeregistration",
        Event::NodePool { deleted: false, .. } => "NodePoolUpserted",
        Event::NodePool { deleted: true, .. } => "NodePoolDeleted",
        Event::Alloc { .. } | Event::AllocRemoved(_) => "AllocationUpdated",
        Event::Deployment(_) => "DeploymentStatusUpdate",
        Event::Service { deleted: false, .. } => REGISTERED,
        Event::Service { deleted: true, .. } => DEREGISTERED,
        Event::Volume { deleted: false, .. } => "CSIVolumeRegistered",
        Event::Volume { deleted: true, .. } => "CSIVolumeDeregistered",
        Event::VolumeUse { .. } => "CSIVolumeClaim",
        Event::Plugin { .. } => "NodeRegistration",
        Event::Eval(_) | Event::Job { .. } | Event::Launched(_) | Event::Tenure(_) => "EvaluationUpdated",
    }
}

/// Converts an event for subscribers. `None` for internal events. Claims and plugins are derived, so they are shown
/// as they are in `state`.
fn line(event: &Event, command: &CommandEvents, state: &State) -> Option<Line> {
    let line = |topic, key: String, namespace: &str, filter_keys: Vec<String>, payload| {
        let filter_keys = filter_keys.into_iter().filter(|key| !key.is_empty()).collect();
        Some(Line { topic, key, namespace: namespace.to_owned(), filter_keys, payload })
    };
    match event {
        Event::Job { key, .. } => {
            let payload = match command.job(key) {
                Some(job) => json!({ "Job": api::job::Job::from(job) }),
                None => {
                    let job = json!({ "ID": key.id(), "Namespace": key.namespace(), "Stop": true });
                    json!({ "Deleted": true, "Job": job })
                }
            };
            line("Job", key.id().to_owned(), key.namespace(), Vec::new(), payload)
        }
        Event::Eval(eval) => {
            let payload = json!({ "Evaluation": api::evaluations::Evaluation::from(&**eval) });
            let keys = vec![eval.job_id.clone(), eval.deployment_id.text()];
            line("Evaluation", eval.id.text(), &eval.namespace, keys, payload)
        }
        Event::Alloc { alloc, .. } => {
            let shown = api::allocations::Allocation::without_job(alloc);
            let keys = vec![alloc.job_id.clone(), alloc.deployment_id.text()];
            let payload = json!({ "Allocation": shown });
            line("Allocation", alloc.id.text(), &alloc.namespace, keys, payload)
        }
        Event::Deployment(deployment) => {
            let payload = json!({ "Deployment": api::deployments::Deployment::from(&**deployment) });
            let keys = vec![deployment.job_id.clone()];
            line("Deployment", deployment.id.text(), &deployment.namespace, keys, payload)
        }
        Event::Node(node) | Event::NodeRemoved(node) => {
            let payload = json!({ "Node": api::nodes::Node::from(&**node) });
            line("Node", node.id.text(), "", Vec::new(), payload)
        }
        Event::NodePool { pool, .. } => {
            let payload = json!({ "NodePool": api::node_pools::NodePool::from(&**pool) });
            line("NodePool", pool.name.clone(), "", Vec::new(), payload)
        }
        Event::Service { registration, .. } => {
            let payload = json!({ "Service": api::services::ServiceRegistration::from(&**registration) });
            let keys = vec![registration.job_id.clone(), registration.service_name.clone()];
            line("Service", registration.id.clone(), &registration.namespace, keys, payload)
        }
        Event::Acl { object, .. } => {
            let (topic, shown) = super::acl::event(object)?;
            let field = if topic == "ACLAuthMethod" { "AuthMethod" } else { topic };
            line(topic, object.key().1.to_owned(), "", Vec::new(), json!({ field: shown }))
        }
        Event::Volume { volume, .. } | Event::VolumeUse { volume, .. } => {
            let plugin = csi_view::plugin(state, &volume.plugin_id, |_| false);
            let payload = json!({ "Volume": csi_view::volume_in_brief(state, volume, &plugin) });
            let keys = vec![volume.name.clone(), volume.plugin_id.clone()];
            line("CSIVolume", volume.id.clone(), &volume.namespace, keys, payload)
        }
        Event::Plugin { id, .. } => line(
            "CSIPlugin",
            id.clone(),
            "",
            Vec::new(),
            json!({ "Plugin": csi_view::plugin(state, id, |_| false) }),
        ),
        Event::AllocRemoved(_) | Event::Launched(_) | Event::Tenure(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(query: &str) -> Result<BTreeMap<String, Vec<String>>, String> {
        let target = format!("/v1/event/stream?{query}");
        let headers = http::HeaderMap::new();
        topics(&Request::new(http::Method::GET, &target, headers, Bytes::new(), 0))
    }

    #[test]
    fn topics_are_read_as_documented() {
        let topics = asked("topic=Job:a&topic=Job:b&topic=Node").unwrap();
        assert_eq!(topics["Job"], ["a", "b"]);
        assert_eq!(topics["Node"], ["*"]);
        assert_eq!(asked("index=1").unwrap()["*"], ["*"]);
        assert_eq!(asked("topic=Job:a:b"), Err("Invalid key value pair for topic, topic: Job:a:b".into()));
    }
}
