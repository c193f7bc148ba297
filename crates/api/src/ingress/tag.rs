//! Reads a tag such as `https=shop.example.com/admin password=logins/staff allow=192.0.2.0/24`.
//!
//! The restrictions are words of the same tag. So a server or a proxy that does not know them takes the tag for
//! malformed and gives it no route, where a second tag would be ignored and leave the page open.

use std::net::IpAddr;

use super::{HOST_RULE, is_host};

/// A tag can name only variables below this path, so that no job can have the proxy test guesses against other secrets.
pub const LOGINS: &str = "logins/";
const PATH_BYTES_MAX: usize = 100;
const RANGES_MAX: usize = 100;

#[derive(Debug, PartialEq, Eq)]
pub struct Tag {
    pub host: String,
    /// In lower case and without a final slash, so it is empty for the whole host.
    pub path: String,
    /// An error closes the route.
    pub options: Result<Options, InvalidTag>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Options {
    /// The path of a variable in the job's namespace, whose items are users with their passwords.
    pub logins: Option<String>,
    /// Empty for all addresses.
    pub allowed: Vec<String>,
    pub is_grpc: bool,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
pub enum InvalidTag {
    #[error("{HOST_RULE}")]
    Host,
    #[error("expected a path of at most {PATH_BYTES_MAX} letters, digits and \"/-_.\", such as /api")]
    Path,
    #[error("expected password={LOGINS}NAME, which is the path of a variable and not the password itself")]
    Password,
    #[error(
        "expected at most {RANGES_MAX} addresses or ranges with commas between, such as allow=192.0.2.0/24"
    )]
    Allow,
    #[error("expected password=, allow= or grpc after the host, each at most once")]
    Word,
    #[error("expected https=HOST, in lower case and without blanks")]
    Prefix,
    #[error(
        "password= and allow= are no tags of their own; write them after the host, as in \"https=HOST allow=RANGES\""
    )]
    Apart,
}

impl Options {
    pub fn restricts(&self) -> bool {
        self.logins.is_some() || !self.allowed.is_empty()
    }

    fn of<'a>(words: impl Iterator<Item = &'a str>) -> Result<Options, InvalidTag> {
        let mut options = Options::default();
        for word in words {
            match word.split_once('=') {
                Some(("password", path)) if options.logins.is_none() => {
                    let is_named = path.strip_prefix(LOGINS).is_some_and(|name| !name.is_empty());
                    if !is_named || model::variable::check_path(path).is_err() {
                        return Err(InvalidTag::Password);
                    }
                    options.logins = Some(path.to_owned());
                }
                Some(("allow", ranges)) if options.allowed.is_empty() => {
                    if ranges.split(',').count() > RANGES_MAX || !ranges.split(',').all(is_range) {
                        return Err(InvalidTag::Allow);
                    }
                    options.allowed = ranges.split(',').map(str::to_owned).collect();
                }
                None if word == "grpc" => options.is_grpc = true,
                _ => return Err(InvalidTag::Word),
            }
        }
        Ok(options)
    }
}

impl Tag {
    /// The tags of one service that lead to a route, open or closed, each with its text.
    ///
    /// What was meant to restrict and cannot be applied closes as much as it may have meant, because another tag of the
    /// host could lead to the same pages.
    pub fn all(tags: &[String]) -> impl Iterator<Item = (&str, Tag)> {
        let has_stray = tags.iter().any(|text| is_stray_restriction(text));
        tags.iter().filter_map(move |text| {
            let mut tag = Tag::well_placed(text).or_else(|| Tag::misplaced_restriction(text))?;
            if has_stray && tag.options.is_ok() {
                tag.options = Err(InvalidTag::Apart);
            }
            Some((text.as_str(), tag))
        })
    }

    /// False if the host or the path is only a guess.
    pub fn is_well_placed(&self) -> bool {
        !matches!(self.options, Err(InvalidTag::Prefix | InvalidTag::Host | InvalidTag::Path))
    }

    fn well_placed(text: &str) -> Option<Tag> {
        let (host, path) = split(place(text)?);
        let options = Options::of(text.split_whitespace().skip(1));
        (is_host(host) && is_path(path)).then(|| Tag {
            host: host.to_owned(),
            path: path.to_ascii_lowercase(),
            options,
        })
    }

    /// Takes as much of the host and the path as can be read.
    fn misplaced_restriction(text: &str) -> Option<Tag> {
        let (lower, fault) = (text.to_ascii_lowercase(), fault_of_place(text));
        let has_words = fault.is_some() && text.split_whitespace().skip(1).any(|word| word != "grpc");
        if !has_words && !lower.contains("password=") && !lower.contains("allow=") {
            return None;
        }
        let rest = after_loose_prefix(&lower)?;
        let (host, path) = split(rest.split([' ', '\t', '\n', ',', ';']).next()?);
        let host = host.split(':').next()?.trim_end_matches('.');
        let ends = path.match_indices('/').map(|(at, _)| at).chain([path.len()]);
        let path =
            ends.map(|end| &path[..end]).take_while(|prefix| is_path(prefix)).last().unwrap_or_default();
        let options = Err(fault.unwrap_or(InvalidTag::Prefix));
        is_host(host).then(|| Tag { host: host.to_owned(), path: path.to_owned(), options })
    }
}

/// What is wrong with the host or the path of a tag that begins with `https=`.
pub(super) fn fault_of_place(text: &str) -> Option<InvalidTag> {
    let (host, path) = split(place(text)?);
    if is_host(host) { (!is_path(path)).then_some(InvalidTag::Path) } else { Some(InvalidTag::Host) }
}

/// The host of a tag such as `HTTPS=HOST` or `https://HOST`, which the ingress does not read.
pub fn near_miss(text: &str) -> Option<String> {
    let lower = Some(text).filter(|text| place(text).is_none())?.to_ascii_lowercase();
    let host = after_loose_prefix(&lower)?.split([' ', '/', ':']).next()?;
    is_host(host).then(|| host.to_owned())
}

fn after_loose_prefix(lower: &str) -> Option<&str> {
    let rest = lower.trim_start().strip_prefix("http")?;
    let rest = rest.strip_prefix('s').unwrap_or(rest).trim_start().strip_prefix(['=', ':'])?.trim_start();
    Some(["https://", "http://", "//"].iter().find_map(|scheme| rest.strip_prefix(scheme)).unwrap_or(rest))
}

/// Another program's tag may begin with `allow=` too, so that one counts only with an address.
fn is_stray_restriction(text: &str) -> bool {
    let has_address = |ranges: &str| ranges.split([',', ' ']).any(is_range);
    text.trim_start().starts_with("password=")
        || text.trim_start().strip_prefix("allow=").is_some_and(has_address)
}

fn split(place: &str) -> (&str, &str) {
    place.split_at(place.find('/').unwrap_or(place.len()))
}

/// The host with its path, as they are written.
pub(super) fn place(tag: &str) -> Option<&str> {
    let words = tag.strip_prefix("https=")?;
    Some(words.split(char::is_whitespace).next()?.trim_end_matches('/'))
}

fn is_path(path: &str) -> bool {
    let is_segment = |segment: &str| {
        !matches!(segment, "" | "." | "..")
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte))
    };
    path.len() <= PATH_BYTES_MAX && path.split('/').skip(1).all(is_segment)
}

/// True for an IP address, with or without the length of a prefix.
pub fn is_range(text: &str) -> bool {
    let (address, bits) = text.split_once('/').unwrap_or((text, "0"));
    let fits = |address: IpAddr| {
        bits.parse::<u8>().is_ok_and(|number| {
            number.to_string() == bits && number <= if address.is_ipv4() { 32 } else { 128 }
        })
    };
    address.parse().is_ok_and(fits)
}
