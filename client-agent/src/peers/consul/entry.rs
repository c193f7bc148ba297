//! The body with which a service and its checks are registered in Consul. Pure.

use model::service_registration::{CheckState, Health};
use model::{NodeId, ServiceRegistration};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use super::registrations::Wanted;
use crate::peers::services::{CheckSpec, ServiceIdentity};

const ID_PREFIX: &str = "_drover-task-";
/// The key of the metadata that names the node whose agent owns an entry.
const OWNER: &str = "drover-node";
/// How long after its interval Consul still waits for the result of a script, ns.
const SCRIPT_MARGIN_NS: i64 = 31_000_000_000;

pub(super) struct Entry<'a> {
    pub(super) id: String,
    pub(super) body: Value,
    pub(super) service: &'a ServiceRegistration,
    pub(super) identity: Option<&'a ServiceIdentity>,
}

impl Wanted {
    pub(super) fn entries(&self) -> Vec<Entry<'_>> {
        let entries = self.registrations().map(|service| {
            let id = service.id.replacen("_nomad-task-", ID_PREFIX, 1);
            let own = &self.services.for_consul[&service.id];
            let specs = service.checks().iter().filter_map(|state| self.services.checks.get(&state.id));
            let tagged = service.tagged_addresses().map(|(tag, host, port)| (tag, json!({"Address": host, "Port": port})));
            let body = json!({
                "ID": id, "Name": service.service_name, "Address": service.address, "Port": service.port,
                "Tags": service.tags, "EnableTagOverride": own.enable_tag_override,
                "Meta": service.consul_meta(), "TaggedAddresses": tagged.collect::<Value>(),
                "Weights": {"Passing": service.weight(Health::Passing), "Warning": service.weight(Health::Warning)},
                "Checks": specs.map(check).collect::<Value>(),
            });
            Entry { id, body, service, identity: own.identity.as_ref() }
        });
        entries.collect()
    }

    pub(super) fn checks(&self) -> impl Iterator<Item = &CheckState> {
        self.registrations().flat_map(ServiceRegistration::checks)
    }

    fn registrations(&self) -> impl Iterator<Item = &ServiceRegistration> {
        self.services
            .registrations
            .iter()
            .filter(|service| self.services.for_consul.contains_key(&service.id))
    }
}

impl Entry<'_> {
    /// Adds the owner and a digest. Consul lists neither how a check is defined nor with which token it keeps an entry,
    /// so only the digest shows that one of them has changed. `own_token` is empty for the agent's.
    pub(super) fn seal(&mut self, node: NodeId, own_token: &str) {
        let digest = Sha256::digest(self.body.to_string() + own_token);
        self.body["Meta"]["drover-digest"] = json!(format!("{digest:.16x}"));
        self.body["Meta"][OWNER] = json!(node.text());
    }

    /// True if Consul's lists of `services` and `checks` show the entry as it should be.
    pub(super) fn is_listed(&self, services: &Value, checks: &Value) -> bool {
        let (listed, wanted) = (&services[&self.id], &self.body);
        let mut ids =
            wanted["Checks"].as_array().into_iter().flatten().filter_map(|check| check["CheckID"].as_str());
        listed["Service"] == wanted["Name"]
            && ["Address", "Meta", "Weights"].iter().all(|field| listed[field] == wanted[field])
            && listed["Port"].as_i64().unwrap_or(0) == wanted["Port"]
            && (listed["Tags"] == wanted["Tags"] || wanted["EnableTagOverride"] == true)
            && ids.all(|id| checks.get(id).is_some())
    }
}

/// True for a listed service that this node's agent has registered.
pub(super) fn is_own(id: &str, listed: &Value, node: NodeId) -> bool {
    id.starts_with(ID_PREFIX) && listed["Meta"][OWNER] == node.text()
}

pub(super) fn check_id(id: &str) -> String {
    format!("_drover-check-{id}")
}

fn check(spec: &CheckSpec) -> Value {
    let (check, authority) = (&spec.check, spec.authority());
    let duration = |ns: i64| json!(format!("{}ms", ns / 1_000_000));
    let mut body = match check.kind.to_lowercase().as_str() {
        "script" => json!({"TTL": duration(check.interval.0.saturating_add(SCRIPT_MARGIN_NS))}),
        "tcp" => json!({"TCP": authority}),
        "grpc" => {
            json!({"GRPC": format!("{authority}/{}", check.grpc_service), "GRPCUseTLS": check.grpc_use_tls})
        }
        _ => {
            let scheme = if check.protocol.eq_ignore_ascii_case("https") { "https" } else { "http" };
            let url = format!("{scheme}://{authority}/{}", check.path.trim_start_matches('/'));
            json!({"HTTP": url, "Method": check.method, "Header": check.header})
        }
    };
    let fields = [
        ("CheckID", json!(check_id(&spec.id))),
        ("Name", json!(check.name)),
        ("Notes", json!(check.notes)),
        ("Status", json!(check.initial_status)),
        ("Interval", if body.get("TTL").is_some() { json!("") } else { duration(check.interval.0) }),
        ("Timeout", duration(check.timeout.0)),
        ("Body", json!(check.body)),
        ("TLSServerName", json!(check.tls_server_name)),
        ("TLSSkipVerify", json!(check.tls_skip_verify)),
        ("SuccessBeforePassing", json!(check.success_before_passing)),
        ("FailuresBeforeWarning", json!(check.failures_before_warning)),
        ("FailuresBeforeCritical", json!(check.failures_before_critical)),
    ];
    // An old Consul refuses fields that it does not know, even empty ones.
    for (name, value) in fields.into_iter().filter(|(_, value)| *value != "" && *value != 0) {
        body[name] = value;
    }
    body
}
