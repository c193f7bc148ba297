//! The certificates and the instances of the service mesh.

use serde_json::Value as Json;

use super::Kind::Text;
use super::consul::{instance, items, text};
use super::{Function, Outcome, RenderContext, function, string};
use crate::remote::ConsulRead;
use crate::source::{Instance, NodeQuery};
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[function("caLeaf", &[Text], leaf), function("caRoots", &[], roots)];

impl RenderContext<'_> {
    pub(super) fn mesh_instances(&mut self, name: &str) -> Result<Option<Vec<Instance>>, String> {
        let answer = self.read_mesh("health.connect", ConsulRead::CONNECT, name)?;
        Ok(answer.map(|entries| items(&entries).map(instance).collect()))
    }

    /// Makes the template wait if not.
    fn may_have_leaf(&mut self, label: &str, name: &str) -> bool {
        let denied = "Permission denied: the group has no such service in the mesh, and the job lacks mesh-certificate";
        let answer = match self.ask_servers(NodeQuery::MayHaveLeaf(name.to_owned())) {
            Some(Ok(verdict)) if verdict != true => Some(Err(denied.to_owned())),
            other => other,
        };
        self.or_wait(label, answer).is_some()
    }

    fn read_mesh(&mut self, kind: &str, route: &'static str, name: &str) -> Result<Option<Json>, String> {
        if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte)) {
            return Err(format!("{kind}: invalid format: {}", gotext::quote(name)));
        }
        let label = format!("{kind}({name})");
        if route == ConsulRead::LEAF && self.backends().lends_token && !self.may_have_leaf(&label, name) {
            return Ok(None);
        }
        let read = ConsulRead { route, name: name.to_owned(), ..ConsulRead::default() };
        self.catalog(&label, read, NodeQuery::Mesh(format!("{route}{name}")))
    }
}

fn leaf(given: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let leaf = context.read_mesh("connect.caleaf", ConsulRead::LEAF, &string(given, 0))?.unwrap_or_default();
    context.hide(&text(&leaf["PrivateKeyPEM"]));
    let texts = ["SerialNumber", "CertPEM", "PrivateKeyPEM", "Service", "ServiceURI"]
        .map(|name| (name, Value::text(text(&leaf[name]))));
    let times = ["ValidAfter", "ValidBefore"].map(|name| {
        let time: jiff::Timestamp = text(&leaf[name]).parse().unwrap_or_default();
        (name, super::variable::time(time.as_second().saturating_mul(1_000_000_000)))
    });
    Ok(Value::record("*api.LeafCert", texts.into_iter().chain(times).collect()))
}

fn roots(_: &[Value], context: &mut RenderContext<'_>) -> Outcome {
    let answer = context.read_mesh("connect.caroots", ConsulRead::ROOTS, "")?.unwrap_or_default();
    let record = |root: &Json| {
        let texts = [("ID", "ID"), ("Name", "Name"), ("RootCertPEM", "RootCert")]
            .map(|(name, key)| (name, Value::text(text(&root[key]))));
        Value::record(
            "*api.CARoot",
            texts.into_iter().chain([("Active", Value::Bool(root["Active"] == true))]).collect(),
        )
    };
    Ok(Value::list(items(&answer["Roots"]).map(record).collect()))
}
