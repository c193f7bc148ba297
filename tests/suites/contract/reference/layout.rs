//! Lays out JSON and Markdown tables for the reference.

use serde_json::Value;

/// Indents JSON, but keeps a list or an object on one line if it takes at most `width` bytes there.
pub(super) fn json(value: &Value, width: usize) -> String {
    indented(value, width, "")
}

fn indented(value: &Value, width: usize, indent: &str) -> String {
    let inner = format!("{indent}  ");
    let (open, parts, close): (_, Vec<String>, _) = match value {
        Value::Array(items) => ('[', items.iter().map(|item| indented(item, width, &inner)).collect(), ']'),
        Value::Object(fields) => {
            let field =
                |(name, member): (&String, &Value)| format!("{name:?}: {}", indented(member, width, &inner));
            ('{', fields.iter().map(field).collect(), '}')
        }
        plain => return plain.to_string(),
    };
    let length: usize = parts.iter().map(|part| part.len() + 2).sum();
    if indent.len() + length <= width && !parts.iter().any(|part| part.contains('\n')) {
        return format!("{open}{}{close}", parts.join(", "));
    }
    format!("{open}\n{inner}{}\n{indent}{close}", parts.join(&format!(",\n{inner}")))
}

/// A table after an empty line, or nothing if there are no rows.
pub(super) fn table<const N: usize>(head: [&str; N], rows: impl Iterator<Item = [String; N]>) -> String {
    let line =
        |cells: [String; N]| format!("| {} |\n", cells.map(|cell| cell.replace('|', "\\|")).join(" | "));
    let rows: String = rows.map(line).collect();
    if rows.is_empty() {
        return rows;
    }
    format!("\n| {} |\n|{}\n{rows}", head.join(" | "), "---|".repeat(N))
}

/// A string of the document; empty if there is none.
pub(super) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
