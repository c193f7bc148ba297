//! The scanner. It never fails: unrecognized input becomes [`Kind::Invalid`].

use crate::position::{Position, Range};

use super::lexeme::{heredoc_length, is_stray, name_length, number_length, quoted_length};
use super::token::{Kind, Token};

/// The scanner's current context.
enum Mode {
    /// Expressions and bodies; the count is that of braces opened inside a template sequence.
    Plain {
        braces: usize,
        in_template: bool,
    },
    Quoted,
    Heredoc {
        marker: String,
        line_start: bool,
    },
}

pub(crate) struct Scanner<'a> {
    source: &'a str,
    text: usize,
    place: Position,
    /// Added to byte offsets when a part of a text is scanned.
    base: usize,
    modes: Vec<Mode>,
    tokens: Vec<Token>,
    /// An unterminated comment has been seen.
    endless_comment: bool,
}

/// Scans a text that begins at `start`. The last token is [`Kind::End`].
pub(crate) fn scan(source: &str, text: usize, start: Position) -> Vec<Token> {
    run(source, text, start, Mode::Plain { braces: 0, in_template: false })
}

/// Scans an unquoted template, such as the contents of a JSON string.
pub(crate) fn scan_template(source: &str, text: usize, start: Position) -> Vec<Token> {
    run(source, text, start, Mode::Heredoc { marker: String::new(), line_start: false })
}

fn run(source: &str, text: usize, start: Position, mode: Mode) -> Vec<Token> {
    let place = Position { byte: 0, ..start };
    let (modes, tokens) = (vec![mode], Vec::new());
    let mut scanner = Scanner { source, text, place, base: 0, modes, tokens, endless_comment: false };
    if let Some(rest) = source.strip_prefix('\u{feff}') {
        scanner.place.byte = source.len() - rest.len();
    }
    while scanner.step() {}
    let range = Range { text, start: scanner.place, end: scanner.place };
    scanner.tokens.push(Token { kind: Kind::End, range });
    scanner.tokens
}

impl<'a> Scanner<'a> {
    fn rest(&self) -> &'a str {
        self.source.get(self.place.byte - self.base..).unwrap_or_default()
    }

    fn emit(&mut self, kind: Kind, length: usize) {
        let start = self.place;
        let end = start.after(self.rest().get(..length).unwrap_or_default());
        self.tokens.push(Token { kind, range: Range { text: self.text, start, end } });
        self.place = end;
    }

    fn skip(&mut self, length: usize) {
        self.place = self.place.after(self.rest().get(..length).unwrap_or_default());
    }

    fn step(&mut self) -> bool {
        if self.rest().is_empty() {
            return false;
        }
        match self.modes.last() {
            Some(Mode::Quoted) => self.quoted(),
            Some(Mode::Heredoc { .. }) => self.heredoc(),
            _ => self.plain(),
        }
        true
    }

    fn plain(&mut self) {
        let rest = self.rest();
        let Some(first) = rest.chars().next() else { return };
        match first {
            ' ' | '\t' => {
                let length = rest.len() - rest.trim_start_matches([' ', '\t']).len();
                self.skip(length);
            }
            '\n' => self.emit(Kind::Newline, 1),
            '\r' if rest.starts_with("\r\n") => self.emit(Kind::Newline, 2),
            '#' => self.line_comment(),
            '/' if rest.starts_with("//") => self.line_comment(),
            '/' if rest.starts_with("/*") && self.long_comment() => {}
            '"' => {
                self.emit(Kind::OpenQuote, 1);
                self.modes.push(Mode::Quoted);
            }
            '<' if rest.starts_with("<<") && self.open_heredoc() => {}
            '0'..='9' => {
                let length = number_length(rest);
                self.emit(Kind::Number, length);
            }
            '{' | '}' | '~' if self.brace(first) => {}
            _ => match name_length(rest) {
                0 => self.operator(),
                length => self.emit(Kind::Ident, length),
            },
        }
    }

    /// A comment to the end of the line counts as the line feed it ends with.
    fn line_comment(&mut self) {
        match self.rest().find('\n') {
            Some(length) => self.emit(Kind::Newline, length + 1),
            None => self.skip(self.rest().len()),
        }
    }

    /// Returns `false` for an unterminated comment. Later comments cannot be terminated either, so the search is not
    /// repeated.
    fn long_comment(&mut self) -> bool {
        let inner = self.rest().get(2..).filter(|_| !self.endless_comment);
        let length = inner.and_then(|inner| inner.find("*/"));
        match length {
            Some(length) => self.skip(length + 4),
            None => self.endless_comment = true,
        }
        length.is_some()
    }

    /// Scans a brace, which may end a template sequence. Returns `false` for other characters.
    fn brace(&mut self, first: char) -> bool {
        let trim = self.rest().starts_with("~}");
        let Some(Mode::Plain { braces, in_template }) = self.modes.last_mut() else { return false };
        let ends = *in_template && *braces == 0;
        if first == '{' {
            *braces += 1;
            self.emit(Kind::OpenBrace, 1);
            return true;
        }
        if first == '~' && !trim {
            return false;
        }
        *braces = braces.saturating_sub(1);
        if ends {
            self.modes.pop();
        }
        // `~}` is always one token, although it can only end a sequence.
        match ends || trim {
            true => self.emit(Kind::SequenceEnd { trim }, if trim { 2 } else { 1 }),
            false => self.emit(Kind::CloseBrace, 1),
        }
        true
    }

    fn open_heredoc(&mut self) -> bool {
        let rest = self.rest();
        let after = rest.get(2..).unwrap_or_default();
        let (flush, name) = match after.strip_prefix('-') {
            Some(name) => (true, name),
            None => (false, after),
        };
        let (marker, behind) = name.split_at(name_length(name));
        // No editor shows a space at the end of a line.
        let spaces = behind.bytes().take_while(|byte| matches!(byte, b' ' | b'\t')).count();
        let line_end = match &behind.as_bytes()[spaces..] {
            [b'\n', ..] => 1,
            [b'\r', b'\n', ..] => 2,
            _ => return false,
        };
        if marker.is_empty() {
            return false;
        }
        let marker = marker.to_owned();
        let length = 2 + usize::from(flush) + marker.len() + spaces + line_end;
        self.emit(Kind::OpenHeredoc { flush }, length);
        self.modes.push(Mode::Heredoc { marker, line_start: true });
        true
    }

    fn quoted(&mut self) {
        let rest = self.rest();
        match rest.as_bytes() {
            [b'"', ..] => {
                self.modes.pop();
                self.emit(Kind::CloseQuote, 1);
            }
            [b'\n' | b'\r', ..] => {
                // Consecutive empty lines count as one error.
                let length = rest.len() - rest.trim_start_matches(['\n', '\r']).len();
                self.emit(Kind::QuotedNewline, length);
            }
            _ if is_stray(rest, true) => self.emit(Kind::Invalid, 1),
            _ if self.open_sequence() => {}
            _ => self.emit(Kind::QuotedText, quoted_length(rest)),
        }
    }

    fn heredoc(&mut self) {
        let rest = self.rest();
        let Some(Mode::Heredoc { marker, line_start }) = self.modes.last_mut() else { return };
        // In a standalone template, which has no marker, no character is invalid.
        let marked = !marker.is_empty();
        if marked
            && *line_start
            && let Some(length) = closing_length(rest, marker)
        {
            self.modes.pop();
            self.emit(Kind::CloseHeredoc, length);
            return;
        }
        if marked && is_stray(rest, false) {
            self.emit(Kind::Invalid, 1);
            return;
        }
        if self.open_sequence() {
            return;
        }
        let length = heredoc_length(rest);
        match length {
            // After a lone carriage return, the rest is not interpreted, including sequences.
            0 => self.emit(if marked { Kind::Invalid } else { Kind::HeredocText }, rest.len()),
            _ => self.emit(Kind::HeredocText, length),
        }
        let ends_line = length > 0 && rest.get(..length).is_some_and(|text| text.ends_with('\n'));
        if let Some(Mode::Heredoc { line_start, .. }) = self.modes.last_mut() {
            *line_start = ends_line;
        }
    }

    /// Scans a `${` or `%{` that opens a sequence. Escaped ones are literal text.
    fn open_sequence(&mut self) -> bool {
        let rest = self.rest();
        let kind = match rest.get(..2) {
            Some("${") => Kind::Interpolation { trim: rest.starts_with("${~") },
            Some("%{") => Kind::Directive { trim: rest.starts_with("%{~") },
            _ => return false,
        };
        let trim = matches!(kind, Kind::Interpolation { trim: true } | Kind::Directive { trim: true });
        self.emit(kind, if trim { 3 } else { 2 });
        if let Some(Mode::Heredoc { line_start, .. }) = self.modes.last_mut() {
            *line_start = false;
        }
        self.modes.push(Mode::Plain { braces: 0, in_template: true });
        true
    }

    fn operator(&mut self) {
        let rest = self.rest();
        for (text, kind) in OPERATORS {
            if rest.starts_with(text) {
                self.emit(kind, text.len());
                return;
            }
        }
        let length = rest.chars().next().map_or(1, char::len_utf8);
        self.emit(Kind::Invalid, length);
    }
}

/// The length of a leading heredoc terminator line. It must end with a newline.
fn closing_length(text: &str, marker: &str) -> Option<usize> {
    let (line, _) = text.split_once('\n')?;
    let line = line.strip_suffix('\r').unwrap_or(line);
    (line.trim() == marker && !line.contains('\r')).then_some(line.len())
}

const OPERATORS: [(&str, Kind); 36] = [
    ("...", Kind::Ellipsis),
    ("::", Kind::DoubleColon),
    ("=>", Kind::Arrow),
    ("==", Kind::Equal),
    ("!=", Kind::NotEqual),
    ("<=", Kind::LessEqual),
    (">=", Kind::GreaterEqual),
    ("&&", Kind::And),
    ("||", Kind::Or),
    ("[", Kind::OpenBracket),
    ("]", Kind::CloseBracket),
    ("(", Kind::OpenParen),
    (")", Kind::CloseParen),
    (".", Kind::Dot),
    (",", Kind::Comma),
    (":", Kind::Colon),
    ("?", Kind::Question),
    ("=", Kind::Assign),
    ("*", Kind::Star),
    ("/", Kind::Slash),
    ("%", Kind::Percent),
    ("+", Kind::Plus),
    ("-", Kind::Minus),
    ("<", Kind::Less),
    (">", Kind::Greater),
    ("!", Kind::Bang),
    ("&", Kind::BitAnd),
    ("|", Kind::BitOr),
    ("^", Kind::BitXor),
    ("~", Kind::BitNot),
    ("`", Kind::Backtick),
    ("'", Kind::Apostrophe),
    (";", Kind::Semicolon),
    ("{", Kind::OpenBrace),
    ("}", Kind::CloseBrace),
    ("\"", Kind::OpenQuote),
];
