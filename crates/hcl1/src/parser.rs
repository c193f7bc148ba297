//! Reads items, blocks, lists and words.

mod text;

use crate::{Item, Node, Position, SyntaxError, Value};

/// Blocks and lists nested deeper than this are refused, so that a hostile file cannot exhaust the stack.
const DEPTH_LIMIT: u32 = 32;

pub(crate) fn document(text: &str, json: bool) -> Result<Vec<Item>, SyntaxError> {
    let mut parser =
        Parser { rest: text.strip_prefix('\u{feff}').unwrap_or(text), line: 1, column: 1, depth: 0, json };
    if !json {
        return parser.items(None);
    }
    parser.skip()?;
    let root = parser.value()?;
    parser.skip()?;
    match root.value {
        Value::Block(items) if parser.rest.is_empty() => Ok(items),
        _ => parser.fail("expected one JSON object"),
    }
}

struct Parser<'a> {
    rest: &'a str,
    line: u32,
    column: u32,
    depth: u32,
    json: bool,
}

impl<'a> Parser<'a> {
    fn position(&self) -> Position {
        Position { line: self.line, column: self.column }
    }

    fn fail<T>(&self, message: impl Into<String>) -> Result<T, SyntaxError> {
        Err(SyntaxError { at: self.position(), message: message.into(), go_text: None })
    }

    /// Fails at the end of the text. Go's parser counts one more column in an unfinished line.
    fn fail_at_end<T>(&self, message: String, go_message: &str) -> Result<T, SyntaxError> {
        let go_text =
            Some(format!("At {}:{}: {go_message}", self.line, self.column + u32::from(self.column > 1)));
        Err(SyntaxError { at: self.position(), message, go_text })
    }

    fn peek(&self) -> Option<char> {
        self.rest.chars().next()
    }

    /// Step over `bytes` bytes, counting the lines among them.
    fn advance(&mut self, bytes: usize) -> &'a str {
        let (taken, rest) = self.rest.split_at(bytes);
        for letter in taken.chars() {
            (self.line, self.column) =
                if letter == '\n' { (self.line + 1, 1) } else { (self.line, self.column + 1) };
        }
        self.rest = rest;
        taken
    }

    /// Step over white space and comments.
    fn skip(&mut self) -> Result<(), SyntaxError> {
        loop {
            let blank = self.rest.len() - self.rest.trim_start().len();
            self.advance(blank);
            if self.rest.starts_with('#') || self.rest.starts_with("//") {
                let end = self.rest.find('\n').unwrap_or(self.rest.len());
                self.advance(end);
            } else if self.rest.starts_with("/*") {
                match self.rest.find("*/") {
                    Some(end) => self.advance(end + 2),
                    None => return self.fail("comment is never closed"),
                };
            } else {
                return Ok(());
            }
        }
    }

    fn deeper(&mut self) -> Result<(), SyntaxError> {
        self.depth += 1;
        if self.depth > DEPTH_LIMIT {
            return self.fail(format!("nested deeper than {DEPTH_LIMIT} levels"));
        }
        Ok(())
    }

    /// The `key = value` and `key "label" { … }` items up to `}` (or the end of the file when `opened_at` is `None`).
    fn items(&mut self, opened_at: Option<u32>) -> Result<Vec<Item>, SyntaxError> {
        self.deeper()?;
        let mut block = Vec::new();
        loop {
            self.skip()?;
            match (self.peek(), opened_at) {
                (None, None) => break,
                (None, Some(line)) => {
                    let message = format!("block opened on line {line} is never closed");
                    return self.fail_at_end(message, "object expected closing RBRACE got: EOF");
                }
                (Some('}'), Some(_)) => {
                    self.advance(1);
                    break;
                }
                (Some(','), _) => {
                    self.advance(1);
                }
                _ => block.push(self.item()?),
            }
        }
        self.depth -= 1;
        Ok(block)
    }

    fn item(&mut self) -> Result<Item, SyntaxError> {
        let at = self.position();
        let mut keys = vec![self.key()?];
        let node = loop {
            self.skip()?;
            match self.peek() {
                Some('=' | ':') => {
                    self.advance(1);
                    self.skip()?;
                    break self.value()?;
                }
                Some('{') => break self.value()?,
                Some(_) => keys.push(self.key()?),
                None => {
                    let key = keys.join(" ");
                    let go_message =
                        format!("key '{key}' expected start of object ('{{') or assignment ('=')");
                    return self.fail_at_end(format!("key `{key}` has no value"), &go_message);
                }
            }
            if keys.len() > 8 {
                return self.fail("a block has more than 7 labels");
            }
        };
        Ok(Item { at, key: keys.remove(0), labels: keys, node })
    }

    fn key(&mut self) -> Result<String, SyntaxError> {
        match self.peek() {
            Some('"') => self.string(),
            Some(c) if c.is_alphanumeric() || c == '_' => {
                let end = self
                    .rest
                    .find(|c: char| !(c.is_alphanumeric() || matches!(c, '_' | '-' | '.')))
                    .unwrap_or(self.rest.len());
                Ok(self.advance(end).to_owned())
            }
            Some(c) => self.fail(format!("expected a key, found `{}`", c.escape_default())),
            None => self.fail("expected a key, found the end of the file"),
        }
    }

    fn value(&mut self) -> Result<Node, SyntaxError> {
        let start = self.rest;
        let at = self.position();
        let value = match self.peek() {
            Some('"') => Value::Text(self.string()?),
            Some('<') => Value::Text(self.heredoc()?),
            Some('[') => Value::List(self.list()?),
            Some('{') => {
                self.advance(1);
                Value::Block(self.items(Some(at.line))?)
            }
            Some(_) => self.word()?,
            None => return self.fail("expected a value, found the end of the file"),
        };
        let written = &start[..start.len() - self.rest.len()];
        let differs = match value {
            Value::Integer(number) => number.to_string() != written,
            Value::Float(number) => number.to_string() != written || number.fract() == 0.0,
            _ => false,
        };
        Ok(Node { at, value, spelling: differs.then(|| written.to_owned()) })
    }

    fn list(&mut self) -> Result<Vec<Node>, SyntaxError> {
        self.deeper()?;
        let opened_at = self.line;
        self.advance(1);
        let mut items = Vec::new();
        loop {
            self.skip()?;
            match self.peek() {
                Some(']') => break,
                None => return self.fail(format!("list opened on line {opened_at} is never closed")),
                Some(_) => items.push(self.value()?),
            }
            self.skip()?;
            match self.peek() {
                Some(',') => {
                    self.advance(1);
                }
                Some(']') => {}
                _ => return self.fail("expected `,` or `]` in a list"),
            }
        }
        self.advance(1);
        self.depth -= 1;
        Ok(items)
    }

    /// `true`, `false` or a number.
    fn word(&mut self) -> Result<Value, SyntaxError> {
        let end = self
            .rest
            .find(|c: char| !(c.is_alphanumeric() || matches!(c, '_' | '-' | '.' | '+')))
            .unwrap_or(self.rest.len());
        let word = &self.rest[..end];
        let value = match word {
            "null" if self.json => Value::Null,
            "true" => Value::Bool(true),
            "false" => Value::Bool(false),
            _ => match number(word) {
                Some(value) => value,
                None if word.is_empty() => {
                    let found = self.peek().unwrap_or(' ');
                    return self.fail(format!("expected a value, found `{}`", found.escape_default()));
                }
                None => return self.fail(format!("`{word}` is not a value (a text needs quotes)")),
            },
        };
        self.advance(end);
        Ok(value)
    }
}

fn number(word: &str) -> Option<Value> {
    if let Some(hex) = word.strip_prefix("0x").or_else(|| word.strip_prefix("0X")) {
        return i64::from_str_radix(hex, 16).ok().map(Value::Integer);
    }
    if !word.starts_with(|c: char| c.is_ascii_digit() || c == '-' || c == '.') {
        return None;
    }
    if let Ok(integer) = word.parse::<i64>() {
        return Some(Value::Integer(integer));
    }
    word.parse::<f64>().ok().filter(|f| f.is_finite()).map(Value::Float)
}
