//! Parses requests for an allocation's files, for both the forwarding server and the answering agent.
//!
//! The server parses them too because an invalid request must be rejected before its allocation is looked up.

/// A request below `/v1/client/fs/`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum FsRequest {
    /// Lists a directory.
    List { path: String },
    /// Returns a file's metadata.
    Stat { path: String },
    /// Returns a file's raw contents.
    Cat { path: String },
    /// Returns a byte range of a file.
    ReadAt {
        path: String,
        offset: i64,
        /// Maximum number of bytes; 0 or less for no limit.
        limit: i64,
    },
    /// Streams a file in frames.
    Stream {
        path: String,
        /// Bytes from the origin.
        offset: i64,
        /// Count `offset` from the end of the file.
        from_end: bool,
        /// Keep streaming as the file grows.
        follow: bool,
    },
    /// Streams a task's log.
    Logs {
        task: String,
        /// `stdout` or `stderr`.
        kind: &'static str,
        /// Keep streaming as the log grows.
        follow: bool,
        /// Send raw bytes instead of frames.
        plain: bool,
        /// Bytes from the origin.
        offset: i64,
        /// Count `offset` from the end of the log.
        from_end: bool,
    },
}

/// An invalid request, with Nomad's error message.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{text}")]
pub struct FsError {
    /// HTTP status.
    pub status: u16,
    pub text: String,
}

impl FsError {
    pub fn new(status: u16, text: impl Into<String>) -> Self {
        FsError { status, text: text.into() }
    }
}

fn refuse<T>(text: &str) -> Result<T, FsError> {
    Err(FsError::new(400, text))
}

/// Parses an integer, with Go's error messages.
fn number(field: &str, text: &str, status: u16) -> Result<i64, FsError> {
    gotext::strconv::parse_int(text)
        .map_err(|why| FsError::new(status, format!("error parsing {field}: {why}")))
}

fn flag(field: &str, text: &str, missing: bool, status: u16) -> Result<bool, FsError> {
    gotext::strconv::parse_bool_or(text, missing)
        .map_err(|why| FsError::new(status, format!("failed to parse {field} field to boolean: {why}")))
}

fn from_end(origin: &str) -> Result<bool, FsError> {
    match origin {
        "" | "start" => Ok(false),
        "end" => Ok(true),
        _ => refuse("origin must be start or end"),
    }
}

/// The status to send with an error. For `cat` and `readat` it is 200, because Nomad has sent its header by then.
/// Nomad never asks a caller to try later, so that answer keeps its status.
pub fn error_status(what: &str, status: u16) -> u16 {
    if matches!(what, "cat" | "readat") && status != 429 { 200 } else { status }
}

impl FsRequest {
    /// Parses `/v1/client/fs/{what}/{alloc}`. `get` returns a decoded query parameter, or "" if it is missing.
    ///
    /// # Errors
    /// The first invalid part in Nomad's order: allocation, file or task, then the other parameters.
    pub fn read<'a>(what: &str, alloc: &str, get: impl Fn(&str) -> &'a str) -> Result<Self, FsError> {
        let named = || match get("path") {
            "" => refuse("must provide a file name"),
            path => Ok(path.to_owned()),
        };
        if alloc.is_empty() && matches!(what, "ls" | "stat" | "cat" | "readat" | "stream" | "logs") {
            return refuse("must provide a valid alloc id");
        }
        match what {
            "ls" => {
                let path = get("path");
                Ok(FsRequest::List { path: if path.is_empty() { "/" } else { path }.to_owned() })
            }
            "stat" => Ok(FsRequest::Stat { path: named()? }),
            "cat" => Ok(FsRequest::Cat { path: named()? }),
            "readat" => {
                let path = named()?;
                let offset = number("offset", get("offset"), 500)?;
                let limit = match get("limit") {
                    "" => 0,
                    text => number("limit", text, 500)?,
                };
                Ok(FsRequest::ReadAt { path, offset, limit })
            }
            "stream" => {
                let path = named()?;
                let follow = flag("follow", get("follow"), true, 500)?;
                let offset = match get("offset") {
                    "" => 0,
                    text => number("offset", text, 500)?,
                };
                Ok(FsRequest::Stream { path, offset, from_end: from_end(get("origin"))?, follow })
            }
            "logs" => Self::logs(get),
            _ => Err(FsError::new(404, "Invalid method")),
        }
    }

    fn logs<'a>(get: impl Fn(&str) -> &'a str) -> Result<Self, FsError> {
        let task = get("task").to_owned();
        if task.is_empty() {
            return refuse("must provide task name");
        }
        let follow = flag("follow", get("follow"), false, 400)?;
        let plain = flag("plain", get("plain"), false, 400)?;
        let kind = match get("type") {
            "stdout" => "stdout",
            "stderr" => "stderr",
            _ => return refuse("must provide log type (stdout/stderr)"),
        };
        let offset = match get("offset") {
            "" => 0,
            text => number("offset", text, 400)?,
        };
        let from_end = from_end(get("origin"))?;
        Ok(FsRequest::Logs { task, kind, follow, plain, offset, from_end })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Parameters = &'static [(&'static str, &'static str)];

    fn refused(what: &str, alloc: &str, query: Parameters) -> (u16, String) {
        let get = |name: &str| query.iter().find(|(key, _)| *key == name).map_or("", |(_, value)| value);
        let error = FsRequest::read(what, alloc, get).unwrap_err();
        (error_status(what, error.status), error.text)
    }

    #[test]
    fn invalid_requests_get_nomads_errors() {
        const PATH: (&str, &str) = ("path", "/a");
        let cases: &[(&str, &str, Parameters, u16, &str)] = &[
            ("ls", "", &[PATH], 400, "must provide a valid alloc id"),
            ("cat", "", &[PATH], 200, "must provide a valid alloc id"),
            ("cat", "x", &[], 200, "must provide a file name"),
            ("stat", "x", &[], 400, "must provide a file name"),
            (
                "readat",
                "x",
                &[PATH],
                200,
                "error parsing offset: strconv.ParseInt: parsing \"\": invalid syntax",
            ),
            ("stream", "x", &[PATH, ("origin", "nope")], 400, "origin must be start or end"),
            (
                "stream",
                "x",
                &[PATH, ("offset", "x")],
                500,
                "error parsing offset: strconv.ParseInt: parsing \"x\": invalid syntax",
            ),
            ("logs", "x", &[("type", "stdout")], 400, "must provide task name"),
            ("logs", "x", &[("task", "t")], 400, "must provide log type (stdout/stderr)"),
            (
                "logs",
                "x",
                &[("task", "t"), ("type", "stdout"), ("plain", "nope")],
                400,
                "failed to parse plain field to boolean: strconv.ParseBool: parsing \"nope\": invalid syntax",
            ),
            ("nope", "x", &[], 404, "Invalid method"),
        ];
        for (what, alloc, query, status, text) in cases {
            assert_eq!(refused(what, alloc, query), (*status, (*text).to_owned()), "{what} {query:?}");
        }
    }

    #[test]
    fn omitted_parameters_have_defaults() {
        let get = |name: &str| if name == "path" { "a" } else { "" };
        let stream = FsRequest::read("stream", "x", get).unwrap();
        let expected = FsRequest::Stream { path: "a".into(), offset: 0, from_end: false, follow: true };
        assert_eq!(stream, expected);
        assert_eq!(FsRequest::read("ls", "x", |_| ""), Ok(FsRequest::List { path: "/".into() }));
    }
}
