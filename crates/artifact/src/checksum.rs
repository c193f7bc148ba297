//! Verifies a download against the job's checksum: `sha256:…`, bare hex digits, or `file:` with the URL of a checksum
//! list. A new type must also be accepted in `model/src/job/validate/artifact.rs`.

use std::fs::File;
use std::io;
use std::path::Path;

use digest_io::IoWrapper;
use sha2::Digest;
use sha2::digest::Update;

use crate::hidden::Hidden;
use crate::request::{Limits, Mode, Request};
use crate::source::{self, Kind, Source};
use crate::{FetchError, copy, http};

/// Longest list of checksums, bytes.
const LIST_MAX: u64 = 4 << 20;

pub(crate) fn check(
    file: &Path,
    source: &Source,
    request: &Request,
    hidden: &Hidden,
) -> Result<(), FetchError> {
    let asked = source.option("checksum");
    if asked.is_empty() {
        return Ok(());
    }
    let asked = match asked.strip_prefix("file:") {
        Some(address) => from_list(address, source, request, hidden)?,
        None => asked.to_owned(),
    };
    let (kind, expected) = asked.split_once(':').unwrap_or_else(|| (kind_by_length(&asked), &asked));
    let found = match kind.to_ascii_lowercase().as_str() {
        "md5" => digest::<md5::Md5>(file)?,
        "sha1" => digest::<sha1::Sha1>(file)?,
        "sha256" => digest::<sha2::Sha256>(file)?,
        "sha512" => digest::<sha2::Sha512>(file)?,
        other => return Err(FetchError::new(format!("checksums of the kind {other:?} are not supported"))),
    };
    if found.eq_ignore_ascii_case(expected.trim()) {
        return Ok(());
    }
    let name = source.file_name();
    Err(FetchError::new(format!(
        "the {kind} checksum of {name} is wrong.\nExpected: {}\nGot: {found}",
        expected.trim()
    )))
}

fn kind_by_length(digits: &str) -> &'static str {
    match digits.trim().len() {
        32 => "md5",
        40 => "sha1",
        64 => "sha256",
        128 => "sha512",
        _ => "without a kind",
    }
}

fn digest<D: Digest + Update>(path: &Path) -> io::Result<String> {
    let mut hasher = IoWrapper(D::new());
    io::copy(&mut File::open(path)?, &mut hasher)?;
    Ok(hex::encode(hasher.0.finalize()))
}

/// Finds the file's entry in a checksum list. A list with a single entry always matches.
fn from_list(
    address: &str,
    source: &Source,
    request: &Request,
    hidden: &Hidden,
) -> Result<String, FetchError> {
    let list = source::read(address, &Default::default(), Mode::Any)?;
    let path = request.scratch.join("checksums");
    let download_bytes = LIST_MAX.min(request.limits.download_bytes);
    match list.kind {
        Kind::File => copy::one_file(&list, hidden, Limits { download_bytes, ..request.limits }, &path)?,
        _ => http::save(request, list.url, &path, download_bytes)?,
    }
    let text = std::fs::read_to_string(&path)?;
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().is_empty()).collect();
    // The list has the server's name of the file, which the option `filename` does not change.
    let name = source.last_segment();
    let sum = [&name, &source.file_name()]
        .into_iter()
        .find_map(|name| lines.iter().find_map(|line| sum_of(line, name)));
    let only = lines.first().filter(|_| lines.len() == 1);
    let sum = sum.or_else(|| only?.split_whitespace().find(|word| word.len() >= 32));
    let sum = sum.ok_or_else(|| FetchError::new(format!("{address} has no checksum for {name:?}")))?;
    Ok(sum.to_owned())
}

/// The digits in a line that is about this file: `DIGITS  NAME` as GNU writes it, or `KIND (NAME) = DIGITS` as BSD does.
fn sum_of<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    let is_it = |listed: &str| listed.trim().trim_start_matches('*').trim_start_matches("./") == name;
    let bsd =
        line.split_once('(').and_then(|(_, rest)| rest.rsplit_once(')')).filter(|(listed, _)| is_it(listed));
    let bsd = bsd.and_then(|(_, rest)| rest.trim().strip_prefix('='));
    let gnu = line.trim().split_once(char::is_whitespace).filter(|(_, listed)| is_it(listed));
    // Some lists have the name first, or further columns.
    let other = || {
        let mut words = line.split_whitespace();
        words.clone().any(is_it).then(|| words.find(|word| word.len() >= 32 && !is_it(word)))?
    };
    gnu.map(|(sum, _)| sum).or(bsd).or_else(other).map(str::trim)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_names_its_file_in_several_forms() {
        let sum = "0".repeat(32);
        for (line, name) in
            [("#  a b", "a b"), ("# *./a (1)", "a (1)"), ("MD5 (a b) = #", "a b"), ("a #", "a")]
        {
            let line = line.replace('#', &sum);
            assert_eq!((sum_of(&line, name), sum_of(&line, "other")), (Some(&*sum), None), "{line}");
        }
    }
}
