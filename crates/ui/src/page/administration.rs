//! Lists and forms for namespaces, policies, roles, tokens and Sentinel policies.
//! All their data comes through the API.

pub(crate) mod kinds;

use maud::{Html, html};
use serde_json::Value;

use crate::part::form::{self, Confirm};
use crate::part::table::{Key, Table};
use crate::part::text::{card, facts, link, timestamp};
use crate::url::encode;
use crate::{Call, Context, Interrupt, Need, Page, Session};
use kinds::{Input, Kind, text_of};

const TABS: [(&str, &str); 5] = [
    ("Namespaces", "/namespaces"),
    ("Policies", "/policies"),
    ("Roles", "/roles"),
    ("Tokens", "/tokens"),
    ("Sentinel policies", "/sentinel-policies"),
];

pub(crate) fn page(cx: &Context, plural: &str, id: Option<&str>) -> Result<Page, Interrupt> {
    cx.require(if plural == "sentinel-policies" { Need::SentinelRead } else { Need::Management })?;
    let page = Page::new("Administration").tabs("/ui/administration", &TABS).without_updates();
    let kind = Kind::named(plural).ok_or_else(|| cx.missing("page", &cx.url.path()))?;
    if cx.rights.session == Session::Open && plural != "namespaces" {
        return Ok(page.body(super::settings::access_control_is_off()));
    }
    let Some(id) = id else {
        let create =
            html! { a.button.primary href={ (kind.list_url()) "/new" } { "Create " (kind.singular) } };
        return Ok(page.actions(create).body(list(cx, kind)?));
    };
    let page = if id == "new" {
        Page::new(format!("Create a {}", kind.singular)).body(fields(cx, kind, &Value::Null))
    } else {
        one(cx, kind, id, &cx.ask(Call::get(kind.target(id)))?)
    };
    Ok(page.below(format!("All {}", kind.title()), kind.list_url()).without_updates())
}

fn list(cx: &Context, kind: &Kind) -> Result<Html, Interrupt> {
    let mut objects = cx.ask::<Option<Vec<Value>>>(Call::get(kind.list_target()))?.unwrap_or_default();
    let found = cx.url.search();
    objects.retain(|object| found(kind.name_of(object)) || found(&text_of(&object[kind.id])));
    let url = |object: &Value| format!("{}/{}", kind.list_url(), encode(&text_of(&object[kind.id])));
    let mut table = Table::new(kind.plural, &objects, url)
        .column("Name", |object| link(kind.name_of(object), &url(object)))
        .by(|object| Key::Text(kind.name_of(object)));
    for column in kind.columns {
        table = table.column(kind.heading(column), move |object| html! { (text_of(&object[column])) });
    }
    Ok(html! {
        (form::filters(cx, &format!("Search {}", kind.title()), &[], html! {}))
        (card(&format!("All {}", kind.title()), table.ordered_by("Name").render(cx)))
    })
}

fn one(cx: &Context, kind: &Kind, id: &str, object: &Value) -> Page {
    let (name, label) = (kind.name_of(object), format!("Delete {}", kind.singular));
    let delete = Confirm { label: &label, action: "object-delete", command: kind.delete_command(id) };
    let body = html! {
        @if let Some(secret) = object["SecretID"].as_str() {
            @let secret = match cx.url.param("secret") {
                "show" => html! { code { (secret) } },
                _ => form::reopen(cx, "Show secret", "secret", "show"),
            };
            @let expires = timestamp(&text_of(&object["ExpirationTime"]));
            section.card.narrow {
                (facts(&[("Accessor ID", &html! { code { (id) } }), ("Secret ID", &secret), ("Expires", &expires)]))
            }
        }
        (fields(cx, kind, object))
    };
    Page::new(name)
        .actions(delete.by_name(cx, name, &format!("The {} is removed.", kind.singular)))
        .body(body)
}

fn fields(cx: &Context, kind: &Kind, object: &Value) -> Html {
    let fields = html! {
        @for (name, label, input) in kind.fields {
            @let value = text_of(&object[name]);
            @match input {
                Input::Once if !object.is_null() => {},
                Input::Text => (form::text_area(cx, label, name, &value, 14)),
                Input::Choice(options) => (form::select(cx, label, name, options, &value)),
                _ => (form::input(cx, label, name, &value)),
            }
        }
        div.actions { button.primary { "Save " (kind.singular) } }
    };
    html! { section.card.narrow { (form::post(cx, "object-save", &[], fields)) } }
}
