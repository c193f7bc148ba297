//! Reads the comment of a row in the route table.

use std::collections::BTreeMap;

/// The parts of a row's comment, each joined into one line.
#[derive(Debug, Default, PartialEq)]
pub(super) struct About {
    /// The first paragraph.
    pub(super) summary: String,
    /// The paragraphs that are none of the other parts.
    pub(super) description: Vec<String>,
    /// The paragraph that begins with `Rights:`.
    pub(super) rights: Option<String>,
    /// The items of the form `- 404: text`, by status.
    pub(super) errors: BTreeMap<u16, String>,
}

impl About {
    pub(super) fn read(comment: &str) -> Self {
        let separated = comment.replace("\n - ", "\n\n - ");
        let joined =
            separated.split("\n\n").map(|lines| lines.split_whitespace().collect::<Vec<_>>().join(" "));
        let mut paragraphs = joined.filter(|paragraph| !paragraph.is_empty());
        let mut about = About { summary: paragraphs.next().unwrap_or_default(), ..About::default() };
        for paragraph in paragraphs {
            if let Some((status, when)) = error(&paragraph) {
                about.errors.insert(status, when.to_owned());
            } else if let Some(rights) = paragraph.strip_prefix("Rights: ") {
                about.rights = Some(rights.to_owned());
            } else {
                about.description.push(paragraph);
            }
        }
        about
    }
}

fn error(paragraph: &str) -> Option<(u16, &str)> {
    let (status, when) = paragraph.strip_prefix("- ")?.split_once(": ")?;
    Some((status.parse().ok()?, when))
}
