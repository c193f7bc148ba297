//! Builds the syntax tree from tokens. Errors have Go's order and wording.

use std::collections::BTreeMap;

use gotext::budget;

use super::SyntaxError;
use super::lexer::tokens;
use super::node::{Branch, Node};
use super::token::{Kind, Token};
use crate::limits::NESTING_MAX;

/// Templates by name. The top-level template has an empty name.
pub(crate) type Definitions = BTreeMap<String, Vec<Node>>;

/// What ends a list of nodes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Stop {
    End,
    Else,
}

pub(super) type Parsed<T> = Result<T, SyntaxError>;

/// Reads a template. `is_function` says which functions there are.
pub(crate) fn parse(
    text: &str,
    delimiters: (&str, &str),
    is_function: &dyn Fn(&str) -> bool,
) -> Parsed<Definitions> {
    let (tokens, problem) = tokens(text, delimiters);
    let mut parser = Parser {
        tokens: &tokens,
        at: 0,
        problem: problem.unwrap_or_default(),
        is_function,
        variables: vec!["$".to_owned()],
        ranges: 0,
        nesting: 0,
        definitions: Definitions::new(),
    };
    parser.main()?;
    Ok(parser.definitions)
}

pub(super) struct Parser<'p, 's> {
    tokens: &'p [Token<'s>],
    pub(super) at: usize,
    /// The lexer's error message, if the last token is an error.
    problem: String,
    pub(super) is_function: &'p dyn Fn(&str) -> bool,
    pub(super) variables: Vec<String>,
    ranges: usize,
    nesting: usize,
    definitions: Definitions,
}

impl<'s> Parser<'_, 's> {
    pub(super) fn peek(&self) -> Token<'s> {
        self.tokens[self.at.min(self.tokens.len() - 1)]
    }

    pub(super) fn next(&mut self) -> Token<'s> {
        let token = self.peek();
        self.at += 1;
        token
    }

    pub(super) fn peek_word(&mut self) -> Token<'s> {
        while self.peek().kind == Kind::Space {
            self.at += 1;
        }
        self.peek()
    }

    pub(super) fn next_word(&mut self) -> Token<'s> {
        self.peek_word();
        self.next()
    }

    pub(super) fn fail<T>(&self, problem: String) -> Parsed<T> {
        let last = self.at.saturating_sub(1).min(self.tokens.len() - 1);
        Err(SyntaxError { line: self.tokens[last].line, problem })
    }

    pub(super) fn unexpected<T>(&self, token: Token<'_>, context: &str) -> Parsed<T> {
        if token.kind == Kind::Error {
            return Err(SyntaxError { line: token.line, problem: self.problem.clone() });
        }
        Err(SyntaxError { line: token.line, problem: format!("unexpected {token} in {context}") })
    }

    fn expect(&mut self, kind: Kind, context: &str) -> Parsed<Token<'s>> {
        let token = self.next_word();
        if token.kind == kind { Ok(token) } else { self.unexpected(token, context) }
    }

    pub(super) fn nested<T>(&mut self, inner: impl FnOnce(&mut Self) -> Parsed<T>) -> Parsed<T> {
        self.nesting += 1;
        if self.nesting > NESTING_MAX {
            return self.fail(format!("more than {NESTING_MAX} levels of nesting"));
        }
        let inner = inner(self);
        self.nesting -= 1;
        inner
    }

    fn main(&mut self) -> Parsed<()> {
        let mut nodes = Vec::new();
        while self.peek().kind != Kind::End {
            if self.peek().kind == Kind::LeftDelimiter {
                let start = self.at;
                self.at += 1;
                if self.next_word().is_keyword("define") {
                    self.definition()?;
                    continue;
                }
                self.at = start;
            }
            match self.text_or_action()? {
                Ok(node) => nodes.push(node),
                Err(stop) => return self.fail(format!("unexpected {}", shown(stop))),
            }
        }
        self.define(String::new(), nodes)
    }

    /// Adds a definition. An empty one may be replaced.
    fn define(&mut self, name: String, nodes: Vec<Node>) -> Parsed<()> {
        let is_empty =
            |nodes: &[Node]| nodes.iter().all(|node| matches!(node, Node::Text(text) if is_blank(text)));
        match self.definitions.get(&name) {
            Some(known) if !is_empty(known) => {
                if is_empty(&nodes) {
                    return Ok(());
                }
                let name = gotext::quote(&name);
                self.fail(format!("template: multiple definition of template {name}"))
            }
            _ => {
                self.definitions.insert(name, nodes);
                Ok(())
            }
        }
    }

    fn definition(&mut self) -> Parsed<()> {
        const CONTEXT: &str = "define clause";
        let name = self.template_name(CONTEXT)?;
        self.expect(Kind::RightDelimiter, CONTEXT)?;
        let nodes = self.apart(CONTEXT)?;
        self.define(name, nodes)
    }

    /// Parses a template body in a fresh variable scope.
    fn apart(&mut self, context: &str) -> Parsed<Vec<Node>> {
        let variables = std::mem::replace(&mut self.variables, vec!["$".to_owned()]);
        let ranges = std::mem::take(&mut self.ranges);
        let (nodes, stop) = self.nested(Self::list)?;
        (self.variables, self.ranges) = (variables, ranges);
        if stop != Stop::End {
            return self.fail(format!("unexpected {} in {context}", shown(stop)));
        }
        Ok(nodes)
    }

    fn template_name(&mut self, context: &str) -> Parsed<String> {
        let token = self.next_word();
        if !matches!(token.kind, Kind::Quoted | Kind::Raw) {
            return self.unexpected(token, context);
        }
        match gotext::unquote(token.text) {
            Some(name) => Ok(String::from_utf8_lossy(&name).into_owned()),
            None => self.fail("invalid syntax".to_owned()),
        }
    }

    fn list(&mut self) -> Parsed<(Vec<Node>, Stop)> {
        let mut nodes = Vec::new();
        while self.peek_word().kind != Kind::End {
            match self.text_or_action()? {
                Ok(node) => nodes.push(node),
                Err(stop) => return Ok((nodes, stop)),
            }
        }
        self.at += 1;
        self.fail("unexpected EOF".to_owned())
    }

    fn text_or_action(&mut self) -> Parsed<Result<Node, Stop>> {
        let token = self.next_word();
        match token.kind {
            Kind::Text => Ok(Ok(Node::Text(token.text.to_owned()))),
            Kind::LeftDelimiter => self.action(),
            _ => self.unexpected(token, "input"),
        }
    }

    fn action(&mut self) -> Parsed<Result<Node, Stop>> {
        let start = self.at;
        let token = self.next_word();
        let node = match token.text {
            _ if token.kind != Kind::Keyword => None,
            "if" => Some(Node::If(self.control("if")?)),
            "with" => Some(Node::With(self.control("with")?)),
            "range" => Some(Node::Range(self.control("range")?)),
            "template" => Some(self.template()?),
            "block" => Some(self.block()?),
            "break" | "continue" => Some(self.jump(token.text)?),
            "end" => {
                self.expect(Kind::RightDelimiter, "end")?;
                return Ok(Err(Stop::End));
            }
            "else" => {
                let next = self.peek_word();
                if !next.is_keyword("if") && !next.is_keyword("with") {
                    self.expect(Kind::RightDelimiter, "else")?;
                }
                return Ok(Err(Stop::Else));
            }
            _ => None,
        };
        if let Some(node) = node {
            return Ok(Ok(node));
        }
        self.at = start;
        self.pipe("command", Kind::RightDelimiter).map(|pipe| Ok(Node::Action(pipe)))
    }

    fn jump(&mut self, word: &str) -> Parsed<Node> {
        self.expect(Kind::RightDelimiter, &format!("{{{{{word}}}}}"))?;
        if self.ranges == 0 {
            return self.fail(format!("{{{{{word}}}}} outside {{{{range}}}}"));
        }
        Ok(if word == "break" { Node::Break } else { Node::Continue })
    }

    fn control(&mut self, context: &str) -> Parsed<Branch> {
        let known = self.variables.len();
        let pipe = self.pipe(context, Kind::RightDelimiter)?;
        let ranges = self.ranges;
        self.ranges += usize::from(context == "range");
        let (body, stop) = self.nested(Self::list)?;
        self.ranges = ranges;
        let otherwise = if stop == Stop::End { Vec::new() } else { self.otherwise(context)? };
        self.variables.truncate(known);
        Ok(Branch { pipe, body, otherwise })
    }

    /// Parses an `else` branch. `else if` shares the outer `end`.
    fn otherwise(&mut self, context: &str) -> Parsed<Vec<Node>> {
        let next = self.peek();
        if next.is_keyword(context) && context != "range" {
            self.at += 1;
            let branch = self.nested(|parser| parser.control(context))?;
            return Ok(vec![if context == "if" { Node::If(branch) } else { Node::With(branch) }]);
        }
        let (nodes, stop) = self.nested(Self::list)?;
        if stop != Stop::End {
            return self.fail(format!("expected end; found {}", shown(stop)));
        }
        Ok(nodes)
    }

    fn template(&mut self) -> Parsed<Node> {
        const CONTEXT: &str = "template clause";
        let offset = self.peek_word().offset;
        let name = self.template_name(CONTEXT)?;
        let pipe = if self.peek_word().kind == Kind::RightDelimiter {
            self.at += 1;
            None
        } else {
            Some(self.pipe(CONTEXT, Kind::RightDelimiter)?)
        };
        Ok(Node::Template { offset, name, pipe })
    }

    fn block(&mut self) -> Parsed<Node> {
        const CONTEXT: &str = "block clause";
        let offset = self.peek_word().offset;
        let name = self.template_name(CONTEXT)?;
        let pipe = self.pipe(CONTEXT, Kind::RightDelimiter)?;
        let nodes = self.apart(CONTEXT)?;
        self.define(name.clone(), nodes)?;
        Ok(Node::Template { offset, name, pipe: Some(pipe) })
    }
}

/// Each new definition of a name reads the earlier one again, so this counts.
fn is_blank(text: &str) -> bool {
    budget::steps(1 + text.len() / 64).is_ok() && text.trim().is_empty()
}

fn shown(stop: Stop) -> &'static str {
    match stop {
        Stop::End => "{{end}}",
        Stop::Else => "{{else}}",
    }
}
