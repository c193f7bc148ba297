//! The objects that the administration pages edit, described by their routes and fields.

use model::shell::drover;
use serde_json::Value;

use crate::part::text::Command;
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
    /// The name in URLs.
    pub(crate) plural: &'static str,
    pub(crate) singular: &'static str,
    /// The API's paths of the list and of one object, after `/v1/`.
    routes: [&'static str; 2],
    /// The command that has the subcommand `delete`.
    command: &'static str,
    /// The field that identifies an object.
    pub(crate) id: &'static str,
    /// The fields that the list shows beside the name.
    pub(crate) columns: &'static [&'static str],
    /// Each field's name in the API, its label and its input.
    pub(crate) fields: &'static [(&'static str, &'static str, Input)],
}

const DESCRIPTION: (&str, &str, Input) = ("Description", "Description", Input::Line);
static KINDS: [Kind; 5] = [
    Kind {
        plural: "namespaces",
        singular: "namespace",
        routes: ["namespaces", "namespace"],
        command: "namespace",
        id: "Name",
        columns: &["Description"],
        fields: &[("Name", "Name", Input::Once), DESCRIPTION],
    },
    Kind {
        plural: "policies",
        singular: "policy",
        routes: ["acl/policies", "acl/policy"],
        command: "acl policy",
        id: "Name",
        columns: &["Description"],
        fields: &[("Name", "Name", Input::Once), DESCRIPTION, ("Rules", "Rules", Input::Text)],
    },
    Kind {
        plural: "roles",
        singular: "role",
        routes: ["acl/roles", "acl/role"],
        command: "acl role",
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
        routes: ["acl/tokens", "acl/token"],
        command: "acl token",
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
    Kind {
        plural: "sentinel-policies",
        singular: "Sentinel policy",
        routes: ["sentinel/policies", "sentinel/policy"],
        command: "sentinel",
        id: "Name",
        columns: &["Scope", "EnforcementLevel", "Description"],
        fields: &[
            ("Name", "Name", Input::Once),
            DESCRIPTION,
            ("Scope", "Scope", Input::Choice(&["submit-job", "submit-host-volume", "submit-csi-volume"])),
            (
                "EnforcementLevel",
                "Enforcement level",
                Input::Choice(&["advisory", "soft-mandatory", "hard-mandatory"]),
            ),
            ("Policy", "Policy", Input::Text),
        ],
    },
];

impl Kind {
    pub(crate) fn named(plural: &str) -> Option<&'static Kind> {
        KINDS.iter().find(|kind| kind.plural == plural)
    }

    /// The plural in a sentence.
    pub(crate) fn title(&self) -> String {
        self.plural.replace("sentinel-", "Sentinel ")
    }

    /// The heading of a column: its field's label, without the hint after a comma.
    pub(crate) fn heading(&self, column: &'static str) -> &'static str {
        let field = self.fields.iter().find(|(name, ..)| *name == column);
        field.and_then(|(_, label, _)| label.split(',').next()).unwrap_or(column)
    }

    pub(crate) fn list_target(&self) -> String {
        format!("/v1/{}", self.routes[0])
    }

    /// The API's path of an object, or with an empty id the path that creates one.
    pub(crate) fn target(&self, id: &str) -> String {
        format!("/v1/{}/{}", self.routes[1], encode(id)).trim_end_matches('/').to_owned()
    }

    /// The words of the command that deletes an object.
    pub(crate) fn delete_command(&self, id: &str) -> Command {
        Command(drover(self.command).with("delete").argument(id))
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
