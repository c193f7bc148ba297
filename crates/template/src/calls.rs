//! Lists the calls of functions that a template has, without running it.

use crate::Template;
use crate::function::{self, refused::REASONS};
use crate::syntax::{Node, Pipe, Word, WordKind};

pub struct Call<'t> {
    pub function: &'t str,
    /// Bytes before it in the template's text.
    pub offset: usize,
    /// The first argument, if it is written as a string.
    pub constant: Option<String>,
    /// False if a condition or a loop decides whether the call is made.
    pub is_certain: bool,
    /// The fields of the result that a `with` around the call always prints.
    pub printed: Vec<&'t str>,
    arguments: usize,
}

impl Call<'_> {
    /// Why the call fails, whatever the values of its arguments are.
    pub fn problem(&self) -> Option<String> {
        let refused = REASONS.iter().find(|(name, _)| *name == self.function);
        function::find(self.function)?
            .0
            .wrong_count(self.arguments)
            .or_else(|| refused.map(|(name, why)| format!("error calling {name}: {why}")))
    }
}

impl Template {
    pub fn calls(&self) -> Vec<Call<'_>> {
        let mut calls = Vec::new();
        self.definitions.iter().for_each(|(name, nodes)| in_nodes(nodes, name.is_empty(), &mut calls));
        calls
    }
}

fn in_nodes<'t>(nodes: &'t [Node], is_certain: bool, calls: &mut Vec<Call<'t>>) {
    for node in nodes {
        match node {
            Node::Action(pipe) | Node::Template { pipe: Some(pipe), .. } => in_pipe(pipe, is_certain, calls),
            Node::If(branch) | Node::With(branch) | Node::Range(branch) => {
                let first = calls.len();
                in_pipe(&branch.pipe, is_certain, calls);
                if let (Node::With(_), [command]) = (node, &branch.pipe.commands[..])
                    && let [Word { kind: WordKind::Function(_), .. }, ..] = command.words[..]
                {
                    calls[first].printed = branch.body.iter().filter_map(printed_field).collect();
                }
                in_nodes(&branch.body, false, calls);
                in_nodes(&branch.otherwise, false, calls);
            }
            Node::Text(_) | Node::Template { .. } | Node::Break | Node::Continue => {}
        }
    }
}

/// The `name` of `{{ .name }}`, also with `toJSON`. Any other function may supply a default.
fn printed_field(node: &Node) -> Option<&str> {
    let Node::Action(pipe) = node else { return None };
    let words = pipe.commands.iter().flat_map(|command| &command.words).map(|word| &word.kind);
    let mut words = words.filter(|word| !matches!(word, WordKind::Function(name) if name == "toJSON"));
    match (words.next(), words.next()) {
        (Some(WordKind::Field(names)), None) if pipe.variables.is_empty() => {
            names.first().map(String::as_str)
        }
        _ => None,
    }
}

fn in_pipe<'t>(pipe: &'t Pipe, is_certain: bool, calls: &mut Vec<Call<'t>>) {
    for (position, command) in pipe.commands.iter().enumerate() {
        let Some((first, arguments)) = command.words.split_first() else { continue };
        in_word(first, (arguments, position > 0), is_certain, calls);
        let is_lazy = matches!(&first.kind, WordKind::Function(name) if name == "and" || name == "or");
        arguments.iter().for_each(|word| in_word(word, (&[], false), is_certain && !is_lazy, calls));
    }
}

fn in_word<'t>(
    word: &'t Word,
    (arguments, is_piped): (&[Word], bool),
    is_certain: bool,
    calls: &mut Vec<Call<'t>>,
) {
    match &word.kind {
        WordKind::Function(function) => {
            let constant = arguments.first().and_then(|first| match &first.kind {
                WordKind::Constant(value, _) => Some(value.peek_text()?.chars().into_owned()),
                _ => None,
            });
            let arguments = arguments.len() + usize::from(is_piped);
            calls.push(Call {
                function,
                offset: word.offset,
                constant,
                is_certain,
                printed: Vec::new(),
                arguments,
            });
        }
        WordKind::Pipe(pipe) => in_pipe(pipe, is_certain, calls),
        WordKind::Chain(inner, _) => in_word(inner, (&[], false), is_certain, calls),
        _ => {}
    }
}
