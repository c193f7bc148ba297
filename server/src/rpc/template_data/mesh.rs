//! The answers about the service mesh for a node's proxies and templates, in the form of Consul's.

use std::hash::{DefaultHasher, Hash};

use acl::Rights;
use catalog::{Body, Catalog, Instance, Query};
use model::mesh::{ANY, Read};
use model::{Allocation, NodeId};
use proto::v1::Told;
use state::State;

use super::{denied, failed};
use app::App;
use app::services::mesh::joining_consul::not_denied;
use app::services::mesh::leaves::{Holder, acting_namespace};
use app::services::mesh::leaving_consul::follows_consul;

const DENIED: &str =
    "Permission denied: the group has no such service in the mesh, and the job lacks mesh-certificate";

pub(super) struct Question<'a> {
    pub(super) app: &'a App,
    pub(super) state: &'a State,
    pub(super) rights: &'a Rights,
    /// The allocation that asks, if it runs on the session's node.
    pub(super) alloc: Option<&'a Allocation>,
    pub(super) node: NodeId,
    pub(super) path: &'a str,
}

/// True if the question is about a service whose instances can change with a job or an allocation alone.
pub(super) fn follows_allocations(state: &State, node: NodeId, path: &str) -> bool {
    let node = state.node(node).map(|node| &**node);
    matches!(Read::parse(path), Some(Read::Instances(name)) if catalog::has_last_resorts(state, node, name))
}

impl Question<'_> {
    /// `None` for what the node may not ask.
    fn read(&self) -> Option<Read<'_>> {
        Read::parse(self.path).filter(|read| match read {
            // A proxy gets only its own name, also without ACLs.
            Read::Leaf { service, key: Some(_) } => self.may_have(&Rights::default(), service),
            Read::Leaf { service, key: None } => self.may_have(self.rights, service),
            Read::MayHaveLeaf(_) => self.alloc.is_some(),
            Read::Roots | Read::Callers(_) | Read::KeptDenies(_) | Read::Instances(_) => true,
        })
    }

    fn may_have(&self, rights: &Rights, service: &str) -> bool {
        self.alloc.is_some() && acting_namespace(self.state, rights, self.alloc, service).is_some()
    }

    pub(super) fn digest(&self, hasher: &mut DefaultHasher) {
        let state = self.state;
        match self.read() {
            None => {}
            Some(Read::Roots) => self.app.mesh().certificate_index(state, "").hash(hasher),
            Some(Read::MayHaveLeaf(service)) => self.may_have(self.rights, service).hash(hasher),
            Some(Read::Leaf { service, .. }) => {
                self.app.mesh().certificate_index(state, service).hash(hasher)
            }
            Some(Read::Instances(name)) => {
                let asker = catalog::Asker { node: self.catalog().caller, alloc: self.alloc };
                for offered in catalog::mesh_instances_for(state, asker, name) {
                    let Instance { service, .. } = offered.instance;
                    (&service.id, service.changed_index(), offered.instance.health()).hash(hasher);
                    offered.is_last_resort.hash(hasher);
                }
            }
            Some(Read::Callers(name) | Read::KeptDenies(name)) => {
                state
                    .intentions_to(name)
                    .chain(state.intentions_to(ANY))
                    .for_each(|one| (&one.id, one.modify_index, &one.source.namespace).hash(hasher));
            }
        }
    }

    /// The JSON, or why there is none.
    #[expect(clippy::result_large_err, reason = "the error is the message that the caller sends")]
    pub(super) async fn answer(&self) -> Result<String, Told> {
        let mesh = self.app.mesh();
        let made = match self.read().ok_or_else(|| denied(DENIED))? {
            Read::MayHaveLeaf(service) => Ok(self.may_have(self.rights, service).into()),
            Read::KeptDenies(service) => Ok(serde_json::json!(not_denied(self.state, self.node, service))),
            _ if mesh.is_consuls() => return Err(failed(app::services::mesh::ASK_CONSUL)),
            // The leader closes the mesh before it stores that the node has left.
            _ if self.state.node(self.node).is_some_and(|node| follows_consul(node)) => {
                return Err(failed("the node has not yet reported that it has left Consul"));
            }
            Read::Roots => mesh.roots().await,
            Read::Leaf { service: name, key } => {
                let alloc = self.alloc.ok_or_else(|| denied(DENIED))?;
                let datacenter = self.state.node(alloc.node_id).map_or("", |node| &node.datacenter);
                let namespace = acting_namespace(self.state, self.rights, self.alloc, name);
                mesh.leaf(
                    name,
                    namespace.ok_or_else(|| denied(DENIED))?,
                    datacenter,
                    key.map_or(Holder::Named(&alloc.id.text()), Holder::WithKey),
                )
                .await
            }
            Read::Instances(name) => Ok(self.catalog().mesh_instances_for_caller(self.alloc, name)),
            Read::Callers(_) => return self.of_catalog().map_err(failed),
        };
        made.map(|json| json.to_string()).map_err(|error| failed(error.text()))
    }

    fn catalog(&self) -> Catalog<'_> {
        Catalog {
            state: self.state,
            local: None,
            caller: self.state.node(self.node).map(|node| &**node),
            sees_namespace: &|_| true,
            sees_nodes: false,
            implies_namespace: false,
            own_services: None,
            leader: String::new(),
            servers: Vec::new(),
        }
    }

    fn of_catalog(&self) -> Result<String, String> {
        let (catalog, (path, query)) = (self.catalog(), self.path.split_once('?').unwrap_or((self.path, "")));
        let mut text = Vec::new();
        match Query::parse(query)
            .and_then(|query| {
                catalog.answer(path, &query, catalog::Encoder { out: &mut text, pretty: false })
            })
            .unwrap_or_else(|refusal| refusal)
            .body
        {
            Body::Json => String::from_utf8(text).map_err(|error| error.to_string()),
            Body::Text(why) => Err(why),
        }
    }
}
