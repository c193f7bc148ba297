//! The kinds of objects that an import copies: where a cluster lists them, and which of their fields count.

use std::collections::BTreeMap;

use api::csi::Volume;
use api::jobs::JobStub;
use api::namespaces::Allowance;
use api::nodes::NodeStub;
use api::operator::SchedulerAnswer;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use sorting::Inserted;

use super::cluster::{Cluster, decode, items};
use super::stub::Stub;
use super::{Error, Name, job, record};
use commands::http::{Whole, path_segment};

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
    /// The fields that are copied, separated by spaces.
    fields: &'static str,
}

/// An object in a cluster's list.
pub(super) struct Listed {
    pub(super) index: u64,
    pub(super) stub: Whole<Stub>,
    /// The rest of a job's stub.
    pub(super) job: Option<JobStub>,
    /// The name of a host volume's node.
    pub(super) node_name: String,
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
        let (noun, list, item, fields) = match self {
            Kind::Quota => ("quota", "/v1/quotas", "/v1/quota/", "Name Description Limits"),
            Kind::NodePool => ("node pool", "/v1/node/pools", "/v1/node/pool/",
                "Name Description Meta NodeIdentityTTL SchedulerConfiguration"),
            Kind::Namespace => ("namespace", "/v1/namespaces", "/v1/namespace/",
                "Name Description Meta Quota Capabilities NodePoolConfiguration ConsulConfiguration VaultConfiguration \
                 RequiredExtraClaims OptionalExtraClaims"),
            Kind::Scheduler => ("scheduler configuration", "", "/v1/operator/scheduler/configuration",
                "SchedulerAlgorithm MemoryOversubscriptionEnabled PreemptionConfig RejectJobRegistration PauseEvalBroker \
                 NodeLimitForFeasibilityChecks"),
            Kind::Policy => ("ACL policy", "/v1/acl/policies", "/v1/acl/policy/", "Name Description Rules JobACL"),
            Kind::Role => ("ACL role", "/v1/acl/roles", "/v1/acl/role/", "Name Description Policies"),
            Kind::AuthMethod => ("auth method", "/v1/acl/auth-methods", "/v1/acl/auth-method/",
                "Name Type TokenLocality TokenNameFormat MaxTokenTTL Default Config"),
            Kind::BindingRule => ("binding rule", "/v1/acl/binding-rules", "/v1/acl/binding-rule/",
                "ID Description AuthMethod Selector BindType BindName"),
            Kind::Token => ("ACL token", "/v1/acl/tokens", "/v1/acl/token/",
                "AccessorID SecretID Name Type Policies Roles Global"),
            Kind::Variable => ("variable", "/v1/vars", "/v1/var/", "Namespace Path Items"),
            Kind::HostVolume => ("host volume", "/v1/volumes", "/v1/volume/host/",
                "Namespace Name HostPath CapacityBytes RequestedCapabilities"),
            Kind::CsiVolume => ("CSI volume", "/v1/volumes", "/v1/volume/csi/",
                "Namespace ID Name ExternalID PluginID Context Parameters MountOptions RequestedCapabilities \
                 RequestedTopologies RequestedCapacityMin RequestedCapacityMax"),
            Kind::Job => ("job", "/v1/jobs", "/v1/job/", ""),
            Kind::Sentinel => ("Sentinel policy", "/v1/sentinel/policies", "/v1/sentinel/policy/",
                "Name Description Scope EnforcementLevel Policy"),
        };
        Layout { noun, list, item, fields }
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
            Kind::Scheduler => {
                let answer: Whole<SchedulerAnswer> = cluster.get(layout.item, &[]).await?;
                Ok(vec![decode(answer.as_sent("SchedulerConfig"))?])
            }
            Kind::Variable | Kind::Job => cluster.list(layout.list, &[everywhere]).await,
            Kind::HostVolume => cluster.list(layout.list, &[everywhere, ("type", "host")]).await,
            Kind::CsiVolume => cluster.list(layout.list, &[everywhere, ("type", "csi")]).await,
            _ => cluster.list(layout.list, &[]).await,
        };
        let stubs: Vec<Option<Whole<Stub>>> = match listed {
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
        let has_nodes = self == Kind::HostVolume && !stubs.is_empty();
        let nodes: Vec<NodeStub> = if has_nodes { cluster.list("/v1/nodes", &[]).await? } else { Vec::new() };
        let names: BTreeMap<_, _> = nodes.into_iter().map(|node| (node.id, node.name)).inserted();
        let mut all = BTreeMap::new();
        for stub in stubs.into_iter().flatten().filter(|stub| !self.is_the_clusters_own(stub)) {
            let job: Option<JobStub> = if self == Kind::Job { decode(stub.json())? } else { None };
            let index = job.as_ref().map_or(stub.modify_index, |job| job.job_modify_index);
            let node_name = names.get(&stub.node_id).unwrap_or(&stub.node_id).clone();
            all.insert(self.name(&stub, &node_name), Listed { index, stub, job, node_name });
        }
        Ok(all)
    }

    fn is_the_clusters_own(self, stub: &Stub) -> bool {
        match self {
            Kind::NodePool => model::NodePool::is_built_in(stub.name.as_str()),
            Kind::Variable => {
                stub.namespace == model::id::DEFAULT_NAMESPACE
                    && stub.path.as_str().starts_with(record::PREFIX)
            }
            _ => false,
        }
    }

    fn name(self, stub: &Stub, node_name: &str) -> Name {
        let key = match self {
            Kind::Role => stub.name.clone(),
            // The clusters give a volume and its node different ids.
            Kind::HostVolume => format!("{} on {node_name}", stub.name),
            _ => self.id(stub).to_owned(),
        };
        Name { namespace: stub.namespace.clone(), key }
    }

    /// The whole object; `None` if it has been deleted since it was listed.
    pub(super) async fn read<T: DeserializeOwned>(
        self,
        cluster: &Cluster,
        name: &Name,
        listed: &Listed,
    ) -> Result<Option<T>, Error> {
        if self == Kind::Scheduler {
            return decode(listed.stub.json());
        }
        cluster.find(&self.path(&listed.stub), &name.query()).await
    }

    /// What names an object in its path.
    fn id(self, stub: &Stub) -> &str {
        use Kind::*;
        match self {
            Quota | NodePool | Namespace | Scheduler | Policy | AuthMethod | Sentinel => &stub.name,
            Role | BindingRule | HostVolume | CsiVolume | Job => &stub.id,
            Token => &stub.accessor_id,
            Variable => &stub.path,
        }
    }

    /// The path of an object.
    pub(super) fn path(self, stub: &Stub) -> String {
        let layout = self.layout();
        let id = self.id(stub);
        match self {
            Kind::Variable => {
                format!("{}{}", layout.item, Vec::from_iter(id.split('/').map(path_segment)).join("/"))
            }
            _ => format!("{}{}", layout.item, path_segment(id)),
        }
    }

    /// The part of an object that is copied and compared.
    pub(super) fn content(self, object: &Value) -> Result<Value, Error> {
        if self == Kind::Job {
            return Ok(job::for_drover(object, true));
        }
        let fields = self.layout().fields.split(' ').filter(|field| !object[field].is_null());
        let mut content =
            Value::Object(fields.map(|field| (field.to_owned(), object[field].clone())).collect());
        match self {
            // A role that Drover had before may have another id.
            Kind::Token => {
                content["Roles"] = decode::<api::acl::Token>(object)?
                    .roles
                    .iter()
                    .map(|role| json!({"Name": role.name}))
                    .collect();
            }
            Kind::CsiVolume => {
                let Volume { mount_options, topologies, .. } = decode(object)?;
                content["MountOptions"] = json!({"FSType": mount_options.unwrap_or_default().fs_type});
                // A registration takes the volume's place from the request, and no longer from the plugin.
                let places = Vec::from_iter(items(&topologies).iter().flatten());
                if !places.is_empty() {
                    content["RequestedTopologies"] = json!({ "Required": places });
                }
            }
            Kind::Namespace => {
                // The paid edition fills these in for every namespace.
                for field in ["NodePoolConfiguration", "ConsulConfiguration", "VaultConfiguration"] {
                    let block = decode::<Option<Allowance>>(&object[field])?.unwrap_or_default();
                    if block.default == "default"
                        && block.allowed.is_none()
                        && items(&block.denied).is_empty()
                    {
                        content[field] = Value::Null;
                    }
                }
            }
            _ => {}
        }
        Ok(content)
    }
}
