//! Reads quoted texts and heredocs.

use super::Parser;
use crate::SyntaxError;

impl Parser<'_> {
    pub(super) fn string(&mut self) -> Result<String, SyntaxError> {
        let opened_at = self.line;
        self.advance(1);
        let mut out = String::new();
        // Inside `${ … }` quotes belong to the text; the depth counts braces there.
        let mut braces = 0u32;
        loop {
            let Some(c) = self.peek() else {
                return self.fail(format!("text opened on line {opened_at} is never closed"));
            };
            if braces == 0 && c == '"' {
                self.advance(1);
                return Ok(out);
            }
            if braces == 0 && c == '\n' {
                return self.fail("a text ends on its line (use a heredoc for several)");
            }
            if braces == 0 && c == '\\' {
                self.advance(1);
                out.push(self.escape()?);
                continue;
            }
            if braces == 0 && self.rest.starts_with("${") {
                braces = 1;
                out.push_str(self.advance(2));
                continue;
            }
            if braces > 0 {
                match c {
                    '{' => braces += 1,
                    '}' => braces -= 1,
                    _ => {}
                }
            }
            out.push_str(self.advance(c.len_utf8()));
        }
    }

    fn escape(&mut self) -> Result<char, SyntaxError> {
        let Some(c) = self.peek() else {
            return self.fail("text ends after a backslash");
        };
        self.advance(c.len_utf8());
        let digits = match c {
            'n' => return Ok('\n'),
            't' => return Ok('\t'),
            'r' => return Ok('\r'),
            'a' => return Ok('\u{7}'),
            'b' => return Ok('\u{8}'),
            'f' => return Ok('\u{c}'),
            'v' => return Ok('\u{b}'),
            '"' | '\\' => return Ok(c),
            '/' if self.json => return Ok(c),
            'x' => 2,
            'u' => 4,
            'U' => 8,
            _ => return self.fail(format!("unknown escape `\\{}`", c.escape_default())),
        };
        let code = self.rest.get(..digits).and_then(|hex| u32::from_str_radix(hex, 16).ok());
        match code.and_then(char::from_u32) {
            Some(decoded) => {
                self.advance(digits);
                Ok(decoded)
            }
            None => self.fail(format!("`\\{c}` needs {digits} hexadecimal digits of a character")),
        }
    }

    /// `<<END … END`, or `<<-END` which also removes the common indentation.
    pub(super) fn heredoc(&mut self) -> Result<String, SyntaxError> {
        let opened_at = self.line;
        let Some(rest) = self.rest.strip_prefix("<<") else {
            return self.fail("expected a value, found `<`");
        };
        let (indented, rest) = match rest.strip_prefix('-') {
            Some(rest) => (true, rest),
            None => (false, rest),
        };
        let head = rest.lines().next().unwrap_or("");
        let marker = head.trim();
        if marker.is_empty() || !marker.chars().all(|c| c.is_alphanumeric() || c == '_') {
            return self.fail("a heredoc starts with `<<` and a word, alone on the line");
        }
        let start = self.rest.len() - rest.len() + head.len();
        let mut body: Vec<&str> = Vec::new();
        let mut length = start;
        for line in self.rest[start..].split_inclusive('\n') {
            if line.trim() == marker {
                // The line feed after the marker stays for the caller, who treats it as white space.
                self.advance(length + line.trim_end().len());
                // What precedes the first line feed is the rest of the marker's own line, which is empty.
                return Ok(join_heredoc(body.get(1..).unwrap_or(&[]), indented));
            }
            body.push(line);
            length += line.len();
        }
        self.fail(format!("heredoc `{marker}` opened on line {opened_at} is never closed"))
    }
}

fn join_heredoc(lines: &[&str], indented: bool) -> String {
    let indent = |line: &&str| line.len() - line.trim_start_matches([' ', '\t']).len();
    let common = lines.iter().filter(|l| !l.trim().is_empty()).map(indent).min().unwrap_or(0);
    let cut = if indented { common } else { 0 };
    lines.iter().map(|line| line.get(cut.min(indent(line))..).unwrap_or("")).collect()
}
