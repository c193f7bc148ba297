//! Views for `operator rebalance`.

use crate::output;
use api::rebalance::Rebalance;
use std::fmt::Display;

/// `1 move`, `2 moves`.
pub fn moves(count: impl Display) -> String {
    let count = count.to_string();
    format!("{count} move{}", if count == "1" { "" } else { "s" })
}

/// The table of the moves, and what was left out of it.
pub fn listing(answer: &Rebalance, verbose: bool) -> String {
    let mut rows = vec![["Alloc ID", "Name", "Namespace", "From", "To", "Reason"].map(str::to_owned)];
    rows.extend(answer.moves.iter().map(|one| {
        let id = output::id(&one.alloc_id, verbose);
        [id, &one.alloc_name, &one.namespace, &one.from_node_name, &one.to_node_name, &one.reason]
            .map(str::to_owned)
    }));
    let table = if answer.moves.is_empty() { "Nothing to move".to_owned() } else { output::list(&rows) };
    let pending = (answer.pending > 0).then(|| format!("Still under way: {}", moves(answer.pending)));
    [Some(table), skipped(answer), pending].into_iter().flatten().collect::<Vec<_>>().join("\n\n")
}

/// What the servers have accepted.
pub fn begun(answer: &Rebalance) -> String {
    with_skipped(format!("Began {}", moves(answer.moves.len())), answer)
}

/// What is left when no move is pending any more.
pub fn ended(answer: &Rebalance) -> String {
    let left = match answer.moves.len() {
        0 => "Nothing is left to move".to_owned(),
        left => format!("Left to make: {}; try: drover operator rebalance -dry-run", moves(left)),
    };
    with_skipped(left, answer)
}

fn with_skipped(text: String, answer: &Rebalance) -> String {
    std::iter::once(text).chain(skipped(answer)).collect::<Vec<_>>().join("\n\n")
}

fn skipped(answer: &Rebalance) -> Option<String> {
    let lines: Vec<_> = answer.skipped.iter().map(|sentence| output::visible(sentence)).collect();
    (!lines.is_empty()).then(|| format!("Skipped\n{}", lines.join("\n")))
}
