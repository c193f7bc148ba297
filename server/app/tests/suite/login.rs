//! The keys of an identity provider.

use app::access::login::provider::trimmed;
use serde_json::json;

#[test]
fn a_modulus_loses_its_leading_zero_and_its_padding() {
    for written in ["AIAB", "gAE", "gAE="] {
        assert_eq!(trimmed(&json!({ "n": written })), json!({ "n": "gAE" }));
    }
    assert_eq!(trimmed(&json!("no key")), json!("no key"));
}
