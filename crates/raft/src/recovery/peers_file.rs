//! Reads `peers.json` in both of Nomad's forms: a list of objects, or of addresses.

use std::collections::BTreeMap;

use gotext::text_file::TextFile;
use serde_json::Value;

use crate::member::Member;

const FORM: &str = r#"expected a list like [{"id": "123", "address": "10.0.0.1:4647"}]"#;

/// The members that the file names, by id, at the addresses that it gives them. Server `me` has to be one.
pub(super) fn read(bytes: &[u8], known: &[Member], me: u64) -> Result<BTreeMap<u64, Member>, String> {
    let text = TextFile::decode(bytes).into_text().map_err(|error| error.to_string())?;
    let entries: Vec<Value> = serde_json::from_str(&text).map_err(|error| format!("{error}; {FORM}"))?;
    let mut survivors = BTreeMap::new();
    for entry in &entries {
        let member = find(entry, known)?;
        survivors.insert(member.id, member);
    }
    if !survivors.contains_key(&me) {
        return Err(format!("it does not list this server, whose id is {me}; {}", describe(known)));
    }
    Ok(survivors)
}

fn find(entry: &Value, known: &[Member]) -> Result<Member, String> {
    if entry["non_voter"] == true {
        return Err(format!(
            "{entry}: every server in the file votes at first; leave this one out, or remove non_voter"
        ));
    }
    let address = entry.as_str().or(entry["address"].as_str()).map(str::trim);
    let found = match &entry["id"] {
        Value::Null => known.iter().find(|member| Some(member.rpc_addr.as_str()) == address),
        id => {
            let id = id.as_u64().or_else(|| id.as_str()?.trim().parse().ok());
            known.iter().find(|member| Some(member.id) == id)
        }
    };
    let found = found.ok_or_else(|| format!("{entry} is not a member; {}", describe(known)))?;
    let address = address.unwrap_or(&found.rpc_addr);
    if address.rsplit_once(':').is_none_or(|(_, port)| port.parse::<u16>().is_err()) {
        return Err(format!("{entry}: the address has no port; {FORM}"));
    }
    Ok(Member { rpc_addr: address.to_owned(), ..found.clone() })
}

fn describe(known: &[Member]) -> String {
    let one = |member: &Member| format!("{} (id {}, address {})", member.name, member.id, member.rpc_addr);
    format!("the members are {}", known.iter().map(one).collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn addresses(text: &str) -> Result<Vec<String>, String> {
        let known = [1, 2].map(|id| Member { id, rpc_addr: format!("h{id}:4647"), ..Member::default() });
        Ok(read(text.as_bytes(), &known, 1)?.into_values().map(|member| member.rpc_addr).collect())
    }

    #[test]
    fn servers_are_named_by_id_or_address() {
        let moved = r#"[{"id": "1", "address": "new:1", "non_voter": false}, {"id": 2}]"#;
        assert_eq!(addresses(moved).unwrap(), ["new:1", "h2:4647"]);
        assert_eq!(addresses("\u{feff}[\r\n\"h1:4647\"]\r\n").unwrap(), ["h1:4647"]);
    }

    #[test]
    fn errors_name_their_cause() {
        for (text, cause) in [
            ("", "expected a list"),
            ("[\0]\0", "does not list this server"),
            (r#"["h2:4647"]"#, "does not list this server"),
            (r#"[{"id": "7", "address": "h1:4647"}]"#, "(id 1, address h1:4647)"),
            (r#"[{"id": "1", "address": "h1"}]"#, "no port"),
        ] {
            assert!(addresses(text).unwrap_err().contains(cause), "{text}");
        }
    }
}
