//! Asks each agent of the region for its configuration. Nomad forwards no such request, so each is asked at its own
//! address.

use std::time::Duration;

use futures::StreamExt;
use serde_json::Value;
use sorting::Inserted;

use super::dependents::Ports;
use super::verdict::{Finding, Verdict};
use super::{ClientErrors, certificates, failed, nodes, peers, settings, string};
use crate::cluster::Cluster;
use crate::{Error, connect};
use commands::args::Connection;

/// Agents that are asked at a time. A firewall lets each request wait for its whole limit.
const AT_ONCE: usize = 64;
const REQUEST_LIMIT: Duration = Duration::from_secs(10);
const SELF: &str = "/v1/agent/self";
const BY_HAND: &str = "run `drover config validate` on its files";

/// A server or a node, as the cluster lists it.
struct Listed {
    name: String,
    /// `server` or `client`, as in the names of Nomad's certificates.
    role: &'static str,
    /// A server's name with its region, or a node's id.
    id: String,
    /// `host:port` of its API.
    address: String,
    has_tls: bool,
    is_up: bool,
}

/// Returns the ports of the agents' API.
pub(super) async fn check(
    nomad: &Cluster,
    nodes: &[Value],
    errors: ClientErrors,
    verdict: &mut Verdict,
) -> Ports {
    let both = async {
        Ok::<(Value, Value), Error>((nomad.get(SELF, &[]).await?, nomad.get("/v1/agent/members", &[]).await?))
    };
    let (first, members) = match both.await {
        Ok(both) => both,
        Err(error) => {
            verdict.add("the agents' configurations", "", [failed(&error)]);
            return Ports::from([config::Config::default().ports.http.into()]);
        }
    };
    peers::check(&first["config"], &members, nodes, verdict).await;
    let asked = nomad.client.connection();
    let region = if asked.region.is_empty() { string(&first["config"]["Region"]) } else { &asked.region };
    let all = Vec::from_iter(nodes.iter().map(client).chain(servers(&members, &first, region)));
    let mut ports: Ports =
        all.iter().filter_map(|one| one.address.rsplit(':').next()?.parse().ok()).inserted();
    let first = &first;
    let reads = all.iter().map(|one| async move { (one, read(asked, region, first, one).await) });
    let (mut reads, mut judged) = (futures::stream::iter(reads).buffered(AT_ONCE), Vec::new());
    while let Some((one, read)) = reads.next().await {
        let name = format!("{:?}", one.name);
        match read {
            // An agent that is both node and server is listed twice, and only the node's address is certain.
            _ if judged.contains(&one.id) => {}
            Ok(own) => {
                verdict.count("agent");
                verdict.add("agent", &name, settings::findings(&own["config"], errors));
                let is_verified =
                    !asked.tls.skip_verify && (own != *first || asked.address.starts_with("https://"));
                verdict.add("agent", &name, certificates::finding(&own["config"], is_verified));
                ports.extend(own["config"]["Ports"]["HTTP"].as_u64());
                if own["config"]["Server"]["Enabled"] == true {
                    verdict.add("agent", &name, of_server(&own));
                    judged.push(string(&own["member"]["Name"]).to_owned());
                }
            }
            Err(why) => verdict.add("agent", &name, [Finding::unread(why)]),
        }
    }
    ports
}

/// Nomad does not list the port of a server's API, so it is taken to be that of the agent which was asked `first`.
fn servers<'a>(members: &'a Value, first: &'a Value, region: &'a str) -> impl Iterator<Item = Listed> {
    let all = members["Members"].as_array().into_iter().flatten();
    all.filter(move |member| member["Tags"]["region"] == region && member["Status"] != "left").map(
        move |member| {
            let (id, host) = (string(&member["Name"]), string(&member["Addr"]));
            let port = &first["config"]["Ports"]["HTTP"];
            Listed {
                name: id.strip_suffix(&format!(".{region}")).unwrap_or(id).to_owned(),
                role: "server",
                id: id.to_owned(),
                address: if host.contains(':') {
                    format!("[{host}]:{port}")
                } else {
                    format!("{host}:{port}")
                },
                has_tls: first["config"]["TLSConfig"]["EnableHTTP"] == true,
                is_up: member["Status"] == "alive",
            }
        },
    )
}

fn client(node: &Value) -> Listed {
    let [name, id, address] = ["Name", "ID", "HTTPAddr"].map(|field| string(&node[field]).to_owned());
    let is_up = !matches!(string(&node["Status"]), "down" | "disconnected");
    Listed { name, role: "client", id, address, has_tls: node["TLSEnabled"] == true, is_up }
}

/// The agent's answer about itself, or why there is none and what to do.
async fn read(asked: &Connection, region: &str, first: &Value, one: &Listed) -> Result<Value, String> {
    let is_meant = |own: &Value| {
        [&own["member"]["Name"], &own["stats"]["client"]["node_id"]].contains(&&Value::from(one.id.as_str()))
    };
    if is_meant(first) {
        return Ok(first.clone());
    }
    if !one.is_up {
        return Err(format!("it is down; if it will return, {BY_HAND}"));
    }
    if !one.has_tls && !asked.token.is_empty() && asked.address.starts_with("https://") {
        return Err(format!(
            "it has no TLS, and the token goes only where it is as safe as at -from; {BY_HAND}"
        ));
    }
    let address = format!("{}://{}", if one.has_tls { "https" } else { "http" }, one.address);
    // The password of a proxy is not for the agents behind it.
    let direct = Connection { address, http_auth: String::new(), ..asked.clone() };
    let mut by_role = direct.clone();
    by_role.tls.server_name = format!("{}.{region}.nomad", one.role);
    // Nomad's own certificates name the role, and those of another authority the machine.
    let answer = match ask(by_role).await {
        Err(error) if error.to_string().contains("tls: ") => ask(direct).await,
        answer => answer,
    };
    match answer {
        Ok(own) if is_meant(&own) => Ok(own),
        Ok(_) => Err(format!("another agent answers at {}; {BY_HAND}", one.address)),
        Err(error) if error.to_string().contains("tls: ") => {
            Err(format!("{error}; {}; {BY_HAND}", certificates::REFUSED))
        }
        Err(error) => Err(format!("{error}; {BY_HAND}")),
    }
}

async fn ask(connection: Connection) -> Result<Value, Error> {
    let agent = connect::cluster("Nomad", connection)?;
    let silent =
        Error::Silent { cluster: agent.name, path: SELF.to_owned(), seconds: REQUEST_LIMIT.as_secs() };
    tokio::time::timeout(REQUEST_LIMIT, agent.get(SELF, &[])).await.unwrap_or(Err(silent))
}

/// What only a server's own answer shows.
fn of_server(own: &Value) -> impl Iterator<Item = Finding> + use<> {
    let (runtime, version) = (&own["stats"]["runtime"], string(&own["config"]["Version"]["Version"]));
    let numbers = Vec::from_iter(version.split('.').map_while(|number| number.parse::<u32>().ok()));
    let is_old = !numbers.is_empty() && numbers < vec![1, 4];
    let old = is_old.then(|| format!("the import reads Nomad 1.4 and later; upgrade this {version} first"));
    let machine = nodes::of_machine(string(&runtime["kernel.name"]), string(&runtime["arch"]));
    old.map(Finding::stops).into_iter().chain(machine)
}
