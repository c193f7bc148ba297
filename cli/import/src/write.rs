//! Writes one object of Nomad's into Drover.

use std::collections::BTreeMap;

use api::acl::AuthMethod;
use api::csi::{Plugin, Volume, VolumesWritten};
use api::job::Job;
use api::operator::{SchedulerConfiguration, SchedulerUpdated};
use api::variables::VariableDecrypted;
use api::volumes::HostVolumeWritten;
use model::node::DynamicVolume;
use serde_json::{Value, json};

use super::cluster::{Cluster, decode};
use super::job::{self, Submission};
use super::kind::{Kind, Listed};
use super::stub::Stub;
use super::{Clusters, Error, Name, keys};

/// Creates a token, a role or a binding rule under the ids that it has.
const ACL_IMPORT: &str = "/v1/acl/import";

/// An object to write.
pub(super) struct Write<'a> {
    pub(super) kind: Kind,
    pub(super) name: &'a Name,
    /// The object as Nomad lists it, and as Nomad shows it.
    pub(super) listed: &'a Listed,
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
                let plugin = &decode::<Volume>(self.object)?.plugin_id;
                let path = format!("/v1/plugin/csi/{}", commands::http::path_segment(plugin));
                match drover.find::<Plugin>(&path, &[]).await? {
                    Some(_) => Ok(()),
                    None => unfit(&format!(
                        "its plugin {plugin:?} does not run on Drover yet; start the plugin there, and import again"
                    )),
                }
            }
            Kind::AuthMethod
                if decode::<AuthMethod>(self.object)?
                    .config
                    .and_then(|config| config.oidc_client_assertion)
                    .is_some_and(|assertion| !assertion.key_source.is_empty()) =>
            {
                unfit(
                    "the key of its OIDCClientAssertion stays in Nomad; use `drover acl auth-method create`",
                )
            }
            // Its stopped copy would stop the job in the regions that have already moved it.
            Kind::Job if decode::<Job>(self.object)?.multiregion.is_some() => unfit(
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
            let mut submission =
                Submission::of(&clusters.nomad, self.name, &decode(self.object)?, true).await?;
            submission.rewrite(keys::to_newer)?;
            let answer = submission.register(drover, self.name, Some(index), false).await?;
            notes.extend(job::warnings(drover, &answer.warnings));
            job::hold(drover, self.name).await?;
            return Ok(answer.job_modify_index);
        }
        let cas = index.to_string();
        query.extend(matches!(kind, Kind::Variable | Kind::Scheduler).then_some(("cas", cas.as_str())));
        // Nomad has the volume, although a controller that has just started may not know it.
        query.extend((kind == Kind::CsiVolume).then_some(("trust_id", "true")));
        let (path, body) = self.request(nodes)?;
        let answer = drover.put(&path, &query, &body).await?;
        let index = match kind {
            Kind::Scheduler => match decode(&answer)? {
                SchedulerUpdated { updated: true, index } => Some(index),
                _ => return Err(Error::Unfit("it has just been changed".to_owned())),
            },
            Kind::HostVolume => {
                let HostVolumeWritten { volume, warnings, .. } = decode(&answer)?;
                notes.extend(job::warnings(drover, &warnings));
                Some(volume.modify_index)
            }
            Kind::CsiVolume => {
                notes.extend(job::warnings(drover, &decode::<VolumesWritten>(&answer)?.warnings));
                None
            }
            // Some writes answer with the object, and others with nothing.
            _ => decode::<Stub>(&answer).ok().map(|object| object.modify_index).filter(|index| *index > 0),
        };
        match index {
            Some(index) => Ok(index),
            None => Ok(drover.get::<Stub>(&path, &self.name.query()).await?.modify_index),
        }
    }

    fn request(&self, nodes: &Nodes) -> Result<(String, Value), Error> {
        let mut content = self.kind.content(self.object)?;
        let present_id = self.present.map(|present| json!(present.stub.id));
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
                content["ID"] = id.unwrap_or_else(|| json!(self.listed.stub.id));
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
                (self.kind.path(&self.listed.stub), json!({ "Volumes": [content] }))
            }
            _ => (self.kind.path(&self.listed.stub), content),
        })
    }

    /// The node of Drover's that has the name of a host volume's node.
    fn node<'a>(&self, nodes: &'a Nodes) -> Result<&'a str, Error> {
        let name = &self.listed.node_name;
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
pub(super) fn remark(kind: Kind, object: &Value) -> Result<Option<String>, Error> {
    let holds_up =
        |config: SchedulerConfiguration| config.pause_eval_broker || config.reject_job_registration;
    let remark = match kind {
        Kind::AuthMethod
            if decode::<AuthMethod>(object)?
                .config
                .is_some_and(|config| config.oidc_client_secret == "redacted") =>
        {
            "Nomad does not give out its OIDC client secret; set it with `drover acl auth-method update`"
        }
        Kind::CsiVolume
            if decode::<Volume>(object)?
                .mount_options
                .is_some_and(|options| !options.mount_flags.is_empty()) =>
        {
            "Nomad does not give out its mount flags, nor any secrets; add them with `drover volume register`"
        }
        Kind::CsiVolume => {
            "Nomad does not give out secrets; if it has any, add them with `drover volume register`"
        }
        Kind::HostVolume => {
            let DynamicVolume { plugin_id, host_path: path, .. } = decode(object)?;
            return Ok((!plugin_id.is_empty()).then(|| {
                format!("its data stays in {path}; do not delete the volume in Nomad, which would remove it")
            }));
        }
        Kind::Variable if decode::<VariableDecrypted>(object)?.lock.is_some() => "its lock stays in Nomad",
        Kind::Scheduler if holds_up(decode(object)?) => {
            "it pauses the scheduler or rejects jobs; undo that with `drover operator scheduler set-config`"
        }
        _ => return Ok(None),
    };
    Ok(Some(remark.to_owned()))
}
