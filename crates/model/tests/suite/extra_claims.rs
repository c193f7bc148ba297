//! The extra claims of an identity.

use model::codec::{decode, encode};
use model::job::ExtraClaims;
use model::wire::Dict;

#[test]
fn both_forms_are_stored_as_a_map_and_read_back() {
    for text in [r#"["b","a"]"#, r#"{"a":"b"}"#, "null"] {
        let claims: ExtraClaims = serde_json::from_str(text).unwrap();
        let older: Dict = decode(&encode(&claims)).unwrap();
        let again: ExtraClaims = decode(&encode(&older)).unwrap();
        assert_eq!(serde_json::to_string(&again).unwrap(), text);
    }
}
