//! Writes the routes as a file for Traefik. It is JSON, which Traefik reads as YAML.
//!
//! Traefik runs its files through Go's templates. No text of a user can have a brace, so none becomes an action.

use std::collections::BTreeMap;
use std::net::Ipv4Addr;

use model::Node;
use serde_json::{Map, Value, json};

use super::{Host, Route, Routes};

/// The service without servers, which responds with 503.
const CLOSED: &str = "closed";
/// The middleware that admits no address, and so responds with 403.
const FORBIDDEN: &str = "forbidden";
/// The middleware that admits every visitor whose own address is known.
const NOT_RELAYED: &str = "not-relayed";
/// Above that of every path, and below that of the CA's challenges.
const AMBIGUOUS_PRIORITY: usize = 999;

impl Routes {
    /// The name of a route in Traefik's file and in its counts.
    pub fn router(host: &str, path: &str) -> String {
        format!("{}{}", host.replace('.', "_"), path.replace('/', "~").replace('.', "+"))
    }

    /// The file for the proxy of this node. `relay` is the address from which visitors seem to come whose own address
    /// the proxy cannot see. No `allow=` admits it, although it may lie in a private range of the list.
    pub fn for_traefik(&self, proxy: &Node, trusted_proxies: &[String], relay: Option<Ipv4Addr>) -> Value {
        let mut file = File { trusted_proxies, relay, ..File::default() };
        // Traefik repeats only a request of which it has sent nothing.
        file.middlewares.insert("retry".to_owned(), json!({"retry": {"attempts": 3}}));
        file.services.insert(CLOSED.to_owned(), json!({"loadBalancer": {"passHostHeader": true}}));
        for (name, host) in &self.hosts {
            for (path, route) in &host.routes {
                let router = Routes::router(name, path);
                let mut entry = json!({
                    "rule": rule(name, path), "priority": 1 + path.len(), "tls": {},
                    "service": file.service(&router, route, proxy),
                });
                if route.closed.is_none() {
                    entry["middlewares"] = file.middlewares(&router, &host.namespace, route).into();
                }
                file.routers.insert(router, entry);
            }
            if let Some(rule) = ambiguous_paths(name, host) {
                file.middlewares
                    .insert(FORBIDDEN.to_owned(), json!({"ipAllowList": {"sourceRange": ["0.0.0.0/32"]}}));
                let entry = json!({
                    "rule": rule, "priority": AMBIGUOUS_PRIORITY, "tls": {}, "service": CLOSED, "middlewares": [FORBIDDEN],
                });
                file.routers.insert(Routes::router(name, "//"), entry);
            }
        }
        let mut http = json!({"middlewares": file.middlewares, "services": file.services});
        // Traefik refuses a whole file that has an empty section.
        if !file.routers.is_empty() {
            http["routers"] = file.routers.into();
        }
        json!({"http": http})
    }
}

/// Applications differ in whether case and `;parameters` count in a path, so a restriction covers all of these.
fn rule(host: &str, path: &str) -> String {
    match path {
        "" => format!("Host(`{host}`)"),
        path => format!("Host(`{host}`) && PathRegexp(`(?i)^{}([/;]|$)`)", path.replace('.', "[.]")),
    }
}

/// The requests to a host with restrictions on some paths that an application may take for another route's.
///
/// Traefik routes `/a%2F..%2Fadmin` and `/;x/admin` as they are written, and many applications read them as `/admin`.
/// Deeper than the host's paths go, only a hidden `..` can change the route, so `%2F` may be part of a name there.
fn ambiguous_paths(name: &str, host: &Host) -> Option<String> {
    let depth = host.routes.keys().map(|path| path.matches('/').count()).max().filter(|depth| *depth > 0)?;
    if host.routes.values().all(|route| route.closed.is_none() && !route.options.restricts()) {
        return None;
    }
    let hidden = r"%2f|%5c|%3b|\\";
    let early = format!("^{}/[^/]*({hidden}|;[^/]*/)", "(/[^/]*)?".repeat(depth - 1));
    let upwards = format!("(/|{hidden})(%2e|[.])(%2e|[.])(/|;|$|{hidden})");
    Some(format!("Host(`{name}`) && PathRegexp(`(?i){early}|{upwards}`)"))
}

/// The ranges that cover every other address, because Traefik has no list of denials. Each flips one bit of `address`.
fn all_but(address: Ipv4Addr) -> Vec<String> {
    let beside = |bit: u32| format!("{}/{}", Ipv4Addr::from((address.to_bits() >> bit ^ 1) << bit), 32 - bit);
    (0..32).map(beside).chain(["::/0".to_owned()]).collect()
}

#[derive(Default)]
struct File<'a> {
    trusted_proxies: &'a [String],
    relay: Option<Ipv4Addr>,
    routers: Map<String, Value>,
    middlewares: Map<String, Value>,
    services: Map<String, Value>,
    /// The name of the service for each list of servers.
    known: BTreeMap<(bool, Vec<&'a str>), String>,
}

impl<'a> File<'a> {
    fn service(&mut self, router: &str, route: &'a Route, proxy: &'a Node) -> String {
        let backends = Vec::from_iter(route.backends_of(proxy));
        if backends.is_empty() {
            return CLOSED.to_owned();
        }
        let scheme = if route.options.is_grpc { "h2c" } else { "http" };
        let name = self.known.entry((route.options.is_grpc, backends)).or_insert_with_key(|(_, backends)| {
            let servers = Value::from_iter(
                backends.iter().map(|address| json!({"url": format!("{scheme}://{address}")})),
            );
            self.services.insert(
                router.to_owned(),
                json!({"loadBalancer": {"passHostHeader": true, "servers": servers}}),
            );
            router.to_owned()
        });
        name.clone()
    }

    fn middlewares(&mut self, router: &str, namespace: &str, route: &Route) -> Vec<String> {
        let mut names = Vec::new();
        if !route.options.allowed.is_empty() {
            if let Some(relay) = self.relay {
                let new = || json!({"ipAllowList": {"sourceRange": all_but(relay)}});
                self.middlewares.entry(NOT_RELAYED).or_insert_with(new);
                names.push(NOT_RELAYED.to_owned());
            }
            let mut list = json!({"sourceRange": route.options.allowed});
            if !self.trusted_proxies.is_empty() {
                list["ipStrategy"] = json!({"excludedIPs": self.trusted_proxies});
            }
            names.push(format!("allow-{router}"));
            self.middlewares.insert(format!("allow-{router}"), json!({"ipAllowList": list}));
        }
        if let Some(path) = &route.options.logins {
            let name = format!("password+{namespace}+{}", path.replace('/', "+"));
            let new =
                || json!({"basicAuth": {"users": *route.users, "realm": "restricted", "removeHeader": true}});
            self.middlewares.entry(&name).or_insert_with(new);
            names.push(name);
        }
        names.push("retry".to_owned());
        names
    }
}
