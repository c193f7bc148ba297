//! A list whose items are encoded only as fast as its caller reads. A short one has a whole body like other answers.

mod gzip_pieces;

use std::sync::Arc;

use bytes::Bytes;
use flate2::Crc;
use futures::{StreamExt, stream};

use super::HttpApp;
use super::blocking::Answer;
use super::pipeline::{budget, gzip};
use app::answer_memory::keeping;
use app::error::ApiError;
use app::message::{Body, Origin, Request, Response};

/// A piece ends with the item that takes it beyond this many bytes.
const PIECE: usize = 256 << 10;
/// A list that equal queries share is built whole up to this many bytes.
const SHARED_MAX: usize = 16 << 20;

/// A clone is O(1).
#[derive(Clone)]
pub(crate) struct List {
    count: usize,
    /// The bytes that the references to the items take.
    references: usize,
    item: Arc<dyn Fn(usize) -> Result<Bytes, ApiError> + Send + Sync>,
}

/// Where a piece begins, with the checksum of the text before it if the answer is compressed.
#[derive(Clone)]
struct Position {
    item: usize,
    checksum: Option<Arc<Crc>>,
}

impl List {
    /// `encode` gives an item's compact JSON.
    pub(crate) fn new<T: Send + Sync + 'static>(
        items: Vec<T>,
        encode: impl Fn(&T) -> Result<Bytes, ApiError> + Send + Sync + 'static,
    ) -> List {
        let (count, references) = (items.len(), items.capacity() * size_of::<T>());
        List { count, references, item: Arc::new(move |at| encode(&items[at])) }
    }

    /// The text from the item `first` on, and the item after it.
    fn text(&self, first: usize, size: usize, pretty: bool) -> Result<(Vec<u8>, usize), ApiError> {
        let (mut items, mut length) = (Vec::new(), 0);
        while first + items.len() < self.count && length < size {
            let item = (self.item)(first + items.len())?;
            length += item.len() + 1;
            items.push(item);
        }
        let (mut text, next) = (crate::json_cache::list(&items), first + items.len());
        if pretty {
            text = api::json::indent(&text);
        }
        if first > 0 {
            text[0] = b',';
        }
        if next < self.count {
            text.truncate(text.len() - if pretty { "\n]\n".len() } else { "]".len() });
        }
        Ok((text, next))
    }

    fn piece(&self, from: &Position, (text, item): (Vec<u8>, usize)) -> Result<(Bytes, Position), ApiError> {
        let Some(before) = &from.checksum else {
            return Ok((text.into(), Position { item, checksum: None }));
        };
        let (bytes, checksum) = gzip_pieces::compress(&text, before, from.item == 0, item == self.count)
            .map_err(|error| ApiError::Internal(format!("compressing the answer: {error}")))?;
        Ok((bytes.into(), Position { item, checksum: Some(Arc::new(checksum)) }))
    }
}

impl Answer for List {
    fn respond(self, app: &Arc<HttpApp>, request: &Request, is_shared: bool) -> Result<Response, ApiError> {
        let (memory, pretty) = (&app.answer_memory, request.params.pretty());
        let text = self.text(0, if is_shared { SHARED_MAX.min(memory.part() / 4) } else { PIECE }, pretty)?;
        if text.1 == self.count {
            return Ok(Response::of_json(text.0.into()));
        }
        let mut response = Response { buffered: self.references, ..Response::of_json(Bytes::new()) };
        let mut start = Position { item: 0, checksum: None };
        if matches!(request.origin, Some(Origin::Direct { .. })) && gzip::wanted(&request.headers) {
            (response, start.checksum) =
                (response.with_header("content-encoding", "gzip"), Some(Arc::default()));
        }
        let ((first, next), team) = (self.piece(&start, text)?, request.caller.team());
        let held = memory.hold(&team, &first).ok_or_else(|| memory.refusal())?;
        let rest =
            stream::try_unfold((app.clone(), team, self, next), move |(app, team, list, from)| async move {
                if from.item == list.count {
                    return Ok(None);
                }
                let items = list.clone();
                let make = move || items.piece(&from, items.text(from.item, PIECE, pretty)?);
                let (bytes, next) = budget::piece(&app, &team, make).await?;
                Ok(Some((bytes, (app, team, list, next))))
            });
        response.body = Body::Stream(stream::iter([Ok(keeping(first, held))]).chain(rest).boxed());
        Ok(response)
    }
}
