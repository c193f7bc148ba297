//! Finds the certificate of `pkiCert` in the files of a task whose agent did not keep Vault's answers.

use std::collections::BTreeSet;

use model::job::Template;
use serde_json::json;
use sorting::Inserted;
use x509_parser::pem::parse_x509_pem;

use super::site::Site;
use crate::peers::vault::held::Held;

/// Vault's answer as far as the files show it; `None` unless they leave no doubt about each part that is used.
pub(super) fn in_files(templates: &[Template], site: &Site) -> Option<Held> {
    let using = || templates.iter().filter(|template| template.embedded_tmpl.contains("pkiCert"));
    let source: String = using().map(|template| template.embedded_tmpl.as_str()).collect();
    let calls: BTreeSet<_> = source.split("pkiCert").skip(1).map(|call| call.split("}}").next()).inserted();
    if calls.len() != 1 || source.contains(".CAChain") {
        return None;
    }
    let tree = site.root.open().ok()?;
    let read =
        |template: &Template| String::from_utf8(tree.read(site.locate(&template.dest_path).ok()?).ok()?).ok();
    let files: String = using().map(read).collect::<Option<_>>()?;
    let (mut keys, mut authorities, mut own) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for block in blocks(&files) {
        let (_, pem) = parse_x509_pem(block.as_bytes()).ok()?;
        if block.contains("PRIVATE KEY-----") {
            keys.insert(block);
            continue;
        }
        let certificate = pem.parse_x509().ok()?;
        let valid = certificate.validity();
        match certificate.is_ca() {
            true => authorities.insert(block),
            false => own.insert((block, valid.not_before.timestamp(), valid.not_after.timestamp())),
        };
    }
    let is_clear = |field, found: &BTreeSet<&str>| found.len() == usize::from(source.contains(field));
    let (certificate, start, end) = own.pop_first().filter(|_| own.is_empty())?;
    (is_clear(".Key", &keys) && is_clear(".CA", &authorities)).then(|| Held {
        secret: json!({"data": {
            "certificate": certificate, "private_key": keys.first(), "issuing_ca": authorities.first(), "expiration": end,
        }}),
        since_ns: start.saturating_mul(1_000_000_000),
        token: None,
    })
}

/// The PEM blocks in a text, without their last newline.
fn blocks(text: &str) -> impl Iterator<Item = &str> {
    text.match_indices("-----BEGIN ").filter_map(|(start, _)| {
        let (end, _) = text[start..].match_indices("-----").nth(3)?;
        Some(&text[start..start + end + "-----".len()])
    })
}
