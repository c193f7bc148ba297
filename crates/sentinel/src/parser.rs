//! Parses a policy by recursive descent. This file has the cursor and the declarations at the top of a policy.

mod expression;
mod operand;
mod statement;

use std::collections::BTreeMap;

use crate::builtin;
use crate::error::{Fault, Result};
use crate::import::{self, Import};
use crate::lexer::{self, Kind, Token};
use crate::limits::{NESTING, SOURCE_BYTES};
use crate::syntax::{Action, Expression, Name, NameId, Node, NodeId, Program, Statement, Unary};
use crate::value::{Text, Value};

struct Parser<'a> {
    source: &'a str,
    tokens: Vec<Token>,
    next: usize,
    program: Program,
    name_ids: BTreeMap<&'a str, NameId>,
    nesting: usize,
    within: Within,
    /// The offset of the first assignment to `main` outside of functions and loops.
    main_start: Option<u32>,
}

/// What the statement that is being parsed is a part of.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Within {
    function: bool,
    /// A loop of the innermost function.
    repetition: bool,
}

pub(crate) fn parse(source: &str) -> Result<Program> {
    if source.len() > SOURCE_BYTES {
        return Err(Fault::new(format_args!("the policy is larger than {} KiB", SOURCE_BYTES >> 10)));
    }
    let mut parser = Parser {
        source,
        tokens: lexer::tokens(source)?,
        next: 0,
        program: Program::default(),
        name_ids: BTreeMap::new(),
        nesting: 0,
        within: Within::default(),
        main_start: None,
    };
    let main = parser.name_id("main");
    let mut statements = parser.declarations()?;
    statements.extend(parser.statements()?);
    if *parser.peek() != Kind::End {
        return Err(parser.expected("a statement"));
    }
    let main_start = parser.main_start.ok_or_else(|| Fault::new("the policy has no rule \"main\""))?;
    Ok(Program { source: source.to_owned(), statements, main, main_start, ..parser.program })
}

impl<'a> Parser<'a> {
    fn declarations(&mut self) -> Result<Vec<Statement>> {
        let mut statements = Vec::new();
        for word in ["import", "param"] {
            self.skip_statement_ends();
            while self.is(word) {
                let start = self.start();
                self.next += 1;
                let action = if word == "import" { self.import(&statements)? } else { self.parameter()? };
                statements.push(Statement { action, start });
                self.end_statement()?;
            }
        }
        Ok(statements)
    }

    fn import(&mut self, earlier: &[Statement]) -> Result<Action> {
        let start = self.start();
        let Kind::Text(path) = self.peek() else {
            return Err(self.expected("the name of an import in quotes"));
        };
        let path = String::from_utf8_lossy(path).into_owned();
        let refuse = |why: &str| {
            Fault::new(format_args!("import \"{:.80}\" {why}", path.escape_debug().to_string())).at(start)
        };
        let Some((default_name, import)) = import::ALL.into_iter().find(|(name, _)| *name == path) else {
            return Err(refuse(&format!("is not available; the imports are {}", Import::listed())));
        };
        self.next += 1;
        let default_name = default_name.rsplit('/').next().unwrap_or(default_name);
        let name = if self.eat("as") { self.name()? } else { self.name_id(default_name) };
        if earlier
            .iter()
            .any(|one| matches!(one.action, Action::Import(as_, of) if as_ == name || of == import))
        {
            return Err(refuse("repeats an earlier import or its name"));
        }
        self.program.names[name].is_fixed = true;
        Ok(Action::Import(name, import))
    }

    fn parameter(&mut self) -> Result<Action> {
        let name = self.name()?;
        let first = self.program.nodes.len();
        let default = if self.eat("default") { Some(self.expression()?) } else { None };
        let is_literal = |node: &Node| match node.expression {
            Expression::Constant(value) => !matches!(value, Value::Null | Value::Undefined),
            Expression::Text(_) | Expression::List(_) | Expression::Map(_) => true,
            Expression::Unary(operator, _) => matches!(operator, Unary::Plus | Unary::Minus),
            _ => false,
        };
        match self.program.nodes[first..].iter().find(|node| !is_literal(node)) {
            Some(node) => Err(Fault::new("the default of a parameter must be a literal").at(node.start)),
            None => Ok(Action::Parameter(name, default)),
        }
    }

    fn peek(&self) -> &Kind {
        &self.ahead(0).kind
    }

    fn ahead(&self, count: usize) -> &Token {
        &self.tokens[(self.next + count).min(self.tokens.len() - 1)]
    }

    /// The text of a token that is still to come.
    fn spelling(&self, count: usize) -> &'a str {
        let token = self.ahead(count);
        &self.source[token.start as usize..token.end as usize]
    }

    fn start(&self) -> u32 {
        self.ahead(0).start
    }

    fn is(&self, mark: &str) -> bool {
        matches!(self.peek(), Kind::Mark(found) if *found == mark)
    }

    fn eat(&mut self, mark: &str) -> bool {
        let found = self.is(mark);
        self.next += usize::from(found);
        found
    }

    /// Takes a closing bracket, which may stand on a line of its own.
    fn eat_closing(&mut self, mark: &str) -> bool {
        self.next += usize::from(*self.peek() == Kind::Newline && self.spelling(1) == mark);
        self.eat(mark)
    }

    fn expect(&mut self, mark: &str) -> Result<()> {
        if self.eat(mark) { Ok(()) } else { Err(self.expected(&format!("\"{mark}\""))) }
    }

    fn close(&mut self, mark: &str) -> Result<()> {
        if self.eat_closing(mark) { Ok(()) } else { self.expect(mark) }
    }

    fn expected(&self, what: &str) -> Fault {
        let found = match self.peek() {
            Kind::End => "the end of the policy".to_owned(),
            Kind::Newline => "the end of the line".to_owned(),
            Kind::Text(_) => "a string".to_owned(),
            _ => format!("\"{:.40}\"", self.spelling(0)),
        };
        Fault::new(format_args!("expected {what}, found {found}")).at(self.start())
    }

    /// Items with commas between them, up to and with the closing bracket.
    fn separated<T>(&mut self, closing: &str, item: fn(&mut Self) -> Result<T>) -> Result<Vec<T>> {
        let mut items = Vec::new();
        while !self.eat_closing(closing) {
            items.push(item(self)?);
            if !self.eat(",") {
                if self.eat_closing(closing) {
                    break;
                }
                return Err(self.expected(&format!("\",\" or \"{closing}\"")));
            }
        }
        Ok(items)
    }

    fn nested<T>(&mut self, parse: fn(&mut Self) -> Result<T>) -> Result<T> {
        if self.nesting == NESTING {
            let fault = Fault::new(format_args!("the policy nests more than {NESTING} levels deep"));
            return Err(fault.at(self.start()));
        }
        self.nesting += 1;
        let parsed = parse(self);
        self.nesting -= 1;
        parsed
    }

    fn name(&mut self) -> Result<NameId> {
        if *self.peek() != Kind::Name {
            return Err(self.expected("a name"));
        }
        let id = self.name_id(self.spelling(0));
        self.next += 1;
        Ok(id)
    }

    fn name_id(&mut self, text: &'a str) -> NameId {
        self.program.words.add(text.as_bytes());
        let names = &mut self.program.names;
        *self.name_ids.entry(text).or_insert_with(|| {
            names.push(Name { text: text.into(), builtin: builtin::named(text), is_fixed: false });
            names.len() - 1
        })
    }

    fn literal(&mut self, bytes: &[u8]) -> Text {
        let text = Text::new(self.program.literals.len(), bytes.len());
        self.program.literals.extend_from_slice(bytes);
        self.program.words.add(bytes);
        text
    }

    /// Adds an expression that ends with the last token taken.
    fn node(&mut self, start: u32, expression: Expression) -> NodeId {
        self.program.nodes.push(Node { expression, start, end: self.tokens[self.next - 1].end });
        self.program.nodes.len() - 1
    }
}
