//! The `ui` block: the web interface.

use serde::{Deserialize, Serialize};

/// `ui { … }`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct Ui {
    /// Serve the web interface at `/ui`.
    pub enabled: bool,
    /// Commands print links to the web interface.
    #[serde(rename(serialize = "ShowCLIHints"))]
    pub show_cli_hints: bool,
    /// A label on every page of this server, to tell clusters apart.
    pub label: UiLabel,
    /// A link to Consul in the menu.
    pub consul: UiLink,
    /// A link to Vault in the menu.
    pub vault: UiLink,
    /// What browsers allow other sites to do with this server's pages.
    pub content_security_policy: ContentSecurityPolicy,
}

/// `content_security_policy { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct ContentSecurityPolicy {
    /// The sites that may show the pages in a frame, such as `https://portal.example.com`. Default: none.
    #[serde(deserialize_with = "sources", skip_serializing_if = "Vec::is_empty")]
    pub frame_ancestors: Vec<String>,
}

/// Refuses what would end the directive, or make the whole header invalid.
fn sources<'de, D: serde::Deserializer<'de>>(from: D) -> Result<Vec<String>, D::Error> {
    let sources = Vec::<String>::deserialize(from)?;
    match sources
        .iter()
        .find(|source| source.contains(|c: char| !c.is_ascii_graphic() || c == ';' || c == ','))
    {
        Some(wrong) => Err(serde::de::Error::custom(format!("{wrong:?} is not one site"))),
        None => Ok(sources),
    }
}

/// `label { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct UiLabel {
    /// The label's text.
    pub text: String,
    /// Its background, as a CSS colour.
    pub background_color: String,
    /// The CSS colour of its text.
    pub text_color: String,
}

/// `consul { … }` and `vault { … }`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all(serialize = "PascalCase", deserialize = "snake_case"), default, deny_unknown_fields)]
pub struct UiLink {
    /// The `http` or `https` URL of that program's web interface.
    #[serde(rename(serialize = "BaseUIURL"))]
    pub ui_url: String,
}

impl Default for Ui {
    fn default() -> Self {
        let (label, consul, vault, content_security_policy) = Default::default();
        Ui { enabled: true, show_cli_hints: true, label, consul, vault, content_security_policy }
    }
}
