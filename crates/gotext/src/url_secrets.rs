//! Finds the credentials in an address. It need not be a valid URL, as `git::git@host:repository?sshkey=…` is not.

use std::ops::Range;

const MARK: &str = "<redacted>";
/// Parameters that only say what to fetch. Any other may be a token or a signature.
const HARMLESS_PARAMETERS: [&str; 7] =
    ["archive", "checksum", "depth", "filename", "ref", "region", "version"];

/// The address as a message may show it. The user goes with the password, because many hosts take a token as the user.
pub fn without_url_secrets(address: &str) -> String {
    let mut shown = address.to_owned();
    for range in ranges(address).into_iter().rev() {
        shown.replace_range(range, MARK);
    }
    shown
}

/// What [`without_url_secrets`] takes out.
pub fn url_secrets(address: &str) -> impl Iterator<Item = &str> {
    ranges(address).into_iter().map(|range| &address[range])
}

fn ranges(address: &str) -> Vec<Range<usize>> {
    let (place, query) = address.split_once('?').unwrap_or((address, ""));
    let login = place.split_once("://").and_then(|(scheme, rest)| {
        let authority = rest.split('/').next()?;
        // People forget to escape a slash in a password. After a port or a name, `@` belongs to the path.
        let is_cut_password = authority.split_once(':').is_some_and(|(user, port)| {
            !user.starts_with('[') && !authority.contains('@') && port.parse::<u16>().is_err()
        });
        let start = scheme.len() + "://".len();
        Some(start..start + if is_cut_password { rest } else { authority }.rfind('@')?)
    });
    let mut start = place.len() + 1;
    let values = query.split('&').filter_map(|pair| {
        let (name, value) = pair.split_once('=').unwrap_or(("", pair));
        let end = start + pair.len();
        start = end + 1;
        (!HARMLESS_PARAMETERS.contains(&name)).then(|| end - value.len()..end)
    });
    login.into_iter().chain(values).filter(|range| !range.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_login_and_unknown_parameters_are_hidden() {
        for (address, expected) in [
            ("https://ada:pa@ss@host/a@1", "https://*@host/a@1"),
            ("https://ada:pa/ss@host/a", "https://*@host/a"),
            ("git::http://token@host/a.git?ref=v1&sshkey=a2V5==", "git::http://*@host/a.git?ref=v1&sshkey=*"),
            ("git@host:a.git?sshkey=é&empty=&signature", "git@host:a.git?sshkey=*&empty=&*"),
            ("s3::host/a?aws_access_key_secret=a/b://c@d", "s3::host/a?aws_access_key_secret=*"),
            ("http://[::1]:80/a@1?", "http://[::1]:80/a@1?"),
            ("http://host:80/a@1", "http://host:80/a@1"),
            ("", ""),
        ] {
            assert_eq!(without_url_secrets(address), expected.replace('*', MARK));
        }
    }
}
