//! A parsed policy. Expressions lie in one list and refer to each other by index, so that dropping a long chain of
//! operators needs no recursion.

use crate::builtin::Native;
use crate::import::Import;
use crate::operator::{Arithmetic, Comparison};
use crate::value::{Text, Value};
use crate::words::Words;

/// An index into [`Program::nodes`].
pub(crate) type NodeId = usize;
/// An index into [`Program::names`].
pub(crate) type NameId = usize;

#[derive(Debug, Default)]
pub(crate) struct Program {
    pub(crate) source: String,
    pub(crate) statements: Vec<Statement>,
    pub(crate) nodes: Vec<Node>,
    pub(crate) names: Vec<Name>,
    /// The bytes of all string literals and field names. An evaluation copies them to its heap at once.
    pub(crate) literals: Vec<u8>,
    /// The names and the literals.
    pub(crate) words: Words,
    pub(crate) main: NameId,
    /// The offset of the first assignment to `main`.
    pub(crate) main_start: u32,
}

#[derive(Debug)]
pub(crate) struct Name {
    pub(crate) text: Box<str>,
    /// What the name means while the policy has no variable of that name.
    pub(crate) builtin: Option<&'static Native>,
    /// The name is that of an import or a named function, and cannot be assigned.
    pub(crate) is_fixed: bool,
}

/// An expression with its byte offsets.
#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) expression: Expression,
    pub(crate) start: u32,
    pub(crate) end: u32,
}

#[derive(Debug)]
pub(crate) enum Expression {
    Constant(Value),
    /// A part of [`Program::literals`].
    Text(Text),
    Name(NameId),
    List(Vec<NodeId>),
    Map(Vec<(NodeId, NodeId)>),
    Function(Function),
    Rule(Rule),
    /// `a.b`. The field's name is a part of [`Program::literals`].
    Select(NodeId, Text),
    Index(NodeId, NodeId),
    Slice(NodeId, Option<NodeId>, Option<NodeId>),
    Call(NodeId, Vec<NodeId>),
    Unary(Unary, NodeId),
    Binary(Binary, NodeId, NodeId),
    Quantifier(Quantifier, Loop, NodeId),
}

#[derive(Debug)]
pub(crate) struct Function {
    pub(crate) parameters: Vec<NameId>,
    pub(crate) body: Vec<Statement>,
}

#[derive(Debug)]
pub(crate) struct Rule {
    pub(crate) when: Option<NodeId>,
    pub(crate) body: NodeId,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Unary {
    Plus,
    Minus,
    Not,
    /// `is empty` if true, and `is not empty` if false.
    Empty(bool),
    /// `is defined` if true, and `is not defined` if false.
    Defined(bool),
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Binary {
    And,
    Or,
    Xor,
    Else,
    Arithmetic(Arithmetic),
    /// A comparison, which is negated if the flag is false.
    Compare(Comparison, bool),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Quantifier {
    All,
    Any,
    Filter,
    Map,
}

/// `collection as first, second`.
#[derive(Debug)]
pub(crate) struct Loop {
    pub(crate) collection: NodeId,
    pub(crate) first: NameId,
    pub(crate) second: Option<NameId>,
}

#[derive(Debug)]
pub(crate) struct Statement {
    pub(crate) action: Action,
    pub(crate) start: u32,
}

#[derive(Debug)]
pub(crate) enum Action {
    Import(NameId, Import),
    Parameter(NameId, Option<NodeId>),
    /// `func name() {…}`.
    Define(NameId, NodeId),
    Assign(NameId, Option<Arithmetic>, NodeId),
    AssignItem {
        collection: NodeId,
        key: NodeId,
        operator: Option<Arithmetic>,
        value: NodeId,
    },
    Evaluate(NodeId),
    /// The branches of an `if` and its `else if`s, and the block of the last `else`.
    If(Vec<(NodeId, Vec<Statement>)>, Vec<Statement>),
    /// The subject, the `when` clauses and the `else` clause.
    Case(Option<NodeId>, Vec<(Vec<NodeId>, Vec<Statement>)>, Vec<Statement>),
    For(Loop, Vec<Statement>),
    Break,
    Continue,
    Return(NodeId),
}

impl Program {
    pub(crate) fn literal(&self, text: Text) -> &[u8] {
        &self.literals[text.range()]
    }

    /// An expression as it is written, on one line and cut to a length that fits a message.
    pub(crate) fn written(&self, id: NodeId) -> String {
        let Node { start, end, .. } = self.nodes[id];
        let words = self.source[start as usize..end as usize].split_whitespace();
        crate::show::cut(words.take(crate::show::BRIEF_BYTES).collect::<Vec<_>>().join(" "))
    }
}
