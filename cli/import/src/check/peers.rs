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
    for (noun, name, ip) in machines.into_iter().filter(|(.., ip)| is_refused(*ip)) {
        let text = format!(
            "{}; turn TLS on, or put its address into trusted_networks on every server",
            port.serves()
        );
        verdict.add(noun, &format!("{name:?} at {ip}"), [Finding::stops(text)]);
    }
}
