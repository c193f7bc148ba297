//! The default route, from the kernel's tables in `/proc/net`.

/// Flag of a route that refuses its packets; IPv6 has one on `lo` for all destinations.
const REJECT: u32 = 0x200;

/// The device of the default route with the lowest metric: of IPv4, or else of IPv6.
pub fn default_device() -> Option<String> {
    let table = |name| std::fs::read_to_string(format!("/proc/net/{name}")).unwrap_or_default();
    cheapest(&table("route")).or_else(|| cheapest(&table("ipv6_route")))
}

fn cheapest(table: &str) -> Option<String> {
    let hex = |text: &str| u32::from_str_radix(text, 16).ok();
    let defaults = table.lines().filter_map(|line| {
        let (metric, flags, device) = match line.split_whitespace().collect::<Vec<_>>()[..] {
            // The mask counts: a VPN's 0.0.0.0/1 has the same destination.
            [device, "00000000", _, flags, _, _, metric, "00000000", ..] => {
                (metric.parse().ok()?, flags, device)
            }
            [_, "00", _, _, _, metric, _, _, flags, device] => (hex(metric)?, flags, device),
            _ => return None,
        };
        (hex(flags)? & REJECT == 0).then_some((metric, device))
    });
    defaults.min().map(|(_, device)| device.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_route_to_everywhere_is_the_default() {
        let v4 = "tun0 00000000 0100080A 0003 0 0 0 00000080 0 0 0\n\
                  eth0 00000000 0100000A 0003 0 0 600 00000000 0 0 0\n\
                  eth1 00000000 0101000A 0003 0 0 100 00000000 0 0 0\n";
        assert_eq!(cheapest(v4).unwrap(), "eth1");
        let any = "0".repeat(32);
        let v6 = |metric, flags, device| {
            format!("{any} 00 {any} 00 {any} {metric} 00000001 00000000 {flags} {device}\n")
        };
        let refusing = v6("ffffffff", "00200200", "lo");
        assert_eq!(cheapest(&refusing), None);
        assert_eq!(cheapest(&(refusing + &v6("00000400", "00000003", "ens3"))).unwrap(), "ens3");
    }
}
