//! HTTP and HTTPS checks. Redirects are not followed.

use bytes::Bytes;
use http::{HeaderName, HeaderValue, Method, Request, Uri};
use http_body_util::{BodyExt, Full};
use hyper::body::Incoming;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use tokio_util::task::AbortOnDropHandle;
use transport::Io;

use super::super::status::Status;
use super::{OUTPUT_BYTES, ProbeResult, connect, tls};
use crate::peers::services::CheckSpec;

/// Sends one request and maps the response to a status.
pub(super) async fn ask(spec: &CheckSpec) -> Result<ProbeResult, String> {
    let authority = spec.authority();
    let check = &spec.check;
    let path = if check.path.is_empty() { "/" } else { &check.path };
    let method = if check.method.is_empty() { "GET" } else { &check.method };
    let encrypted = check.protocol.eq_ignore_ascii_case("https");
    let scheme = if encrypted { "https" } else { "http" };
    let asked = format!("{} \"{scheme}://{authority}{path}\"", title(method));
    let fault = |error: &dyn std::fmt::Display| format!("{asked}: {error}");
    let plain = connect(spec).await.map_err(|error| fault(&error))?;
    let stream: Box<dyn Io> = match encrypted {
        true => Box::new(tls::wrap(plain, spec, b"http/1.1").await.map_err(|error| fault(&error))?),
        false => Box::new(plain),
    };
    let (mut sender, connection) =
        http1::handshake(TokioIo::new(stream)).await.map_err(|error| fault(&error))?;
    let _connection = AbortOnDropHandle::new(runtime::task::spawn(async move {
        // Connection errors surface in the request.
        let _ = connection.await;
    }));
    let request = request(spec, method, path, &authority).map_err(|error| fault(&error))?;
    let response = sender.send_request(request).await.map_err(|error| fault(&error))?;
    let status_code = response.status().as_u16();
    let status = match status_code {
        ..400 => Status::Success,
        // Consul treats 429 as a warning.
        429 if spec.of_consul => Status::Warning,
        _ => Status::Failure,
    };
    if status_code == 200 {
        return Ok(ProbeResult { status, status_code, output: "nomad: http ok".to_owned() });
    }
    let body = beginning(response.into_body()).await;
    Ok(ProbeResult { status, status_code, output: String::from_utf8_lossy(&body).into_owned() })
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
    let path = if path.starts_with('/') { path.to_owned() } else { format!("/{path}") };
    let uri: Uri = path.parse().map_err(|error| format!("{error}"))?;
    let method = Method::from_bytes(method.as_bytes()).map_err(|error| error.to_string())?;
    let mut request = Request::new(Full::new(Bytes::from(spec.check.body.clone())));
    (*request.method_mut(), *request.uri_mut()) = (method, uri);
    let headers = request.headers_mut();
    let host = HeaderValue::from_str(authority).map_err(|error| error.to_string())?;
    headers.insert(http::header::HOST, host);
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
            id: String::new(),
            group: String::new(),
            task: String::new(),
            service: String::new(),
            address: "127.0.0.1".into(),
            port: i64::from(port),
            of_consul,
            check: ServiceCheck { kind: "http".into(), path: "/health".into(), ..ServiceCheck::default() },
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
