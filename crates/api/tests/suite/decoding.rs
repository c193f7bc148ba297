//! Requests are decoded as leniently as Go decodes them, and with its errors.

use api::json::from_slice;
use serde::Deserialize;

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Sample {
    name: String,
    count: Option<i64>,
    tags: Vec<String>,
    inner: Option<Inner>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Inner {
    #[serde(rename = "MemoryMB")]
    memory_mb: i64,
}

fn text(body: &str) -> String {
    from_slice::<Sample>(body.as_bytes()).unwrap_err().to_string()
}

#[test]
fn keys_match_in_any_case_and_null_means_left_out() {
    let body = br#"{"NAME":"a","count":3,"tags":null,"other":[1],"inner":{"memorymb":5}} trailing"#;
    let sample: Sample = from_slice(body).unwrap();
    assert_eq!((sample.name.as_str(), sample.count, sample.inner.unwrap().memory_mb), ("a", Some(3), 5));
}

#[test]
fn errors_match_nomads() {
    assert_eq!(text(""), "Request body is empty");
    assert_eq!(text("{"), "unexpected EOF");
    assert_eq!(text("nonsense"), "invalid character 'o' in literal null (expecting 'u')");
    assert_eq!(text("{a}"), "invalid character 'a' looking for beginning of object key string");
    assert_eq!(text("[1 2]"), "invalid character '2' after array element");
    assert_eq!(
        text(r#"{"Count":"x"}"#),
        "json: cannot unmarshal string into Go struct field Sample.Count of type int"
    );
    assert_eq!(
        text(r#"{"Inner":{"MemoryMB":"x"}}"#),
        "json: cannot unmarshal string into Go struct field Sample.Inner.MemoryMB of type int"
    );
}

#[test]
fn a_byte_order_mark_is_skipped() {
    assert_eq!(from_slice::<Sample>("\u{feff}{\"Name\":\"a\"}".as_bytes()).unwrap().name, "a");
}

#[test]
fn nesting_is_limited() {
    let deep = "[".repeat(100_000);
    assert!(from_slice::<Sample>(deep.as_bytes()).is_err());
}

#[test]
fn a_body_with_any_byte_changed_is_read_as_serde_json_reads_it() {
    let same = |body: &[u8]| {
        let first = serde_json::Deserializer::from_slice(body).into_iter::<serde_json::Value>().next();
        assert_eq!(api::json::from_slice(body).ok(), first.and_then(Result::ok), "{}", body.escape_ascii());
    };
    let body = r#"{"b":[0,-1,2.5e3,18446744073709551615,[]], "a":{},"é":"\n\u00e9","d":{"":null},"c":[true,false]} x"#;
    for at in 0..body.len() {
        let (before, after) = body.as_bytes().split_at(at);
        same(before);
        same(&[before, &after[1..]].concat());
        for byte in 0..=u8::MAX {
            same(&[before, &[byte], after].concat());
            same(&[before, &[byte], &after[1..]].concat());
        }
    }
    for size in 0..200 {
        same(format!(r#"{{"a":{}1{}}}"#, "[".repeat(size), "]".repeat(size)).as_bytes());
        same(format!(r#"{{"{0}":"x{0}"}}"#, "é".repeat(size)).as_bytes());
    }
}

#[test]
fn the_last_of_equal_keys_counts_and_stray_bytes_after_the_value_do_not() {
    let body = b"{\"Name\":\"a\",\"Count\":1,\"Name\":\"b\",\"N\\u0061me\":\"c\\n\"}\xff";
    let sample: Sample = from_slice(body).unwrap();
    assert_eq!((sample.name.as_str(), sample.count), ("c\n", Some(1)));
    let error = from_slice::<Sample>(b"{\"Name\":\"\xff\"}").unwrap_err().to_string();
    assert!(error.starts_with("the text is not UTF-8 from byte 10 on"), "{error}");
}
