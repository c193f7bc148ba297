//! Cluster health checks over HTTP: all servers respond, agree on the members and have caught up.

use std::time::Duration;

use eventually::within;
use serde_json::Value;

use crate::workload::http::Http;

/// Timeout for electing a leader and for becoming healthy.
pub(super) const TIMEOUT: Duration = Duration::from_secs(120);
pub(super) const PAUSE: Duration = Duration::from_millis(200);

async fn read(http: &Http, url: String) -> Result<Value, String> {
    let answer = http.get(url.clone()).await.map_err(|failure| format!("{url}: {failure:?}"))?;
    if answer.ok() { Ok(answer.body) } else { Err(format!("{url}: {} {}", answer.status, answer.body)) }
}

/// The reason why the cluster is unhealthy, if any.
pub(super) async fn unhealthy_reason(http: &Http, addresses: &[String]) -> Option<String> {
    let mut voters: Option<Vec<String>> = None;
    for address in addresses {
        let known = read(http, format!("{address}/v1/operator/raft/configuration?stale")).await;
        let known = match known {
            Ok(known) => known,
            Err(error) => return Some(error),
        };
        let members = known["Servers"].as_array().into_iter().flatten();
        let members = members.filter(|member| member["Voter"] == true);
        let mut ids: Vec<String> =
            members.map(|member| format!("{}={}", member["Node"], member["ID"])).collect();
        ids.sort();
        if ids.len() != addresses.len() || voters.as_ref().is_some_and(|voters| *voters != ids) {
            return Some(format!("{address} has the voters {ids:?}"));
        }
        voters = Some(ids);
        // A successful consistent read proves that the server has caught up.
        if let Err(error) = read(http, format!("{address}/v1/jobs?per_page=1")).await {
            return Some(error);
        }
    }
    None
}

/// Whether a server considers itself leader. `None` if it does not respond.
pub(super) async fn leads(http: &Http, address: &str) -> Option<bool> {
    let own = read(http, format!("{address}/v1/agent/self")).await.ok()?;
    Some(own["stats"]["nomad"]["leader"] == "true")
}

/// Waits for a ready leader. Returns it and the followers.
pub(super) async fn roles(http: &Http, addresses: &[String]) -> anyhow::Result<(usize, Vec<usize>)> {
    let leader = within(TIMEOUT, "a leader", || async {
        for (server, address) in addresses.iter().enumerate() {
            if leads(http, address).await == Some(true) {
                return Some(server);
            }
        }
        None
    });
    let leader = leader.await?;
    Ok((leader, (0..addresses.len()).filter(|other| *other != leader).collect()))
}

/// Looks up a server's ID in a Raft configuration.
pub(super) fn id_of(configuration: &Value, name: &str) -> Option<String> {
    let named =
        |member: &&Value| member["Node"].as_str().is_some_and(|node| node.starts_with(&format!("{name}.")));
    Some(configuration["Servers"].as_array()?.iter().find(named)?["ID"].as_str()?.to_owned())
}

/// Requests a leadership transfer. Under load it may fail, which is acceptable.
pub(super) async fn transfer(http: &Http, address: &str, to: &str) {
    let Ok(known) = read(http, format!("{address}/v1/operator/raft/configuration")).await else { return };
    let Some(id) = id_of(&known, to) else { return };
    let url = format!("{address}/v1/operator/raft/transfer-leadership?id={id}");
    let _ = http.ask(reqwest::Method::PUT, url, None).await;
}
