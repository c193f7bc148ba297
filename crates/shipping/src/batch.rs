//! The lines of one request, and the labels that say where they are from.

use std::sync::Arc;

use crate::read::Position;
use crate::stream::Stream;

/// What a line takes on the wire beside its text, roughly.
pub(crate) const LINE_BYTES: usize = 64;
/// A sink that rejects everything is not asked about each line.
const UNDIVIDED_BYTES: usize = 8 << 10;

/// Lines of one stream, in their order.
pub(crate) struct Part {
    pub(crate) stream: Arc<Stream>,
    pub(crate) lines: Vec<Line>,
    /// Where the stream goes on once the sink has them. `None` for a part that only tells of a loss.
    pub(crate) next: Option<Position>,
}

pub(crate) struct Line {
    pub(crate) time_ns: i64,
    pub(crate) text: String,
    pub(crate) mark: Option<Mark>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mark {
    /// The next record has more of the same line.
    Partial,
    /// The node has written this line, about that many bytes.
    Lost(u64),
}

impl Mark {
    pub(crate) fn label(self) -> (&'static str, String) {
        match self {
            Mark::Partial => ("drover.partial", "true".to_owned()),
            Mark::Lost(bytes) => ("drover.lost_bytes", bytes.to_string()),
        }
    }
}

impl Line {
    pub(crate) fn of_loss(time_ns: i64, bytes: u64, why: &str) -> Line {
        Line {
            time_ns,
            text: format!("drover: up to about {bytes} bytes of output are lost: {why}"),
            mark: Some(Mark::Lost(bytes)),
        }
    }
}

impl Part {
    pub(crate) fn size(&self) -> usize {
        self.lines.iter().map(|line| line.text.len() + LINE_BYTES).sum()
    }

    /// Under OpenTelemetry's names, where it has some.
    pub(crate) fn labels(&self, meta_keys: &[String]) -> Vec<(String, String)> {
        let task = &self.stream.task;
        let own = [
            ("service.namespace", &task.namespace),
            ("service.name", &task.job),
            ("service.instance.id", &task.alloc.text()),
            ("host.name", &task.node),
            ("nomad.node.id", &task.node_id),
            ("nomad.group", &task.group),
            ("nomad.task", &task.name),
        ];
        let meta = meta_keys.iter().filter_map(|key| Some((format!("meta.{key}"), task.meta.get(key)?)));
        own.into_iter()
            .map(|(name, value)| (name.to_owned(), value))
            .chain(meta)
            .map(|(name, value)| (name, format!("{value:.256}")))
            .collect()
    }
}

/// `None` for a request that has only a few lines of one stream.
pub(crate) fn split_off_half(request: &mut Vec<Part>) -> Option<Vec<Part>> {
    let [only] = &mut request[..] else { return Some(request.split_off(request.len() / 2)) };
    (only.lines.len() > 1 && only.size() > UNDIVIDED_BYTES).then(|| {
        vec![Part {
            lines: only.lines.split_off(only.lines.len() / 2),
            stream: only.stream.clone(),
            next: only.next,
        }]
    })
}
