//! Keywords are stored as their text.

use model::codec::{decode, encode};
use model::job::ChangeMode;
use serde::{Deserialize, Serialize};

#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Block<T: Default> {
    plain: T,
    optional: Option<T>,
}

#[test]
fn a_keyword_is_stored_and_shown_as_its_text() {
    for word in ["", "noop", "restart", "signal", "script", "Restart", "other"] {
        let text = Block { plain: word.to_owned(), optional: Some(word.to_owned()) };
        let typed = Block { plain: ChangeMode::from(word), optional: Some(word.into()) };
        assert_eq!(encode(&typed), encode(&text));
        assert_eq!(decode::<Block<ChangeMode>>(&encode(&text)).unwrap(), typed);
        let json = serde_json::to_string(&text).unwrap();
        assert_eq!(serde_json::to_string(&typed).unwrap(), json);
        assert_eq!(serde_json::from_str::<Block<ChangeMode>>(&json).unwrap(), typed);
    }
}
