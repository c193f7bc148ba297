//! Writes an address with its port, like Go's `net.JoinHostPort`.

use std::fmt::Display;

/// `host:port`, with brackets around an IPv6 address.
pub fn host_port(host: &str, port: impl Display) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_ipv6_address_gets_brackets() {
        assert_eq!(host_port("fd09::2", 80), "[fd09::2]:80");
        assert_eq!(host_port("10.0.0.1", 80), "10.0.0.1:80");
    }
}
