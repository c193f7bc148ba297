//! Views of what needs attention.

use crate::output;
use api::attention::{Attention, AttentionList};

pub fn list(list: &AttentionList, verbose: bool) -> String {
    if list.items.is_empty() {
        return "Nothing needs attention".to_owned();
    }
    let mut rows = vec![["Subject", "ID", "Namespace", "Kind", "Since", "Reason"].map(str::to_owned)];
    for item in &list.items {
        let id = if item.subject == "node" { output::id(&item.id, verbose) } else { &item.id };
        let since = time(item.since.as_deref()).unwrap_or_default();
        rows.push([
            item.subject.clone(),
            id.to_owned(),
            item.namespace.clone(),
            item.kind.clone(),
            since,
            reason(item),
        ]);
    }
    let more =
        if list.omitted > 0 { format!("\n{} more are not listed", list.omitted) } else { String::new() };
    output::list(&rows) + &more
}

/// The paragraph in `job status` and `job explain`.
pub fn paragraph(item: &Attention) -> String {
    let since = time(item.since.as_deref()).map(|since| format!(" since {since}")).unwrap_or_default();
    format!("Needs attention{since}: {}\n{}", output::visible(&item.kind), reason(item))
}

fn reason(item: &Attention) -> String {
    let well =
        time(item.well_since.as_deref()).map(|since| format!(" This has been well again since {since}."));
    format!("{}{}", output::visible(&item.reason), well.unwrap_or_default())
}

fn time(text: Option<&str>) -> Option<String> {
    text.and_then(api::time::parse_rfc3339).map(output::absolute)
}
