//! Answers are encoded with Go's numbers and indentation.

use api::json::{Numbers, indent, to_vec};
use serde::Serialize;
use serde_json::json;
use serde_json::ser::{CompactFormatter, Serializer};

#[test]
fn responses_and_cli_output_format_floats_differently() {
    let value = json!({ "a": [1.0, 2], "b": 1e-7 });
    assert_eq!(to_vec(&value, false).unwrap(), br#"{"a":[1.0,2],"b":1e-07}"#);
    let indented = "{\n    \"a\": [\n        1.0,\n        2\n    ],\n    \"b\": 1e-07\n}\n";
    assert_eq!(String::from_utf8(to_vec(&value, true).unwrap()).unwrap(), indented);
    let mut bytes = Vec::new();
    let printed = Numbers::printed(CompactFormatter);
    value.serialize(&mut Serializer::with_formatter(&mut bytes, printed)).unwrap();
    assert_eq!(bytes, br#"{"a":[1,2],"b":1e-7}"#);
}

#[test]
fn indenting_compact_json_equals_encoding_it_pretty() {
    let nested = json!({ "a": [1.0, {}, [], [null]], "b\":{": "[,]\\", "c": { "é": 1e-7 } });
    for value in [nested, json!([]), json!("{")] {
        assert_eq!(indent(&to_vec(&value, false).unwrap()), to_vec(&value, true).unwrap(), "{value}");
    }
}
