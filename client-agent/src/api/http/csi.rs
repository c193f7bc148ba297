//! Answers the leader's calls about CSI volumes. Only the session leads here, never the agent's HTTP server.

use bytes::Bytes;
use futures::stream::{self, StreamExt};
use model::codec::{decode, encode};

use super::HttpAnswer;
use super::responder::Responder;

/// `PUT` [`model::csi::call::PATH`]
pub(crate) async fn answer(responder: &Responder, method: &str, body: &[u8]) -> HttpAnswer {
    if method != "PUT" {
        return HttpAnswer::text(405, "Invalid method");
    }
    // The decoder's error could quote a secret.
    let Ok(call) = decode(body) else { return HttpAnswer::text(400, "the call cannot be decoded") };
    let body = Bytes::from(encode(&responder.inputs.csi.answer(call).await));
    HttpAnswer {
        status: 200,
        content_type: "application/octet-stream".to_owned(),
        body: stream::iter([body]).boxed(),
    }
}
