//! Reads the JSON key of a service account, and says what is wrong with it without quoting it.

use std::fs::File;
use std::io::Read;

use gotext::text_file::{EncodingError, TextFile};
use serde_json::Value;

use crate::{CloudError, InvalidEndpoint};

const KIB_MAX: u64 = 64;
/// Google's other kinds of credentials. Any other `type` could be a piece of a secret.
const OTHER_TYPES: [&str; 3] = ["authorized_user", "external_account", "impersonated_service_account"];

pub(super) struct AccountKey {
    pub(super) client_email: String,
    pub(super) private_key: String,
    pub(super) private_key_id: Option<String>,
    pub(super) token_uri: Option<String>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum InvalidKey {
    #[error("it is empty")]
    Empty,
    #[error("it is longer than {KIB_MAX} KiB")]
    Long,
    #[error(transparent)]
    Encoding(#[from] EncodingError),
    #[error("it ends before its JSON does")]
    Cut,
    #[error("its JSON is wrong at line {line}, column {column}")]
    Syntax { line: usize, column: usize },
    #[error("its type is {0}, which is not supported")]
    Type(&'static str),
    #[error("it has no text under {0}")]
    Field(&'static str),
    #[error("its private_key is not an RSA key of at least 2048 bits in PEM")]
    PrivateKey,
    #[error("its token_uri {0}")]
    TokenUri(InvalidEndpoint),
}

impl From<InvalidKey> for CloudError {
    fn from(why: InvalidKey) -> Self {
        CloudError::Setting(format!("the file is not the JSON key of a service account: {why}"))
    }
}

impl AccountKey {
    pub(super) fn read(path: &str) -> Result<AccountKey, CloudError> {
        let mut bytes = Vec::new();
        let read = File::open(path).and_then(|file| file.take((KIB_MAX << 10) + 1).read_to_end(&mut bytes));
        read.map_err(|error| CloudError::Setting(error.to_string()))?;
        Ok(AccountKey::parse(&bytes)?)
    }

    fn parse(bytes: &[u8]) -> Result<AccountKey, InvalidKey> {
        if bytes.len() as u64 > KIB_MAX << 10 {
            return Err(InvalidKey::Long);
        }
        let written = TextFile::decode(bytes).into_text()?;
        let key: Value = serde_json::from_str(&written).map_err(|error| match written.trim() {
            "" => InvalidKey::Empty,
            _ if error.is_eof() => InvalidKey::Cut,
            _ => InvalidKey::Syntax { line: error.line(), column: error.column() },
        })?;
        if let Some(other) = OTHER_TYPES.into_iter().find(|other| key["type"] == *other) {
            return Err(InvalidKey::Type(other));
        }
        let text = |name: &'static str| key[name].as_str().map(str::to_owned).ok_or(InvalidKey::Field(name));
        let optional = |name: &'static str| (!key[name].is_null()).then(|| text(name)).transpose();
        Ok(AccountKey {
            client_email: text("client_email")?,
            private_key: text("private_key")?,
            private_key_id: optional("private_key_id")?,
            token_uri: optional("token_uri")?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_editors_byte_order_mark_and_line_ends_do_no_harm() {
        let text = "\u{feff}{\"client_email\": \"a\",\r\n\"private_key\": \"k\"}\r\n";
        assert_eq!(AccountKey::parse(text.as_bytes()).unwrap().private_key, "k");
        let wide = Vec::from_iter(text.encode_utf16().flat_map(u16::to_le_bytes));
        assert_eq!(AccountKey::parse(&wide).unwrap().private_key, "k");
    }

    #[test]
    fn damage_is_named_and_the_key_is_not_quoted() {
        for (bytes, part) in [
            (&b"\n"[..], "empty"),
            (&vec![b' '; 70_000], "longer than 64 KiB"),
            (b"{\n\"SECRET\xe9", "line 2 is not valid UTF-8"),
            (br#"{"private_key": "SECRET"#, "ends before"),
            (b"{\nSECRET}", "line 2, column 1"),
            (br#"{"type": "authorized_user"}"#, "type is authorized_user"),
            (br#""SECRET""#, "under client_email"),
            (br#"{"client_email": "a", "private_key": ["SECRET"]}"#, "under private_key"),
        ] {
            let error = AccountKey::parse(bytes).err().expect(part).to_string();
            assert!(error.contains(part) && !error.contains("SECRET"), "{error}");
        }
    }
}
