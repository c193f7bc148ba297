//! Writes the reference's tables of job files: keys and types from the parser's tables, meanings from the comments on
//! the API's fields, and defaults from `defaults.rs`. Each block keeps the example that the page has for it.

use std::collections::BTreeMap;

use jobspec::{BlockOutline, KeyOutline};
use model::openapi_schema::{Described, Object, SchemaRegistry};
use serde_json::Value;

use super::defaults;

/// A place where a block can stand.
struct Place<'a> {
    /// The blocks that lead to it from `job`, ending with itself.
    path: Vec<&'a KeyOutline>,
    block: &'a BlockOutline,
    /// Its type in the API.
    object: Option<&'static Object>,
    /// True if it or a block around it is not supported.
    unsupported: bool,
}

/// `examples` has them by heading.
pub(super) fn markdown(examples: &BTreeMap<&str, &str>) -> String {
    let (job, mut registry) = (jobspec::outline(), SchemaRegistry::default());
    api::job::Job::schema(&mut registry);
    let mut places = Vec::new();
    let top =
        Place { path: Vec::new(), block: &job, object: Some(api::job::Job::OBJECT), unsupported: false };
    collect(top, &registry, &mut places);
    let mut homes = homes(&places);
    homes.sort_by_key(|home| (home.unsupported, !["job", "group", "group.task"].contains(&&*home.title())));
    homes.iter().map(|home| home.section(&places, &homes, examples.get(&*home.title()).copied())).collect()
}

fn collect<'a>(place: Place<'a>, registry: &SchemaRegistry, places: &mut Vec<Place<'a>>) {
    for key in &place.block.keys {
        let Some(block) = &key.block else { continue };
        let field = place.object.map(|object| &registry.schemas[object.name]["properties"][key.json]);
        let object = field.and_then(referenced).map(|name| registry.objects[name]);
        let about = place.object.and_then(|object| object.about_field(key.json));
        let unsupported = place.unsupported || about.is_some_and(|about| about.starts_with("Not supported"));
        collect(
            Place { path: [&place.path[..], &[key]].concat(), block, object, unsupported },
            registry,
            places,
        );
    }
    places.push(place);
}

/// The name of the first schema that a field refers to.
fn referenced(schema: &Value) -> Option<&str> {
    match schema {
        Value::Object(members) if members.contains_key("$ref") => schema["$ref"].as_str()?.rsplit('/').next(),
        Value::Object(members) => members.values().find_map(referenced),
        Value::Array(items) => items.iter().find_map(referenced),
        _ => None,
    }
}

/// For each kind of block, the one place where the page describes it: the outermost in a group at which it is stored.
fn homes<'a>(places: &'a [Place<'a>]) -> Vec<&'a Place<'a>> {
    let mut ranked: Vec<&Place<'_>> = places.iter().collect();
    ranked.sort_by_key(|place| (!place.title().starts_with("group"), place.path.len()));
    let mut homes: Vec<&Place<'_>> = Vec::new();
    for first in &ranked {
        if homes.iter().all(|home| home.block != first.block) {
            let mut same = ranked.iter().filter(|place| place.block == first.block);
            homes.push(same.find(|place| !defaults::of_block(&place.path, "").is_null()).unwrap_or(first));
        }
    }
    homes.sort_by_key(|home| (!home.path.is_empty(), home.title()));
    homes
}

impl Place<'_> {
    fn title(&self) -> String {
        let names: Vec<_> = self.path.iter().map(|key| key.name).collect();
        if names.is_empty() { "job".to_owned() } else { names.join(".") }
    }

    fn link(&self, text: &str) -> String {
        format!("[`{text}`](#{})", self.title().replace('.', ""))
    }

    fn section(&self, places: &[Place<'_>], homes: &[&Place<'_>], example: Option<&str>) -> String {
        let mut sentences = Vec::new();
        if let Some(object) = self.object.filter(|_| !self.path.is_empty()) {
            sentences.push(self.with_keys(object.about.trim(), homes));
        }
        if self.unsupported
            && !sentences.concat().contains("Drover")
            && !sentences.concat().contains("supported")
        {
            sentences.push("Drover parses this block and does not support it.".to_owned());
        }
        sentences.extend(self.label());
        let name = self.path.last().map(|key| key.name);
        let twins = places.iter().filter(|place| place.block == self.block && !place.unsupported);
        let twins = twins.filter(|place| place.path.last().map(|key| key.name) == name);
        let outer = twins.filter_map(|place| place.path.split_last()).map(|(_, outer)| outer.last());
        let mut outer: Vec<_> = outer.map(|key| format!("`{}`", key.map_or("job", |key| key.name))).collect();
        outer.sort();
        outer.dedup();
        if outer.len() > 1 {
            sentences.push(format!("It can stand in {}.", outer.join(", ")));
        }
        let stored = ["", "type = \"batch\""].map(|job_keys| defaults::of_block(&self.path, job_keys));
        let rows: String = self.block.keys.iter().map(|key| self.row(key, &stored, homes)).collect();
        let head =
            if rows.is_empty() { "" } else { "\n| key | type | default | meaning |\n|---|---|---|---|\n" };
        let example = example.map(|text| format!("\n```hcl\n{text}```\n")).unwrap_or_default();
        format!("\n## {}\n\n{}\n{example}{head}{rows}", self.title(), sentences.join(" "))
    }

    fn label(&self) -> Option<String> {
        Some(match (self.block.label?, self.object) {
            ("label", _) => "The label is the default of `id` and `name`.".to_owned(),
            ("Type", _) => "The label is `cpu` or `mem`.".to_owned(),
            (field, Some(object)) => format!("The label is t{}", &object.about_field(field).unwrap()[1..]),
            (_, None) => "The label is its name.".to_owned(),
        })
    }

    /// `stored` has the block as it is stored in a service job and in a batch job.
    fn row(&self, key: &KeyOutline, stored: &[Value; 2], homes: &[&Place<'_>]) -> String {
        let about = Some(key.about).filter(|about| !about.is_empty());
        let about = about.or_else(|| self.object?.about_field(key.json));
        let about = about.unwrap_or_else(|| panic!("{}.{} needs an `about`", self.title(), key.name));
        let home = homes.iter().find(|home| Some(home.block) == key.block.as_ref());
        let name = home.map_or(format!("`{}`", key.name), |home| home.link(key.name));
        let [service, batch] = stored.each_ref().map(|block| defaults::as_hcl(key, &block[key.json]));
        let default = match () {
            () if key.required => "required".to_owned(),
            () if key.kind.starts_with("block") || about.starts_with("Obsolete") => String::new(),
            () if service == batch || key.name == "type" => service,
            () => format!("{service}; batch: {batch}"),
        };
        format!("| {name} | {} | {default} | {} |\n", key.kind, self.with_keys(about, homes))
    }

    /// Replaces the names of the API's fields in a text by the keys of a job file.
    fn with_keys(&self, text: &str, homes: &[&Place<'_>]) -> String {
        let keys = || self.block.keys.iter().chain(homes.iter().flat_map(|home| &home.block.keys));
        let part = |(at, part)| match keys().find(|key| at % 2 == 1 && key.json == part) {
            Some(key) => key.name,
            None => part,
        };
        text.split('`').enumerate().map(part).collect::<Vec<_>>().join("`")
    }
}
