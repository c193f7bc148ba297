//! Ranges of addresses that RFCs set aside, as lists separated by blanks.

use ipnet::IpNet;
use std::net::IpAddr;

/// The special-purpose ranges of RFC 6890, which address templates call private.
pub(super) const SPECIAL: &str = "0.0.0.0/8 10.0.0.0/8 100.64.0.0/10 127.0.0.0/8 169.254.0.0/16 172.16.0.0/12 \
    192.0.0.0/24 192.0.2.0/24 192.88.99.0/24 192.168.0.0/16 198.18.0.0/15 198.51.100.0/24 203.0.113.0/24 240.0.0.0/4 \
    ::/127 64:ff9b::/96 ::ffff:0:0/96 100::/64 2001::/23 2001:db8::/32 2002::/16 fc00::/7 fe80::/10";
/// Those of them that routers do not forward.
pub(super) const NOT_FORWARDED: &str = "0.0.0.0/8 127.0.0.0/8 169.254.0.0/16 192.0.0.0/24 192.0.2.0/24 \
    198.51.100.0/24 203.0.113.0/24 240.0.0.0/4 ::/127 ::ffff:0:0/96 2001:10::/28 2001:db8::/32 fe80::/10";
pub(super) const LINK_LOCAL: &str = "169.254.0.0/16 fe80::/10";

pub(super) fn of_rfc(number: &str) -> Result<&'static str, String> {
    Ok(match number {
        "1918" => "10.0.0.0/8 172.16.0.0/12 192.168.0.0/16",
        "3927" => "169.254.0.0/16",
        "4193" => "fc00::/7",
        "6598" => "100.64.0.0/10",
        "6890" => SPECIAL,
        _ => return Err(format!("RFC {number} is not supported; 1918, 3927, 4193, 6598 and 6890 are")),
    })
}

pub(super) fn contain(ranges: &str, ip: IpAddr) -> bool {
    ranges.split_whitespace().any(|range| range.parse::<IpNet>().is_ok_and(|range| range.contains(&ip)))
}
