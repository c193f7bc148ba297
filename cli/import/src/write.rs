//! Writes one object of Nomad's into Drover.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::cluster::{Cluster, number, text};
use super::job::{self, Submission};
use super::kind::{Kind, Listed};
use super::{Clusters, Error, Name, keys};

/// Creates a token, a role or a binding rule under the ids that it has.
const ACL_IMPORT: &str = "/v1/acl/import";

/// An object to write.
pub(super) struct Write<'a> {
    pub(super) kind: Kind,
    pub(super) name: &'a Name,
    /// The object as Nomad lists it, and as Nomad shows it.
    pub(super) stub: &'a Value,
    pub(super) object: &'a Value,
    /// What Drover has under that name.
    pub(super) present: Option<&'a Listed>,
}

/// The ids of Drover's ready nodes, by name.
pub(super) type Nodes = BTreeMap<String, Vec<String>>;

impl Write<'_> {
    /// Fails if Drover lacks something that the object needs, or could not take it at all.
    pub(super) async fn check(&self, drover: &Cluster, nodes: &Nodes) -> Result<(), Error> {
        let unfit = |why: &str| Err(Error::Unfit(why.to_owned()));
        match self.kind {
            Kind::HostVolume => self.node(nodes).map(drop),
            Kind::CsiVolume => {
                let plugin = text(&self.object["PluginID"]);
                let path = format!("/v1/plugin/csi/{}", commands::http::path_segment(plugin));
                match drover.find(&path, &[]).await? {
                    Some(_) => Ok(()),
                    None => unfit(&format!(
                        "its plugin {plugin:?} does not run on Drover yet; start the plugin there, and import again"
                    )),
                }
            }
            Kind::AuthMethod
                if !text(&self.object["Config"]["OIDCClientAssertion"]["KeySource"]).is_empty() =>
            {
                unfit("OIDCClientAssertion is not supported; create the method with an OIDCClientSecret")
            }
            // Its stopped copy would stop the job in the regions that have already moved it.
            Kind::Job if self.object["Multiregion"].is_object() => unfit(
                "it has a multiregion block; when all its regions have Drover, run it there with `drover job run`, \
                 and then use -move in each region",
            ),
            _ => Ok(()),
        }
    }

    /// Returns the object's new modify index in Drover. Jobs, variables and the scheduler's configuration are refused
    /// if they have changed since they were listed. Drover's warnings are added to `notes`.
    pub(super) async fn send(
        &self,
        clusters: &Clusters,
        nodes: &Nodes,
        notes: &mut Vec<String>,
    ) -> Result<u64, Error> {
        let (kind, drover, mut query) = (self.kind, &clusters.drover, self.name.query());
        let index = self.present.map_or(0, |present| present.index);
        if kind == Kind::Job {
            let mut submission = Submission::of(&clusters.nomad, self.name, self.object, true).await?;
            keys::to_newer(&mut submission.job);
            let answer = submission.register(drover, self.name, Some(index), false).await?;
            notes.extend(job::warnings(drover, &answer));
            job::hold(drover, self.name).await?;
            return Ok(number(&answer["JobModifyIndex"]));
        }
        let cas = index.to_string();
        query.extend(matches!(kind, Kind::Variable | Kind::Scheduler).then_some(("cas", cas.as_str())));
        // Nomad has the volume, although a controller that has just started may not know it.
        query.extend((kind == Kind::CsiVolume).then_some(("trust_id", "true")));
        let (path, body) = self.request(nodes)?;
        let answer = drover.put(&path, &query, &body).await?;
        notes.extend(job::warnings(drover, &answer));
        let index = match kind {
            Kind::Scheduler if answer["Updated"] != true => {
                return Err(Error::Unfit("it has just been changed".to_owned()));
            }
            Kind::Scheduler => answer["Index"].as_u64(),
            Kind::HostVolume => answer["Volume"]["ModifyIndex"].as_u64(),
            _ => answer["ModifyIndex"].as_u64(),
        };
        match index {
            Some(index) => Ok(index),
            None => Ok(number(&drover.get(&path, &self.name.query()).await?["ModifyIndex"])),
        }
    }

    fn request(&self, nodes: &Nodes) -> Result<(String, Value), Error> {
        let mut content = self.kind.content(self.object);
        let present_id = self.present.map(|present| present.stub["ID"].clone());
        let imported = |field: &str, content: Value| (ACL_IMPORT.to_owned(), json!({ field: content }));
        Ok(match (self.kind, present_id) {
            (Kind::Token, None) => {
                for field in ["CreateTime", "ExpirationTime", "ExpirationTTL"] {
                    content[field] = self.object[field].clone();
                }
                imported("Token", content)
            }
            (Kind::BindingRule, None) => imported("BindingRule", content),
            (Kind::Role, id) => {
                content["ID"] = id.unwrap_or_else(|| self.object["ID"].clone());
                imported("Role", content)
            }
            (Kind::HostVolume, id) => {
                (content["ID"], content["NodeID"]) = (id.unwrap_or_default(), self.node(nodes)?.into());
                ("/v1/volume/host/register".to_owned(), json!({ "Volume": content }))
            }
            (Kind::CsiVolume, id) => {
                if id.is_some() {
                    // This keeps the flags that the user has added in Drover, as an update keeps the secrets.
                    content["MountOptions"]["MountFlags"] = json!([model::csi::REDACTED]);
                }
                (self.kind.path(&content), json!({ "Volumes": [content] }))
            }
            _ => (self.kind.path(&content), content),
        })
    }

    /// The node of Drover's that has the name of a host volume's node.
    fn node<'a>(&self, nodes: &'a Nodes) -> Result<&'a str, Error> {
        let name = text(&self.stub["NodeName"]);
        match nodes.get(name).map(Vec::as_slice).unwrap_or_default() {
            [id] => Ok(id),
            [] => Err(Error::Unfit(format!(
                "Drover has no ready node named {name:?}; start an agent of that name on its machine, and import again"
            ))),
            _ => Err(Error::Unfit(format!(
                "several of Drover's nodes are named {name:?}; register it by hand"
            ))),
        }
    }
}

/// What does not arrive with an object, and what the user has to do about it.
pub(super) fn remark(kind: Kind, object: &Value) -> Option<String> {
    let remark = match kind {
        Kind::AuthMethod if object["Config"]["OIDCClientSecret"] == "redacted" => {
            "Nomad does not give out its OIDC client secret; set it with `drover acl auth-method update`"
        }
        Kind::CsiVolume if object["MountOptions"]["MountFlags"][0].is_string() => {
            "Nomad does not give out its mount flags, nor any secrets; add them with `drover volume register`"
        }
        Kind::CsiVolume => {
            "Nomad does not give out secrets; if it has any, add them with `drover volume register`"
        }
        Kind::HostVolume if !text(&object["PluginID"]).is_empty() => {
            let path = text(&object["HostPath"]);
            return Some(format!(
                "its data stays in {path}; do not delete the volume in Nomad, which would remove it"
            ));
        }
        Kind::Variable if object["Lock"].is_object() => "its lock stays in Nomad",
        Kind::Scheduler if object["PauseEvalBroker"] == true || object["RejectJobRegistration"] == true => {
            "it pauses the scheduler or rejects jobs; undo that with `drover operator scheduler set-config`"
        }
        _ => return None,
    };
    Some(remark.to_owned())
}
