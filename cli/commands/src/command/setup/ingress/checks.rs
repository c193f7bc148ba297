//! Finds what a cluster lacks for the ingress, before anything is written.

use super::error::IngressError;
use super::read;
use super::settings::Settings;
use crate::console::Console;
use crate::http::{ApiClient, HttpError};
use api::ingress::{ACME_JOB, PROXY_JOB};
use api::ingress::{AllowList, asked_host, is_host};
use model::node::addresses::{IPV4_ONLY_ATTRIBUTE, is_local, machine_at};
use model::node::faults::DOCKER_NETWORK;
use model::resources::ports::DEFAULT_HOST_NETWORK;
use serde_json::Value;
use sorting::SliceOrder;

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
    let nodes = ready_nodes(client, &settings.node_pool).await?;
    are_fit(&nodes, settings, console)?;
    match reach_each_other(&nodes) {
        // An ingress that runs must still get its updates.
        Err(error) if is_set_up => console.error(format!("Warning: {error}.")),
        result => result?,
    }
    Ok(())
}

async fn ready_nodes(client: &ApiClient, pool: &str) -> Result<Vec<Value>, IngressError> {
    let (listed, mut nodes) = (read(client, "/v1/nodes").await?, Vec::new());
    for node in items(&listed).filter(|node| node["NodePool"] == pool && node["Status"] == "ready") {
        nodes.push(read(client, &format!("/v1/node/{}", text(&node["ID"]))).await?);
    }
    nodes.order_by(|one, other| text(&one["Name"]).cmp(text(&other["Name"])));
    Ok(nodes)
}

/// Each proxy has to reach the tasks on the other machines.
fn reach_each_other(nodes: &[Value]) -> Result<(), IngressError> {
    let keeps_tasks_local = |node: &&Value| {
        let first = addresses(node).find(|(_, address)| address["Alias"] == DEFAULT_HOST_NETWORK);
        first.is_some_and(|(device, address)| is_local(device, text(&address["Address"])))
    };
    let machine = |node: &Value| machine_at(text(&node["HTTPAddr"])).to_owned();
    let names =
        Vec::from_iter(nodes.iter().filter(keeps_tasks_local).map(|node| text(&node["Name"]).to_owned()));
    let is_one_machine = nodes.iter().all(|node| machine(node) == machine(&nodes[0]));
    if names.is_empty() || is_one_machine { Ok(()) } else { Err(IngressError::LocalTasks(names)) }
}

fn are_fit(nodes: &[Value], settings: &Settings, console: Console) -> Result<(), IngressError> {
    let by_node = Vec::from_iter(nodes.iter().map(|node| lacks(node, settings)));
    let (has_fit, faults) = (by_node.iter().any(Vec::is_empty), by_node.concat());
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
    let has_no_bridge =
        text(&node["Attributes"][IPV4_ONLY_ATTRIBUTE]).split(',').any(|mode| mode == DOCKER_NETWORK);
    let needs = [
        (
            node["Drivers"][driver]["Healthy"] == true,
            format!("a working driver {driver}. Enable it, or choose the other with -driver."),
        ),
        (
            addresses(node).any(|(_, address)| address["Alias"] == *host_network),
            format!(
                "the host network {host_network:?}. Add it to the client block, or use -host-network=default."
            ),
        ),
        (
            driver != "docker" || !has_no_bridge,
            "IPv4, and Docker's bridge has no IPv6. Turn IPv6 on in Docker's daemon.json, or use -driver=exec.".to_owned(),
        ),
    ];
    let unmet = needs.into_iter().filter(|(is_met, _)| !is_met);
    unmet.map(|(_, what)| format!("The node {} lacks {what}", node["Name"])).collect()
}

/// Each address of a node with its device, once for each host network that it is in.
fn addresses(node: &Value) -> impl Iterator<Item = (&str, &Value)> {
    items(&node["NodeResources"]["NodeNetworks"])
        .flat_map(|network| items(&network["Addresses"]).map(|address| (text(&network["Device"]), address)))
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
