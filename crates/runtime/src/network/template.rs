//! Reads address templates: text with pipelines in the language that go-sockaddr documents.
//!
//! `crates/template` does not read them because its table of functions is closed, and `join` means another thing there.
//! Variables, parentheses, `if`, `with` and `range` are refused.

use super::{Address, pipeline};

/// The error of a template that can be read, and may select something on another machine.
pub const NO_MATCH: &str = "no address of this machine matches";

/// The text with every `{{ … }}` replaced by what it selects of this machine's addresses.
///
/// # Errors
/// A sentence, when the template cannot be read or selects nothing.
pub fn render(text: &str) -> Result<String, String> {
    if text.contains("{{") { render_with(text, &super::addresses()?) } else { Ok(text.to_owned()) }
}

fn render_with(mut rest: &str, all: &[Address]) -> Result<String, String> {
    let (mut out, mut selected) = (String::new(), false);
    while let Some((before, action)) = rest.split_once("{{") {
        let trimmed = action.strip_prefix('-');
        out.push_str(if trimmed.is_some() { before.trim_end() } else { before });
        let (commands, after) = commands(trimmed.unwrap_or(action))?;
        let text = pipeline::run(&commands, all)?;
        selected |= !text.is_empty();
        out.push_str(&text);
        rest = after;
    }
    out.push_str(rest);
    // A list may have other addresses beside a template that selects none.
    match out.trim() {
        text if !selected && (text.is_empty() || text.starts_with(':') || text.starts_with("[]")) => {
            Err(NO_MATCH.to_owned())
        }
        text => Ok(text.to_owned()),
    }
}

/// The commands up to `}}`, and the text behind it.
fn commands(mut rest: &str) -> Result<(Vec<Vec<String>>, &str), String> {
    let (mut commands, mut words) = (Vec::new(), Vec::new());
    loop {
        rest = rest.trim_start();
        if let Some(after) = rest.strip_prefix("}}").or_else(|| rest.strip_prefix("-}}").map(str::trim_start))
        {
            commands.push(words);
            return Ok((commands, after));
        }
        if let Some(after) = rest.strip_prefix('|') {
            commands.push(std::mem::take(&mut words));
            rest = after;
        } else {
            let (word, after) = word(rest).ok_or("a quote or `{{` is not closed, or an escape is unknown")?;
            words.push(word);
            rest = after;
        }
    }
}

fn word(text: &str) -> Option<(String, &str)> {
    if text.starts_with('"') {
        let mut quoted = serde_json::Deserializer::from_str(text).into_iter::<String>();
        return Some((quoted.next()?.ok()?, &text[quoted.byte_offset()..]));
    }
    let ends = |c: char| c.is_whitespace() || c == '|' || c == '}';
    let (word, after) = match text.strip_prefix('`') {
        Some(raw) => raw.split_once('`')?,
        None => text.split_at(text.find(ends).filter(|end| *end > 0)?),
    };
    Some((word.to_owned(), after))
}

#[cfg(test)]
mod tests {
    use super::*;
    use nix::net::if_::InterfaceFlags;

    fn rendered(text: &str) -> Result<String, String> {
        let machine = "lo=127.0.0.1/8 docker0=172.17.0.1/16 eth0=fe80::1/64 eth0=fd00::5/64 eth0=10.0.0.5/24 eth1=11.0.0.5/24";
        let address = |text: &str| {
            let (device, net) = text.split_once('=').unwrap();
            let (net, flags) = (net.parse().unwrap(), InterfaceFlags::IFF_UP);
            Address { device: device.to_owned(), net, flags, default: device == "eth0" }
        };
        render_with(text, &machine.split(' ').map(address).collect::<Vec<_>>())
    }

    #[test]
    fn pipelines_select_addresses() {
        for (text, expected) in [
            ("{{GetPrivateIP}}:4647", "10.0.0.5:4647"),
            ("127.0.0.1 {{ GetPublicIP }}", "127.0.0.1 11.0.0.5"),
            ("{{- GetPrivateIPs -}}", "10.0.0.5 fd00::5 172.17.0.1"),
            (r#"{{ GetInterfaceIP "eth0" }}"#, "10.0.0.5"),
            ("{{ GetDefaultInterfaces | unique `name` | join `name` `,` }}", "eth0"),
            ("{{ GetPrivateInterfaces | include `network` `172.16.0.0/12` | attr `address` }}", "172.17.0.1"),
            (
                "{{ . | include `flags` `forwardable|up` | exclude `type` `IPv4` | attr `string` }}",
                "fd00::5/64",
            ),
            ("{{ . | include `rfc` `1918` | sort `-name` | offset -1 | limit 1 | attr `name` }}", "docker0"),
        ] {
            assert_eq!(rendered(text).unwrap(), expected, "{text}");
        }
    }

    #[test]
    fn faults_of_templates_are_named() {
        for (text, part) in [
            ("{{ GetInterfaceIP `wlan7` }}:80", "no address"),
            ("{{ GetPrivateIP }", "not closed"),
            ("{{ GetAllInterfaces }}", "attr or join"),
            ("{{ range . }}{{ end }}", "`range .` is not supported"),
            ("{{ GetPrivateIP | limit 1 }}", "needs a list"),
        ] {
            assert!(rendered(text).unwrap_err().contains(part), "{text}");
        }
    }
}
