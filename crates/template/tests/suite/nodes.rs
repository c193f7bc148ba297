//! `datacenters`, `nodes` and `node`: what they ask of Consul or of the servers, and what they make of the answers.

use serde_json::{Value, json};
use template::{Backends, NodeQuery, Options, Remote, Source, Template};

enum Catalog {
    Consul,
    Servers,
    Refusing,
}

fn node(name: &str, datacenter: &str) -> Value {
    json!({"Node": name, "Datacenter": datacenter, "Address": "192.0.2.1", "Meta": {"rack": "r1"}})
}

fn with_services(name: &str) -> Value {
    let services =
        json!({"1": {"ID": "1", "Service": "web", "Tags": ["y", "x"]}, "2": {"ID": "2", "Service": "db"}});
    json!({"Node": node(name, "east"), "Services": services})
}

impl Source for Catalog {
    fn environment(&self, name: &str) -> Option<String> {
        (name == "node.unique.name").then(|| "c".to_owned())
    }
    fn backends(&self) -> Backends {
        Backends { consul: matches!(self, Catalog::Consul), ..Backends::default() }
    }
    fn nodes(&self, query: &NodeQuery) -> Option<Result<Value, String>> {
        Some(match (self, query) {
            (Catalog::Refusing, _)
            | (
                _,
                NodeQuery::Mesh(_) | NodeQuery::MayHaveLeaf(_) | NodeQuery::Routes(_) | NodeQuery::Ingress(_),
            ) => Err("too old".to_owned()),
            (_, NodeQuery::Datacenters) => Ok(json!(["east", "west"])),
            (_, NodeQuery::All) => Ok(json!([node("a", "west"), node("b", "east"), node("c", "east")])),
            (_, NodeQuery::One(name)) => Ok(if name.is_empty() { with_services("c") } else { Value::Null }),
        })
    }
    fn remote(&self, request: &Remote) -> Option<Result<Value, String>> {
        let Remote::Consul(read) = request else { return None };
        Some(Ok(match read.route {
            "agent/self" => json!("own"),
            "catalog/datacenters" if read.only_reachable => json!(["west"]),
            "catalog/datacenters" => json!(["west", "east"]),
            "catalog/nodes" => json!([node("z", &read.datacenter), node("y", &read.datacenter)]),
            "catalog/services" => json!({&read.datacenter: []}),
            _ => with_services(&read.name),
        }))
    }
}

/// The text, or else what the template waits for, or else its error.
fn render(catalog: &Catalog, text: &str) -> String {
    let options =
        Options { namespace: "default", region: "global", error_on_missing_key: false, denied: &[] };
    let rendered = Template::for_task(text, "", "").expect("the template is valid").render(catalog, options);
    match rendered.text {
        _ if !rendered.missing.is_empty() => Vec::from_iter(rendered.missing).join(", "),
        Ok(text) => String::from_utf8_lossy(&text).into_owned(),
        Err(error) => error.to_string(),
    }
}

const NODE: &str = "{{ with node }}{{ .Node.Node }} {{ .Node.Meta.rack }}{{ range .Services }} {{ .Service }}{{ .Tags }}{{ end }}{{ end }}";

#[test]
fn consuls_answers_are_sorted_unless_it_has_sorted_them_by_distance() {
    for (text, expected) in [
        ("{{ datacenters }} {{ datacenters true }}", "[east west] [west]"),
        ("{{ range nodes `@` `east` }}{{ .Node }}@{{ .Datacenter }} {{ end }}", "y@east z@east "),
        ("{{ range nodes `~_agent` }}{{ .Node }}{{ end }}", "zy"),
        ("{{ range services `@west` }}{{ .Name }}{{ end }}", "west"),
        (NODE, "own r1 db[] web[x y]"),
    ] {
        assert_eq!(render(&Catalog::Consul, text), expected, "{text}");
    }
}

#[test]
fn the_servers_answers_are_narrowed_to_a_datacenter() {
    for (text, expected) in [
        ("{{ range datacenters }}{{ . }}={{ len (nodes (print `@` .)) }} {{ end }}", "east=2 west=1 "),
        (
            "{{ range nodes `~_agent` }}{{ .Node }}{{ end }} {{ range nodes `~b` }}{{ .Node }}{{ end }}",
            "cab bac",
        ),
        (NODE, "c r1 db[] web[x y]"),
        ("{{ if or (node `gone`).Node (node `@west`).Node }}found{{ end }}", ""),
    ] {
        assert_eq!(render(&Catalog::Servers, text), expected, "{text}");
    }
}

#[test]
fn a_refusal_of_the_servers_is_named_while_the_task_waits() {
    let waits = render(&Catalog::Refusing, "{{ nodes `@east` }}{{ with node }}{{ .Node.Node }}{{ end }}");
    assert_eq!(waits, "catalog.node (too old), catalog.nodes(@east) (too old)");
}

#[test]
fn what_needs_a_licence_is_refused_by_name() {
    for (text, end) in [
        (
            "{{ partitions }}",
            "calling partitions: it needs Consul's partitions or peers, which are not supported",
        ),
        ("{{ nodes `?ns=a` }}", "catalog.nodes: Consul's namespaces, partitions and peers are not supported"),
        ("{{ key `a/b?ns=a` }}", "calling key: Consul's namespaces, partitions and peers are not supported"),
        ("{{ node `../kv` }}", "catalog.node: invalid format: \"../kv\""),
        ("{{ nodes `east` }}", "catalog.nodes: invalid format: \"east\""),
    ] {
        let error = render(&Catalog::Consul, text);
        assert!(error.ends_with(end), "{error}");
    }
}
