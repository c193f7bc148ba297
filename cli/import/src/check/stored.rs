//! Reads Nomad's variables and auth methods, for what in them depends on Nomad.

use commands::http::path_segment;
use futures::StreamExt;
use model::ErrorCode;
use serde_json::Value;

use super::dependents::{self, Ports};
use super::verdict::{Finding, Verdict};
use super::{AT_ONCE, failed};
use crate::Name;
use crate::cluster::Cluster;
use crate::stub::Stub;

/// Nomad's snapshots hold the keys of its variables, so its users do not expect to need one.
const BACKUPS: &str = "a backup of Drover restores variables on new servers only with a key, which Nomad's command and \
                       scripts for its API do not send; set server.snapshot_key_file on every server, and keep a copy of that key";

pub(super) async fn variables(nomad: &Cluster, ports: &Ports, verdict: &mut Verdict) {
    let listed = nomad.list::<Stub>("/v1/vars", &[("namespace", "*")]).await;
    if !listed.as_ref().is_ok_and(Vec::is_empty) {
        verdict.add("cluster", "", [Finding::differs(BACKUPS.to_owned())]);
    }
    verdict.add("the list of variables", "", listed.as_ref().err().map(failed));
    let reads = listed.into_iter().flatten().map(|stub| async move {
        let name = Name { namespace: stub.namespace, key: stub.path };
        let read = nomad.find::<Value>(&format!("/v1/var/{}", name.key), &name.query()).await;
        (name.to_string(), read)
    });
    let mut reads = futures::stream::iter(reads).buffered(AT_ONCE);
    while let Some((name, read)) = reads.next().await {
        let found = read.map(|variable| dependents::of_variable(&variable.unwrap_or_default(), ports));
        verdict.add("variable", &name, found.unwrap_or_else(|error| vec![failed(&error)]));
    }
}

pub(super) async fn auth_methods(nomad: &Cluster, ports: &Ports, verdict: &mut Verdict) {
    let listed = match nomad.list::<Stub>("/v1/acl/auth-methods", &[]).await {
        Ok(listed) => listed,
        // Nomad 1.4 does not have the route.
        Err(error) if error.has_code(ErrorCode::AclsDisabled) || error.status() == Some(404) => return,
        Err(error) => return verdict.add("the list of auth methods", "", [failed(&error)]),
    };
    for Stub { name, .. } in listed {
        let read = nomad.get(&format!("/v1/acl/auth-method/{}", path_segment(&name)), &[]).await;
        let found = read.map(|method| dependents::of_auth_method(&method, ports));
        verdict.add("auth method", &format!("{name:?}"), found.unwrap_or_else(|error| vec![failed(&error)]));
    }
}
