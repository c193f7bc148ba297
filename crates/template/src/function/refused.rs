//! Functions that are not built. Each returns an error instead of an empty result.

use super::Kind::Any;
use super::{Function, function, variadic};

/// Declares functions that always fail with a message. A number after the name is that of their arguments.
macro_rules! refused {
    (@one $name:literal, $why:expr) => { variadic($name, &[], Any, |_, _| Err($why.to_owned())) };
    (@one $name:literal, $why:expr, $count:literal) => { function($name, &[Any; $count], |_, _| Err($why.to_owned())) };
    ($($name:literal $(($count:literal))?: $why:expr),* $(,)?) => {
        pub(super) const TABLE: &[Function] = &[$(refused!(@one $name, $why $(, $count)?)),*];
        /// Each name with its message.
        pub(crate) const REASONS: &[(&str, &str)] = &[$(($name, $why)),*];
    };
}

const PARTITIONS: &str = "it needs Consul's partitions or peers, which are not supported";
const CHANCE: &str = "random values are not supported: they would change on every render";

const SCOPES: [&str; 4] = ["?ns=", "?partition=", "?peer=", "?sameness-group="];
/// The functions of Consul that take one of these.
pub(crate) const SCOPED: [&str; 12] = [
    "key",
    "keyExists",
    "keyExistsGet",
    "keyOrDefault",
    "ls",
    "node",
    "nodes",
    "safeLs",
    "safeTree",
    "service",
    "services",
    "tree",
];
pub(crate) const NO_SCOPES: &str = "Consul's namespaces, partitions and peers are not supported";

/// True if a text chooses one of Consul's namespaces, partitions or peers, as `key "a?ns=b"` does.
pub(crate) fn names_scope(text: &str) -> bool {
    SCOPES.iter().any(|scope| text.contains(scope))
}

refused! {
    "exportedServices": PARTITIONS,
    "importedServices": PARTITIONS,
    "partitions": PARTITIONS,
    "peerings": PARTITIONS,
    "plugin": "Drover starts no program for a template, since it would have the agent's privileges",
    "spew_sdump": "not supported; spew_sprintf \"%#v\" shows a value",
    "sprig_bcrypt"(1): CHANCE,
    "sprig_encryptAES"(2): CHANCE,
    "sprig_genCA": CHANCE,
    "sprig_genPrivateKey"(1): CHANCE,
    "sprig_genSelfSignedCert": CHANCE,
    "sprig_genSignedCert": CHANCE,
    "sprig_htpasswd"(2): CHANCE,
    "sprig_randInt": "random numbers are not supported",
    "sprig_shuffle"(1): CHANCE,
}
