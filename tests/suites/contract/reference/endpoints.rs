//! Writes the pages of the API's endpoints, one for each tag of the OpenAPI document, and their overview.

use std::collections::BTreeMap;

use serde_json::Value;

use super::examples::Example;
use super::layout::{self, table, text};
use super::{WITHOUT_EXAMPLE, types};

/// Parameters that the overview explains once, by its headings.
const SHARED: [(&str, &[&str]); 4] = [
    ("Every request", &["region", "pretty"]),
    ("Namespaces", &["namespace"]),
    ("Reads", &["index", "wait", "stale"]),
    ("Lists", &["prefix", "filter", "per_page", "next_token", "reverse"]),
];

/// An operation of the document.
pub(super) struct Endpoint<'a> {
    method: &'a str,
    path: &'a str,
    operation: &'a Value,
}

/// Every operation but the POSTs, which repeat the PUTs.
pub(super) fn all(document: &Value) -> impl Iterator<Item = Endpoint<'_>> {
    document["paths"].as_object().unwrap().iter().flat_map(|(path, methods)| {
        let methods = methods.as_object().unwrap().iter().filter(|(method, _)| *method != "post");
        methods.map(move |(method, operation)| Endpoint { method, path, operation })
    })
}

pub(super) fn sections(document: &Value) -> impl Iterator<Item = &str> {
    document["tags"].as_array().unwrap().iter().map(|tag| tag["name"].as_str().unwrap())
}

pub(super) fn file_of(section: &str) -> String {
    format!("{}.md", anchor(section))
}

/// The shared parameters, the errors and the refused routes.
pub(super) fn overview(document: &Value) -> String {
    let parameters: Vec<&Value> = all(document).flat_map(|endpoint| endpoint.parameters()).collect();
    let mut page = "\n## Shared parameters\n".to_owned();
    for (heading, names) in SHARED {
        let find = |name: &&str| {
            *parameters
                .iter()
                .find(|parameter| parameter["name"] == *name && parameter["in"] == "query")
                .unwrap()
        };
        let rows = table(["parameter", "type", "meaning"], names.iter().map(find).map(parameter));
        page += &format!("\n### {heading}\n{rows}");
    }
    let errors = document["components"]["responses"].as_object().unwrap();
    page += "\n## Errors\n\nThe body of an error is plain text. Each endpoint lists the causes that are its own.\n";
    page += &table(
        ["status", "meaning"],
        errors.iter().map(|(status, response)| [status.clone(), text(&response["description"])]),
    );

    let mut refused: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for endpoint in all(document).filter(Endpoint::is_refused) {
        refused.entry(text(&endpoint.operation["summary"])).or_default().push(endpoint.route());
    }
    for (path, why) in document["x-refused-paths"].as_object().unwrap() {
        refused.entry(text(why)).or_default().push(format!("`{path}`"));
    }
    let mut rows: Vec<_> = refused.into_iter().map(|(why, routes)| [routes.join(", "), why]).collect();
    rows.sort_by_key(|[routes, _]| routes.split_once('/').unwrap().1.to_owned());
    page + "\n## Refused routes\n" + &table(["route", "what happens"], rows.into_iter())
}

/// The endpoints of one section, in the order of their examples.
pub(super) fn page(document: &Value, section: &str, examples: &[Example]) -> String {
    let mut endpoints: Vec<_> = all(document)
        .filter(|endpoint| endpoint.operation["tags"][0] == section && !endpoint.is_refused())
        .map(|endpoint| (examples.iter().position(|example| example.operation == endpoint.name()), endpoint))
        .collect();
    endpoints.sort_by_key(|(at, _)| at.unwrap_or(usize::MAX));
    let row = |(_, endpoint): &(_, Endpoint<'_>)| {
        let summary = text(&endpoint.operation["summary"]);
        [endpoint.route(), format!("[{summary}](#{})", anchor(&summary))]
    };
    let sections =
        endpoints.iter().map(|(at, endpoint)| endpoint.section(document, at.map(|at| &examples[at])));
    table(["endpoint", "purpose"], endpoints.iter().map(row)) + &sections.collect::<String>()
}

impl<'a> Endpoint<'a> {
    pub(super) fn name(&self) -> String {
        format!("{} {}", self.method, self.path)
    }

    pub(super) fn is_refused(&self) -> bool {
        self.operation["x-refused"] == true
    }

    fn route(&self) -> String {
        format!("`{} {}`", self.method.to_uppercase(), self.path)
    }

    fn parameters(&self) -> std::slice::Iter<'a, Value> {
        self.operation["parameters"].as_array().unwrap().iter()
    }

    fn section(&self, document: &Value, example: Option<&Example>) -> String {
        let mut page = format!("\n## {}\n\n{}\n", text(&self.operation["summary"]), self.route());
        if let Some(description) = self.operation["description"].as_str() {
            page += &format!("\n{description}\n");
        }
        page += &format!("\n**Permissions:** {}\n", text(&self.operation["x-rights"]));
        page += &(self.own_parameters() + &self.body(document) + &self.responses());
        match example {
            Some(example) => page + &shown(example),
            None => {
                let (_, why) = WITHOUT_EXAMPLE.iter().find(|(name, _)| *name == self.name()).unwrap();
                page + &format!("\nThere is no example of this request. {why}\n")
            }
        }
    }

    fn own_parameters(&self) -> String {
        let group = |parameter: &Value| {
            SHARED.iter().position(|(_, names)| {
                parameter["in"] == "query" && names.iter().any(|name| parameter["name"] == *name)
            })
        };
        let own = self.parameters().filter(|parameter| group(parameter).is_none());
        let mut page = table(["parameter", "type", "meaning"], own.map(parameter));
        let link = |parameter: &Value| {
            let (heading, _) = SHARED[group(parameter).filter(|group| *group > 0)?];
            Some(format!("[`{}`](README.md#{})", text(&parameter["name"]), anchor(heading)))
        };
        let shared: Vec<_> = self.parameters().filter_map(link).collect();
        if !shared.is_empty() {
            page += &format!("\n**Shared parameters:** {}.\n", shared.join(", "));
        }
        page
    }

    fn body(&self, document: &Value) -> String {
        let Some(body) = self.operation.get("requestBody") else { return String::new() };
        let optional = if body["required"] == true { "" } else { ", optional" };
        let mut page = format!("\n**Body{optional}:** {}.\n", content(body));
        // A type that exists only for this request is shown in place.
        let reference = text(&body["content"]["application/json"]["schema"]["$ref"]);
        if reference.ends_with("Request") {
            let schema = document.pointer(&reference[1..]).unwrap();
            page += &table(["field", "type", "meaning"], types::fields(schema, "types.md"));
        }
        page
    }

    fn responses(&self) -> String {
        let responses = self.operation["responses"].as_object().unwrap();
        let row = |(status, response): (&String, &Value)| match status.as_str() {
            "101" => [status.clone(), "The connection becomes a WebSocket.".to_owned()],
            "200" | "204" => [status.clone(), format!("Success, with {}.", content(response))],
            _ => [status.clone(), text(&response["description"])],
        };
        table(
            ["status", "response"],
            responses.iter().filter(|(_, response)| response.get("description").is_some()).map(row),
        )
    }
}

fn parameter(own: &Value) -> [String; 3] {
    let name = text(&own["name"]);
    let name = if own["in"] == "path" { format!("`{{{name}}}`") } else { format!("`{name}`") };
    [name, types::in_words(&own["schema"], ""), text(&own["description"])]
}

/// The formats of a body, in words.
fn content(body: &Value) -> String {
    let format = |(kind, media): (&String, &Value)| {
        let words = types::in_words(&media["schema"], "types.md");
        match kind.as_str() {
            "application/json" if media["x-stream"] == true => format!("a stream of {words}"),
            "application/json" if words.starts_with(['[', 'a']) => words,
            "application/json" => format!("a JSON {words}").replace("a JSON empty", "an empty"),
            "text/plain" => "plain text".to_owned(),
            "text/html" => "HTML".to_owned(),
            _ => "raw bytes".to_owned(),
        }
    };
    let formats: Vec<_> = body["content"].as_object().into_iter().flatten().map(format).collect();
    if formats.is_empty() { "no body".to_owned() } else { formats.join(", or ") }
}

fn shown(example: &Example) -> String {
    let answer = match &example.answer {
        Value::Null => String::new(),
        line if example.exchange.content_type != "application/json" => {
            format!("\n```text\n{}\n```\n", text(line))
        }
        value => format!("\n```json\n{}\n```\n", layout::json(value, 100)),
    };
    format!("\n```sh\n{}\n```\n{answer}", example.command)
}

/// The fragment that a heading gets.
fn anchor(heading: &str) -> String {
    heading.to_lowercase().replace([',', '\''], "").replace(' ', "-")
}
