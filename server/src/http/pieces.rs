//! Sends a long document in pieces, which are encoded only as fast as its caller reads. A short one has a whole body.

mod gzip_pieces;

use std::sync::Arc;

use api::json::Indenter;
use bytes::Bytes;
use flate2::Crc;
use futures::{StreamExt, stream};
use parking_lot::Mutex;

use super::HttpApp;
use super::blocking::Answer;
use super::pipeline::{budget, gzip};
use app::requests::answer_memory::{Account, CountedBuffer, JsonCursor, LazyJson, Purpose, SMALL};
use app::requests::error::ApiError;
use app::requests::message::{Body, Origin, Request, Response};

/// The bytes of a piece before its compression.
const PIECE: usize = 256 << 10;
/// Indenting multiplies a text, so a piece takes only this many bytes at a time.
const INDENTED_AT_ONCE: usize = 512;
/// A document that equal queries share is built whole up to this many bytes.
const SHARED_MAX: usize = 16 << 20;

/// A response that may be long.
pub(crate) struct Document(pub(crate) LazyJson);

/// The rest of a response.
struct Pieces {
    rest: JsonCursor,
    account: Account,
    indenter: Option<Indenter>,
    /// The next piece, as far as it has got.
    text: Vec<u8>,
    is_finished: bool,
    /// Of the text that has been sent, if the response is compressed.
    checksum: Option<Crc>,
}

impl Pieces {
    fn new(document: LazyJson, request: &Request, account: Account) -> Pieces {
        Pieces {
            rest: document.cursor(),
            account,
            indenter: request.params.pretty().then(Indenter::default),
            text: Vec::new(),
            is_finished: false,
            checksum: None,
        }
    }

    /// After an error, the next call goes on where this one has stopped.
    fn next_text(&mut self) -> Result<Vec<u8>, ApiError> {
        while self.text.len() < PIECE && !self.is_finished {
            let most = if self.indenter.is_some() { INDENTED_AT_ONCE } else { PIECE - self.text.len() };
            match (self.rest.read(most, &self.account)?, &mut self.indenter) {
                (Some(compact), Some(indenter)) => indenter.push(&compact, &mut self.text),
                (Some(compact), None) => self.text.extend_from_slice(&compact),
                (None, indenter) => {
                    self.text.extend(indenter.is_some().then_some(b'\n'));
                    self.is_finished = true;
                }
            }
        }
        Ok(std::mem::take(&mut self.text))
    }

    fn next_piece(&mut self) -> Result<Bytes, ApiError> {
        self.text.reserve_exact((PIECE + SMALL).saturating_sub(self.text.len()));
        let text = self.next_text()?;
        self.compressed(text, false)
    }

    fn compressed(&mut self, text: Vec<u8>, is_first: bool) -> Result<Bytes, ApiError> {
        let Some(checksum) = &mut self.checksum else { return Ok(text.into()) };
        let bytes = gzip_pieces::compress(&text, checksum, is_first, self.is_finished);
        bytes.map(Bytes::from).map_err(|error| ApiError::Internal(format!("compressing the answer: {error}")))
    }

    /// `None` if the document is too long to be shared, or finds no room.
    fn whole(mut self) -> Option<Response> {
        let account = self.account.clone();
        let mut buffer = CountedBuffer::new(&account);
        while !self.is_finished {
            if buffer.length() > SHARED_MAX.min(account.largest_text() / 4) {
                return None;
            }
            buffer.push(&self.next_text().ok()?).ok()?;
        }
        Some(buffer.finish().ok()?.into_json_response())
    }
}

impl Answer for Document {
    fn respond(self, app: &Arc<HttpApp>, request: &Request, is_shared: bool) -> Result<Response, ApiError> {
        if is_shared && let Some(whole) = Pieces::new(self.0.clone(), request, request.account()).whole() {
            return Ok(whole);
        }
        self.send(app, request, request.account())
    }
}

impl Document {
    pub(crate) fn send(
        self,
        app: &Arc<HttpApp>,
        request: &Request,
        account: Account,
    ) -> Result<Response, ApiError> {
        let mut pieces = Pieces::new(self.0, request, account);
        let text = pieces.next_text()?;
        if pieces.is_finished {
            return Ok(pieces.account.hold(text.into())?.into_json_response());
        }
        let mut response = Response::of_json(Bytes::new());
        let buffers = pieces.rest.kept() + PIECE + SMALL + budget::unsent(request.origin);
        response.held = pieces.account.reserve(Purpose::Document, buffers)?;
        if matches!(request.origin, Some(Origin::Direct { .. })) && gzip::wanted(&request.headers) {
            response = response.with_header("content-encoding", "gzip");
            pieces.checksum = Some(Crc::new());
        }
        let first = pieces.compressed(text, true)?;
        let source = (app.clone(), pieces.account.team().clone(), Arc::new(Mutex::new(pieces)));
        let rest = stream::try_unfold(source, |(app, team, pieces)| async move {
            if pieces.lock().is_finished {
                return Ok(None);
            }
            let shared = pieces.clone();
            let piece = budget::piece(&app, &team, Arc::new(move || shared.lock().next_piece())).await?;
            Ok(Some((piece, (app, team, pieces))))
        });
        response.body = Body::Stream(stream::iter([Ok(first)]).chain(rest).boxed());
        Ok(response)
    }
}
