//! The limits on the lists and objects of a request.

use api::json::limits::{ENTRIES_MAX, OBJECTS_MAX, check};

fn list(entry: &str, count: usize) -> String {
    format!("[{}]", vec![entry; count].join(","))
}

#[test]
fn lists_and_objects_are_counted() {
    assert_eq!(check(list("10", ENTRIES_MAX).as_bytes()), Ok(()));
    assert!(check(list("10", ENTRIES_MAX + 1).as_bytes()).unwrap_err().to_string().contains("20000 entries"));
    assert_eq!(check(list(&list("{}", 1_000), 100).as_bytes()), Ok(()));
    assert!(
        check(list(&list("{}", 1_000), 101).as_bytes()).unwrap_err().to_string().contains("100000 objects")
    );
}

#[test]
fn punctuation_in_texts_and_keys_of_objects_do_not_count() {
    let text = format!(r#"["\"{}"]"#, "{,".repeat(OBJECTS_MAX + 1));
    assert_eq!(check(text.as_bytes()), Ok(()));
    assert_eq!(check(format!("[{{{}}}]", r#""a":1,"#.repeat(ENTRIES_MAX + 1)).as_bytes()), Ok(()));
}
