//! Splits a template into tokens, applying trim markers and dropping comments.

use gotext::budget::{self, Amount};

use super::token::{Kind, Token};

const KEYWORDS: [&str; 10] =
    ["block", "break", "continue", "define", "else", "end", "if", "range", "template", "with"];
/// The memory of a token and its share of the tree.
const TOKEN_BYTES: usize = 256;
const COMMENT: (&str, &str) = ("/*", "*/");

/// Returns the tokens, ending in [`Kind::End`] or [`Kind::Error`], and the error's message.
pub(super) fn tokens<'s>(text: &'s str, delimiters: (&'s str, &'s str)) -> (Vec<Token<'s>>, Option<String>) {
    let mut lexer = Lexer { text, delimiters, at: 0, line: 1, tokens: Vec::with_capacity(64) };
    let problem = lexer.run().err();
    let kind = if problem.is_some() { Kind::Error } else { Kind::End };
    let last = Token { kind, offset: lexer.at, line: lexer.line, text: "" };
    lexer.tokens.push(last);
    (lexer.tokens, problem)
}

struct Lexer<'s> {
    text: &'s str,
    delimiters: (&'s str, &'s str),
    at: usize,
    line: usize,
    tokens: Vec<Token<'s>>,
}

type Lexed = Result<(), String>;

fn is_space(letter: char) -> bool {
    matches!(letter, ' ' | '\t' | '\r' | '\n')
}

fn is_name(letter: char) -> bool {
    letter == '_' || letter.is_alphabetic() || letter.is_numeric()
}

impl<'s> Lexer<'s> {
    #[inline]
    fn rest(&self) -> &'s str {
        &self.text[self.at..]
    }

    fn peek(&self) -> Option<char> {
        self.rest().chars().next()
    }

    fn push(&mut self, kind: Kind, length: usize) {
        let text = &self.rest()[..length];
        self.tokens.push(Token { kind, offset: self.at, line: self.line, text });
        self.pass(text);
    }

    fn skip(&mut self, length: usize) {
        self.pass(&self.rest()[..length]);
    }

    #[inline]
    fn pass(&mut self, text: &str) {
        for byte in text.as_bytes() {
            self.line += usize::from(*byte == b'\n');
        }
        self.at += text.len();
    }

    /// Asks the budget for the next token. Each one is compared with a delimiter, which the template's author chooses.
    fn admit(&self) -> Lexed {
        Ok(budget::spend(Amount { bytes: TOKEN_BYTES, steps: 1 + self.delimiters.1.len() / 256 })?)
    }

    fn run(&mut self) -> Lexed {
        loop {
            self.admit()?;
            let Some(start) = self.rest().find(self.delimiters.0) else {
                let length = self.rest().len();
                if length > 0 {
                    self.push(Kind::Text, length);
                }
                return Ok(());
            };
            let behind = &self.rest()[start + self.delimiters.0.len()..];
            let trims = behind.starts_with('-') && behind[1..].starts_with(is_space);
            let text = &self.rest()[..start];
            let kept = if trims { text.trim_end_matches(is_space).len() } else { start };
            if kept > 0 {
                self.push(Kind::Text, kept);
            }
            self.skip(start - kept);
            let marker = if trims { 2 } else { 0 };
            if behind[marker..].starts_with(COMMENT.0) {
                self.skip(self.delimiters.0.len() + marker);
                self.comment()?;
            } else {
                self.push(Kind::LeftDelimiter, self.delimiters.0.len());
                self.skip(marker);
                self.action()?;
            }
        }
    }

    /// The lengths of the right delimiter at this position and of its trim marker.
    fn right_delimiter(&self) -> Option<(usize, usize)> {
        let rest = self.rest();
        // This is asked before each token, and one byte nearly always answers it.
        let bytes = rest.as_bytes();
        if bytes.first() != self.delimiters.1.as_bytes().first() && bytes.get(1) != Some(&b'-') {
            return None;
        }
        if rest.starts_with(self.delimiters.1) {
            return Some((self.delimiters.1.len(), 0));
        }
        let trimmed = rest.strip_prefix(is_space)?.strip_prefix('-')?;
        trimmed.starts_with(self.delimiters.1).then_some((self.delimiters.1.len() + 2, 2))
    }

    fn trim(&mut self) {
        let rest = self.rest();
        self.skip(rest.len() - rest.trim_start_matches(is_space).len());
    }

    fn comment(&mut self) -> Lexed {
        let end = self.rest().find(COMMENT.1).ok_or("unclosed comment")?;
        self.skip(end + COMMENT.1.len());
        let (length, trims) = self.right_delimiter().ok_or("comment ends before closing delimiter")?;
        self.skip(length);
        if trims > 0 {
            self.trim();
        }
        Ok(())
    }

    fn action(&mut self) -> Lexed {
        let mut open = 0_usize;
        loop {
            self.admit()?;
            if let Some((length, trims)) = self.right_delimiter() {
                if open > 0 {
                    return Err("unclosed left paren".to_owned());
                }
                self.skip(trims);
                self.push(Kind::RightDelimiter, length - trims);
                if trims > 0 {
                    self.trim();
                }
                return Ok(());
            }
            let rest = self.rest();
            let Some(letter) = self.peek() else {
                return Err("unclosed action".to_owned());
            };
            match letter {
                _ if is_space(letter) => self.space(),
                '=' => self.push(Kind::Assign, 1),
                ':' if rest.starts_with(":=") => self.push(Kind::Declare, 2),
                ':' => return Err("expected :=".to_owned()),
                '|' => self.push(Kind::Pipe, 1),
                '"' => self.quoted('"', Kind::Quoted, "unterminated quoted string")?,
                '\'' => self.quoted('\'', Kind::CharacterConstant, "unterminated character constant")?,
                '`' => {
                    let end = rest[1..].find('`').ok_or("unterminated raw quoted string")?;
                    self.push(Kind::Raw, end + 2);
                }
                '$' => self.name(Kind::Variable)?,
                '.' if !rest[1..].starts_with(|next: char| next.is_ascii_digit()) => {
                    self.name(Kind::Field)?
                }
                '.' | '+' | '-' | '0'..='9' => self.number()?,
                '(' => {
                    open += 1;
                    self.push(Kind::LeftParenthesis, 1);
                }
                ')' => {
                    open = open.checked_sub(1).ok_or("unexpected right paren")?;
                    self.push(Kind::RightParenthesis, 1);
                }
                _ if is_name(letter) => self.name(Kind::Identifier)?,
                '!'..='~' => self.push(Kind::Character, 1),
                other => return Err(format!("unrecognized character in action: {}", code(other))),
            }
        }
    }

    /// Spaces up to the next word; the one that belongs to a closing trim marker stays.
    fn space(&mut self) {
        let rest = self.rest();
        let mut length = rest.len() - rest.trim_start_matches(is_space).len();
        let trimmed =
            rest[length..].strip_prefix('-').is_some_and(|rest| rest.starts_with(self.delimiters.1));
        if trimmed {
            length -= 1;
        }
        if length > 0 {
            self.push(Kind::Space, length);
        }
    }

    fn quoted(&mut self, mark: char, kind: Kind, problem: &str) -> Lexed {
        let mut escaped = false;
        for (at, letter) in self.rest().char_indices().skip(1) {
            match letter {
                '\n' => break,
                _ if escaped => escaped = false,
                '\\' => escaped = true,
                _ if letter == mark => {
                    self.push(kind, at + 1);
                    return Ok(());
                }
                _ => {}
            }
        }
        Err(problem.to_owned())
    }

    /// Scans an identifier, variable or field, which must be followed by a terminator.
    fn name(&mut self, kind: Kind) -> Lexed {
        let rest = self.rest();
        let marked = usize::from(kind != Kind::Identifier);
        let length = marked + rest[marked..].find(|c| !is_name(c)).unwrap_or(rest.len() - marked);
        let behind = &rest[length..];
        if let Some(next) = behind.chars().next()
            && !(is_space(next)
                || matches!(next, '.' | ',' | '|' | ':' | ')' | '(')
                || behind.starts_with(self.delimiters.1))
        {
            return Err(format!("bad character {}", code(next)));
        }
        let word = &rest[..length];
        let kind = match (kind, word) {
            (Kind::Field, ".") => Kind::Dot,
            (Kind::Identifier, "true" | "false") => Kind::Bool,
            (Kind::Identifier, "nil") => Kind::Nil,
            (Kind::Identifier, _) if KEYWORDS.contains(&word) => Kind::Keyword,
            (kind, _) => kind,
        };
        self.push(kind, length);
        Ok(())
    }

    fn number(&mut self) -> Lexed {
        let rest = self.rest();
        let (mut length, mut sound) = scan_number(rest);
        // The second part of a complex number.
        if sound && rest[length..].starts_with(['+', '-']) {
            let (more, whole) = scan_number(&rest[length..]);
            length += more;
            sound = whole && rest[..length].ends_with('i');
        }
        if !sound {
            return Err(format!("bad number syntax: {}", gotext::quote(&rest[..length])));
        }
        self.push(Kind::Number, length);
        Ok(())
    }
}

/// Returns a number's length and whether it is valid.
fn scan_number(text: &str) -> (usize, bool) {
    let mut rest = text.strip_prefix(['+', '-']).unwrap_or(text);
    let mut digits = "0123456789_";
    let mut exponent = Some(['e', 'E']);
    if let Some(after) = rest.strip_prefix('0') {
        rest = after;
        for (marks, own, power) in [
            (['x', 'X'], "0123456789abcdefABCDEF_", Some(['p', 'P'])),
            (['o', 'O'], "01234567_", None),
            (['b', 'B'], "01_", None),
        ] {
            if let Some(after) = rest.strip_prefix(marks) {
                (rest, digits, exponent) = (after, own, power);
                break;
            }
        }
    }
    let run =
        |text: &'_ str, digits: &str| text.len() - text.trim_start_matches(|c| digits.contains(c)).len();
    rest = &rest[run(rest, digits)..];
    if let Some(after) = rest.strip_prefix('.') {
        rest = &after[run(after, digits)..];
    }
    if let Some(after) = exponent.and_then(|marks| rest.strip_prefix(marks)) {
        let after = after.strip_prefix(['+', '-']).unwrap_or(after);
        rest = &after[run(after, "0123456789_")..];
    }
    rest = rest.strip_prefix('i').unwrap_or(rest);
    let end = text.len() - rest.len();
    match rest.chars().next() {
        Some(next) if is_name(next) => (end + next.len_utf8(), false),
        _ => (end, true),
    }
}

/// Formats an unexpected character as Go's errors do.
fn code(letter: char) -> String {
    let number = u32::from(letter);
    if letter.is_control() { format!("U+{number:04X}") } else { format!("U+{number:04X} '{letter}'") }
}
