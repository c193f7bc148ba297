//! Cards, lists of facts, links, times, amounts and command lines.

use std::fmt::Display;

use maud::{Html, ToHtml, html};
use model::shell::{Suggestion, drover};
use model::{AllocId, EvalId, JobKey, NodeId};

use crate::{Context, Need, url};

/// A section with a heading. Its id lets live updates find it again.
pub(crate) fn card(title: &str, body: Html) -> Html {
    html! { section.card id={ "card-" (url::encode(title)) } { h2 { (title) } (body) } }
}

/// Names and values side by side. Empty values are left out.
pub(crate) fn facts(facts: &[(&str, &dyn ToHtml)]) -> Html {
    let rendered = facts.iter().map(|(name, value)| (name, value.to_html()));
    let rendered = rendered.filter(|(_, value)| !value.clone().into_string().is_empty());
    html! {
        dl.facts {
            @for (name, value) in rendered { div { dt { (name) } dd { (value) } } }
        }
    }
}

/// A card with keys and values, one pair a line; nothing if there are none.
pub(crate) fn pairs(title: &str, pairs: &std::collections::BTreeMap<String, String>) -> Html {
    html! {
        @if !pairs.is_empty() {
            (card(title, html! { dl.pairs { @for (key, value) in pairs { dt { (key) } dd { (value) } } } }))
        }
    }
}

pub(crate) fn link(text: &str, url: &str) -> Html {
    html! { a href=(url) { (text) } }
}

/// A link that a user wrote. Anything but HTTP stays text, because `javascript:` would run as the viewer.
pub(crate) fn external_link(text: &str, url: &str) -> Html {
    let is_http = url.starts_with("http://") || url.starts_with("https://");
    let text = if text.is_empty() { url } else { text };
    html! { @if is_http { a href=(url) rel="noreferrer" { (text) } } @else { span { (text) } } }
}

/// It stays on one line, however wide its neighbours are.
pub(crate) fn address(host: &str, port: impl std::fmt::Display) -> Html {
    html! { code.address { (gotext::host_port(host, port)) } }
}

pub(crate) fn job_link(key: &JobKey) -> Html {
    html! {
        a href=(url::job(key)) { (key.id()) }
        @if key.namespace() != model::id::DEFAULT_NAMESPACE { " " span.tag { (key.namespace()) } }
    }
}

pub(crate) fn alloc_link(id: AllocId) -> Html {
    html! { @if !id.is_nil() { a.id href={ "/ui/allocations/" (id) } { (id.short()) } } }
}

pub(crate) fn eval_link(id: EvalId) -> Html {
    html! { @if !id.is_nil() { a.id href={ "/ui/evaluations?currentEval=" (id) } { (id.short()) } } }
}

/// A node's name, or only its id for a viewer who may not read nodes.
pub(crate) fn node_link(cx: &Context, id: NodeId) -> Html {
    match cx.state.node(id).filter(|_| cx.rights.allows(Need::NodeRead)) {
        Some(node) => link(&node.name, &format!("/ui/clients/{id}")),
        None => html! { @if !id.is_nil() { span.id { (id.short()) } } },
    }
}

/// A point in time. The browser turns it into an age, so that the clock alone changes no page.
pub(crate) fn time(ns: i64) -> Html {
    if ns <= 0 {
        html! {}
    } else {
        timestamp(&api::time::rfc3339(ns - ns % 1_000_000_000))
    }
}

/// The same for a time in the form of RFC 3339.
pub(crate) fn timestamp(text: &str) -> Html {
    html! { @if !text.is_empty() { time datetime=(text) { (text.replace('T', " ")) } } }
}

/// `1 node`, `2 nodes`.
pub(crate) fn counted(count: impl Display, noun: &str) -> String {
    let count = count.to_string();
    format!("{count} {noun}{}", if count == "1" { "" } else { "s" })
}

pub(crate) fn shortened(text: &str, characters: usize) -> String {
    text.char_indices()
        .nth(characters)
        .map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}

pub(crate) fn bytes(bytes: i64) -> String {
    let units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"];
    let power = bytes.max(1).ilog2() / 10;
    let amount = format!("{:.1}", bytes as f64 / (1_i64 << (10 * power)) as f64);
    format!("{} {}", amount.trim_end_matches(".0"), units[power as usize])
}

pub(crate) fn mebibytes(amount: i64) -> String {
    bytes(amount.saturating_mul(1 << 20))
}

pub(crate) fn megahertz(amount: i64) -> String {
    if amount < 10_000 { format!("{amount} MHz") } else { format!("{:.1} GHz", amount as f64 / 1e3) }
}

/// A command line without its region, which only the context knows.
pub(crate) struct Command(pub(crate) Suggestion);

impl Command {
    /// The line, safe to paste into a shell. It names the region if there are several.
    pub(crate) fn line(&self, cx: &Context) -> String {
        match cx.region_among_several() {
            Some(region) => self.0.clone().flag("-region", region).to_string(),
            None => self.0.to_string(),
        }
    }
}

/// `words` are ours, `arguments` may be a user's.
pub(crate) fn command(words: &'static str, arguments: &[&str]) -> Command {
    Command(drover(words).arguments(arguments))
}

/// The same for an object in a namespace.
pub(crate) fn command_in(namespace: &str, words: &'static str, arguments: &[&str]) -> Command {
    Command(drover(words).namespace(namespace).arguments(arguments))
}
