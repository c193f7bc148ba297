//! `GET /v1/client/allocation/:id/snapshot`: streams a terminal allocation's data for disk migration.

use std::io::{self, BufWriter, Write};

use bytes::Bytes;
use futures::StreamExt;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;

use super::HttpAnswer;
use super::responder::Responder;
use crate::alloc::archive;
use crate::api::fs::find;

/// Chunk size and queue capacity.
const PIECE_BYTES: usize = 64 << 10;
const PIECES_MAX: usize = 8;

/// A blocking writer into the response body.
struct Pieces(mpsc::Sender<Bytes>);

impl Write for Pieces {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let sent = self.0.blocking_send(Bytes::copy_from_slice(bytes));
        sent.map(|()| bytes.len()).map_err(|_| io::ErrorKind::BrokenPipe.into())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(super) fn answer(responder: &Responder, id: &str) -> HttpAnswer {
    let listing = match find(responder, id) {
        Ok(listing) => listing,
        Err(error) => return HttpAnswer::text(error.status, error.text),
    };
    if !listing.update.borrow().client_status.terminal() {
        return HttpAnswer::text(409, format!("allocation {id} still runs"));
    }
    let (sender, pieces) = mpsc::channel(PIECES_MAX);
    runtime::task::spawn_blocking(move || {
        let to = BufWriter::with_capacity(PIECE_BYTES, Pieces(sender));
        if let Err(error) = archive::pack(&listing.root, &listing.tasks, to) {
            // The reader sees an archive without its last entry.
            log_alloc!(warn, listing.alloc.borrow().clone(), %error, "cannot send the allocation's disk for migration");
        }
    });
    let body = ReceiverStream::new(pieces).boxed();
    HttpAnswer { status: 200, content_type: "application/x-tar".to_owned(), body }
}
