//! The kinds of objects that an import copies: where a cluster lists them, and which of their fields count.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sorting::Inserted;

use super::cluster::{Cluster, items, number, text};
use super::{Error, Name, job, record};
use commands::http::path_segment;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Quota,
    NodePool,
    Namespace,
    Scheduler,
    Policy,
    Role,
    AuthMethod,
    BindingRule,
    Token,
    Variable,
    HostVolume,
    CsiVolume,
    Job,
    Sentinel,
}

/// Where the API has a kind.
pub(super) struct Layout {
    /// The record's digests depend on it.
    pub(super) noun: &'static str,
    list: &'static str,
    /// The path of one object, before its id.
    pub(super) item: &'static str,
    /// The field with the id in that path.
    id: &'static str,
    /// The fields that are copied, separated by spaces.
    fields: &'static str,
}

/// An object in a cluster's list.
pub(super) struct Listed {
    pub(super) index: u64,
    pub(super) stub: Value,
}

impl Kind {
    /// Each kind follows those that it refers to. Sentinel policies come last, because a job that is older than a policy
    /// may fail it.
    pub(super) const ALL: [Kind; 14] = {
        use Kind::*;
        [
            Quota,
            NodePool,
            Namespace,
            Scheduler,
            Policy,
            Role,
            AuthMethod,
            BindingRule,
            Token,
            Variable,
            HostVolume,
            CsiVolume,
            Job,
            Sentinel,
        ]
    };

    #[rustfmt::skip]
    pub(super) fn layout(self) -> Layout {
        let (noun, list, item, id, fields) = match self {
            Kind::Quota => ("quota", "/v1/quotas", "/v1/quota/", "Name", "Name Description Limits"),
            Kind::NodePool => ("node pool", "/v1/node/pools", "/v1/node/pool/", "Name",
                "Name Description Meta NodeIdentityTTL SchedulerConfiguration"),
            Kind::Namespace => ("namespace", "/v1/namespaces", "/v1/namespace/", "Name",
                "Name Description Meta Quota Capabilities NodePoolConfiguration ConsulConfiguration VaultConfiguration \
                 RequiredExtraClaims OptionalExtraClaims"),
            Kind::Scheduler => ("scheduler configuration", "", "/v1/operator/scheduler/configuration", "",
                "SchedulerAlgorithm MemoryOversubscriptionEnabled PreemptionConfig RejectJobRegistration PauseEvalBroker \
                 NodeLimitForFeasibilityChecks"),
            Kind::Policy => ("ACL policy", "/v1/acl/policies", "/v1/acl/policy/", "Name", "Name Description Rules JobACL"),
            Kind::Role => ("ACL role", "/v1/acl/roles", "/v1/acl/role/", "ID", "Name Description Policies"),
            Kind::AuthMethod => ("auth method", "/v1/acl/auth-methods", "/v1/acl/auth-method/", "Name",
                "Name Type TokenLocality TokenNameFormat MaxTokenTTL Default Config"),
            Kind::BindingRule => ("binding rule", "/v1/acl/binding-rules", "/v1/acl/binding-rule/", "ID",
                "ID Description AuthMethod Selector BindType BindName"),
            Kind::Token => ("ACL token", "/v1/acl/tokens", "/v1/acl/token/", "AccessorID",
                "AccessorID SecretID Name Type Policies Roles Global"),
            Kind::Variable => ("variable", "/v1/vars", "/v1/var/", "Path", "Namespace Path Items"),
            Kind::HostVolume => ("host volume", "/v1/volumes", "/v1/volume/host/", "ID",
                "Namespace Name HostPath CapacityBytes RequestedCapabilities"),
            Kind::CsiVolume => ("CSI volume", "/v1/volumes", "/v1/volume/csi/", "ID",
                "Namespace ID Name ExternalID PluginID Context Parameters MountOptions RequestedCapabilities \
                 RequestedTopologies RequestedCapacityMin RequestedCapacityMax"),
            Kind::Job => ("job", "/v1/jobs", "/v1/job/", "ID", ""),
            Kind::Sentinel => ("Sentinel policy", "/v1/sentinel/policies", "/v1/sentinel/policy/", "Name",
                "Name Description Scope EnforcementLevel Policy"),
        };
        Layout { noun, list, item, id, fields }
    }

    /// True for a kind that only a cluster with access control has.
    pub(super) fn needs_acls(self) -> bool {
        use Kind::*;
        matches!(self, Policy | Role | AuthMethod | BindingRule | Token | Sentinel)
    }

    /// A cluster's objects of this kind, without those that an import never touches.
    pub(super) async fn list(self, cluster: &Cluster) -> Result<BTreeMap<Name, Listed>, Error> {
        let (layout, everywhere) = (self.layout(), ("namespace", "*"));
        let listed = match self {
            Kind::Scheduler => Ok(vec![cluster.get(layout.item, &[]).await?["SchedulerConfig"].take()]),
            Kind::Variable | Kind::Job => cluster.list(layout.list, &[everywhere]).await,
            Kind::HostVolume => cluster.list(layout.list, &[everywhere, ("type", "host")]).await,
            Kind::CsiVolume => cluster.list(layout.list, &[everywhere, ("type", "csi")]).await,
            _ => cluster.list(layout.list, &[]).await,
        };
        let mut stubs = match listed {
            // The free edition lacks some kinds, and older releases lack others.
            Err(error) if matches!(error.status(), Some(404 | 501)) && self != Kind::Job => Vec::new(),
            // Before 1.6, Nomad takes the path for that of a node with the id `pools`.
            Err(error)
                if self == Kind::NodePool
                    && error.refusal().is_some_and(|why| why.contains("node lookup failed")) =>
            {
                Vec::new()
            }
            listed => listed?,
        };
        if self == Kind::HostVolume && !stubs.is_empty() {
            name_nodes(cluster, &mut stubs).await?;
        }
        let index = if self == Kind::Job { "JobModifyIndex" } else { "ModifyIndex" };
        let stubs = stubs.into_iter().filter(|stub| stub.is_object() && !self.is_the_clusters_own(stub));
        Ok(stubs.map(|stub| (self.name(&stub), Listed { index: number(&stub[index]), stub })).inserted())
    }

    fn is_the_clusters_own(self, stub: &Value) -> bool {
        match self {
            Kind::NodePool => model::NodePool::is_built_in(text(&stub["Name"])),
            Kind::Variable => {
                stub["Namespace"] == model::id::DEFAULT_NAMESPACE
                    && text(&stub["Path"]).starts_with(record::PREFIX)
            }
            _ => false,
        }
    }

    fn name(self, stub: &Value) -> Name {
        let key = match self {
            Kind::Role => text(&stub["Name"]).to_owned(),
            // The clusters give a volume and its node different ids.
            Kind::HostVolume => format!("{} on {}", text(&stub["Name"]), text(&stub["NodeName"])),
            _ => text(&stub[self.layout().id]).to_owned(),
        };
        Name { namespace: text(&stub["Namespace"]).to_owned(), key }
    }

    /// The whole object; `None` if it has been deleted since it was listed.
    pub(super) async fn read(
        self,
        cluster: &Cluster,
        name: &Name,
        stub: &Value,
    ) -> Result<Option<Value>, Error> {
        if self == Kind::Scheduler {
            return Ok(Some(stub.clone()));
        }
        Ok(cluster.find(&self.path(stub), &name.query()).await?.filter(Value::is_object))
    }

    /// The path of an object.
    pub(super) fn path(self, object: &Value) -> String {
        let layout = self.layout();
        let id = text(&object[layout.id]);
        match self {
            Kind::Variable => {
                format!("{}{}", layout.item, Vec::from_iter(id.split('/').map(path_segment)).join("/"))
            }
            _ => format!("{}{}", layout.item, path_segment(id)),
        }
    }

    /// The part of an object that is copied and compared.
    pub(super) fn content(self, object: &Value) -> Value {
        if self == Kind::Job {
            return job::for_drover(object, true);
        }
        let fields = self.layout().fields.split(' ').filter(|field| !object[field].is_null());
        let mut content =
            Value::Object(fields.map(|field| (field.to_owned(), object[field].clone())).collect());
        match self {
            // A role that Drover had before may have another id.
            Kind::Token => {
                content["Roles"] =
                    items(&object["Roles"]).iter().map(|role| json!({"Name": role["Name"]})).collect();
            }
            Kind::CsiVolume => {
                content["MountOptions"] = json!({"FSType": text(&object["MountOptions"]["FSType"])});
                // A registration takes the volume's place from the request, and no longer from the plugin.
                let places =
                    Vec::from_iter(items(&object["Topologies"]).iter().filter(|place| place.is_object()));
                if !places.is_empty() {
                    content["RequestedTopologies"] = json!({ "Required": places });
                }
            }
            Kind::Namespace => {
                // The paid edition fills these in for every namespace.
                for field in ["NodePoolConfiguration", "ConsulConfiguration", "VaultConfiguration"] {
                    let block = &object[field];
                    if block["Default"] == "default"
                        && block["Allowed"].is_null()
                        && items(&block["Denied"]).is_empty()
                    {
                        content[field] = Value::Null;
                    }
                }
            }
            _ => {}
        }
        content
    }
}

/// Adds `NodeName` to each stub.
async fn name_nodes(cluster: &Cluster, stubs: &mut [Value]) -> Result<(), Error> {
    let nodes = cluster.list("/v1/nodes", &[]).await?;
    let names: BTreeMap<_, _> = nodes.iter().map(|node| (text(&node["ID"]), text(&node["Name"]))).inserted();
    for stub in stubs.iter_mut().filter(|stub| stub.is_object()) {
        let id = text(&stub["NodeID"]);
        stub["NodeName"] = json!(names.get(id).unwrap_or(&id));
    }
    Ok(())
}
