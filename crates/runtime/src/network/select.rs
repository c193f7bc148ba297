//! `include` and `exclude` of an address template.

use super::{Address, ranges};
use ipnet::IpNet;
use nix::net::if_::InterfaceFlags;
use regex::Regex;

/// Keeps the addresses that match, or with `include` false those that do not.
pub(super) fn select(
    list: Vec<Address>,
    by: &str,
    wanted: &str,
    include: bool,
) -> Result<Vec<Address>, String> {
    let mut kept = Vec::new();
    for address in list {
        if matches(&address, &by.to_lowercase(), wanted)? == include {
            kept.push(address);
        }
    }
    Ok(kept)
}

fn matches(address: &Address, by: &str, wanted: &str) -> Result<bool, String> {
    let pattern = || Regex::new(wanted).map_err(|_| format!("{wanted:?} is not a regular expression"));
    let words = wanted.split('|').map(|word| word.trim().to_lowercase());
    match by {
        "name" => Ok(pattern()?.is_match(&address.device)),
        "address" => Ok(pattern()?.is_match(&address.net.to_string())),
        "flag" | "flags" => {
            words.map(|flag| has_flag(address, &flag)).try_fold(true, |all, one| Ok(all & one?))
        }
        _ => words.map(|word| matches_word(address, by, &word)).try_fold(false, |any, one| Ok(any | one?)),
    }
}

fn matches_word(address: &Address, by: &str, word: &str) -> Result<bool, String> {
    Ok(match (by, word) {
        ("network", _) => {
            let network: IpNet =
                word.parse().map_err(|_| format!("{word:?} is not a network such as 10.0.0.0/8"))?;
            network.contains(&address.net)
        }
        ("rfc" | "rfcs", _) => ranges::contain(ranges::of_rfc(word)?, address.ip()),
        ("size", _) => address.net.prefix_len().to_string() == word,
        ("type", "ip") => true,
        ("type", "ipv4") => address.ip().is_ipv4(),
        ("type", "ipv6") => address.ip().is_ipv6(),
        ("type", "unix") => false,
        _ => return Err(format!("selecting by {by:?} {word:?} is not supported")),
    })
}

fn has_flag(address: &Address, flag: &str) -> Result<bool, String> {
    let (ip, has) = (address.ip(), |flag| address.flags.contains(flag));
    Ok(match flag {
        "up" => has(InterfaceFlags::IFF_UP),
        "down" => !has(InterfaceFlags::IFF_UP),
        "broadcast" => has(InterfaceFlags::IFF_BROADCAST),
        "loopback" => has(InterfaceFlags::IFF_LOOPBACK),
        "multicast" => has(InterfaceFlags::IFF_MULTICAST),
        "point-to-point" => has(InterfaceFlags::IFF_POINTOPOINT),
        "forwardable" => address.is_forwardable(),
        "link-local unicast" => ranges::contain(ranges::LINK_LOCAL, ip),
        "global unicast" => !ip.is_loopback() && !ranges::contain(ranges::LINK_LOCAL, ip),
        _ => return Err(format!("the flag {flag:?} is not supported")),
    })
}
