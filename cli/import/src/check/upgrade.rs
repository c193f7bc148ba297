//! `operator upgrade-check`: what in a running cluster of the previous release would not work in this one.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use commands::args::General;
use commands::console::{Console, Failure};
use commands::definition::{Arity, Command};
use commands::flags;
use commands::http::path_segment;
use commands::output::visible;
use futures::{StreamExt, TryStreamExt};
use serde_json::Value;

use super::dependents::each;
use super::verdict::{Finding, Question, Verdict};
use super::{AT_ONCE, closed, leftovers, peers, string};
use crate::cluster::Cluster;
use crate::{Error, Name, connect};

flags! {
    struct UpgradeCheck {
        general: General,
    }
}

/// The definition of `drover operator upgrade-check`.
pub fn command() -> Command {
    Command::new("upgrade-check", "List what an upgrade to this release would affect", run)
        .note("Run the new binary against the cluster before you restart an agent. It only reads, and needs a management token.")
        .note("The exit status is 2 if something would stop working, and 1 if the cluster cannot be read.")
        .note("A program may rely on more than its job shows. \"drover config validate\" names the defaults that concern a machine.")
        .arity(Arity::none())
}

async fn run(args: &UpgradeCheck, console: Console) -> Result<u8, Failure> {
    let failed = |error: Error| Failure::new(format!("Error checking: {}", visible(&error.to_string())));
    let cluster =
        connect::cluster("Drover", commands::console::connection(&args.general)?).map_err(failed)?;
    let verdict = check(&cluster).await.map_err(failed)?;
    console.line(verdict.to_string());
    Ok(verdict.answer().0)
}

async fn check(cluster: &Cluster) -> Result<Verdict, Error> {
    let mut verdict = Verdict::about(Question::Upgrade);
    let has_acls = connect::has_acls(cluster, "NOMAD_TOKEN").await?;
    let mut own: Value = cluster.get("/v1/agent/self", &[]).await?;
    // A client agent's own block says nothing about its servers.
    own["config"]["ACL"]["Enabled"] = has_acls.into();
    let mut nodes: Vec<Value> = cluster.list("/v1/nodes", &[]).await?;
    for node in &mut nodes {
        verdict.count("node");
        node["HTTPAddr"] = node["Address"].clone();
    }
    releases(cluster, &own["stats"]["feature_levels"], &nodes, &mut verdict).await?;
    peers_unless_upgraded(&own, &cluster.get("/v1/agent/members", &[]).await?, &nodes, &mut verdict).await;
    jobs(cluster, has_acls, &mut verdict).await?;
    if has_acls {
        policies(cluster, &mut verdict).await?;
    }
    Ok(verdict)
}

/// Servers of this release have started only because they serve their peers, and do not show `trusted_networks`.
async fn peers_unless_upgraded(own: &Value, members: &Value, nodes: &[Value], verdict: &mut Verdict) {
    if own["stats"]["feature_levels"]["cluster"] != model::FeatureLevel::KNOWN.to_string() {
        peers::check(&own["config"], members, nodes, verdict).await;
    }
}

/// `levels` are those of the servers. A client agent shows none.
async fn releases(
    cluster: &Cluster,
    levels: &Value,
    nodes: &[Value],
    verdict: &mut Verdict,
) -> Result<(), Error> {
    for (name, level) in levels.as_object().into_iter().flatten().filter(|(name, _)| *name != "cluster") {
        verdict.add("server", &format!("{name:?}"), leftovers::of_agent(level));
    }
    let reads = nodes.iter().filter(|stub| stub["Status"] != "down").map(|stub| async {
        cluster.find::<Value>(&format!("/v1/node/{}", path_segment(string(&stub["ID"]))), &[]).await
    });
    let mut reads = futures::stream::iter(reads).buffered(AT_ONCE);
    while let Some(read) = reads.try_next().await? {
        let Some(node) = read else { continue };
        let found = leftovers::of_agent(&node["Attributes"][model::node::FEATURE_LEVEL_ATTRIBUTE]);
        verdict.add("node", &format!("{:?}", string(&node["Name"])), found);
    }
    Ok(())
}

async fn jobs(cluster: &Cluster, has_acls: bool, verdict: &mut Verdict) -> Result<(), Error> {
    let listed: Vec<Value> = cluster.list("/v1/jobs", &[("namespace", "*")]).await?;
    // A child has the tasks of its parent.
    let running =
        listed.iter().filter(|stub| stub["Status"] != "dead" && string(&stub["ParentID"]).is_empty());
    let reads = running.map(|stub| async {
        let name = name_of(stub, "ID");
        let job: Option<Value> = cluster.find(&name.job_path(""), &name.query()).await?;
        Ok::<_, Error>(job.map(|job| (name, job)))
    });
    let (private, mut outlines) = (private_ports(cluster).await?, Vec::new());
    let mut reads = futures::stream::iter(reads).buffered(AT_ONCE);
    while let Some(read) = reads.try_next().await? {
        let Some((name, job)) = read else { continue };
        let (found, outline) = closed::of_job(&name, &job, has_acls);
        verdict.count("job");
        verdict.add("job", &name.to_string(), found.into_iter().chain(leftovers::of_job(&name, &job)));
        verdict.add("job", &name.to_string(), private.get(&name).and_then(|labels| of_ports(&job, labels)));
        outlines.push(outline);
    }
    closed::of_jobs(&outlines, &super::evictions(cluster, has_acls).await?, verdict);
    Ok(())
}

fn name_of(stub: &Value, id_field: &str) -> Name {
    Name { namespace: string(&stub["Namespace"]).to_owned(), key: string(&stub[id_field]).to_owned() }
}

/// The labels of each job's ports that have a private address now.
async fn private_ports(cluster: &Cluster) -> Result<BTreeMap<Name, BTreeSet<String>>, Error> {
    let query = [
        ("namespace", "*"),
        ("resources", "true"),
        ("task_states", "false"),
        ("filter", "ClientStatus == \"running\""),
    ];
    let mut labels = BTreeMap::<Name, BTreeSet<String>>::new();
    for alloc in cluster.list::<Value>("/v1/allocations", &query).await? {
        let is_private = |ip: IpAddr| !ip.is_loopback() && runtime::network::is_private(ip);
        let ports = each(&alloc["AllocatedResources"]["Shared"]["Ports"]);
        for port in ports.filter(|port| string(&port["HostIP"]).parse().is_ok_and(is_private)) {
            labels.entry(name_of(&alloc, "JobID")).or_default().insert(string(&port["Label"]).to_owned());
        }
    }
    Ok(labels)
}

/// Visitors can only know a static port.
fn of_ports(job: &Value, private: &BTreeSet<String>) -> Option<Finding> {
    let networks = each(&job["TaskGroups"]).flat_map(|group| each(&group["Networks"]));
    let ports = networks.flat_map(|network| each(&network["ReservedPorts"]));
    let closed = ports.filter(|port| {
        matches!(string(&port["HostNetwork"]), "" | "default") && private.contains(string(&port["Label"]))
    });
    let numbers = Vec::from_iter(closed.map(|port| port["Value"].to_string())).join(", ");
    (!numbers.is_empty()).then(|| {
        Finding::differs(format!(
            "on a node from `cluster init` or with network_interface, callers with a public address no longer reach its private \
             port {numbers}; if they must, give the port host_network = \"public\", which a node that is configured by hand \
             needs as a block too, or set client.guard_private_ports = false"
        ))
    })
}

async fn policies(cluster: &Cluster, verdict: &mut Verdict) -> Result<(), Error> {
    for stub in cluster.list::<Value>("/v1/acl/policies", &[]).await? {
        let name = string(&stub["Name"]);
        let policy: Value = cluster.get(&format!("/v1/acl/policy/{}", path_segment(name)), &[]).await?;
        let rules = config::values(string(&policy["Rules"]), name.as_ref()).unwrap_or_default();
        let operator = rules["operator"].to_string();
        let saves = (operator.contains("\"write\"") && !operator.contains("snapshot-save")).then_some(
            "operator:write alone no longer saves a backup; if its tokens do that, add the capability snapshot-save",
        );
        let names = Vec::from_iter(
            rules["namespace"].as_object().into_iter().flatten().map(|(name, _)| name.as_str()),
        );
        let ingress = model::ingress::NAMESPACE;
        let covers = |pattern: &&str| {
            pattern
                .split_once('*')
                .is_some_and(|(start, end)| ingress.starts_with(start) && ingress.ends_with(end))
        };
        let reaches = (!names.contains(&ingress) && names.iter().any(covers)).then_some(
            "a pattern no longer gives the variables and tasks of the namespace \"ingress\"; if its tokens need them, name that \
             namespace in a rule",
        );
        verdict.add(
            "policy",
            &format!("{name:?}"),
            saves.into_iter().chain(reaches).map(|text| Finding::differs(text.to_owned())),
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use model::FeatureLevel;
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn servers_with_public_addresses_raise_no_alarm_once_they_are_upgraded() {
        let members =
            json!({"Members": [{"Name": "a", "Addr": "203.0.113.1"}, {"Name": "b", "Addr": "203.0.113.2"}]});
        for (level, status) in [(FeatureLevel::OLDEST_SERVED, 2), (FeatureLevel::KNOWN, 0)] {
            let own = json!({"stats": {"feature_levels": {"cluster": level.to_string()}}});
            let mut verdict = Verdict::about(Question::Upgrade);
            peers_unless_upgraded(&own, &members, &[], &mut verdict).await;
            assert_eq!(verdict.answer().0, status, "{verdict}");
        }
    }
}
