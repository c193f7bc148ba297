//! Finds the credentials in an address. It need not be a valid URL, as `git::git@host:repository?sshkey=…` is not.

use std::ops::Range;

const MARK: &str = "<redacted>";
/// Parameters that only say what to fetch. Any other may be a token or a signature.
const HARMLESS_PARAMETERS: [&str; 7] =
    ["archive", "checksum", "depth", "filename", "ref", "region", "version"];

/// The address as a message may show it. The user goes with the password, because many hosts take a token as the user.
pub fn without_url_secrets(address: &str) -> String {
    let (mut shown, mut end) = (String::new(), 0);
    for range in ranges(address) {
        if range.start >= end {
            shown.extend([&address[end..range.start], MARK]);
        }
        end = end.max(range.end);
    }
    shown + &address[end..]
}

/// What [`without_url_secrets`] takes out.
pub fn url_secrets(address: &str) -> impl Iterator<Item = &str> {
    ranges(address).into_iter().map(|range| &address[range])
}

/// They are ordered by their starts, and may overlap.
fn ranges(address: &str) -> Vec<Range<usize>> {
    let (place, query) = address.split_once('?').unwrap_or((address, ""));
    let logins = place.split_once("://").into_iter().flat_map(|(scheme, rest)| {
        let (start, authority) = (scheme.len() + "://".len(), rest.split('/').next().unwrap_or_default());
        // People forget to escape `/`, `?` and `@` in a password, and one that begins with digits then looks like a port.
        let may_be_cut = authority.contains(':') && !authority.starts_with('[');
        let ends = [address[start..].rfind('@').filter(|_| may_be_cut), authority.rfind('@')];
        ends.into_iter().flatten().map(move |end| start..start + end)
    });
    let mut start = place.len() + 1;
    let values = query.split('&').filter_map(|pair| {
        let (name, value) = pair.split_once('=').unwrap_or(("", pair));
        let end = start + pair.len();
        start = end + 1;
        (!HARMLESS_PARAMETERS.contains(&name)).then(|| end - value.len()..end)
    });
    logins.chain(values).filter(|range| !range.is_empty()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_login_and_unknown_parameters_are_hidden() {
        for (address, expected) in [
            ("https://ada:pa@ss@host/a", "https://*@host/a"),
            ("https://ada:pa@s/s@host/a", "https://*@host/a"),
            ("https://ada:123/ss@host/a", "https://*@host/a"),
            ("https://ada:pa?ss@host/a", "https://*"),
            ("https://host:80/a?to=a@b&key=c&ref=d", "https://*&key=*&ref=d"),
            ("https://token@host/a@1", "https://*@host/a@1"),
            ("https://ada:pa/ss@host/a", "https://*@host/a"),
            ("git::http://token@host/a.git?ref=v1&sshkey=a2V5==", "git::http://*@host/a.git?ref=v1&sshkey=*"),
            ("git@host:a.git?sshkey=é&empty=&signature", "git@host:a.git?sshkey=*&empty=&*"),
            ("s3::host/a?aws_access_key_secret=a/b://c@d", "s3::host/a?aws_access_key_secret=*"),
            ("http://[::1]:80/a@1?", "http://[::1]:80/a@1?"),
            ("http://host/a@1", "http://host/a@1"),
            ("", ""),
        ] {
            assert_eq!(without_url_secrets(address), expected.replace('*', MARK));
        }
    }
}
