//! Finds the servers and nodes whose addresses a server's RPC port would refuse. Pure but for the look-up of names.

use std::collections::BTreeSet;
use std::net::IpAddr;

use config::{Callers, OpenPort};
use serde_json::Value;

use super::string;
use super::verdict::{Finding, Verdict};

/// `shown` is a server's configuration in a response of `/v1/agent/self`, and `members` that of `/v1/agent/members`.
pub(super) async fn check(shown: &Value, members: &Value, nodes: &[Value], verdict: &mut Verdict) {
    if shown["TLSConfig"]["EnableRPC"] == true {
        return;
    }
    let port = if shown["ACL"]["Enabled"] == true { OpenPort::RpcUnderAcls } else { OpenPort::Rpc };
    let servers =
        members["Members"].as_array().into_iter().flatten().filter(|member| member["Status"] != "left");
    let servers = servers.map(|member| ("server", string(&member["Name"]), string(&member["Addr"])));
    let up = nodes.iter().filter(|node| node["Status"] != "down");
    let mut machines = Vec::new();
    for (noun, name, address) in
        servers.chain(up.map(|node| ("node", string(&node["Name"]), string(&node["HTTPAddr"]))))
    {
        let found = transport::addresses_of(&transport::with_port(address, 1)).await.unwrap_or_default();
        machines.extend(found.first().map(|found| (noun, name, found.ip())));
    }
    let of_servers: BTreeSet<IpAddr> =
        machines.iter().filter(|(noun, ..)| *noun == "server").map(|(.., ip)| *ip).collect();
    // A server serves its own machine.
    let is_refused = |ip: IpAddr| {
        !ip.is_loopback()
            && of_servers.iter().any(|server| *server != ip)
            && !Callers::default().serves_other_machine(port, ip)
    };
    // The API shows the address that a node advertises, and not the one from which it calls.
    let has_private_way =
        of_servers.iter().all(|ip| !ip.is_loopback() && Callers::default().serves_other_machine(port, *ip));
    for (noun, name, ip) in machines.into_iter().filter(|(.., ip)| is_refused(*ip)) {
        let text = format!(
            "{}; turn TLS on, or put its address into trusted_networks on every server",
            port.serves()
        );
        let finding = if noun == "node" && has_private_way {
            Finding::differs(format!("this matters only if it calls the servers from that address: {text}"))
        } else {
            Finding::stops(text)
        };
        verdict.add(noun, &format!("{name:?} at {ip}"), [finding]);
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[tokio::test]
    async fn a_node_with_a_public_address_may_call_private_servers_from_another_one() {
        let nodes = [json!({"Name": "b2", "HTTPAddr": "203.0.113.12:4646", "Status": "ready"})];
        for (server, status) in [("10.0.0.11", 0), ("203.0.113.11", 2)] {
            let mut verdict = Verdict::default();
            check(&Value::Null, &json!({"Members": [{"Name": "b1", "Addr": server}]}), &nodes, &mut verdict)
                .await;
            assert!(verdict.to_string().contains("\"b2\" at 203.0.113.12"), "{verdict}");
            assert_eq!(verdict.answer().0, status, "{verdict}");
        }
    }
}
