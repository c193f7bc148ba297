//! The answers about the service mesh for a node's proxies and templates, in the form of Consul's.

use std::hash::{DefaultHasher, Hash};

use acl::Rights;
use catalog::{Body, Catalog, Instance, Query};
use model::Allocation;
use model::mesh::ANY;
use state::State;

use app::App;
use app::mesh::leaves::{Holder, may_have};
use app::mesh::{LEAF, ROOTS};

pub(super) const DENIED: &str =
    "Permission denied: the group has no such service in the mesh, and the job lacks mesh-certificate";

pub(super) struct Question<'a> {
    pub(super) app: &'a App,
    pub(super) state: &'a State,
    pub(super) rights: &'a Rights,
    /// The allocation that asks, if it runs on the session's node.
    pub(super) alloc: Option<&'a Allocation>,
    pub(super) path: &'a str,
}

enum Read<'a> {
    Roots,
    /// The name, and a sidecar's key.
    Leaf(&'a str, Option<&'a str>),
    Instances(&'a str),
    Callers(&'a str),
}

impl Question<'_> {
    /// `None` for what the node may not ask.
    fn read(&self) -> Option<Read<'_>> {
        if let Some(rest) = self.path.strip_prefix(LEAF) {
            let (name, key) = rest.split_once("?key=").map_or((rest, None), |(name, key)| (name, Some(key)));
            // A sidecar gets only its own name, also without ACLs.
            let rights = if key.is_some() { &Rights::default() } else { self.rights };
            return may_have(self.state, rights, Some(self.alloc?), name).then_some(Read::Leaf(name, key));
        }
        let callers =
            self.path.strip_prefix("connect/intentions/match?by=destination&name=").map(Read::Callers);
        callers
            .or(self.path.strip_prefix("health/connect/").map(Read::Instances))
            .or((self.path == ROOTS).then_some(Read::Roots))
    }

    pub(super) fn digest(&self, hasher: &mut DefaultHasher) {
        let state = self.state;
        match self.read() {
            None => {}
            Some(Read::Roots) => self.app.mesh().certificate_index(state, "").hash(hasher),
            Some(Read::Leaf(name, _)) => self.app.mesh().certificate_index(state, name).hash(hasher),
            Some(Read::Instances(name)) => {
                for one in state.mesh_instances(name).into_iter().filter_map(|one| Instance::of(state, one)) {
                    (&one.service.id, one.service.changed_index(), one.health()).hash(hasher);
                }
            }
            Some(Read::Callers(name)) => {
                state
                    .intentions_to(name)
                    .chain(state.intentions_to(ANY))
                    .for_each(|one| (&one.id, one.modify_index).hash(hasher));
            }
        }
    }

    /// The JSON, or why there is none.
    pub(super) async fn answer(&self) -> Result<String, String> {
        let mesh = self.app.mesh();
        mesh.require_own().map_err(|error| error.text())?;
        let made = match self.read().ok_or(DENIED)? {
            Read::Roots => mesh.roots().await,
            Read::Leaf(name, key) => {
                let alloc = self.alloc.ok_or(DENIED)?;
                let datacenter = self.state.node(alloc.node_id).map_or("", |node| &node.datacenter);
                mesh.leaf(name, datacenter, key.map_or(Holder::Named(&alloc.id.text()), Holder::WithKey))
                    .await
            }
            Read::Instances(_) | Read::Callers(_) => return self.of_catalog(),
        };
        made.map(|json| json.to_string()).map_err(|error| error.text())
    }

    fn of_catalog(&self) -> Result<String, String> {
        let (state, (path, query)) = (self.state, self.path.split_once('?').unwrap_or((self.path, "")));
        let catalog = Catalog {
            state,
            local: None,
            sees_namespace: &|_| true,
            sees_nodes: false,
            leader: String::new(),
            servers: Vec::new(),
        };
        match Query::parse(query)
            .and_then(|query| catalog.answer(path, &query))
            .unwrap_or_else(|refusal| refusal)
            .body
        {
            Body::Json(json) => Ok(json.to_string()),
            Body::Text(why) => Err(why),
        }
    }
}
