//! An intention in a request. Consul takes the keys in any case, and with underscores.

use catalog::intentions::bare;
use model::mesh::{Intention, Party};
use serde_json::Value;

use app::requests::error::ApiError;

/// The keys that Drover refuses unless they are empty or have their default.
const UNBUILT: [&str; 13] = [
    "Permissions",
    "JWT",
    "Peer",
    "SourcePeer",
    "SamenessGroup",
    "SourceSamenessGroup",
    "Partition",
    "SourcePartition",
    "DestinationPartition",
    "Namespace",
    "SourceNS",
    "DestinationNS",
    "DefaultAddr",
];

#[derive(Clone, Copy)]
pub(super) struct Written<'a>(pub(super) &'a Value);

impl<'a> Written<'a> {
    pub(super) fn field(self, name: &str) -> &'a Value {
        let mut fields = self.0.as_object().into_iter().flatten();
        fields
            .find(|(key, _)| key.replace('_', "").eq_ignore_ascii_case(name))
            .map_or(&Value::Null, |(_, value)| value)
    }

    pub(super) fn text(self, name: &str) -> &'a str {
        self.field(name).as_str().unwrap_or_default()
    }

    pub(super) fn refuse_unbuilt(self) -> Result<(), ApiError> {
        let is_used = |name: &&str| match self.field(name) {
            Value::Null => false,
            Value::Array(items) => !items.is_empty(),
            Value::String(text) => !["", "default", "*"].contains(&text.as_str()),
            _ => true,
        };
        let why = "an intention allows or denies whole connections between two services of this region";
        UNBUILT
            .into_iter()
            .find(is_used)
            .map_or(Ok(()), |name| Err(ApiError::BadRequest(format!("{name} is not supported: {why}"))))
    }

    /// `old` gives the id and the time of creation.
    pub(super) fn intention(
        self,
        [source, destination]: [&str; 2],
        old: &Intention,
    ) -> Result<Intention, ApiError> {
        self.refuse_unbuilt()?;
        let allows = match self.text("Action") {
            "allow" => true,
            "deny" => false,
            _ => return Err(ApiError::BadRequest("Action must be set to 'allow' or 'deny'".to_owned())),
        };
        let party = |name| Party { name: bare(name).to_owned(), ..Party::default() };
        Ok(Intention {
            source: Party { namespace: self.text("SourceOwner").to_owned(), ..party(source) },
            destination: party(destination),
            allows,
            description: self.text("Description").to_owned(),
            meta: api::json::from_value::<Option<_>>(self.field("Meta"))?.unwrap_or_default(),
            ..old.clone()
        })
    }
}
