//! Parses the query parameters common to all reads, with Nomad's error messages.

use std::collections::BTreeMap;

/// Maximum wait of a blocking query. This is Nomad's actual limit, which differs from its documentation.
pub const WAIT_MAX_NS: i64 = 300_000_000_000;

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidQuery {
    /// `index` is not a number.
    #[error("Invalid index")]
    Index,
    /// `wait` is not a duration.
    #[error("Invalid wait time")]
    Wait,
    /// `stale` is neither true nor false.
    #[error("Expect `true` or `false` for `stale` query string parameter")]
    Stale,
    /// `per_page` is not a number.
    #[error("Expect a number for `per_page` query string parameter")]
    PerPage,
}

/// An invalid boolean parameter.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("Failed to parse value of \"{name}\" ({value}) as a bool: {why}")]
pub struct InvalidBool {
    pub name: String,
    pub value: String,
    pub why: gotext::strconv::Error,
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct ReadOptions {
    /// Block until the data is newer than this index; 0 does not block.
    pub index: u64,
    /// Maximum time to block.
    pub wait_ns: i64,
    /// Respond from this server's own state, however old.
    pub stale: bool,
    /// Namespace, `*` for all.
    pub namespace: Option<String>,
    /// Return only items whose id or name has this prefix.
    pub prefix: String,
    /// Page size; 0 for no limit. As in Nomad, a negative size yields an empty page.
    pub per_page: i32,
    /// First item of the page.
    pub next_token: String,
    /// Reverse the list's order.
    pub reverse: bool,
    /// Filter expression.
    pub filter: String,
}

/// The parameters of a query, decoded.
#[derive(Debug, Clone, Default)]
pub struct Params(BTreeMap<String, String>);

impl Params {
    /// Decodes a query string. For a repeated parameter, the first value wins.
    pub fn parse(query: &str) -> Self {
        let mut params = BTreeMap::new();
        for pair in query.split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            params.entry(percent_decode(name, true)).or_insert_with(|| percent_decode(value, true));
        }
        Params(params)
    }

    pub fn set(&mut self, name: &str, value: String) {
        self.0.insert(name.to_owned(), value);
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// Parses a boolean like Go's `ParseBool`. A missing parameter is false.
    pub fn flag(&self, name: &str) -> Result<bool, InvalidBool> {
        let value = self.get(name).unwrap_or_default();
        gotext::strconv::parse_bool_or(value, false).map_err(|why| InvalidBool {
            name: name.to_owned(),
            value: value.to_owned(),
            why,
        })
    }

    /// True if the response should be indented.
    pub fn pretty(&self) -> bool {
        self.get("pretty").is_some_and(|value| value != "0")
    }

    /// True if the caller takes this server's own state, however old.
    pub fn stale(&self) -> Result<bool, InvalidQuery> {
        let parse = |text| gotext::strconv::parse_bool_or(text, true).map_err(|_| InvalidQuery::Stale);
        self.get("stale").map_or(Ok(false), parse)
    }

    pub fn read_options(&self) -> Result<ReadOptions, InvalidQuery> {
        let index = match self.get("index") {
            None | Some("") => 0,
            Some(text) => text.parse().map_err(|_| InvalidQuery::Index)?,
        };
        let wait_ns = match self.get("wait") {
            None | Some("") => WAIT_MAX_NS,
            Some(text) => model::go_duration::parse(text).map_err(|_| InvalidQuery::Wait)?.min(WAIT_MAX_NS),
        };
        let stale = self.stale()?;
        let per_page = match self.get("per_page") {
            None | Some("") => 0,
            Some(text) => text.parse().map_err(|_| InvalidQuery::PerPage)?,
        };
        let text = |name| self.get(name).unwrap_or_default().to_owned();
        Ok(ReadOptions {
            index,
            wait_ns: if wait_ns <= 0 { WAIT_MAX_NS } else { wait_ns },
            stale,
            namespace: self.get("namespace").filter(|namespace| !namespace.is_empty()).map(str::to_owned),
            prefix: text("prefix"),
            per_page,
            next_token: text("next_token"),
            reverse: self.get("reverse") == Some("true"),
            filter: text("filter"),
        })
    }
}

/// Escapes a text for a path's segment or a parameter's value.
pub fn percent_encode(text: &str) -> String {
    text.bytes()
        .map(|byte| match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_' | b'.' => char::from(byte).to_string(),
            _ => format!("%{byte:02X}"),
        })
        .collect()
}

/// Decodes `%XX`, and optionally `+` as a space. Malformed escapes are left unchanged.
pub fn percent_decode(text: &str, plus_is_blank: bool) -> String {
    let decode = |text: &str| percent_encoding::percent_decode_str(text).decode_utf8_lossy().into_owned();
    if plus_is_blank && text.contains('+') { decode(&text.replace('+', " ")) } else { decode(text) }
}
