//! HTTP and HTTPS checks. The answer after the last redirection counts.

use bytes::Bytes;
use http::header::LOCATION;
use http::{HeaderName, HeaderValue, Method, Request, Response, Uri};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use tokio_util::task::AbortOnDropHandle;
use transport::Io;
use url::{Position, Url};

use super::super::status::Status;
use super::{OUTPUT_BYTES, ProbeResult, connect, tls};
use crate::peers::services::CheckSpec;

const HEADERS_MAX: usize = 1_000;
/// As in Go's client.
const REDIRECTIONS_MAX: usize = 10;

/// Sends the check's request and maps the response to a status.
pub(super) async fn ask(spec: &CheckSpec) -> Result<ProbeResult, String> {
    let scheme = if spec.check.protocol.eq_ignore_ascii_case("https") { "https" } else { "http" };
    let text = format!(
        "{scheme}://{}/{}",
        spec.authority(),
        spec.check.path.strip_prefix('/').unwrap_or(&spec.check.path)
    );
    // This escapes what a job may write plainly, such as spaces.
    let mut url = Url::parse(&text).map_err(|error| format!("parse {text:?}: {error}"))?;
    let mut spec = spec.clone();
    for _ in 0..=REDIRECTIONS_MAX {
        let method = if spec.check.method.is_empty() { "GET" } else { &spec.check.method };
        let fault = |error: String| format!("{} \"{url}\": {error}", title(method));
        let (response, _connection) = send(&spec, method, &url).await.map_err(fault)?;
        let location = response.headers().get(LOCATION).and_then(|value| value.to_str().ok());
        let status = response.status().as_u16();
        let Some(location) = location.filter(|_| matches!(status, 301..=303 | 307 | 308)) else {
            return Ok(judge(&spec, response).await);
        };
        let next = url.join(location).ok().filter(|next| matches!(next.scheme(), "http" | "https"));
        let next = next.ok_or_else(|| fault(format!("cannot follow the redirection to {location:?}")))?;
        if status <= 303 && spec.check.method != "HEAD" {
            (spec.check.method, spec.check.body) = Default::default();
        }
        if next.host() != url.host() {
            // They may hold a secret that was meant for the service.
            (spec.check.header, spec.check.tls_server_name) = Default::default();
        }
        spec.address = next.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned();
        spec.port = next.port_or_known_default().map_or(0, i64::from);
        url = next;
    }
    Err(format!("{text}: stopped after {REDIRECTIONS_MAX} redirects"))
}

/// The body can be read for as long as the handle lives.
async fn send(
    spec: &CheckSpec,
    method: &str,
    url: &Url,
) -> Result<(Response<Incoming>, AbortOnDropHandle<()>), String> {
    let plain = connect(spec).await?;
    let stream: Box<dyn Io> = match url.scheme() {
        "https" => Box::new(tls::wrap(plain, spec, b"http/1.1").await?),
        _ => Box::new(plain),
    };
    // A check asks whether the service answers, not whether its headers are tidy.
    let mut lenient = http1::Builder::new();
    lenient
        .allow_spaces_after_header_name_in_responses(true)
        .allow_obsolete_multiline_headers_in_responses(true);
    lenient.ignore_invalid_headers_in_responses(true).max_headers(HEADERS_MAX);
    let (mut sender, connection) =
        lenient.handshake(TokioIo::new(stream)).await.map_err(|error| error.to_string())?;
    let connection = AbortOnDropHandle::new(runtime::task::spawn(async move {
        // Connection errors surface in the request.
        let _ = connection.await;
    }));
    let request = request(spec, method, &url[Position::BeforePath..Position::AfterQuery], &spec.authority())?;
    Ok((sender.send_request(request).await.map_err(|error| error.to_string())?, connection))
}

async fn judge(spec: &CheckSpec, response: Response<Incoming>) -> ProbeResult {
    let status_code = response.status().as_u16();
    let status = match status_code {
        ..400 => Status::Success,
        // Consul treats 429 as a warning.
        429 if spec.of_consul => Status::Warning,
        _ => Status::Failure,
    };
    if status_code == 200 {
        return ProbeResult { status, status_code, output: "nomad: http ok".to_owned() };
    }
    let body = beginning(response.into_body()).await;
    ProbeResult { status, status_code, output: String::from_utf8_lossy(&body).into_owned() }
}

/// Reads the body up to the output limit.
async fn beginning(mut body: Incoming) -> Vec<u8> {
    let mut kept = Vec::new();
    while kept.len() < OUTPUT_BYTES
        && let Some(Ok(frame)) = body.frame().await
    {
        kept.extend_from_slice(frame.data_ref().map(AsRef::as_ref).unwrap_or_default());
    }
    kept.truncate(OUTPUT_BYTES);
    kept
}

/// Capitalizes a method as Go's errors do: `Get`.
fn title(method: &str) -> String {
    let lower = method.to_lowercase();
    let mut chars = lower.chars();
    chars.next().map(|first| first.to_uppercase().chain(chars).collect()).unwrap_or_default()
}

fn request(
    spec: &CheckSpec,
    method: &str,
    path: &str,
    authority: &str,
) -> Result<Request<Full<Bytes>>, String> {
    let uri: Uri = path.parse().map_err(|error| format!("{error}"))?;
    let method = Method::from_bytes(method.as_bytes()).map_err(|error| error.to_string())?;
    let mut request = Request::new(Full::new(Bytes::from(spec.check.body.clone())));
    (*request.method_mut(), *request.uri_mut()) = (method, uri);
    let headers = request.headers_mut();
    let host = HeaderValue::from_str(authority).map_err(|error| error.to_string())?;
    headers.insert(http::header::HOST, host);
    headers.insert(
        http::header::USER_AGENT,
        HeaderValue::from_static(concat!("Drover/", env!("CARGO_PKG_VERSION"))),
    );
    for (name, values) in &spec.check.header.0 {
        let name = HeaderName::try_from(name.as_str()).map_err(|error| error.to_string())?;
        headers.remove(&name);
        for value in values.iter() {
            headers.append(&name, HeaderValue::from_str(value).map_err(|error| error.to_string())?);
        }
    }
    Ok(request)
}

#[cfg(test)]
mod tests {
    use super::*;
    use model::job::ServiceCheck;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};
    use tokio::net::TcpListener;

    fn spec(port: u16, of_consul: bool) -> CheckSpec {
        CheckSpec {
            inside: None,
            proxy_task: None,
            id: String::new(),
            group: String::new(),
            task: String::new(),
            of_group: false,
            service: String::new(),
            address: "127.0.0.1".into(),
            port: i64::from(port),
            of_consul,
            check: ServiceCheck { kind: "http".into(), path: "/health".into(), ..ServiceCheck::default() },
        }
    }

    #[tokio::test]
    async fn a_path_is_escaped_and_redirections_are_followed() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut spec = spec(listener.local_addr().unwrap().port(), false);
        tokio::spawn(async move {
            while let Ok((mut stream, _)) = listener.accept().await {
                let mut request = [0; 1024];
                let length = stream.read(&mut request).await.unwrap();
                let head = match String::from_utf8_lossy(&request[..length]).split(' ').nth(1).unwrap() {
                    "/a%20b?q={%22x%22:%3C1%3E}" => "200 OK",
                    "/sub" => "301 Moved\r\nLocation: sub/",
                    "/loop" => "307 Again\r\nLocation: /loop",
                    _ => "404 Not Found",
                };
                stream
                    .write_all(format!("HTTP/1.1 {head}\r\nContent-Length: 0\r\n\r\n").as_bytes())
                    .await
                    .unwrap();
            }
        });
        for (path, expected) in [(r#"/a b?q={"x":<1>}"#, Some(200)), ("sub", Some(404)), ("/loop", None)] {
            spec.check.path = path.into();
            assert_eq!(ask(&spec).await.ok().map(|result| result.status_code), expected, "{path}");
        }
    }

    #[tokio::test]
    async fn responses_map_to_check_statuses() {
        let cases = [
            ("200 OK", "well", Status::Success, "nomad: http ok"),
            ("204 No Content", "", Status::Success, ""),
            ("429 Too Many Requests", "busy", Status::Warning, "busy"),
            ("503 Service Unavailable", "ill", Status::Failure, "ill"),
        ];
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let port = listener.local_addr().unwrap().port();
        tokio::spawn(async move {
            for (status, body, ..) in cases {
                let (mut stream, _) = listener.accept().await.unwrap();
                let mut request = [0; 1024];
                let length = stream.read(&mut request).await.unwrap();
                assert!(request[..length].starts_with(b"GET /health HTTP/1.1\r\n"));
                let answer = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
                stream.write_all(answer.as_bytes()).await.unwrap();
            }
        });
        for (line, _, status, output) in cases {
            let status_code = line[..3].parse().unwrap();
            let expected = ProbeResult { status, status_code, output: output.to_owned() };
            assert_eq!(ask(&spec(port, true)).await.unwrap(), expected);
        }
        let refused = ask(&spec(1, false)).await.unwrap_err();
        let why = "dial tcp 127.0.0.1:1: connect: connection refused";
        assert_eq!(refused, format!("Get \"http://127.0.0.1:1/health\": {why}"));
    }
}
