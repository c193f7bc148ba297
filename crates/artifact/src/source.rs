//! An artifact's source: its address, and the options that the address and the job give.

use std::collections::BTreeMap;

use artifact_address::Address;
pub(crate) use artifact_address::Kind;
use url::Url;

use crate::FetchError;
use crate::request::Mode;
use crate::unpack::Packing;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Source {
    pub(crate) kind: Kind,
    /// The URL without the options that are for Drover.
    pub(crate) url: Url,
    /// The subdirectory to fetch; empty for everything.
    pub(crate) folder: String,
    /// Options such as `checksum`, `archive` and `ref`.
    pub(crate) options: BTreeMap<String, String>,
}

/// Options that are not sent to the server.
const OWN_OPTIONS: &[&str] = &["checksum", "archive", "filename", "sshkey"];
/// Options of git that an HTTP server may have too.
const GIT_OPTIONS: &[&str] = &["ref", "depth"];

/// Parses a source. `job_options` is the job's `options` block, and `mode` its `mode`.
pub(crate) fn read(
    text: &str,
    job_options: &BTreeMap<String, String>,
    mode: Mode,
) -> Result<Source, FetchError> {
    let text = text.trim();
    let Address { kind, mut url, folder } =
        text.parse().map_err(|why| FetchError::new(format!("the source {text:?} cannot be read: {why}")))?;
    let mut options = BTreeMap::new();
    let mut query: Vec<(String, String)> = url.query_pairs().into_owned().collect();
    if kind == Kind::Http {
        query.retain(|(name, _)| !job_options.contains_key(name));
        query.extend(job_options.clone());
    }
    options.extend(query.extract_if(.., |(name, _)| is_kept(kind, name)));
    options.extend(job_options.clone());
    url.set_query(None);
    if !query.is_empty() {
        url.query_pairs_mut().extend_pairs(query);
    }
    let mut source = Source { kind, url, folder, options };
    let name = source.option("filename").to_owned();
    // Where no file gets that name, the option can only be meant for the server.
    if kind == Kind::Http && !name.is_empty() && (mode == Mode::File || source.packing()?.is_some()) {
        source.url.query_pairs_mut().append_pair("filename", &name);
    }
    Ok(source)
}

/// Whether an option is for Drover, and not sent to the server.
fn is_kept(kind: Kind, option: &str) -> bool {
    kind == Kind::S3 || OWN_OPTIONS.contains(&option) || kind != Kind::Http && GIT_OPTIONS.contains(&option)
}

impl Source {
    /// An option's value; empty when it is not there.
    pub(crate) fn option(&self, name: &str) -> &str {
        self.options.get(name).map_or("", String::as_str)
    }

    /// How the source is packed, by its name or the option `archive`.
    pub(crate) fn packing(&self) -> Result<Option<Packing>, FetchError> {
        Packing::of(&self.last_segment(), self.option("archive"))
    }

    /// The `filename` option, or else the last path segment.
    pub(crate) fn file_name(&self) -> String {
        let asked = self.option("filename");
        if asked.is_empty() { self.last_segment() } else { asked.to_owned() }
    }

    /// The last segment of the URL's path, decoded.
    pub(crate) fn last_segment(&self) -> String {
        // Object stores escape the slashes in the name of an object.
        let path = percent_encoding::percent_decode_str(self.url.path()).decode_utf8_lossy();
        path.rsplit('/').next().unwrap_or_default().to_owned()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn show(text: &str) -> String {
        match read(text, &BTreeMap::new(), Mode::Any) {
            Ok(source) => {
                let options: Vec<String> =
                    source.options.iter().map(|(name, value)| format!("{name}={value}")).collect();
                format!("{:?} {} [{}] {}", source.kind, source.url, source.folder, options.join(","))
            }
            Err(error) => error.to_string(),
        }
    }

    #[test]
    fn source_forms_are_parsed() {
        let cases = [
            (
                "https://a.example/x.tgz?checksum=md5:1&v=2",
                "Http https://a.example/x.tgz?v=2 [] checksum=md5:1",
            ),
            ("git::https://a.example/r.git//sub/dir?ref=v1", "Git https://a.example/r.git [sub/dir] ref=v1"),
            ("github.com/user/repo", "Git https://github.com/user/repo.git [] "),
            ("github.com/user/repo//sub?ref=x", "Git https://github.com/user/repo.git [sub] ref=x"),
            ("git@a.example:user/repo.git", "Git ssh://git@a.example/user/repo.git [] "),
            ("s3::https://s3.amazonaws.com/b/k?region=x", "S3 https://s3.amazonaws.com/b/k [] region=x"),
            ("b.s3-eu-west-1.amazonaws.com/k", "S3 https://b.s3-eu-west-1.amazonaws.com/k [] "),
            ("www.googleapis.com/storage/v1/b/k//d", "Gcs https://www.googleapis.com/storage/v1/b/k [d] "),
            ("https://storage.googleapis.com/b/k", "Http https://storage.googleapis.com/b/k [] "),
            ("/srv/file", "File file:///srv/file [] "),
        ];
        for (text, expected) in cases {
            assert_eq!(show(text), expected, "{text}");
        }
        assert!(show("hg::https://a.example/r").contains("\"hg\" are not supported"));
        assert!(show("no address").starts_with("the source \"no address\" cannot be read"));
    }
}
