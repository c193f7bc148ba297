//! The lasting IPv6 address of a device, from the kernel's table in `/proc/net`.

use std::net::Ipv6Addr;

/// The flags of an address that is temporary, a duplicate or deprecated.
const PASSING: u8 = 0x01 | 0x08 | 0x20;

/// The lowest address of the device that the internet reaches, and that the kernel will not replace by itself.
pub fn global_ipv6_of(device: &str) -> Option<Ipv6Addr> {
    lowest(&std::fs::read_to_string("/proc/net/if_inet6").unwrap_or_default(), device)
}

fn lowest(table: &str, wanted: &str) -> Option<Ipv6Addr> {
    let lasting = table.lines().filter_map(|line| {
        let [address, _, _, _, flags, device] = line.split_whitespace().collect::<Vec<_>>()[..] else {
            return None;
        };
        let is_lasting = u8::from_str_radix(flags, 16).ok()? & PASSING == 0;
        u128::from_str_radix(address, 16).ok().filter(|_| is_lasting && device == wanted).map(Ipv6Addr::from)
    });
    // Global addresses are those of 2000::/3.
    lasting.filter(|address| address.segments()[0] >> 13 == 1).min()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_global_address_that_lasts_is_chosen() {
        let table = "20010db8000000000000000000000001 02 40 00 01 eth0\n\
                     20010db8000000000000000000000002 03 40 00 80 eth1\n\
                     20010db8000000000000000000000003 02 40 00 00 eth0\n\
                     fd000000000000000000000000000001 04 40 00 80 wg0\n";
        assert_eq!(lowest(table, "eth0").unwrap().to_string(), "2001:db8::3");
        assert_eq!(lowest(table, "wg0"), None);
    }
}
