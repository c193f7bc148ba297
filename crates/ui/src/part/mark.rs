//! States as a mark with a word, and many states as a strip. Colour never stands alone.

use maud::{Markup, html};
use model::{Node, NodeStatus};

/// Up to this many allocations, a strip has a box for each.
const BOXES_MAX: i64 = 60;
const STRIP_WIDTH: f64 = 120.0;
const STATES: [&str; 7] = ["running", "complete", "pending", "unknown", "not placed", "failed", "lost"];

/// The class of the stylesheet for a state's word.
pub(crate) fn tone(word: &str) -> &'static str {
    match word {
        "running" | "ready" | "alive" | "healthy" | "success" => "running",
        "complete" | "successful" => "complete",
        "failed" | "degraded" | "deployment failed" | "down" | "unhealthy" | "failure" => "failed",
        "not placed" | "blocked" | "restarting" | "paused" | "needs promotion" | "draining"
        | "ineligible" => "unplaced",
        "lost" | "disconnected" => "lost",
        "stopped" | "dead" | "scaled down" | "canceled" | "cancelled" | "left" => "stopped",
        _ => "pending",
    }
}

pub(crate) fn mark(word: &str) -> Markup {
    html! { span class={ "mark " (tone(word)) } { (word) } }
}

/// A node's status, drain and eligibility in one word.
pub(crate) fn node_state(node: &Node) -> &'static str {
    match node.status {
        NodeStatus::Ready if node.drain.is_some() => "draining",
        NodeStatus::Ready if !node.ready() => "ineligible",
        status => status.as_str(),
    }
}

/// The current allocations of a job or a group, counted in the order of [`STATES`].
#[derive(Clone, Copy, Default)]
pub(crate) struct Counts([i64; 7]);

impl Counts {
    pub(crate) fn add(&mut self, word: &str, count: i64) {
        if let Some(at) = STATES.iter().position(|state| *state == word) {
            self.0[at] += count;
        }
    }

    fn present(&self) -> impl Iterator<Item = (&'static str, i64)> {
        STATES.into_iter().zip(self.0).filter(|(_, count)| *count > 0)
    }

    /// The strip, and how many of all allocations run or are done.
    pub(crate) fn strip(&self) -> Markup {
        let (total, [running, complete, ..]) = (self.0.iter().sum::<i64>(), self.0);
        let step = (STRIP_WIDTH / total.max(1) as f64).min(12.0);
        let rectangle =
            |first: i64, width: f64| format!("M{:.1} 0h{width:.1}v10h-{width:.1}z", first as f64 * step);
        let mut next = 0;
        let paths = self.present().map(|(word, count)| {
            let first = next;
            next += count;
            match total <= BOXES_MAX {
                true => (word, (first..next).map(|at| rectangle(at, step * 0.82)).collect()),
                // One failure among thousands stays visible.
                false => (word, rectangle(first, (step * count as f64).max(2.0))),
            }
        });
        let words: Vec<_> = self.present().map(|(word, count)| format!("{count} {word}")).collect();
        html! {
            @if total > 0 {
                span.strip {
                    span { @if complete > 0 { (complete) "/" (total) " done" } @else { (running) "/" (total) } }
                    svg viewBox="0 0 122 10" role="img" aria-label=(words.join(", ")) {
                        @for (word, outline) in paths { path class=(tone(word)) d=(outline) {} }
                    }
                }
            }
        }
    }

    /// Each state with its number.
    pub(crate) fn legend(&self) -> Markup {
        html! { div.counts { @for (word, count) in self.present() { span { b { (count) } " " (mark(word)) } } } }
    }
}
