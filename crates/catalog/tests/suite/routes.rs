//! Which job gets each host and path, and what closes a route.

use std::net::Ipv4Addr;

use catalog::routes::{Route, Routes, Rules};
use model::node::NodeNetwork;
use model::resources::AllocatedPort;
use model::{AllocId, AllocUpdate, ClientStatus, JobKey, Namespace, Node, NodeId, ServiceRegistration};
use serde_json::json;
use state::{Command, Operation};
use test_cluster::Cluster;

const IP: &str = "10.0.0.1";
const ALLOWED: &str = "default a=*.a.test b=*.b.test c=*.c.test";

struct Site {
    cluster: Cluster,
    node: NodeId,
    port: u16,
}

impl Site {
    fn new() -> Site {
        let mut cluster = Cluster::default();
        let mut node = Node::default();
        (node.resources.cpu_shares, node.resources.memory_mb, node.resources.disk_mb) = (9_000, 9_000, 9_000);
        let (mode, aliases) = ("host".into(), vec!["default".into()]);
        node.resources.networks = vec![NodeNetwork { mode, ip: IP.into(), aliases, ..Default::default() }];
        for name in ["a", "b", "c"] {
            let namespace = Namespace { name: name.to_owned(), ..Namespace::default() }.into();
            cluster.apply(Command::Operate { operation: Operation::PutNamespace { namespace } });
        }
        Site { node: cluster.add_node(node), cluster, port: 8000 }
    }

    /// Registers a version with a tag `https=…` for each of `asked`. What follows a `!` is a whole tag.
    fn declare(&mut self, key: &JobKey, asked: &[impl AsRef<str>]) -> (model::EvalId, Vec<String>) {
        let tags = Vec::from_iter(asked.iter().map(|text| match text.as_ref().strip_prefix('!') {
            Some(as_written) => as_written.to_owned(),
            None => format!("https={}", text.as_ref()),
        }));
        let service = json!({"Name": "web", "Tags": tags, "Provider": "nomad"});
        let group = json!({"Name": "g", "Services": [service], "Tasks": [{"Name": "t", "Driver": "exec"}]});
        let job = json!({"ID": key.id(), "Namespace": key.namespace(), "TaskGroups": [group]});
        let job: api::job::Job = api::json::from_value(&job).unwrap();
        (self.cluster.submit(job.into_model().unwrap()).id, tags)
    }

    /// The same, with one more instance of it.
    fn serve(&mut self, key: &JobKey, asked: &[&str]) -> AllocId {
        let (eval, tags) = self.declare(key, asked);
        self.port += 1;
        let mut plan = self.cluster.plan_on(key, eval, &[self.node]);
        plan.placements[0].given.ports =
            vec![AllocatedPort { value: self.port, host_ip: IP.into(), ..Default::default() }];
        let id = plan.placements[0].alloc_id;
        self.cluster.apply_plan(plan, Vec::new());
        let (service_name, address, port) = ("web".into(), IP.into(), self.port.into());
        let service =
            ServiceRegistration { id: id.text(), service_name, tags, address, port, ..Default::default() };
        self.report(id, ClientStatus::Running, vec![service]);
        id
    }

    fn report(&mut self, id: AllocId, client_status: ClientStatus, services: Vec<ServiceRegistration>) {
        self.cluster.update_alloc(AllocUpdate {
            id,
            client_status,
            services: Some(services),
            ..Default::default()
        });
    }

    /// Only the variable `logins/staff` exists.
    fn routes(&self, limit: usize) -> Routes {
        let logins = |_: &str, path: &str| match path {
            "logins/staff" => Ok(vec!["ann:{SHA}x".to_owned()]),
            _ => Err("the variable is missing".to_owned()),
        };
        let allowed = ALLOWED.parse().unwrap();
        Routes::of(
            &self.cluster.state,
            &Rules { allowed: &allowed, limit, sees_namespace: &|_| true, logins: &logins },
        )
    }

    fn route(&self, path: &str) -> Route {
        self.routes(10).hosts.remove("shop.test").unwrap().routes.remove(path).unwrap()
    }

    fn node(&self) -> &Node {
        self.cluster.state.node(self.node).unwrap()
    }
}

fn key(id: &str) -> JobKey {
    JobKey::new("default", id)
}

fn hosts(namespace: &str, count: usize) -> Vec<String> {
    (0..count).map(|number| format!("h{number}.{namespace}.test")).collect()
}

#[test]
fn a_path_leads_to_another_job_of_the_hosts_namespace_only() {
    let mut site = Site::new();
    site.serve(&key("shop"), &["shop.test"]);
    site.serve(&key("api"), &["shop.test/API/"]);
    site.serve(&JobKey::new("a", "thief"), &["shop.test/login"]);
    let routes = site.routes(10);
    let owners = routes.hosts["shop.test"].routes.iter().map(|(path, route)| (&**path, &*route.job_id));
    assert_eq!(Vec::from_iter(owners), [("", "shop"), ("/api", "api")]);
    assert!(routes.refusals["a"][0].sentence.contains("allow list"));
}

#[test]
fn a_restriction_that_cannot_be_applied_closes_the_route() {
    for tag in [
        "shop.test password=logins/missing",
        "shop.test password=secret",
        "shop.test pasword=logins/staff",
        "shop.test allow=10.0.0.0/33",
        "shop.test allow=",
        "shop.test/{admin} password=logins/staff",
        "Shop.test password=logins/staff",
        "!password=logins/staff",
        "!allow=192.0.2.0/24",
    ] {
        let mut site = Site::new();
        site.serve(&key("shop"), &["shop.test", tag]);
        let file = site.routes(10).for_traefik(site.node(), &[], None);
        assert_eq!(file["http"]["routers"]["shop_test"]["service"], "closed", "{tag}");
        assert_eq!(site.routes(10).refusals["default"].len(), 1, "{tag}");
    }
}

#[test]
fn no_list_of_addresses_admits_a_visitor_whom_docker_has_relayed() {
    let mut site = Site::new();
    site.serve(&key("shop"), &["shop.test", "shop.test/admin allow=172.16.0.0/12"]);
    let relay = Ipv4Addr::new(172, 17, 0, 1);
    let file = site.routes(10).for_traefik(site.node(), &[], Some(relay))["http"].take();
    assert_eq!(file["routers"]["shop_test"]["middlewares"], serde_json::json!(["retry"]));
    let first = file["routers"]["shop_test~admin"]["middlewares"][0].as_str().unwrap();
    let ranges = file["middlewares"][first]["ipAllowList"]["sourceRange"].as_array().unwrap();
    let admits = |visitor: u32| {
        let mut ipv4 = ranges.iter().filter_map(|range| {
            let (address, bits) = range.as_str()?.split_once('/')?;
            Some((address.parse::<Ipv4Addr>().ok()?.to_bits(), 32 - bits.parse::<u32>().ok()?))
        });
        ipv4.any(|(network, shift)| network == visitor >> shift << shift)
    };
    assert!(!admits(relay.to_bits()));
    assert!((0..32).all(|bit| admits(relay.to_bits() ^ 1 << bit)) && admits(0) && admits(u32::MAX));
}

#[test]
fn a_misspelt_restriction_closes_the_path_that_it_means_and_no_more() {
    for tag in [
        "shop.test/admin,password=logins/staff",
        "shop.test:443/admin password=logins/staff",
        "shop.test./admin/ allow=192.0.2.0/24",
        "shop.test/admin/* password=logins/staff",
        "https://shop.test/admin password=logins/staff",
        "! https=shop.test/admin password=logins/staff",
        "!HTTPS = shop.test/admin password=logins/staff",
        "!https://shop.test/admin allow=192.0.2.0/24",
    ] {
        let mut site = Site::new();
        site.serve(&key("shop"), &["shop.test", tag, "!allow=everything"]);
        assert!(site.route("").closed.is_none() && site.route("/admin").closed.is_some(), "{tag}");
        assert!(site.routes(10).refusals["default"][0].sentence.contains("for shop.test/admin:"), "{tag}");
    }
}

#[test]
fn a_restriction_holds_from_its_registration_until_its_last_instance_is_gone() {
    let mut site = Site::new();
    site.serve(&key("shop"), &["shop.test"]);
    site.declare(&key("shop"), &["shop.test password=logins/staff"]);
    assert_eq!(site.route("").users.len(), 1);
    let guarded = site.serve(&key("shop"), &["shop.test password=logins/staff"]);
    site.declare(&key("shop"), &["shop.test"]);
    assert_eq!(site.route("").users.len(), 1);
    site.report(guarded, ClientStatus::Complete, Vec::new());
    assert!(site.route("").users.is_empty());
}

#[test]
fn a_path_that_an_application_may_read_as_a_restricted_one_is_forbidden() {
    let mut site = Site::new();
    site.serve(&key("shop"), &["shop.test", "shop.test/a/admin password=logins/staff"]);
    site.serve(&key("open"), &["open.test", "open.test/api"]);
    let routers = &site.routes(10).for_traefik(site.node(), &[], None)["http"]["routers"];
    assert!(routers["open_test~~"].is_null());
    let pattern =
        regex::Regex::new(routers["shop_test~~"]["rule"].as_str().unwrap().split('`').nth(3).unwrap())
            .unwrap();
    for path in [
        "/a%2Fadmin",
        "/a/admin%2fx",
        "/a;x/admin",
        "/a/;x/admin",
        r"/a\admin",
        "/b/c/..%2F..%2Fa/admin",
        "/b/c/d/..;/x",
    ] {
        assert!(pattern.is_match(path), "{path}");
    }
    for path in ["/", "/a/admin/x", "/cart;jsessionid=1", "/api/projects/group%2Fname", "/a..b/c../..d"] {
        assert!(!pattern.is_match(path), "{path}");
    }
}

#[test]
fn a_proxy_that_knows_no_restrictions_gets_no_instance_of_a_host_with_one() {
    let mut site = Site::new();
    site.serve(&key("shop"), &["shop.test", "shop.test/admin allow=192.0.2.0/24"]);
    let told = site.routes(10).for_template(site.node(), &|_| true);
    assert_eq!(told["Routes"][0]["Backends"], json!([]));
}

#[test]
fn a_host_moves_to_an_older_job_only_when_that_one_serves() {
    let mut site = Site::new();
    site.declare(&key("older"), &["other.test"]);
    site.serve(&key("shop"), &["shop.test"]);
    site.declare(&key("older"), &["shop.test"]);
    assert_eq!(site.route("").job_id, "shop");
    site.serve(&key("older"), &["shop.test"]);
    assert_eq!(site.route("").job_id, "older");
}

#[test]
fn a_namespace_at_its_limit_keeps_its_older_hosts_and_costs_no_other_namespace_one() {
    let mut site = Site::new();
    site.declare(&JobKey::new("a", "first"), &["zebra.a.test"]);
    site.declare(&JobKey::new("a", "flood"), &hosts("a", 3_000));
    site.declare(&key("shop"), &["shop.test"]);
    let routes = site.routes(500);
    assert_eq!(routes.hosts.len(), 501);
    assert!(routes.hosts.contains_key("zebra.a.test") && routes.hosts.contains_key("shop.test"));
    assert!(routes.refusals["a"].len() <= 100 && routes.refusals["a"][0].sentence.contains("limit of 500"));
}

#[test]
fn the_limit_for_all_costs_only_the_namespaces_with_the_most_hosts() {
    let mut site = Site::new();
    for namespace in ["a", "b", "c"] {
        site.declare(&JobKey::new(namespace, "flood"), &hosts(namespace, 1_000));
    }
    site.declare(&key("shop"), &["shop.test"]);
    let routes = site.routes(1_000);
    assert_eq!(routes.hosts.len(), model::ingress::ROUTES_MAX);
    assert!(routes.hosts.contains_key("shop.test") && !routes.refusals.contains_key("default"));
}

/// Every tag that these pieces make, all at once.
#[test]
fn no_tag_of_another_namespace_changes_a_route_or_puts_an_action_into_the_file() {
    let mut site = Site::new();
    site.serve(&key("shop"), &["shop.test password=logins/staff"]);
    let before = site.routes(500).for_traefik(site.node(), &[], None);
    let mut tags = Vec::new();
    for host in ["shop.test", "SHOP.test", "shop_test", "x.a.test", "closed", "x.a.test`) || Host(`shop.test"]
    {
        for path in ["", "/", "/..", "/p", "/{{.}}", "/`", "/a.b", "/a~b"] {
            for word in
                ["", "grpc", "password=logins/staff", "password=logins/{{.}}", "allow=::/0", "allow={{.}}"]
            {
                tags.push(format!("{host}{path} {word}"));
            }
        }
    }
    site.serve(&JobKey::new("a", "{{.}}"), &Vec::from_iter(tags.iter().map(String::as_str)));
    let after = site.routes(500).for_traefik(site.node(), &[], None);
    assert!(!after.to_string().contains("{{"));
    for (section, entries) in before["http"].as_object().unwrap() {
        for (name, entry) in entries.as_object().unwrap() {
            assert_eq!(&after["http"][section][name], entry, "{section} {name}");
        }
    }
    let rules =
        after["http"]["routers"].as_object().unwrap().values().map(|router| router["rule"].to_string());
    assert_eq!(rules.filter(|rule| rule.contains("shop.test")).count(), 1);
}
