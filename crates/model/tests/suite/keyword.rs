//! Keywords are stored as their text.

use model::codec::{decode, encode};
use model::job::{ChangeMode, CheckKind};
use model::{ClientStatus, EventKind, Reported, TaskEvent};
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

#[test]
fn an_event_of_any_kind_opens_and_keeps_its_word() {
    #[derive(Serialize)]
    struct Earlier<'a> {
        kind: &'a str,
    }
    for (word, kind) in [("Task Setup", EventKind::TaskSetup), ("Later", EventKind::Unknown("Later".into()))]
    {
        let event: TaskEvent = decode(&encode(&Earlier { kind: word })).unwrap();
        assert_eq!(event.kind, kind);
        assert_eq!(decode::<TaskEvent>(&encode(&event)).unwrap().kind.as_str(), word);
    }
}

#[test]
fn a_kind_of_check_keeps_its_capitals() {
    let kind = CheckKind::from("HTTP");
    assert_eq!(kind.ignoring_case(), CheckKind::Http);
    assert_eq!(format!("{kind} {kind:?}"), r#"HTTP "HTTP""#);
}

#[test]
fn a_reported_status_keeps_an_unknown_word() {
    for (word, known) in [("lost", Some(ClientStatus::Lost)), ("later", None), ("", None)] {
        let json = format!("{word:?}");
        let status: Reported<ClientStatus> = serde_json::from_str(&json).unwrap();
        assert_eq!(status.known(), known);
        assert_eq!(serde_json::to_string(&status).unwrap(), json);
        assert_eq!(format!("{status:?}"), json);
    }
}
