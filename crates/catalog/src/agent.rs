//! The reads below `agent/`, which are about the node whose agent was asked.

use model::Node;
use model::service_registration::Health;
use serde_json::{Value, json};

use crate::{Catalog, ConsulResponse, Encoder, Instance, Query, keyed, node_address, shapes};

/// The version of Consul whose answers these follow.
const CONSUL_VERSION: &str = "1.7.3";

impl Catalog<'_> {
    pub(crate) fn of_agent(
        &self,
        path: &str,
        query: &Query,
        encoder: Encoder<'_>,
    ) -> Result<ConsulResponse, ConsulResponse> {
        let node =
            self.local.ok_or_else(|| ConsulResponse::text(500, "this agent's node is not registered yet"))?;
        let mut here = self.on_node(node);
        match path.splitn(4, '/').collect::<Vec<_>>()[..] {
            ["self"] => encoder.write(&json!({
                "Config": {
                    "Datacenter": node.datacenter, "NodeName": node.name, "NodeID": node.id.text(),
                    "Revision": "", "Server": false, "Version": CONSUL_VERSION,
                },
                "DebugConfig": {"ConnectEnabled": false, "GRPCPort": -1},
                "Member": member(node),
                "Meta": self.node_meta(node),
            })),
            ["services"] => encoder.write(&keyed(query.select(here.map(shapes::agent_service))?, "ID")),
            ["checks"] => encoder.write(&keyed(query.select(here.flat_map(shapes::checks))?, "CheckID")),
            ["service", id] => {
                let found = here.find(|one| one.service.id == id).ok_or_else(|| unknown(id))?;
                let mut shown = shapes::agent_service(found);
                shown["ContentHash"] = json!(format!("{:016x}", found.service.changed_index()));
                encoder.write(&shown)
            }
            ["health", "service", "id", id] => {
                let found = here.find(|one| one.service.id == id).ok_or_else(|| unknown(id))?;
                with_health(Some(found.health()), &health_json(found), query, encoder)
            }
            ["health", "service", "name", name] => {
                let found: Vec<_> =
                    here.filter(|one| one.service.service_name.eq_ignore_ascii_case(name)).collect();
                let worst = found.iter().map(|one| one.health()).min();
                with_health(worst, &found.into_iter().map(health_json).collect(), query, encoder)
            }
            _ => Err(ConsulResponse::text(404, "")),
        }
    }
}

fn unknown(id: &str) -> ConsulResponse {
    ConsulResponse::text(404, format!("unknown service ID: {id}"))
}

pub(crate) fn member(node: &Node) -> Value {
    // Serf's numbers for failed and alive.
    let status = if node.is_unreachable() { 4 } else { 1 };
    let tags = json!({"dc": node.datacenter, "id": node.id.text(), "role": "node", "segment": ""});
    json!({"Name": node.name, "Addr": node_address(node), "Port": 0, "Status": status, "Tags": tags})
}

fn health_json(instance: Instance<'_>) -> Value {
    let mut checks: Vec<Value> = shapes::checks(instance).collect();
    // Only here does Consul spell out an empty definition, and leave out the type.
    for check in &mut checks {
        check["Type"] = json!("");
        check["Definition"] = json!({
            "Body": "", "DeregisterCriticalServiceAfter": "0s", "HTTP": "", "Header": null, "Interval": "0s",
            "Method": "", "TCP": "", "TLSSkipVerify": false, "Timeout": "0s",
        });
    }
    json!({"AggregatedStatus": instance.health().as_str(), "Service": shapes::agent_service(instance), "Checks": checks})
}

/// Load balancers read the health from the status code.
fn with_health(
    health: Option<Health>,
    shown: &Value,
    query: &Query,
    encoder: Encoder<'_>,
) -> Result<ConsulResponse, ConsulResponse> {
    let status = match health {
        Some(Health::Passing) => 200,
        Some(Health::Warning) => 429,
        Some(Health::Critical) => 503,
        None => 404,
    };
    match health.filter(|_| query.get("format") == Some("text")) {
        Some(health) => Ok(ConsulResponse::text(status, health.as_str())),
        None => Ok(ConsulResponse { status, ..encoder.write(shown)? }),
    }
}
