//! Rendered files that become variables of the task's environment.

use std::collections::BTreeMap;

/// Reads lines such as `NAME=value`, with `export`, quotes and comments as Nomad reads them; nothing is expanded.
/// Lines may end in LF, CR LF or CR, and a byte order mark may come first.
///
/// # Errors
///
/// Nomad's message for the first invalid line, numbered from 1.
pub fn read(text: &str) -> Result<BTreeMap<String, String>, String> {
    let mut variables = BTreeMap::new();
    let text = text.strip_prefix('\u{feff}').unwrap_or(text);
    for (at, line) in text.lines().flat_map(|line| line.split('\r')).enumerate() {
        let line = line.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let assigned = assignment(line).map_err(|problem| format!("error on line {}: {problem}", at + 1))?;
        variables.extend([assigned]);
    }
    Ok(variables)
}

fn assignment(line: &str) -> Result<(String, String), String> {
    let (name, written) = line.split_once('=').ok_or("missing =")?;
    let name = name.trim_end();
    let name = name.strip_prefix("export ").unwrap_or(name);
    let first = name.chars().next().ok_or("empty key")?;
    if !(first.is_ascii_alphabetic() || first == '_') {
        return Err(format!("key must start with [A-Za-z_] but found '{first}'"));
    }
    let odd = name.chars().find(|letter| !(letter.is_ascii_alphanumeric() || "/_.".contains(*letter)));
    match odd {
        Some(odd) => Err(format!("key characters must be [A-Za-z0-9/_.] but found '{odd}'")),
        None => Ok((name.to_owned(), value(written.trim())?)),
    }
}

/// Parses a value that may have quoted parts. Outside quotes, `#` starts a comment.
fn value(written: &str) -> Result<String, String> {
    let mut value = String::new();
    // How much of the value is not to be trimmed.
    let mut kept = 0;
    let mut quote = None;
    let mut letters = written.chars();
    while let Some(letter) = letters.next() {
        match (quote, letter) {
            (None, '#') => break,
            (None, '"' | '\'') => quote = Some(letter),
            (Some(open), _) if open == letter => {
                quote = None;
                kept = value.len();
            }
            (Some('"'), '\\') => value.push(escaped(&mut letters)?),
            (_, '\0'..='\u{1f}') => {
                return Err(format!("{:#04x} is an invalid value character", u32::from(letter)));
            }
            _ => value.push(letter),
        }
    }
    if let Some(quote) = quote {
        return Err(format!("unmatched {quote}"));
    }
    let end = value.trim_end().len().max(kept);
    value.truncate(end);
    Ok(value)
}

/// Decodes a JSON-style escape within double quotes.
fn escaped(letters: &mut std::str::Chars<'_>) -> Result<char, String> {
    const INCOMPLETE: &str = "incomplete escape sequence";
    Ok(match letters.next().ok_or(INCOMPLETE)? {
        'n' => '\n',
        'r' => '\r',
        't' => '\t',
        'b' => '\u{8}',
        'f' => '\u{c}',
        plain @ ('"' | '\\' | '/') => plain,
        'u' => {
            let first = code_unit(letters).ok_or(INCOMPLETE)?;
            char::from_u32(first.into()).or_else(|| surrogate_pair(first, letters)).unwrap_or('\u{fffd}')
        }
        other => return Err(format!("invalid escape sequence: \"{other}\"")),
    })
}

fn code_unit(letters: &mut std::str::Chars<'_>) -> Option<u16> {
    let digits: String = letters.by_ref().take(4).collect();
    u16::from_str_radix(&digits, 16).ok().filter(|_| digits.len() == 4)
}

/// Takes the next escape only if it is the second half of a pair.
fn surrogate_pair(first: u16, letters: &mut std::str::Chars<'_>) -> Option<char> {
    let mut rest = letters.as_str().strip_prefix("\\u")?.chars();
    let letter = char::decode_utf16([first, code_unit(&mut rest)?]).next()?.ok()?;
    *letters = rest;
    Some(letter)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_parse_as_in_nomad() {
        for (line, value) in [
            ("A=one two", "one two"),
            ("A='a'b\"c\"", "abc"),
            ("  A = y  ", "y"),
            ("export A=z", "z"),
            ("A=a#b", "a"),
            ("A=\"a # b\" # c", "a # b"),
            ("A=\"a\" b", "a b"),
            ("A=\" a \"", " a "),
            ("A='a\\n$X'", "a\\n$X"),
            ("A=a\\nb", "a\\nb"),
            ("A=\"\\u00e9\\t\\/\\\"\"", "é\t/\""),
            (r#"A="\ud83d\ude00!""#, "\u{1f600}!"),
            (r#"A="\ud83d\u0041\ude00""#, "\u{fffd}A\u{fffd}"),
            ("# c\n\nA=a=b\r\n", "a=b"),
        ] {
            assert_eq!(read(line).as_ref().map(|found| found["A"].as_str()), Ok(value), "{line}");
        }
        assert_eq!(read("A=1\nH.I=2\nA=3").unwrap().len(), 2);
    }

    #[test]
    fn any_line_end_and_a_byte_order_mark_are_read() {
        for (mark, end) in
            ["", "\u{feff}"].into_iter().flat_map(|mark| ["\n", "\r\n", "\r"].map(|end| (mark, end)))
        {
            let text = format!("{mark}# note{end}A=1{end}{end}B='2'{end}");
            assert_eq!(read(&text).unwrap().into_values().collect::<Vec<_>>(), ["1", "2"], "{text:?}");
            assert_eq!(read(&format!("{text}wrong")).unwrap_err(), "error on line 5: missing =");
        }
    }

    #[test]
    fn errors_match_nomad() {
        for (text, problem) in [
            ("A=1\nnothing to see\n", "error on line 2: missing ="),
            ("=x", "error on line 1: empty key"),
            ("A='x", "error on line 1: unmatched '"),
            ("A=\"x\ny\"", "error on line 1: unmatched \""),
            ("A=\"\\$\"", "error on line 1: invalid escape sequence: \"$\""),
            ("A=\"a\tb\"", "error on line 1: 0x09 is an invalid value character"),
            ("1L=x", "error on line 1: key must start with [A-Za-z_] but found '1'"),
            ("J-K=x", "error on line 1: key characters must be [A-Za-z0-9/_.] but found '-'"),
        ] {
            assert_eq!(read(text).unwrap_err(), problem);
        }
    }
}
