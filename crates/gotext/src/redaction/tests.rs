//! Spells secrets as other programs do, and expects nothing of them to be left.

use super::*;

const SECRETS: [&str; 3] = [
    "k\"y\nä",
    "a b+c%41\\n&lt;'\t🔑\u{7f}z",
    "-----BEGIN KEY-----\nMIIEvQIBADANBgkqhkiG9w0BAQEF\n-----END KEY-----",
];

const SPELLINGS: [fn(&str) -> String; 11] = [
    str::to_owned,
    |text| inside(&crate::quote(text)),
    |text| inside(&crate::quote_ascii(text)),
    |text| text.escape_default().to_string(),
    |text| text.as_bytes().escape_ascii().to_string(),
    |text| text.encode_utf16().map(|unit| format!("\\u{unit:04x}")).collect(),
    |text| by_byte(text, |byte| format!("\\{byte:03o}")),
    |text| by_byte(text, |byte| format!("%{byte:02x}")).replace("%2b", "+"),
    |text| by_byte(text, |byte| format!("%{byte:02X}")).replace("%20", "+"),
    |text| text.replace('&', "&amp;").replace('"', "&#34;").replace('\n', "&#xA;"),
    |text| text.replace('\'', r"'\''"),
];

fn inside(quoted: &str) -> String {
    quoted[1..quoted.len() - 1].to_owned()
}

fn by_byte(text: &str, escape: fn(u8) -> String) -> String {
    text.bytes()
        .map(|byte| if byte.is_ascii_alphanumeric() { char::from(byte).into() } else { escape(byte) })
        .collect()
}

fn shown(secret: &str, message: &str, bytes_max: usize) -> String {
    let mut redaction = Redaction::default();
    redaction.add(secret);
    redaction.shown(message, "#", bytes_max)
}

#[test]
fn a_secret_is_hidden_in_each_pair_of_spellings() {
    for secret in SECRETS {
        for spelled in SPELLINGS.iter().flat_map(|inner| SPELLINGS.map(|outer| outer(&inner(secret)))) {
            assert_eq!(
                shown(secret, &format!("100%25 ({spelled})\\"), usize::MAX),
                "100%25 (#)\\",
                "{spelled}"
            );
        }
    }
}

#[test]
fn encodings_lines_and_the_start_before_a_cut_are_hidden() {
    assert_eq!(shown("open sesame", "6f70656e20736573616d65 b3BlbiBzZXNhbWU=", 99), "# #=");
    assert_eq!(shown("open sesame", "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==", 99), "Basic QWxhZGRpbjpv#==");
    assert_eq!(shown(SECRETS[2], "line 2: MIIEvQIBADANBgkqhkiG9w0BAQEF", 99), "line 2: #");
    assert_eq!(shown(SECRETS[2], &format!("key {:?}", SECRETS[2]), 9), "key \"#…");
    assert_eq!(shown(" ", "a b", 99), "a b");
}
