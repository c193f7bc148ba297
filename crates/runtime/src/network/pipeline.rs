//! One pipeline of an address template: a source of addresses, steps that narrow them, and one that makes a text.

use sorting::SliceOrder;

use super::Address;
use super::attribute::{show, sort};
use super::select::select;

/// What a command hands to the next.
enum Value {
    List(Vec<Address>),
    Text(String),
}

/// Runs commands, each a function's name and its arguments, on the machine's addresses.
pub(super) fn run(commands: &[Vec<String>], all: &[Address]) -> Result<String, String> {
    let mut value = Value::List(all.to_vec());
    for command in commands {
        let words: Vec<&str> = command.iter().map(String::as_str).collect();
        let Value::List(list) = value else {
            return Err(format!("`{}` needs a list of addresses and is given a text", words.join(" ")));
        };
        value = call(&words, list)?;
    }
    match value {
        Value::Text(text) => Ok(text),
        Value::List(_) => Err("the pipeline has to end in attr or join".to_owned()),
    }
}

fn call(words: &[&str], list: Vec<Address>) -> Result<Value, String> {
    let (list, most, attribute, between) = match *words {
        ["GetPrivateIP"] => (reachable(list, true)?, 1, "address", ""),
        ["GetPrivateIPs"] => (reachable(list, true)?, usize::MAX, "address", " "),
        ["GetPublicIP"] => (reachable(list, false)?, 1, "address", ""),
        ["GetPublicIPs"] => (reachable(list, false)?, usize::MAX, "address", " "),
        ["GetInterfaceIP", name] => (of_device(list, name)?, 1, "address", ""),
        ["GetInterfaceIPs", name] => (of_device(list, name)?, usize::MAX, "address", " "),
        ["attr", attribute] => (list, 1, attribute, ""),
        ["join", attribute, between] => (list, usize::MAX, attribute, between),
        _ => return narrow(words, list).map(Value::List),
    };
    let shown: Result<Vec<_>, _> = list.iter().take(most).map(|address| show(address, attribute)).collect();
    Ok(Value::Text(shown?.join(between)))
}

fn narrow(words: &[&str], mut list: Vec<Address>) -> Result<Vec<Address>, String> {
    let number = |text: &str| text.parse::<usize>().map_err(|_| format!("{text:?} is not a count"));
    match *words {
        ["GetAllInterfaces" | "."] => {}
        ["GetDefaultInterfaces"] => list.retain(|address| address.default),
        ["GetPrivateInterfaces"] => return reachable(list, true),
        ["GetPublicInterfaces"] => return reachable(list, false),
        ["include", by, wanted] => return select(list, by, wanted, true),
        ["exclude", by, wanted] => return select(list, by, wanted, false),
        ["sort", keys] => return sort(list, keys),
        ["unique", by @ ("name" | "address")] => list.dedup_by_key(|address| show(address, by)),
        ["limit", most] => list.truncate(number(most)?),
        ["offset", by] => {
            let skipped = match by.strip_prefix('-') {
                Some(from_end) => list.len().saturating_sub(number(from_end)?),
                None => number(by)?.min(list.len()),
            };
            list.drain(..skipped);
        }
        _ => return Err(format!("`{}` is not supported in address templates", words.join(" "))),
    }
    Ok(list)
}

fn reachable(mut list: Vec<Address>, private: bool) -> Result<Vec<Address>, String> {
    list.retain(|address| address.is_reachable() && address.is_private() == private);
    sort(list, "default,type,size")
}

/// Forwardable addresses come first. The others count too, so that `lo` has one.
fn of_device(list: Vec<Address>, name: &str) -> Result<Vec<Address>, String> {
    let mut list = sort(select(list, "name", name, true)?, "type,size")?;
    list.retain(|address| !super::ranges::contain(super::ranges::LINK_LOCAL, address.ip()));
    list.order_by_key(|address| !address.is_forwardable());
    Ok(list)
}
