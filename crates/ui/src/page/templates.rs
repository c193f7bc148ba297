//! Job templates: those built in, and those that teams keep as variables, at the same path as in Nomad.

use maud::html;

use super::{variable, variables};
use crate::part::form;
use crate::part::table::Table;
use crate::part::text::{card, link};
use crate::url::{self, encode};
use crate::{Context, Interrupt, Page};

pub(crate) const PREFIX: &str = "nomad/job-templates/";
const LIST: &str = "/ui/jobs/run/templates";
/// Name, description and source.
const BUILT_IN: [(&str, &str, &str); 3] = [
    (
        "hello-world",
        "A service whose updates begin with a canary.",
        include_str!("../../templates/hello-world.hcl"),
    ),
    (
        "parameterized-job",
        "A batch job that runs when it is dispatched.",
        include_str!("../../templates/parameterized-job.hcl"),
    ),
    (
        "service-discovery",
        "A container with a port and a health check.",
        include_str!("../../templates/service-discovery.hcl"),
    ),
];

/// The text of the template `PATH@NAMESPACE`.
pub(crate) fn source(cx: &Context, name: &str) -> Result<String, Interrupt> {
    let name = name.strip_prefix(PREFIX).unwrap_or(name);
    let own = cx.url.scoped(name).0.strip_prefix("default/");
    match BUILT_IN.iter().find(|(name, ..)| Some(*name) == own) {
        Some((.., source)) => Ok((*source).to_owned()),
        None => {
            let items = variable::read(cx, &format!("{PREFIX}{name}"))?.items;
            Ok(items.unwrap_or_default().remove("template").unwrap_or_default())
        }
    }
}

pub(crate) fn list(cx: &Context) -> Result<Page, Interrupt> {
    cx.require_a_namespace()?;
    let open = |text: &str, name: String| link(text, &format!("/ui/jobs/run?template={}", encode(&name)));
    let built_in = Table::new("examples", &BUILT_IN, |(name, ..)| (*name).to_owned())
        .column("Name", |(name, ..)| open(name, format!("{PREFIX}default/{name}")))
        .column("Description", |(_, description, _)| html! { (description) });
    let saved: Vec<_> = variables::visible(cx, PREFIX).collect();
    let name = |one: &model::Variable| format!("{}@{}", one.path, one.namespace);
    let saved = Table::new("templates", &saved, |one| name(one))
        .column("Name", |one| open(&one.path[PREFIX.len()..], name(one)))
        .text("Namespace", |one| &one.namespace)
        .column("Manage", |one| {
            html! {
                a href={ (LIST) "/" (encode(&name(one))) } { "Edit" } " · "
                a href={ (url::variable(&one.namespace, &one.path)) "?confirm=variable-delete" } { "Delete" }
            }
        });
    Ok(Page::new("Templates")
        .below("Run a job", "/ui/jobs/run")
        .actions(html! { a.button.primary href={ (LIST) "/new" } { "Create template" } })
        .body(html! { (card("Examples", built_in.short().render(cx))) (card("Your templates", saved.render(cx))) }))
}

/// The form for a template; an empty name stands for a new one.
pub(crate) fn form(cx: &Context, name: &str) -> Result<Page, Interrupt> {
    cx.require_a_namespace()?;
    let name = name.strip_prefix(PREFIX).unwrap_or(name);
    let stored =
        variable::read(cx, &if name.is_empty() { String::new() } else { format!("{PREFIX}{name}") })?;
    let item = |key: &str| stored.items.as_ref().and_then(|items| items.get(key)).map_or("", String::as_str);
    let own = cx.url.scoped(name).0;
    let fields = html! {
        @if name.is_empty() {
            div.columns {
                (form::input(cx, "Template name", "path", ""))
                (form::select(cx, "Namespace", "namespace", &cx.namespaces(), &stored.namespace))
            }
        } @else {
            input type="hidden" name="path" value=(own); input type="hidden" name="namespace" value=(stored.namespace);
        }
        (form::input(cx, "Description", "value-0", item("description")))
        (form::text_area(cx, "Template", "value-1", item("template"), 20))
        div.actions { button.primary { "Save template" } }
    };
    let index = cx.posted("index").unwrap_or_else(|| stored.modify_index.to_string());
    let hidden = [("key-0", "description"), ("key-1", "template"), ("index", &index)];
    let page = Page::new(if name.is_empty() { "Create a template" } else { own }).below("Templates", LIST);
    Ok(page
        .body(html! { section.card { (form::post(cx, "template-save", &hidden, fields)) } })
        .without_updates())
}
