//! Percent encoding of path segments and query words, as Go encodes them.

/// A path segment: everything but letters, digits and `$&+-.:=@_~` is encoded, `/` too. Ids of jobs may contain any of
/// them. The segments `.` and `..` are encoded too, or they would be taken for steps in the path.
pub fn path_segment(text: &str) -> String {
    if matches!(text, "." | "..") {
        return "%2E".repeat(text.len());
    }
    encode(text, b"$&+-.:=@_~", false)
}

/// The path of a URL as it is written, without its first slash, if a segment is an encoded `.` or `..`. The parser of
/// URLs removes those, but a job of an earlier release may have such an id.
pub(super) fn path_with_dots(url: &str) -> Option<&str> {
    // The first three parts are the scheme, nothing and the host.
    let path = url.split(['?', '#']).next()?.splitn(4, '/').nth(3)?;
    path.split('/').any(|segment| matches!(segment, "%2E" | "%2E%2E")).then_some(path)
}

/// Encodes a query name or value. A space becomes `+`.
pub(super) fn query_word(text: &str) -> String {
    encode(text, b"-._~", true)
}

fn encode(text: &str, plain: &[u8], blank_as_plus: bool) -> String {
    let mut out = String::with_capacity(text.len());
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || plain.contains(&byte) {
            out.push(char::from(byte));
        } else if byte == b' ' && blank_as_plus {
            out.push('+');
        } else {
            out.push_str(&format!("%{byte:02X}"));
        }
    }
    out
}

#[cfg(test)]
mod tests {
    #[test]
    fn escaping_matches_go() {
        assert_eq!(super::path_segment("a/b c:é"), "a%2Fb%20c:%C3%A9");
        assert_eq!(super::query_word("a b&c=*"), "a+b%26c%3D%2A");
    }
}
