//! Parses the pipeline of an action.

use gotext::budget;

use super::literal;
use super::node::{Command, Pipe, Word, WordKind};
use super::parser::{Parsed, Parser};
use super::token::Kind;
use crate::value::Value;

impl Parser<'_, '_> {
    pub(super) fn pipe(&mut self, context: &str, end: Kind) -> Parsed<Pipe> {
        let offset = self.peek_word().offset;
        let (variables, assigns) = self.declarations(context)?;
        let mut commands: Vec<Command> = Vec::new();
        loop {
            let token = self.peek_word();
            if token.kind == end {
                self.at += 1;
                break;
            }
            let begins = matches!(
                token.kind,
                Kind::Bool
                    | Kind::CharacterConstant
                    | Kind::Dot
                    | Kind::Field
                    | Kind::Identifier
                    | Kind::Number
                    | Kind::Nil
                    | Kind::Raw
                    | Kind::Quoted
                    | Kind::Variable
                    | Kind::LeftParenthesis
            );
            if !begins {
                self.at += 1;
                return self.unexpected(token, context);
            }
            commands.push(self.command()?);
        }
        if commands.is_empty() {
            return self.fail(format!("missing value for {context}"));
        }
        for (at, command) in commands.iter().enumerate().skip(1) {
            if let Some(WordKind::Constant(..) | WordKind::Dot | WordKind::Nil) =
                command.words.first().map(|word| &word.kind)
            {
                return self.fail(format!("non executable command in pipeline stage {}", at + 1));
            }
        }
        Ok(Pipe { offset, variables, assigns, commands })
    }

    /// `$a :=`, `$a =` and, in a range, `$a, $b :=`.
    fn declarations(&mut self, context: &str) -> Parsed<(Vec<String>, bool)> {
        let mut found = Vec::new();
        while self.peek_word().kind == Kind::Variable {
            let start = self.at;
            let name = self.next().text.to_owned();
            let sign = self.peek_word();
            let separates = sign.kind == Kind::Character && sign.text == ",";
            if !separates && !matches!(sign.kind, Kind::Assign | Kind::Declare) {
                self.at = start;
                break;
            }
            self.at += 1;
            found.push(name.clone());
            self.variables.push(name);
            if !separates {
                return Ok((found, sign.kind == Kind::Assign));
            }
            if context != "range" || found.len() > 1 {
                return self.fail(format!("too many declarations in {context}"));
            }
            if !matches!(
                self.peek_word().kind,
                Kind::Variable | Kind::RightDelimiter | Kind::RightParenthesis
            ) {
                return self.fail("range can only initialize variables".to_owned());
            }
        }
        Ok((found, false))
    }

    fn command(&mut self) -> Parsed<Command> {
        let offset = self.peek_word().offset;
        let mut words = Vec::new();
        loop {
            self.peek_word();
            words.extend(self.operand()?);
            let token = self.next();
            match token.kind {
                Kind::Space => {}
                Kind::RightDelimiter | Kind::RightParenthesis => {
                    self.at -= 1;
                    break;
                }
                Kind::Pipe => break,
                _ => return self.unexpected(token, "operand"),
            }
        }
        if words.is_empty() {
            return self.fail("empty command".to_owned());
        }
        Ok(Command { offset, words })
    }

    fn operand(&mut self) -> Parsed<Option<Word>> {
        let Some(mut word) = self.term()? else {
            return Ok(None);
        };
        if self.peek().kind != Kind::Field {
            return Ok(Some(word));
        }
        let offset = self.peek().offset;
        let mut names = Vec::new();
        while self.peek().kind == Kind::Field {
            names.push(self.next().text[1..].to_owned());
        }
        match &mut word.kind {
            WordKind::Field(known) | WordKind::Variable(_, known) => {
                known.append(&mut names);
                word.offset = offset;
                Ok(Some(word))
            }
            WordKind::Constant(..) | WordKind::Nil | WordKind::Dot => {
                let shown = gotext::quote(&word.to_string());
                self.fail(format!("unexpected . after term {shown}"))
            }
            _ => Ok(Some(Word { offset, kind: WordKind::Chain(Box::new(word), names) })),
        }
    }

    /// The search is linear, so it counts. A refusal replaces the error that follows from it.
    fn is_declared(&self, name: &str) -> bool {
        let found = self.variables.iter().rev().position(|known| known == name);
        found.is_some_and(|passed| budget::steps(passed * (16 + name.len() / 8) / 256).is_ok())
    }

    fn term(&mut self) -> Parsed<Option<Word>> {
        let token = self.next_word();
        let text = token.text;
        let constant = |value| WordKind::Constant(value, text.to_owned());
        let kind = match token.kind {
            Kind::Identifier if (self.is_function)(text) => WordKind::Function(text.to_owned()),
            Kind::Identifier => return self.fail(format!("function {} not defined", gotext::quote(text))),
            Kind::Dot => WordKind::Dot,
            Kind::Nil => WordKind::Nil,
            Kind::Variable if self.is_declared(text) => WordKind::Variable(text.to_owned(), Vec::new()),
            Kind::Variable => return self.fail(format!("undefined variable {}", gotext::quote(text))),
            Kind::Field => WordKind::Field(vec![text[1..].to_owned()]),
            Kind::Bool => constant(Value::Bool(text == "true")),
            Kind::CharacterConstant | Kind::Number => match literal::number(text) {
                Ok(value) => constant(value),
                Err(problem) => return self.fail(problem),
            },
            Kind::Quoted | Kind::Raw => match gotext::unquote(text) {
                Some(value) => constant(Value::text(value)),
                None => return self.fail("invalid syntax".to_owned()),
            },
            Kind::LeftParenthesis => {
                let inner = |parser: &mut Self| parser.pipe("parenthesized pipeline", Kind::RightParenthesis);
                WordKind::Pipe(self.nested(inner)?)
            }
            _ => {
                self.at -= 1;
                return Ok(None);
            }
        };
        Ok(Some(Word { offset: token.offset, kind }))
    }
}
