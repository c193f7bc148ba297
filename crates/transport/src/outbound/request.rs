//! A request, and what remains of it after a redirect.

use std::fs::File;
use std::io::Seek;

use base64::prelude::{BASE64_STANDARD, Engine};
use http::{Method, StatusCode};
use percent_encoding::percent_decode_str;
use url::Url;

use super::{OutboundError, Response};

/// Headers that a redirect does not take to another host.
const CREDENTIALS: [&str; 2] = ["authorization", "cookie"];

/// A request. A user and a password in its URL become the header `Authorization`, unless the request has that header.
pub struct Request<'a> {
    method: Method,
    first_url: Url,
    url: Url,
    headers: Vec<(String, String)>,
    first_headers: Vec<(String, String)>,
    body: Body<'a>,
}

/// What a request sends. Each kind can be sent again.
#[derive(Clone, Copy)]
pub enum Body<'a> {
    None,
    Text(&'a str),
    /// The whole file, from its start.
    File(&'a File),
}

impl<'a> Request<'a> {
    pub fn new(method: Method, url: Url, body: Body<'a>) -> Self {
        Request { method, first_url: url.clone(), url, headers: Vec::new(), first_headers: Vec::new(), body }
    }

    pub fn get(url: Url) -> Self {
        Request::new(Method::GET, url, Body::None)
    }

    pub fn post(url: Url, content_type: &str, text: &'a str) -> Self {
        Request::new(Method::POST, url, Body::Text(text)).first_header("content-type", content_type)
    }

    /// Adds a header that follows redirects. `Authorization` and `Cookie` stay on the first host, and are never sent
    /// without the TLS that the first request had.
    pub fn header(mut self, name: &str, value: &str) -> Self {
        self.headers.push((name.to_owned(), value.to_owned()));
        self
    }

    /// Adds a header that follows no redirect, such as a signature. It replaces a [`Request::header`] of the same name.
    pub fn first_header(mut self, name: &str, value: &str) -> Self {
        self.first_headers.push((name.to_owned(), value.to_owned()));
        self
    }

    pub(super) fn url(&self) -> &Url {
        &self.url
    }

    pub(super) fn run(&self, agent: &ureq::Agent) -> Result<http::Response<ureq::Body>, ureq::Error> {
        // The library would send the URL's user and password undecoded.
        let mut head = http::Request::builder().method(&self.method).uri(without_login(&self.url).as_str());
        for (name, value) in self.headers_to_send() {
            head = head.header(name, value);
        }
        match self.body {
            Body::None => agent.run(head.body(())?),
            Body::Text(text) => agent.run(head.body(text)?),
            Body::File(mut file) => {
                file.rewind()?;
                agent.run(head.body(file)?)
            }
        }
    }

    /// Turns this into the request that a redirect asks for. Returns false if the response is final.
    pub(super) fn follow(&mut self, response: &Response) -> Result<bool, OutboundError> {
        let status = response.status();
        let Some(location) = response.headers().get("location").filter(|_| status.is_redirection()) else {
            return Ok(false);
        };
        // These two ask for the body again, and a body may hold a secret.
        let keeps_method = matches!(status, StatusCode::TEMPORARY_REDIRECT | StatusCode::PERMANENT_REDIRECT);
        if keeps_method && self.method != Method::GET {
            return Ok(false);
        }
        let location = String::from_utf8_lossy(location.as_bytes());
        self.url = self.url.join(&location).map_err(OutboundError::InvalidRedirect)?;
        self.method = Method::GET;
        self.body = Body::None;
        self.first_headers.clear();
        Ok(true)
    }

    fn headers_to_send(&self) -> Vec<(String, String)> {
        let (url, first) = (&self.url, &self.first_url);
        let is_trusted =
            url.host() == first.host() && (url.scheme() == first.scheme() || url.scheme() == "https");
        let mut headers = self.headers.clone();
        headers.retain(|(name, _)| {
            let is_credential = CREDENTIALS.iter().any(|credential| name.eq_ignore_ascii_case(credential));
            (is_trusted || !is_credential) && !has(&self.first_headers, name)
        });
        headers.extend_from_slice(&self.first_headers);
        if !has(&headers, "authorization") {
            let login = login_of(url).or_else(|| login_of(first).filter(|_| is_trusted));
            headers.extend(login.map(|value| ("authorization".to_owned(), value)));
        }
        headers
    }
}

/// The URL without its user and password.
fn without_login(url: &Url) -> Url {
    let mut url = url.clone();
    // Both fail only for a URL that cannot have a user.
    let _ = (url.set_username(""), url.set_password(None));
    url
}

fn has(headers: &[(String, String)], wanted: &str) -> bool {
    headers.iter().any(|(name, _)| name.eq_ignore_ascii_case(wanted))
}

fn login_of(url: &Url) -> Option<String> {
    let pair = format!("{}:{}", url.username(), url.password().unwrap_or_default());
    (pair != ":")
        .then(|| format!("Basic {}", BASE64_STANDARD.encode(Vec::from_iter(percent_decode_str(&pair)))))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn follows(request: &mut Request<'_>, status: u16, location: &str) -> bool {
        let head = http::Response::builder().status(status).header("location", location);
        request.follow(&Response::new(head.body(ureq::Body::builder().data("")).unwrap())).unwrap()
    }

    fn names(request: &Request<'_>) -> Vec<String> {
        request.headers_to_send().into_iter().map(|(name, _)| name).collect()
    }

    #[test]
    fn credentials_stay_on_their_host_and_with_tls_and_a_signature_stays_behind() {
        for (location, expected) in [
            ("/moved", &["Cookie", "accept", "authorization"][..]),
            ("https://a.test:8443/", &["Cookie", "accept", "authorization"]),
            ("http://a.test/", &["accept"]),
            ("https://b.test/", &["accept"]),
        ] {
            let request = Request::get("https://user:secret@a.test/".parse().unwrap());
            let mut request =
                request.header("Cookie", "c").header("accept", "*").first_header("signature", "s");
            assert_eq!(names(&request), ["Cookie", "accept", "signature", "authorization"]);
            assert!(follows(&mut request, 302, location));
            assert_eq!(names(&request), expected, "{location}");
        }
    }

    #[test]
    fn a_body_follows_no_redirect() {
        let mut request = Request::post("https://a.test/".parse().unwrap(), "text/plain", "secret");
        assert!(!follows(&mut request, 307, "/moved") && !follows(&mut request, 308, "/moved"));
        assert!(follows(&mut request, 303, "/moved"));
        assert!(
            request.method == Method::GET && matches!(request.body, Body::None) && names(&request).is_empty()
        );
    }
}
