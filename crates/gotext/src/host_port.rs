//! Writes and reads an address with its port, like Go's `net.JoinHostPort` and `net.SplitHostPort`.

use std::fmt::Display;

/// `host:port`, with brackets around an IPv6 address.
pub fn host_port(host: &str, port: impl Display) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// The host without its brackets, and the port. `None` if there is no colon.
pub fn split_host_port(address: &str) -> Option<(&str, &str)> {
    let (host, port) = address.rsplit_once(':')?;
    Some((host.trim_start_matches('[').trim_end_matches(']'), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_ipv6_address_gets_brackets() {
        assert_eq!(host_port("fd09::2", 80), "[fd09::2]:80");
        assert_eq!(host_port("10.0.0.1", 80), "10.0.0.1:80");
        assert_eq!(split_host_port("[fd09::2]:80"), Some(("fd09::2", "80")));
    }
}
