//! Finds what a cluster lacks for the ingress, before anything is written.

use super::error::IngressError;
use super::read;
use super::settings::Settings;
use crate::console::Console;
use crate::http::{ApiClient, HttpError};
use api::ingress::{ACME_JOB, PROXY_JOB};
use api::ingress::{AllowList, asked_host, is_host};
use model::FeatureLevel;
use serde_json::Value;

/// Fails if the cluster has ACLs and the token is no management token.
pub(super) async fn has_acls(client: &ApiClient) -> Result<bool, IngressError> {
    match read(client, "/v1/acl/token/self").await {
        Ok(token) if token["AccessorID"] == "acls-disabled" => Ok(false),
        Ok(token) if token["Type"] == "management" => Ok(true),
        Ok(_) | Err(IngressError::Request(_, HttpError::Status { code: 403, .. })) => {
            Err(IngressError::NotManagement)
        }
        Err(error) => Err(error),
    }
}

/// Fails if a registered service would lose its host.
pub(super) async fn keeps_hosts(client: &ApiClient, wanted: &AllowList) -> Result<(), IngressError> {
    const SERVICES: &str = "/v1/consul/v1/catalog/services";
    let before = text(&read(client, "/v1/var/allow").await?["Items"]["list"]).to_owned();
    let Some(stored) = before.parse::<AllowList>().ok().filter(|stored| stored != wanted) else {
        return Ok(());
    };
    let mut hosts = std::collections::BTreeSet::new();
    for namespace in stored.namespaces() {
        let listed = match client.get::<Value>(SERVICES, &[("ns", namespace)]).await {
            // Without `separate_namespaces` there is only one list, so another namespace's tag counts too.
            Err(HttpError::Status { code: 400, .. }) => client.get(SERVICES, &[]).await,
            listed => listed,
        };
        let (services, _) = listed.map_err(|error| IngressError::Request(SERVICES.to_owned(), error))?;
        let tags = services.as_object().into_iter().flat_map(|all| all.values()).flat_map(items);
        for host in tags.filter_map(|tag| asked_host(text(tag))).filter(|host| is_host(host)) {
            if stored.namespace_of(host) == Some(namespace) && wanted.namespace_of(host) != Some(namespace) {
                hosts.insert(host.to_owned());
            }
        }
    }
    if hosts.is_empty() {
        Ok(())
    } else {
        Err(IngressError::DroppedHosts { hosts: Vec::from_iter(hosts), before })
    }
}

pub(super) async fn cluster(
    client: &ApiClient,
    settings: &Settings,
    console: Console,
) -> Result<(), IngressError> {
    // A client agent does not show the level. Through one, the servers refuse the job or its template later.
    let stats = &read(client, "/v1/agent/self").await?["stats"];
    if !stats["raft"].is_null() && !is_new_enough(&stats["feature_levels"]["cluster"]) {
        return Err(IngressError::OldServers);
    }
    let namespaces = read(client, "/v1/namespaces").await?;
    let exists = |name: &str| items(&namespaces).any(|namespace| namespace["Name"] == name);
    for name in settings.allowed.namespaces().into_iter().filter(|name| !exists(name)) {
        console.error(format!("Warning: The namespace {name:?} does not exist yet."));
    }
    // What an operator adds to a namespace that is the ingress's already is their own decision.
    let jobs = read(client, "/v1/jobs").await?;
    let is_set_up = items(&jobs).any(|job| job["ID"] == PROXY_JOB || job["ID"] == ACME_JOB);
    if let Some(job) = items(&jobs).next().filter(|_| !is_set_up) {
        return Err(IngressError::ForeignJob(text(&job["ID"]).to_owned()));
    }
    nodes(client, settings, console).await
}

async fn nodes(client: &ApiClient, settings: &Settings, console: Console) -> Result<(), IngressError> {
    let (listed, mut faults, mut has_fit) = (read(client, "/v1/nodes").await?, Vec::new(), false);
    for node in items(&listed) {
        if node["NodePool"] == settings.node_pool && node["Status"] == "ready" {
            let lacks = lacks(&read(client, &format!("/v1/node/{}", text(&node["ID"]))).await?, settings);
            has_fit |= lacks.is_empty();
            faults.extend(lacks);
        }
    }
    match (has_fit, faults.is_empty()) {
        (false, true) => Err(IngressError::EmptyPool(settings.node_pool.clone())),
        (false, false) => Err(IngressError::UnfitNodes(faults)),
        (true, _) => {
            faults.iter().for_each(|fault| console.error(format!("Warning: {fault}")));
            Ok(())
        }
    }
}

fn lacks(node: &Value, Settings { driver, host_network, .. }: &Settings) -> Vec<String> {
    let mut addresses =
        items(&node["NodeResources"]["NodeNetworks"]).flat_map(|network| items(&network["Addresses"]));
    let needs = [
        (is_new_enough(&node["Attributes"]["drover.feature_level"]), "Drover 0.5.0 or later.".to_owned()),
        (
            node["Drivers"][driver]["Healthy"] == true,
            format!("a working driver {driver}. Enable it, or choose the other with -driver."),
        ),
        (
            addresses.any(|address| address["Alias"] == *host_network),
            format!(
                "the host network {host_network:?}. Add it to the client block, or use -host-network=default."
            ),
        ),
    ];
    let unmet = needs.into_iter().filter(|(is_met, _)| !is_met);
    unmet.map(|(_, what)| format!("The node {} lacks {what}", node["Name"])).collect()
}

fn is_new_enough(level: &Value) -> bool {
    serde_json::from_str::<FeatureLevel>(text(level)).is_ok_and(|level| level >= FeatureLevel::RELEASE_0_5)
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
