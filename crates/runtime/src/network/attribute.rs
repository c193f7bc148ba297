//! What `attr` and `join` of an address template show of an address, and what `sort` orders by.

use sorting::SliceOrder;

use super::Address;
use std::cmp::Ordering;

pub(super) fn show(address: &Address, name: &str) -> Result<String, String> {
    let net = address.net;
    Ok(match name.to_lowercase().as_str() {
        "address" | "host" => net.addr().to_string(),
        "name" => address.device.clone(),
        "string" => net.to_string(),
        "network" => net.network().to_string(),
        "netmask" => net.netmask().to_string(),
        "mask_bits" => net.prefix_len().to_string(),
        "broadcast" => net.broadcast().to_string(),
        "type" => if net.addr().is_ipv4() { "IPv4" } else { "IPv6" }.to_owned(),
        _ => return Err(format!("the attribute {name:?} is not supported")),
    })
}

/// Sorts by a list such as `default,-type`.
pub(super) fn sort(mut list: Vec<Address>, keys: &str) -> Result<Vec<Address>, String> {
    // Sorting is stable, so the most important key comes last.
    for key in keys.to_lowercase().rsplit(',').map(str::trim) {
        let order: fn(&Address, &Address) -> Ordering = match key.trim_start_matches(['+', '-']) {
            "address" => |a, b| a.ip().cmp(&b.ip()),
            "default" => |a, b| b.default.cmp(&a.default),
            "name" => |a, b| a.device.cmp(&b.device),
            "private" => |a, b| b.is_private().cmp(&a.is_private()),
            "size" => |a, b| a.net.prefix_len().cmp(&b.net.prefix_len()),
            "type" => |a, b| a.ip().is_ipv6().cmp(&b.ip().is_ipv6()),
            _ => return Err(format!("sorting by {key:?} is not supported")),
        };
        list.order_by(|a, b| if key.starts_with('-') { order(b, a) } else { order(a, b) });
    }
    Ok(list)
}
