//! Evaluates logic and comparisons on one datum. `any` and `all` are in `collection`.

use crate::collection::Variable;
use crate::datum::{Datum, View};
use crate::equality::{contains, empty, equal, nil};
use crate::error::EvalError;
use crate::filter::{FREE_STEPS, MAX_STEPS};
use crate::lookup::{Found, follow, pointer};
use crate::shape::{Shape, Shapes};
use crate::syntax::{Expression, Match, Selector, Test};
use serde_json::Value;
use std::borrow::Cow;

static TEXT: Shape = Shape::String;
static INDEX: Shape = Shape::Int("int");

/// One datum under evaluation, with the names collections have bound so far, the innermost last.
pub(crate) struct Evaluation<'a> {
    shapes: &'a Shapes,
    root: View<'a>,
    pub(crate) variables: Vec<Variable>,
    steps: usize,
}

impl<'a> Evaluation<'a> {
    pub(crate) fn new(shapes: &'a Shapes, datum: &'a Value, shape: &'a Shape) -> Self {
        Self { shapes, root: View::new(datum, shape), variables: Vec::new(), steps: 0 }
    }

    pub(crate) fn decide(&mut self, expression: &Expression) -> Result<bool, EvalError> {
        match expression {
            Expression::And(parts) => {
                for part in parts {
                    if !self.decide(part)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            Expression::Or(parts) => {
                for part in parts {
                    if self.decide(part)? {
                        return Ok(true);
                    }
                }
                Ok(false)
            }
            Expression::Not(inner) => self.decide(inner).map(|verdict| !verdict),
            Expression::Match(one) => self.compare(one),
            Expression::Collection(collection) => self.decide_collection(collection),
        }
    }

    /// Counts visited items, comparisons and what they read.
    pub(crate) fn step(&mut self, count: usize) -> Result<(), EvalError> {
        self.steps = self.steps.saturating_add(count);
        gotext::budget::steps(count.min(self.steps.saturating_sub(FREE_STEPS)).min(MAX_STEPS))
            .map_err(|_| EvalError::ListTooCostly)?;
        if self.steps > MAX_STEPS { Err(EvalError::TooManySteps) } else { Ok(()) }
    }

    /// Resolves a selector. Bound names take precedence over fields.
    pub(crate) fn find(&self, selector: &Selector) -> Result<Found<'a>, EvalError> {
        let mut path = Cow::Borrowed(&selector.path);
        for variable in self.variables.iter().rev() {
            if path.first() != Some(variable.name()) {
                continue;
            }
            let (value, shape, kind) = match variable {
                Variable::Path(_, to) => {
                    path = Cow::Owned(to.iter().chain(&path[1..]).cloned().collect());
                    continue;
                }
                Variable::Key(_, key) => (Value::from(key.as_str()), &TEXT, "string"),
                Variable::Index(_, index) => (Value::from(*index), &INDEX, "int"),
            };
            if path.len() > 1 {
                return Err(EvalError::LeafVariable {
                    name: pointer(&path[..1]),
                    kind,
                    path: pointer(&path),
                });
            }
            return Ok(Found::Value(View { value: Cow::Owned(value), shape }));
        }
        follow(&self.root, self.shapes, &path)
    }

    fn compare(&mut self, one: &Match) -> Result<bool, EvalError> {
        let found = self.find(&one.selector)?;
        self.step(1 + one.selector.path.len() / 4 + reading(&one.test, &found))?;
        let verdict = match found {
            Found::NotPresent => matches!(one.test, Test::IsEmpty | Test::IsNil),
            Found::Value(view) => match &one.test {
                Test::Equal(raw) => equal(&view.datum(), raw)?.ok_or(EvalError::NotComparable)?,
                Test::In(raw) => contains(&view, raw, &one.selector)?,
                Test::Matches(pattern) => match view.datum() {
                    Datum::Text(text) => pattern.is_match(text.as_bytes())?,
                    Datum::Bytes(_) => pattern.is_match(&view.bytes())?,
                    _ => return Err(EvalError::NotText(view.type_name())),
                },
                Test::IsEmpty => empty(&view, &one.selector)?,
                Test::IsNil => nil(&view, &one.selector)?,
            },
        };
        Ok(verdict != one.negated)
    }
}

/// The steps that a test needs to read its literal and the selected value.
fn reading(test: &Test, found: &Found<'_>) -> usize {
    let Found::Value(view) = found else { return 0 };
    match (test, view.datum()) {
        (Test::Matches(pattern), Datum::Text(text)) => pattern.steps(text.len()),
        (Test::Matches(pattern), Datum::Bytes(length)) => pattern.steps(length),
        (Test::In(raw), Datum::Text(text)) => (raw.len() + text.len()) / 64,
        (Test::In(raw), Datum::List(Some(length)) | Datum::Bytes(length) | Datum::Array(length)) => {
            (1 + length).saturating_mul(1 + raw.len() / 64)
        }
        (Test::Equal(raw) | Test::In(raw), _) => raw.len() / 64,
        _ => 0,
    }
}
