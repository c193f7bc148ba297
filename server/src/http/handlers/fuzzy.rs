//! Fuzzy search: finds a substring in names, including those of the parts of jobs.

use std::collections::BTreeMap;
use std::sync::Arc;

use acl::{Capability, Rights, Scope};
use api::search::{FuzzyMatch, FuzzyResponse, FuzzySearchRequest};
use model::{Job, Task};
use state::{State, Table};

use super::search::{contexts, in_context, may_search};
use crate::http::HttpApp;
use crate::http::blocking::{self, Found};
use app::requests::error::ApiError;
use app::requests::limits::SearchLimits;
use app::requests::message::namespace_or_default;
use app::requests::message::{Request, Response};

/// Contexts whose objects have only an id, and are searched by id prefix.
const BY_PREFIX: [&str; 5] = ["evals", "deployment", "volumes", "scaling_policy", "host_volumes"];

pub(crate) async fn search(app: &Arc<HttpApp>, request: &Request) -> Result<Response, ApiError> {
    let body: FuzzySearchRequest = api::json::from_slice(&request.body)?;
    let SearchLimits { fuzzy, text_min, objects_max, matches_max } = app.options.limits.search;
    if !fuzzy {
        return Err(ApiError::Refused("fuzzy search is not enabled".to_owned()));
    }
    if body.text.len() < text_min {
        let fault = "fuzzy search query must be at least";
        return Err(ApiError::Refused(format!("{fault} {text_min} characters, got {}", body.text.len())));
    }
    let contexts = contexts(request, &body.context)?;
    let tables: Vec<Table> = contexts.iter().map(|(_, table)| *table).collect();
    let text = body.text.to_lowercase();
    blocking::read(app, request, &tables, |state, options| {
        let namespace = namespace_or_default(options.namespace.as_deref());
        let mut matches: BTreeMap<String, Vec<FuzzyMatch>> = BTreeMap::new();
        let mut truncations = BTreeMap::new();
        for (context, _) in &contexts {
            truncations.insert((*context).to_owned(), false);
            if BY_PREFIX.contains(context) {
                let ids = in_context(
                    state,
                    &request.caller.rights,
                    context,
                    namespace,
                    &body.text,
                    matches_max + 1,
                );
                let found = ids.into_iter().map(|id| FuzzyMatch { id, scope: None });
                matches.insert((*context).to_owned(), found.collect());
                continue;
            }
            let mut finder = Finder { text: &text, objects_max, matches_max, found: BTreeMap::new() };
            truncations.insert(
                (*context).to_owned(),
                finder.visit(state, &request.caller.rights, context, namespace),
            );
            for (kind, found) in finder.found {
                matches.insert(
                    kind.to_owned(),
                    found.into_iter().map(|(.., id, scope)| FuzzyMatch { id, scope }).collect(),
                );
            }
        }
        for (kind, found) in &mut matches {
            if found.len() > matches_max {
                found.truncate(matches_max);
                truncations.insert(kind.clone(), true);
            }
        }
        let index = state.last_index(&tables);
        let answer =
            FuzzyResponse { index, known_leader: true, matches, truncations, ..FuzzyResponse::default() };
        Found::new(answer)
    })
    .await
}

/// A match in rank order: earlier position first, then shorter name.
type Ranked = (usize, usize, String, Option<Vec<String>>);

struct Finder<'a> {
    /// The search text, in lower case.
    text: &'a str,
    objects_max: usize,
    matches_max: usize,
    /// The best matches of each kind, ranked. One extra match shows that the list is truncated.
    found: BTreeMap<&'static str, Vec<Ranked>>,
}

impl Finder<'_> {
    fn position(&self, name: &str) -> Option<usize> {
        if !name.is_ascii() || self.text.is_empty() {
            return name.to_lowercase().find(self.text);
        }
        name.as_bytes()
            .windows(self.text.len())
            .position(|part| part.eq_ignore_ascii_case(self.text.as_bytes()))
    }

    fn offer(&mut self, kind: &'static str, name: &str, scope: &[&str]) {
        let Some(at) = self.position(name) else { return };
        let best = self.found.entry(kind).or_default();
        // Ties keep their order, because tables are read in scope order.
        let place =
            best.partition_point(|other| (other.0, other.1, other.2.as_str()) <= (at, name.len(), name));
        if place <= self.matches_max {
            let scope = (!scope.is_empty()).then(|| scope.iter().map(|part| (*part).to_owned()).collect());
            best.truncate(self.matches_max);
            best.insert(place, (at, name.len(), name.to_owned(), scope));
        }
    }

    /// Visits up to `objects_max` objects. Returns true if more remain.
    fn each<T>(&mut self, mut objects: impl Iterator<Item = T>, visit: impl Fn(&mut Self, T)) -> bool {
        objects.by_ref().take(self.objects_max).for_each(|object| visit(self, object));
        objects.next().is_some()
    }

    /// Searches one context. Returns true if the search was truncated.
    fn visit(&mut self, state: &State, rights: &Rights, context: &str, namespace: &str) -> bool {
        let mine =
            |other: &str| (namespace == "*" || other == namespace) && may_search(rights, context, other);
        match context {
            "jobs" => self
                .each(state.jobs().filter(|(key, ..)| mine(key.namespace())), |finder, (_, job, _)| {
                    finder.job(job)
                }),
            "allocs" => self.each(state.allocs().filter(|alloc| mine(&alloc.namespace)), |finder, alloc| {
                let mut id = uuid::Uuid::encode_buffer();
                finder.offer(
                    "allocs",
                    &alloc.name,
                    &[&alloc.namespace, alloc.id.0.as_hyphenated().encode_lower(&mut id)],
                );
            }),
            "nodes" => {
                self.each(state.nodes(), |finder, node| finder.offer("nodes", &node.name, &[&node.id.text()]))
            }
            "plugins" => {
                self.each(state.plugin_ids().into_iter(), |finder, id| finder.offer("plugins", id, &[]))
            }
            "node_pools" => self.each(
                state
                    .node_pools("")
                    .filter(|pool| rights.named(Scope::NodePool, &pool.name, Capability::Read)),
                |finder, pool| finder.offer("node_pools", &pool.name, &[&pool.name]),
            ),
            "namespaces" => self.each(
                state.namespaces("").filter(|one| may_search(rights, context, &one.name)),
                |finder, one| finder.offer("namespaces", &one.name, &[]),
            ),
            "vars" => {
                let variables = state.variables_with_prefix((namespace != "*").then_some(namespace), "");
                self.each(
                    variables
                        .into_iter()
                        .filter(|one| rights.variable(&one.namespace, &one.path, Capability::List)),
                    |finder, variable| {
                        finder.offer("vars", &variable.path, &[&variable.namespace, &variable.path])
                    },
                )
            }
            _ => false,
        }
    }

    fn job(&mut self, job: &Job) {
        let (namespace, id) = (job.namespace.as_str(), job.id.as_str());
        self.offer("jobs", &job.name, &[namespace, id]);
        for group in &job.task_groups {
            self.offer("groups", &group.name, &[namespace, id]);
            for service in group.services.iter() {
                self.offer("services", &service.name, &[namespace, id, &group.name]);
            }
            for task in &group.tasks {
                self.task(task, [namespace, id, &group.name]);
            }
        }
    }

    fn task(&mut self, task: &Task, [namespace, job, group]: [&str; 3]) {
        self.offer("tasks", &task.name, &[namespace, job, group]);
        let inside = [namespace, job, group, &task.name];
        for service in task.services.iter() {
            self.offer("services", &service.name, &inside);
        }
        let told = |key: &str| task.config.get(key).and_then(|value| value.as_str()).unwrap_or_default();
        let (kind, key) = match task.driver.as_str() {
            "docker" | "podman" => ("images", "image"),
            "exec" | "raw_exec" => ("commands", "command"),
            "java" => ("classes", "class"),
            _ => return,
        };
        self.offer(kind, told(key), &inside);
    }
}
