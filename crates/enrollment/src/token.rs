//! The text of a join token: `drover1-ROLE-PIN-SECRET-CHECKSUM`.

use std::fmt;
use std::str::FromStr;

use model::machine::MachineRole;
use runtime::Mint;
use sha2::{Digest, Sha256};

use crate::Error;

const PREFIX: &str = "drover1";
const PIN_DIGITS: usize = 64;
const SECRET_DIGITS: usize = 32;

/// It has no `Display`, so that it reaches no log by accident.
#[derive(Clone, PartialEq, Eq)]
pub struct Token {
    /// Lets the machine prepare itself. The servers go by the role that they have stored.
    pub role: MachineRole,
    pub ca_pin: String,
    pub secret: String,
}

impl Token {
    pub fn new(role: MachineRole, ca_pin: &str, mint: &Mint) -> Token {
        Token { role, ca_pin: ca_pin.to_owned(), secret: mint.secret()[..SECRET_DIGITS].to_owned() }
    }

    /// The checksum tells a mistyped token from that of another cluster.
    pub fn reveal(&self) -> String {
        let text = format!("{PREFIX}-{}-{}-{}", self.role, self.ca_pin, self.secret);
        format!("{text}-{:.4}", secret_hash(&text))
    }
}

/// The form in which the servers store a token's secret.
pub fn secret_hash(secret: &str) -> String {
    hex::encode(Sha256::digest(secret))
}

impl FromStr for Token {
    type Err = Error;

    fn from_str(text: &str) -> Result<Token, Error> {
        let text = text.trim();
        let [PREFIX, role, ca_pin, secret, _] = text.splitn(5, '-').collect::<Vec<_>>()[..] else {
            return Err(Error::MalformedToken);
        };
        let role = role.parse().map_err(|_| Error::MalformedToken)?;
        let token = Token { role, ca_pin: ca_pin.to_owned(), secret: secret.to_owned() };
        let is_whole = ca_pin.len() == PIN_DIGITS && secret.len() == SECRET_DIGITS && token.reveal() == text;
        is_whole.then_some(token).ok_or(Error::MalformedToken)
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Token").field("role", &self.role).finish_non_exhaustive()
    }
}
