//! Tables with two spaces between columns, and `Key = value` blocks.

use std::borrow::Cow;

use super::visible;

/// Placeholder for empty cells.
pub(super) const NONE: &str = "<none>";
const GAP: &str = "  ";

/// A table: the first row is the heading. Empty cells show `<none>`. No line feed at the end.
pub fn list<R, C>(rows: &[R]) -> String
where
    R: AsRef<[C]>,
    C: AsRef<str>,
{
    columns(rows, GAP, NONE)
}

/// Like `list`, but leaves empty cells blank.
pub fn list_with_blanks<R, C>(rows: &[R]) -> String
where
    R: AsRef<[C]>,
    C: AsRef<str>,
{
    columns(rows, GAP, "")
}

/// Aligned `Key = value` lines. Empty values show `<none>`.
pub fn key_values<K, V>(pairs: &[(K, V)]) -> String
where
    K: AsRef<str>,
    V: AsRef<str>,
{
    let rows: Vec<[&str; 2]> = pairs.iter().map(|(key, value)| [key.as_ref(), value.as_ref()]).collect();
    columns(&rows, " = ", NONE)
}

/// Pads every cell except the last of a row, even if the rest of the row is empty. Nomad prints those trailing spaces
/// too.
fn columns<R, C>(rows: &[R], gap: &str, empty: &str) -> String
where
    R: AsRef<[C]>,
    C: AsRef<str>,
{
    let rows: Vec<Vec<Cow<'_, str>>> = rows
        .iter()
        .map(|row| row.as_ref().iter().map(|cell| filled(cell.as_ref(), empty)).collect())
        .collect();
    let count = rows.iter().map(Vec::len).max().unwrap_or(0);
    let width = |column: usize| {
        rows.iter().filter_map(|row| row.get(column)).map(|cell| cell.chars().count()).max().unwrap_or(0)
    };
    let widths: Vec<usize> = (0..count).map(width).collect();
    let lines: Vec<String> = rows.iter().map(|row| line(row, &widths, gap)).collect();
    lines.join("\n")
}

fn filled<'a>(cell: &'a str, empty: &'a str) -> Cow<'a, str> {
    let cell = cell.trim();
    visible(if cell.is_empty() { empty } else { cell })
}

fn line(row: &[Cow<'_, str>], widths: &[usize], gap: &str) -> String {
    let mut line = String::new();
    for (column, cell) in row.iter().enumerate() {
        if column > 0 {
            line.push_str(gap);
        }
        if column + 1 == row.len() {
            line.push_str(cell);
        } else {
            let width = widths[column];
            line.push_str(&format!("{cell:width$}"));
        }
    }
    line
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tables_match_nomad() {
        let rows = [
            ["ID", "Node Pool", "Class", "Drain"].to_vec(),
            ["b08ef1e9", "default", "", "false"].to_vec(),
            ["é", "x"].to_vec(),
        ];
        assert_eq!(
            list(&rows),
            "ID        Node Pool  Class   Drain\nb08ef1e9  default    <none>  false\né         x"
        );
        assert_eq!(
            list_with_blanks(&[["Disk", "Addresses"], ["110 MiB", ""]]),
            "Disk     Addresses\n110 MiB  "
        );
        assert_eq!(list::<[&str; 0], &str>(&[]), "");
    }

    #[test]
    fn blocks_are_aligned() {
        let pairs = [("ID", "sta"), ("Submit Date", "2026-11-21T01:20:51Z"), ("Class", "")];
        assert_eq!(
            key_values(&pairs),
            "ID          = sta\nSubmit Date = 2026-11-21T01:20:51Z\nClass       = <none>"
        );
    }
}
