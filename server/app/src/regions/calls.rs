//! Carries requests and calls to another region, and gives them up when its server falls silent.

use std::error::Error;
use std::time::Duration;

use controllers::directory::SILENT_MS;
use futures::StreamExt;
use proto::v1::federation_client::FederationClient;
use tonic::Status;
use tonic::transport::Channel;
use transport::Lane;

use super::no_path;
use crate::Regions;
use crate::nodes::exec_stream::{ExecStream, open_via_server};
use crate::requests::error::ApiError;
use crate::requests::forward::{ForwardResult, forward_to_address};
use crate::requests::message::CopyOrder;
use crate::requests::message::{Body, Crossing, Request, Response};

/// How often a request looks whether the overdue regular call to its server has failed.
const RECHECK_MS: u64 = 100;

impl Regions<'_> {
    /// Has a server of `region` answer the request. `changes` says that it may have effects: it is then sent to a second
    /// server only if it cannot have reached the first.
    pub async fn forward_to_region(
        self,
        region: &str,
        request: &Request,
        changes: bool,
        order: Option<CopyOrder>,
    ) -> Result<Response, ApiError> {
        let (regions, request) = (self.app.regions(), crossing(request, region, order));
        for address in regions.answering(region)? {
            let peers = regions.peers(region);
            let passing = forward_to_address(&peers, region, &address, &request, 0);
            let passed = tokio::select! {
                passed = passing => passed,
                () = regions.silent(region, &address) => {
                    Err(ApiError::OutcomeUnknown(format!("region \"{region}\" has stopped answering")))
                }
            };
            match passed {
                Ok(ForwardResult::Answer(response)) => {
                    return Ok(self.until_silent(region, address, response));
                }
                Err(error) if changes => return Err(error),
                Ok(ForwardResult::NoEffect) | Err(_) => {}
            }
        }
        Err(unreachable(region))
    }

    /// Opens an exec stream, or a socket of the web interface, through a server of `region`.
    pub async fn open_stream_in_region(
        self,
        region: &str,
        request: &Request,
    ) -> Result<ExecStream, ApiError> {
        let (regions, request) = (self.app.regions(), crossing(request, region, None));
        let (peers, mut last) = (regions.peers(region), unreachable(region));
        for address in regions.answering(region)? {
            let opened = tokio::select! {
                opened = open_via_server(&peers, &address, &request, 0) => opened,
                () = regions.silent(region, &address) => return Err(unreachable(region)),
            };
            match opened {
                Ok(stream) => return Ok(self.stream_until_silent(region, address, stream)),
                Err(error) => last = error,
            }
        }
        Err(last)
    }

    /// A streamed body ends with an error, so that its reader does not take it for complete.
    fn until_silent(self, region: &str, address: String, mut response: Response) -> Response {
        response.body = match response.body {
            Body::Stream(parts) => {
                let (app, region) = (self.app.shared(), region.to_owned());
                let silence = async move {
                    app.regions().silent(&region, &address).await;
                    Some(Err(std::io::Error::other(format!("region {region} has stopped answering"))))
                };
                let parts = parts.map(Some).chain(futures::stream::iter([None]));
                let either = futures::stream::select(parts, futures::stream::once(silence));
                Body::Stream(either.scan((), |(), part| std::future::ready(part)).boxed())
            }
            whole => whole,
        };
        response
    }

    fn stream_until_silent(self, region: &str, address: String, stream: ExecStream) -> ExecStream {
        let (app, region) = (self.app.shared(), region.to_owned());
        stream.until(async move { app.regions().silent(&region, &address).await })
    }
}

impl Regions<'_> {
    /// Makes a call without effects at the first server of `region` that answers it. Returns that server's address too.
    ///
    /// # Errors
    /// Why the last server gave no answer.
    pub async fn ask<T, F: Future<Output = Result<tonic::Response<T>, Status>>>(
        self,
        region: &str,
        call: impl Fn(FederationClient<Channel>) -> F,
    ) -> Result<(T, String), String> {
        let mut why = "no server of it answers".to_owned();
        for address in self.answering(region).into_iter().flatten() {
            let client =
                self.peers(region).federation(&address, Lane::Requests).map_err(|status| reason(&status))?;
            tokio::select! {
                answer = call(client) => match answer {
                    Ok(answer) => return Ok((answer.into_inner(), address)),
                    Err(status) => why = reason(&status),
                },
                () = self.silent(region, &address) => {}
            }
        }
        Err(why)
    }

    /// Ends when the server at this address has missed several calls in a row, or is no member any more.
    pub(crate) async fn silent(self, region: &str, address: &str) {
        while let Some(left_ms) = self.until_silent_ms(region, address) {
            tokio::time::sleep(Duration::from_millis(left_ms)).await;
        }
    }

    /// The region's live servers, best first. Each is left out if it is silent by the time it is next.
    fn answering(self, region: &str) -> Result<impl Iterator<Item = String>, ApiError> {
        let routes = Some(self.routes(region)).filter(|routes| !routes.is_empty()).ok_or_else(no_path)?;
        Ok(routes.into_iter().filter(move |address| self.until_silent_ms(region, address).is_some()))
    }

    fn until_silent_ms(self, region: &str, address: &str) -> Option<u64> {
        let heard_ms = self.directory().heard_ms(region, address)?;
        let is_connected = || self.app.federation.connected.lock().contains(&(region.into(), address.into()));
        let left_ms = (heard_ms + SILENT_MS).checked_sub(self.app.now_ms()).filter(|left_ms| *left_ms > 0);
        left_ms.or_else(|| is_connected().then_some(RECHECK_MS))
    }
}

fn crossing(request: &Request, region: &str, order: Option<CopyOrder>) -> Request {
    let crossing = Crossing { region: region.to_owned(), count: request.crossings() + 1, order };
    Request { crossing: Some(crossing.into()), ..request.clone() }
}

/// The request has had no effect. Nomad's messages for that begin with the same words.
fn unreachable(region: &str) -> ApiError {
    ApiError::Internal(format!("rpc error: no server of region \"{region}\" answers"))
}

/// The deepest cause of a failed call, which says more than gRPC's own text.
pub(super) fn reason(status: &Status) -> String {
    status
        .source()
        .map_or_else(|| status.message().to_owned(), |cause| runtime::cause::innermost(cause).to_string())
}
