//! Finds jobs, clients and variables by name, and allocations and evaluations by id.

use acl::Capability::{ListJobs, ReadJob};
use maud::html;
use sorting::SliceOrder;

use crate::order::first_by;
use crate::part::text::card;
use crate::{Context, Interrupt, Need, Page, url};

/// The most results of each kind.
const RESULTS_MAX: usize = 12;

struct Hit {
    name: String,
    kind: String,
    url: String,
}

/// Leads straight to a clear result, unless the search field asks for suggestions.
pub(crate) fn page(cx: &Context) -> Result<Page, Interrupt> {
    cx.require_a_namespace().or_else(|_| cx.require(Need::NodeRead))?;
    let text = cx.url.param("search").trim();
    let mut hits = find(cx, text);
    hits.order_by_key(|hit| hit.name != text);
    let is_clear = hits.len() == 1 || hits.iter().filter(|hit| hit.name == text).count() == 1;
    if is_clear && cx.url.param("suggest").is_empty() {
        return Err(Interrupt::Redirect(hits.swap_remove(0).url));
    }
    let results = html! {
        ul.results {
            @for hit in &hits { li { a href=(hit.url) { (hit.name) } span.quiet { (hit.kind) } } }
            @if hits.is_empty() { li.quiet { "Nothing matches." } }
            @if hits.len() >= RESULTS_MAX {
                li { a href={ "/ui/jobs?search=" (url::encode(text)) } { "All matching jobs" } }
            }
        }
    };
    Ok(Page::new("Search").body(card(&format!("Results for “{text}”"), results)).without_updates())
}

fn find(cx: &Context, text: &str) -> Vec<Hit> {
    let (found, wanted) = (cx.url.search(), cx.url.searched());
    let mut hits = Vec::new();
    let mut add =
        |name: &str, kind: &str, url| hits.push(Hit { name: name.to_owned(), kind: kind.to_owned(), url });
    let jobs = cx.job_rows(&[ListJobs, ReadJob]).filter(|row| row.searched.contains(&wanted));
    // The shortest names are the closest matches.
    for key in first_by(jobs, RESULTS_MAX, |row| row.id.len() as i64).into_iter().map(|row| &row.key) {
        add(key.id(), &format!("job in {}", key.namespace()), url::job(key));
    }
    // One or two letters would match ids by chance.
    let prefix = if text.len() > 3 { text } else { "" };
    let named = cx.node_rows().filter(|row| row.searched.contains(&wanted));
    let named = first_by(named, RESULTS_MAX, |row| row.name.len() as i64).into_iter().map(|row| &*row.node);
    for node in named.chain(cx.nodes_by_prefix(prefix)).take(RESULTS_MAX) {
        add(&node.name, "client", format!("/ui/clients/{}", node.id));
    }
    for alloc in cx.allocs_by_prefix(prefix).take(RESULTS_MAX) {
        add(
            &alloc.id.short(),
            &format!("allocation of {}", alloc.job_id),
            format!("/ui/allocations/{}", alloc.id),
        );
    }
    for eval in cx.evals_by_prefix(prefix).take(RESULTS_MAX) {
        add(&eval.id.short(), "evaluation", format!("/ui/evaluations?currentEval={}", eval.id));
    }
    for one in super::variables::visible(cx, "").filter(|one| found(&one.path)).take(RESULTS_MAX) {
        add(&one.path, &format!("variable in {}", one.namespace), url::variable(&one.namespace, &one.path));
    }
    hits
}
