//! The objects that the administration pages edit, described by their routes and fields.

use serde_json::Value;

use crate::url::encode;

/// How a field of the API is edited.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Input {
    Line,
    /// A line that is set only when the object is created.
    Once,
    Text,
    Choice(&'static [&'static str]),
    /// A list of strings, separated by commas.
    Names,
    /// The same for a list of `{"Name": …}`.
    Links,
}

/// A kind of object.
pub(crate) struct Kind {
    /// The name in URLs and of the list's route.
    pub(crate) plural: &'static str,
    pub(crate) singular: &'static str,
    /// What precedes these names in routes.
    prefix: &'static str,
    /// The field that identifies an object.
    pub(crate) id: &'static str,
    /// The fields that the list shows beside the name.
    pub(crate) columns: &'static [&'static str],
    /// Each field's name in the API, its label and its input.
    pub(crate) fields: &'static [(&'static str, &'static str, Input)],
}

const DESCRIPTION: (&str, &str, Input) = ("Description", "Description", Input::Line);
static KINDS: [Kind; 4] = [
    Kind {
        plural: "namespaces",
        singular: "namespace",
        prefix: "",
        id: "Name",
        columns: &["Description"],
        fields: &[("Name", "Name", Input::Once), DESCRIPTION],
    },
    Kind {
        plural: "policies",
        singular: "policy",
        prefix: "acl/",
        id: "Name",
        columns: &["Description"],
        fields: &[("Name", "Name", Input::Once), DESCRIPTION, ("Rules", "Rules", Input::Text)],
    },
    Kind {
        plural: "roles",
        singular: "role",
        prefix: "acl/",
        id: "ID",
        columns: &["Description", "Policies"],
        fields: &[
            ("Name", "Name", Input::Line),
            DESCRIPTION,
            ("Policies", "Policies, separated by commas", Input::Links),
        ],
    },
    Kind {
        plural: "tokens",
        singular: "token",
        prefix: "acl/",
        id: "AccessorID",
        columns: &["Type", "Policies", "Roles"],
        fields: &[
            ("Name", "Name", Input::Line),
            ("Type", "Type", Input::Choice(&["client", "management"])),
            ("Policies", "Policies, separated by commas", Input::Names),
            ("Roles", "Roles, separated by commas", Input::Links),
            ("ExpirationTTL", "Expires after, such as 8h (empty for never)", Input::Once),
        ],
    },
];

impl Kind {
    pub(crate) fn named(plural: &str) -> Option<&'static Kind> {
        KINDS.iter().find(|kind| kind.plural == plural)
    }

    pub(crate) fn list_target(&self) -> String {
        format!("/v1/{}{}", self.prefix, self.plural)
    }

    /// The API's path of an object, or with an empty id the path that creates one.
    pub(crate) fn target(&self, id: &str) -> String {
        format!("/v1/{}{}/{}", self.prefix, self.singular, encode(id)).trim_end_matches('/').to_owned()
    }

    /// The words of the command that deletes an object.
    pub(crate) fn delete_command(&self) -> String {
        format!("{}{} delete", self.prefix.replace('/', " "), self.singular)
    }

    pub(crate) fn list_url(&self) -> String {
        format!("/ui/administration/{}", self.plural)
    }

    /// An object's name, or its id if it has none.
    pub(crate) fn name_of<'a>(&self, object: &'a Value) -> &'a str {
        object["Name"]
            .as_str()
            .filter(|name| !name.is_empty())
            .or(object[self.id].as_str())
            .unwrap_or_default()
    }
}

/// A field as its input shows it.
pub(crate) fn text_of(value: &Value) -> String {
    match value {
        Value::Array(items) => items.iter().map(text_of).collect::<Vec<_>>().join(", "),
        Value::Object(_) => text_of(&value["Name"]),
        _ => value.as_str().unwrap_or_default().to_owned(),
    }
}
