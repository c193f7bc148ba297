//! OTLP over gRPC.

use std::error::Error;
use std::sync::Arc;

use http::{Uri, header};
use hyper_util::rt::TokioIo;
use opentelemetry_proto::tonic::collector::logs::v1::logs_service_client::LogsServiceClient;
use tonic::codec::CompressionEncoding;
use tonic::metadata::MetadataMap;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Status};
use tonic_types::StatusExt;
use tower::{BoxError, service_fn};

use super::{RESPONSE_BYTES_MAX, message, reply_to_success};
use crate::batch::Part;
use crate::sender::{Reply, SendError, Target};

pub(crate) struct Grpc {
    target: Arc<Target>,
    /// It is kept only after a reply, so that no request waits on a dead connection twice.
    client: Option<LogsServiceClient<Channel>>,
}

impl Grpc {
    pub(crate) fn new(target: Arc<Target>) -> Grpc {
        Grpc { target, client: None }
    }

    pub(crate) async fn send(&mut self, parts: &[Part]) -> Result<Reply, SendError> {
        let mut client = self.client.take().map_or_else(|| self.new_client(), Ok)?;
        let mut request = Request::new(message(parts, &self.target.settings.meta_keys));
        let mut headers = self.target.headers.clone();
        headers.remove(header::HOST);
        headers.remove(header::USER_AGENT);
        *request.metadata_mut() = MetadataMap::from_headers(headers);
        let reply = match client.export(request).await {
            Ok(response) => reply_to_success(response.into_inner()),
            Err(status) => reply_to_error(status)?,
        };
        self.client = Some(client);
        Ok(reply)
    }

    fn new_client(&self) -> Result<LogsServiceClient<Channel>, BoxError> {
        let target = Arc::clone(&self.target);
        let mut origin = target.route.address.clone().into_parts();
        if let Some(host) = target.headers.get(header::HOST) {
            origin.authority = Some(host.as_bytes().try_into()?);
        }
        let endpoint =
            Endpoint::from(Uri::from_parts(origin)?).user_agent(&target.headers[header::USER_AGENT])?;
        let channel = endpoint.connect_with_connector_lazy(service_fn(move |_: Uri| {
            let target = Arc::clone(&target);
            async move { target.route.secure(target.route.dial().await?, b"h2").await.map(TokioIo::new) }
        }));
        let client = LogsServiceClient::new(channel)
            .max_decoding_message_size(RESPONSE_BYTES_MAX)
            .accept_compressed(CompressionEncoding::Gzip);
        Ok(if self.target.settings.uses_gzip() {
            client.send_compressed(CompressionEncoding::Gzip)
        } else {
            client
        })
    }
}

fn reply_to_error(status: Status) -> Result<Reply, SendError> {
    // Such a status is tonic's own, and not the sink's.
    if status.source().is_some() {
        return Err(SendError::Connection(status.into()));
    }
    let why = format!("{:?} {:.200}", status.code(), status.message());
    let retry = status.get_details_retry_info();
    let pause = retry.as_ref().and_then(|retry| retry.retry_delay).unwrap_or_default();
    match status.code() {
        Code::ResourceExhausted if retry.is_some() => Ok(Reply::Busy { why, pause }),
        Code::InvalidArgument | Code::ResourceExhausted => Ok(Reply::Rejected { why }),
        // OTLP retries this code, but a receiver that is built with tonic uses it for a request that is too large.
        Code::OutOfRange if why.contains("too large") => Ok(Reply::Rejected { why }),
        _ => Err(SendError::Status { why, pause }),
    }
}
