//! Parses an agent's address, with the error texts of Go's URL parser.

use super::HttpError;

/// A syntactically valid address. As in Go, an unusable one only fails when a request is made.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Address {
    scheme: String,
    /// `host:port`.
    host: String,
    /// Scheme, host and path without a slash at the end.
    base: String,
    /// The path of a Unix socket, used instead of TCP.
    socket: Option<String>,
}

impl Address {
    pub(super) fn parse(text: &str) -> Result<Address, HttpError> {
        let invalid = |problem: &str| HttpError::InvalidAddress {
            address: text.to_owned(),
            reason: format!("parse {text:?}: {problem}"),
        };
        if text.contains(|c: char| c.is_ascii_control()) {
            let (address, reason) = (text.to_owned(), "invalid control character in URL".to_owned());
            return Err(HttpError::InvalidAddress { address, reason });
        }
        let (scheme, rest) = split_scheme(text).map_err(invalid)?;
        if scheme.is_empty() && rest.split('/').next().is_some_and(|segment| segment.contains(':')) {
            return Err(invalid("first path segment in URL cannot contain colon"));
        }
        if text.contains(' ') {
            return Err(invalid("invalid character in host name"));
        }
        if scheme == "unix" {
            let path = rest.strip_prefix("//").unwrap_or(rest).to_owned();
            let base = "http://127.0.0.1".to_owned();
            return Ok(Address { scheme: "http".to_owned(), host: path.clone(), base, socket: Some(path) });
        }
        let authority =
            rest.strip_prefix("//").unwrap_or_default().split(['/', '?', '#']).next().unwrap_or_default();
        let host = authority.rsplit('@').next().unwrap_or_default();
        let named_port =
            host.rsplit_once(':').is_some_and(|(_, port)| port.bytes().all(|b| b.is_ascii_digit()));
        let port = if scheme == "https" { 443 } else { 80 };
        let host = if named_port { host.to_owned() } else { format!("{host}:{port}") };
        let base = without_own_paths(text.split(['?', '#']).next().unwrap_or_default());
        Ok(Address { scheme, host, base, socket: None })
    }

    pub(super) fn host(&self) -> &str {
        &self.host
    }

    pub(super) fn base(&self) -> &str {
        &self.base
    }

    /// The Unix socket to connect to, if it is one.
    pub(super) fn socket(&self) -> Option<&str> {
        self.socket.as_deref()
    }

    /// Fails if requests cannot be sent to this address.
    pub(super) fn usable(&self) -> Result<(), String> {
        if self.scheme != "http" && self.scheme != "https" {
            return Err(format!("unsupported protocol scheme {:?}", self.scheme));
        }
        if self.host.starts_with(':') {
            return Err("http: no Host in request URL".to_owned());
        }
        Ok(())
    }
}

/// A path stays, because a proxy may serve the agent below one. What people copy from a link to the API or to the web
/// interface goes.
fn without_own_paths(url: &str) -> String {
    // The first three parts are the scheme, nothing and the host.
    let kept = url.split('/').enumerate().take_while(|(at, part)| *at < 3 || !matches!(*part, "v1" | "ui"));
    kept.map(|(_, part)| part).collect::<Vec<_>>().join("/").trim_end_matches('/').to_owned()
}

/// Scheme (empty for none, lower case) and what follows its colon.
fn split_scheme(text: &str) -> Result<(String, &str), &'static str> {
    for (at, c) in text.char_indices() {
        match c {
            'a'..='z' | 'A'..='Z' => {}
            '0'..='9' | '+' | '-' | '.' if at > 0 => {}
            ':' if at == 0 => return Err("missing protocol scheme"),
            ':' => return Ok((text[..at].to_ascii_lowercase(), &text[at + 1..])),
            _ => break,
        }
    }
    Ok((String::new(), text))
}

#[cfg(test)]
mod tests {
    use super::Address;

    #[test]
    fn a_link_to_the_api_or_to_a_page_is_an_address() {
        for (given, base) in [
            ("http://ui/v1/", "http://ui"),
            ("http://a:1/ui/jobs/web?region=b", "http://a:1"),
            ("https://a/drover/ui", "https://a/drover"),
            ("https://a/v10/", "https://a/v10"),
        ] {
            assert_eq!(Address::parse(given).unwrap().base(), base);
        }
    }
}
