//! One variable, whose values leave the server only when the viewer asks for them, and its editor.

use acl::Capability::{Destroy, Write};
use api::variables::VariableDecrypted;
use maud::html;

use super::variables::page_at;
use crate::call::variable_target;
use crate::part::form::{self, Confirm};
use crate::part::text::{card, command, command_in, facts, time};
use crate::{Call, Context, Interrupt, Need, Page, url};

/// Reads `PATH@NAMESPACE` through the API. An empty name stands for a new variable.
pub(crate) fn read(cx: &Context, name: &str) -> Result<VariableDecrypted, Interrupt> {
    let (path, namespace) = cx.url.scoped(name);
    if name.is_empty() {
        return Ok(VariableDecrypted { namespace: namespace.to_owned(), ..VariableDecrypted::default() });
    }
    cx.ask(Call::get(variable_target(namespace, path)))
}

pub(crate) fn page(cx: &Context, name: &str) -> Result<Page, Interrupt> {
    let variable = read(cx, name)?;
    let (namespace, path) = (&variable.namespace, &variable.path);
    let shown = cx.url.param("values") == "show";
    let command = command_in(namespace, "var purge", &[path]);
    let delete = Confirm { label: "Delete variable", action: "variable-delete", command };
    let actions = html! {
        @if shown {
            (form::reopen(cx, "Hide values", "values", "hide"))
        } @else { (form::reopen(cx, "Show values", "values", "show")) }
        @if cx.rights.allows(Need::Variable(namespace, path, Write)) {
            a.button href={ (url::variable(namespace, path)) "/edit" } { "Edit variable" }
        }
        @if cx.rights.allows(Need::Variable(namespace, path, Destroy)) {
            (delete.by_name(cx, path, "All its items are removed."))
        }
    };
    let lock = if variable.lock.is_some() { "held" } else { "" };
    let body = html! {
        section.card {
            (facts(&[("Namespace", namespace), ("Modified", &time(variable.modify_time)), ("Lock", &lock)]))
        }
        (card("Items", html! {
            dl.pairs { @for (key, value) in variable.items.iter().flatten() {
                dt { (key) }
                dd { @if shown { (value) } @else { span role="img" aria-label="hidden" { "••••••••" } } }
            } }
        }))
    };
    Ok(page_at(path).actions(actions).body(body).without_updates())
}

/// The keys and values of the posted form, blank rows included.
pub(crate) fn posted_items(cx: &Context) -> Vec<(String, String)> {
    (0..)
        .map_while(|row| Some((cx.posted(&format!("key-{row}"))?, cx.field(&format!("value-{row}")))))
        .collect()
}

pub(crate) fn form(cx: &Context, name: &str) -> Result<Page, Interrupt> {
    let variable = read(cx, name)?;
    let mut items =
        if cx.form.is_some() { posted_items(cx) } else { Vec::from_iter(variable.items.unwrap_or_default()) };
    if items.is_empty() || cx.posted("more").is_some() {
        items.push(Default::default());
    }
    let mut namespaces = cx.namespaces();
    if !namespaces.contains(&variable.namespace.as_str())
        && (namespaces.is_empty() || !cx.url.param("namespace").is_empty())
    {
        namespaces.push(&variable.namespace);
    }
    let fields = html! {
        @if name.is_empty() {
            div.columns {
                (form::input(cx, "Path", "path", cx.url.param("path")))
                (form::select(cx, "Namespace", "namespace", &namespaces, &variable.namespace))
            }
        } @else {
            input type="hidden" name="path" value=(variable.path);
            input type="hidden" name="namespace" value=(variable.namespace);
        }
        @for (row, (key, value)) in items.iter().enumerate() {
            div.columns role="group" aria-label={ "Item " (row + 1) } {
                (form::input(cx, "Key", &format!("key-{row}"), key))
                (form::text_area(cx, "Value", &format!("value-{row}"), value, value.lines().count().clamp(1, 10)))
            }
        }
        p.quiet { "To remove an item, clear its key and its value." }
        div.actions {
            button.primary title=(command("var put", &[]).line(cx)) { "Save variable" }
            button name="more" value="1" { "Add item" }
        }
    };
    let index = cx.posted("index").unwrap_or_else(|| variable.modify_index.to_string());
    let page = if name.is_empty() { page_at("Create a variable") } else { page_at(&variable.path) };
    Ok(page
        .body(html! { section.card { (form::post(cx, "variable-save", &[("index", &index)], fields)) } })
        .without_updates())
}
