//! OTLP over HTTP.

use std::io::{self, Write};
use std::sync::Arc;

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use http::response::Parts;
use http::{Request, Uri, header};
use http_body_util::{BodyExt, Full, Limited};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::{Connected, Connection};
use hyper_util::rt::{TokioExecutor, TokioIo};
use prost::Message;
use tokio::net::TcpStream;
use tower::util::BoxCloneSyncService;
use tower::{BoxError, service_fn};
use transport::Io;

use super::{RESPONSE_BYTES_MAX, message, reply_to_success};
use crate::batch::Part;
use crate::route::dial_proxy;
use crate::sender::{Reply, SendError, Target};

type Connector = BoxCloneSyncService<Uri, TokioIo<Box<dyn Link>>, io::Error>;

pub(crate) struct Http {
    target: Arc<Target>,
    client: Client<Connector, Full<Bytes>>,
}

impl Http {
    pub(crate) fn new(target: Arc<Target>) -> Http {
        let shared = Arc::clone(&target);
        let connector = Connector::new(service_fn(move |_: Uri| connect(Arc::clone(&shared))));
        Http { target, client: Client::builder(TokioExecutor::new()).build(connector) }
    }

    pub(crate) async fn send(&self, parts: &[Part]) -> Result<Reply, SendError> {
        let response = self.client.request(self.request(parts)?).await.map_err(BoxError::from)?;
        let (head, body) = response.into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await?;
        reply_to(&head, &body.to_bytes())
    }

    fn request(&self, parts: &[Part]) -> Result<Request<Full<Bytes>>, BoxError> {
        let Target { settings, route, headers, .. } = &*self.target;
        let mut url = route.address.clone().into_parts();
        if route.address.path() == "/" {
            let query = route.address.query().map(|query| format!("?{query}")).unwrap_or_default();
            url.path_and_query = Some(format!("/v1/logs{query}").parse()?);
        }
        let mut request = Request::post(url).header(header::CONTENT_TYPE, "application/x-protobuf");
        if let Some(credentials) = route.forwarding_proxy().and_then(|proxy| proxy.basic_auth()) {
            request = request.header(header::PROXY_AUTHORIZATION, credentials);
        }
        let mut body = message(parts, &settings.meta_keys).encode_to_vec();
        if settings.uses_gzip() {
            let mut encoder = GzEncoder::new(Vec::new(), Compression::fast());
            encoder.write_all(&body)?;
            body = encoder.finish()?;
            request = request.header(header::CONTENT_ENCODING, "gzip");
        }
        let mut request = request.body(body.into())?;
        request.headers_mut().extend(headers.clone());
        Ok(request)
    }
}

/// A connection that tells the client whether it leads to a proxy, which needs the whole URL in each request.
trait Link: Io {
    fn leads_to_proxy(&self) -> bool;
}

impl Link for TcpStream {
    fn leads_to_proxy(&self) -> bool {
        true
    }
}

impl Link for Box<dyn Io> {
    fn leads_to_proxy(&self) -> bool {
        false
    }
}

impl Connection for Box<dyn Link> {
    fn connected(&self) -> Connected {
        Connected::new().proxy(self.leads_to_proxy())
    }
}

async fn connect(target: Arc<Target>) -> io::Result<TokioIo<Box<dyn Link>>> {
    let route = &target.route;
    let link: Box<dyn Link> = match route.forwarding_proxy() {
        Some(proxy) => Box::new(dial_proxy(proxy.uri()).await?),
        None => Box::new(route.secure(route.dial().await?, b"http/1.1").await?),
    };
    Ok(TokioIo::new(link))
}

fn reply_to(head: &Parts, body: &[u8]) -> Result<Reply, SendError> {
    let text = tonic_types::Status::decode(body)
        .map_or_else(|_| String::from_utf8_lossy(body).into_owned(), |status| status.message);
    let why = format!("{} {text:.200}", head.status).trim().to_owned();
    let pause = transport::outbound::retry_after(&head.headers).unwrap_or_default();
    let is_page =
        head.headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"));
    match head.status.as_u16() {
        // A web server's page says nothing about the lines, and neither does Go's response to plain HTTP on a TLS port.
        200..300 if !is_page => Ok(reply_to_success(Message::decode(body).unwrap_or_default())),
        400 | 422 if !is_page && !text.contains("HTTPS") => Ok(Reply::Rejected { why }),
        413 => Ok(Reply::Rejected { why }),
        429 => Ok(Reply::Busy { why, pause }),
        _ => Err(SendError::Status { why, pause }),
    }
}
