//! Finds line ends that HCL and Sentinel do not know. An editor shows a new line after a bare carriage return, but a
//! comment goes on there, and would hide the rest of the file.

/// What to tell the author of such a text.
pub const BARE_RETURN: &str =
    "a line ends with a bare carriage return (CR); save the file with LF or CR LF line ends";

/// The offset of the first carriage return after which its line goes on, and that line's number from 1.
pub fn bare_return(text: &str) -> Option<(usize, u32)> {
    let mut start = 0;
    for (line, number) in text.split_inclusive('\n').zip(1..) {
        if let Some(at) = line.trim_end().find('\r') {
            return Some((start + at, number));
        }
        start += line.len();
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_return_before_more_text_is_bare() {
        assert_eq!(bare_return("a\r\nb\r\r\nc\r"), None);
        assert_eq!(bare_return("a\r\n# b\rc\n"), Some((6, 2)));
    }
}
