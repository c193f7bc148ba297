//! An event as subscribers see it: the names by which they choose it, and the whole object.

use acl::{Rights, Scope};
use app::requests::answer_memory::Account;
use app::requests::error::ApiError;
use bytes::Bytes;
use model::condition::Subject;
use state::Event;

use crate::csi_view;
use crate::http::HttpApp;
use crate::http::handlers::{acl as acl_objects, allocations, variables};
use crate::json_cache::{by_group, encoded};

/// The names of an event.
pub(super) struct Line<'a> {
    pub(super) topic: &'static str,
    pub(super) key: String,
    /// Empty for an object of the whole cluster.
    pub(super) namespace: &'a str,
    pub(super) filter_keys: Vec<String>,
    /// What a subscriber must be allowed to read, if the topic does not say.
    pub(super) scope: Option<Scope>,
}

impl<'a> Line<'a> {
    /// `None` for an internal event.
    pub(super) fn of(event: &'a Event) -> Option<Line<'a>> {
        let line = |topic, key: &str, namespace: &'a str, filter_keys: &[&str]| {
            let filter_keys =
                filter_keys.iter().filter(|key| !key.is_empty()).map(|key| (*key).to_owned()).collect();
            Some(Line { topic, key: key.to_owned(), namespace, filter_keys, scope: None })
        };
        match event {
            Event::Job { key, .. } | Event::JobRemoved { key, .. } => {
                line("Job", key.id(), key.namespace(), &[])
            }
            Event::Eval(eval) => line(
                "Evaluation",
                &eval.id.text(),
                &eval.namespace,
                &[&eval.job_id, &eval.deployment_id.text()],
            ),
            Event::Alloc { alloc, .. } | Event::AllocRemoved(alloc) => line(
                "Allocation",
                &alloc.id.text(),
                &alloc.namespace,
                &[&alloc.job_id, &alloc.deployment_id.text()],
            ),
            Event::Deployment(deployment) | Event::DeploymentRemoved(deployment) => {
                line("Deployment", &deployment.id.text(), &deployment.namespace, &[&deployment.job_id])
            }
            Event::Node(node) | Event::NodeRemoved(node) => line("Node", &node.id.text(), "", &[]),
            Event::NodePool { pool, .. } => line("NodePool", &pool.name, "", &[]),
            Event::Service { registration: service, .. } => {
                line("Service", &service.id, &service.namespace, &[&service.job_id, &service.service_name])
            }
            Event::Variable { variable, .. } => line("Variable", &variable.path, &variable.namespace, &[]),
            Event::Acl { object, .. } => line(acl_objects::event(object)?.0, object.key().1, "", &[]),
            Event::HostVolume { volume, .. } => {
                line("HostVolume", &volume.id, &volume.namespace, &[&volume.name, &volume.plugin_id])
            }
            Event::Volume { volume, .. } | Event::VolumeUse { volume, .. } => {
                line("CSIVolume", &volume.id, &volume.namespace, &[&volume.name, &volume.plugin_id])
            }
            Event::Condition { subject, .. } => match &**subject {
                Subject::Job(key) => line("Attention", key.id(), key.namespace(), &[]),
                Subject::Node(id) => {
                    Some(Line { scope: Some(Scope::Node), ..line("Attention", &id.text(), "", &[])? })
                }
                Subject::Server(name) => {
                    Some(Line { scope: Some(Scope::Operator), ..line("Attention", name, "", &[])? })
                }
            },
            Event::Plugin { id, .. } => line("CSIPlugin", id, "", &[]),
            Event::Cause(_) | Event::Launched(_) | Event::Tenure(_) => None,
        }
    }
}

/// The member `Payload`: the object under the name of its kind, and `Deleted` if it was removed. Claims and plugins are
/// derived, so they are shown as they are now.
pub(super) fn payload(app: &HttpApp, event: &Event, shows_lock: bool) -> Option<Vec<u8>> {
    let state = &*app.state();
    let (name, object) = match event {
        Event::Job { job, .. } => ("Job", app.json_cache.job(job, &Account::UNCOUNTED).map(|json| json.text)),
        Event::JobRemoved { job, .. } => {
            let rest = api::job::Job { stop: Some(true), ..api::job::Job::without_groups(job) };
            let text =
                by_group(&rest, job, &Account::UNCOUNTED).and_then(|json| json.whole(&Account::UNCOUNTED));
            ("Job", text.map(|text| text.bytes))
        }
        Event::Eval(eval) => ("Evaluation", encoded(&api::evaluations::Evaluation::from(&**eval))),
        Event::Alloc { alloc, .. } | Event::AllocRemoved(alloc) => {
            let shown = api::allocations::Allocation::without_job(alloc);
            ("Allocation", encoded(&allocations::completed(state, alloc, shown)))
        }
        Event::Deployment(deployment) | Event::DeploymentRemoved(deployment) => {
            ("Deployment", encoded(&api::deployments::Deployment::from(&**deployment)))
        }
        Event::Node(node) | Event::NodeRemoved(node) => ("Node", encoded(&api::nodes::Node::from(&**node))),
        Event::NodePool { pool, .. } => ("NodePool", encoded(&api::node_pools::NodePool::from(&**pool))),
        Event::Service { registration, .. } => {
            ("Service", encoded(&api::services::ServiceRegistration::from(&**registration)))
        }
        Event::Variable { variable, .. } => {
            let rights = if shows_lock { Rights::MANAGEMENT } else { Rights::default() };
            let variable = variables::without_foreign_lock(&rights, variable);
            ("Metadata", encoded(&api::variables::VariableDecrypted::new(&variable, None)))
        }
        Event::Acl { object, .. } => match acl_objects::event(object)? {
            ("ACLAuthMethod", shown) => ("AuthMethod", encoded(&shown)),
            (topic, shown) => (topic, encoded(&shown)),
        },
        Event::HostVolume { volume, .. } => ("Volume", encoded(&volume)),
        Event::Volume { volume, .. } | Event::VolumeUse { volume, .. } => {
            let plugin = csi_view::plugin(state, &volume.plugin_id, |_| false);
            ("Volume", encoded(&csi_view::volume_in_brief(state, volume, &plugin)))
        }
        Event::Condition { subject, condition, .. } => {
            ("Attention", encoded(&api::attention::Attention::of(subject, condition)))
        }
        Event::Plugin { id, .. } => ("Plugin", encoded(&csi_view::plugin(state, id, |_| false))),
        Event::Cause(_) | Event::Launched(_) | Event::Tenure(_) => return None,
    };
    payload_of(name, object, is_removal(event))
}

/// `None` if the object could not be encoded. The event is then still sent, so that no subscriber misses the change.
pub fn payload_of(name: &str, object: Result<Bytes, ApiError>, is_removed: bool) -> Option<Vec<u8>> {
    let object =
        object.inspect_err(|error| tracing::error!(?error, "an event is sent without its {name}")).ok()?;
    let deleted = if is_removed { r#""Deleted":true,"# } else { "" };
    Some([format!(r#""Payload":{{{deleted}"{name}":"#).as_bytes(), &object, b"}"].concat())
}

fn is_removal(event: &Event) -> bool {
    match event {
        Event::JobRemoved { .. }
        | Event::AllocRemoved(_)
        | Event::DeploymentRemoved(_)
        | Event::NodeRemoved(_) => true,
        Event::NodePool { deleted, .. }
        | Event::Service { deleted, .. }
        | Event::Variable { deleted, .. }
        | Event::Acl { deleted, .. }
        | Event::Condition { deleted, .. }
        | Event::HostVolume { deleted, .. }
        | Event::Volume { deleted, .. } => *deleted,
        _ => false,
    }
}
