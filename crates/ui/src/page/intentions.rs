//! The intentions of the service mesh, and the forms that change them. All their data comes through the API.

use maud::html;
use serde_json::Value;

use super::administration::kinds::text_of;
use crate::part::form;
use crate::part::table::Table;
use crate::part::text::card;
use crate::{Call, Context, Interrupt, Page};

pub(crate) const API: &str = "/v1/consul/v1/connect/intentions";
pub(crate) const URL: &str = "/ui/intentions";

pub(crate) fn page(cx: &Context) -> Result<Page, Interrupt> {
    let all: Vec<Value> = cx.ask(Call::get(API))?;
    let authority: Value = cx.ask(Call::get("/v1/consul/v1/connect/ca/configuration"))?;
    let mut table = Table::new("intentions", &all, |one: &Value| format!("{URL}#{}", text_of(&one["ID"])));
    for (heading, field) in [
        ("Source", "SourceName"),
        ("Destination", "DestinationName"),
        ("Action", "Action"),
        ("Description", "Description"),
        ("Source namespace", "SourceOwner"),
        ("Destination namespace", "DestinationOwner"),
    ] {
        table = table.column(heading, move |one| html! { (text_of(&one[field])) });
    }
    let table = table.column("Change", |one| {
        let names =
            [("source", &*text_of(&one["SourceName"])), ("destination", &*text_of(&one["DestinationName"]))];
        form::post(cx, "intention-delete", &names, html! { button { "Delete" } })
    });
    let fields = html! {
        (form::input(cx, "Source: a service, or *", "source", ""))
        (form::input(cx, "Namespace of a new source, if not that of the destination", "owner", ""))
        (form::input(cx, "Destination: a service, or *", "destination", ""))
        (form::select(cx, "Action", "verdict", &["allow", "deny"], "allow"))
        (form::input(cx, "Description", "description", ""))
        div.actions { button.primary { "Save intention" } }
    };
    Ok(Page::new("Intentions").without_updates().body(html! {
        @if authority["Provider"] == "consul" { p { strong { (model::mesh::NOT_IN_FORCE) } } }
        p { "The first intention that matches a call decides. Without one, the call is allowed." }
        (card("By precedence", table.render(cx)))
        section.card.narrow { (form::post(cx, "intention-save", &[], fields)) }
    }))
}
