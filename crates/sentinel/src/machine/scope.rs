//! The variables of an evaluation.
//!
//! Those of the top level are found by index. Those of functions and loops lie on one stack, which shrinks when their
//! scope ends, unless a function or a rule that was made there may still need them.

use gotext::budget;

use crate::error::Result;
use crate::heap;
use crate::syntax::NameId;
use crate::value::Value;

/// An index into the scopes. `None` is the top level.
pub(super) type ScopeId = Option<usize>;

pub(super) struct Scopes {
    globals: Vec<Option<Value>>,
    scopes: Vec<Scope>,
    locals: Vec<Local>,
    current: ScopeId,
    /// The heights below which the two stacks may not shrink.
    captured: Heights,
}

struct Scope {
    parent: ScopeId,
    newest: Option<usize>,
}

struct Local {
    name: NameId,
    value: Value,
    /// The variable that was declared before this one in the same scope.
    older: Option<usize>,
}

#[derive(Clone, Copy, Default)]
struct Heights {
    scopes: usize,
    locals: usize,
}

/// What [`Scopes::leave`] returns to.
#[derive(Clone, Copy)]
pub(super) struct Outer(ScopeId, Heights);

impl Scopes {
    pub(super) fn new(names: usize) -> Scopes {
        let (scopes, locals) = (Vec::new(), Vec::new());
        Scopes { globals: vec![None; names], scopes, locals, current: None, captured: Heights::default() }
    }

    pub(super) fn current(&self) -> ScopeId {
        self.current
    }

    /// Opens a scope inside `parent`.
    #[inline]
    pub(super) fn enter(&mut self, parent: ScopeId) -> Outer {
        let outer = Outer(self.current, self.heights());
        self.current = Some(self.scopes.len());
        self.scopes.push(Scope { parent, newest: None });
        outer
    }

    #[inline]
    pub(super) fn leave(&mut self, Outer(scope, heights): Outer) {
        self.current = scope;
        self.scopes.truncate(heights.scopes.max(self.captured.scopes));
        self.locals.truncate(heights.locals.max(self.captured.locals));
    }

    /// Makes a captured scope the current one, and returns the one that was.
    pub(super) fn switch(&mut self, scope: ScopeId) -> ScopeId {
        std::mem::replace(&mut self.current, scope)
    }

    /// Keeps the current scope until the evaluation ends.
    pub(super) fn capture(&mut self) -> Result<ScopeId> {
        let scopes = self.scopes.len() - self.captured.scopes;
        heap::spend(2 * scopes * size_of::<Scope>())?;
        // Variables that are declared later in these scopes must stay too, so `declare` keeps the height up.
        self.captured = self.heights();
        Ok(self.current)
    }

    #[inline]
    pub(super) fn get(&self, name: NameId) -> Result<Option<Value>> {
        Ok(self.find(name)?.map_or(self.globals[name], |index| Some(self.locals[index].value)))
    }

    /// Whether assigning the name here would set a variable of the top level.
    pub(super) fn is_global(&self, name: NameId) -> Result<bool> {
        Ok(self.find(name)?.is_none() && (self.current.is_none() || self.globals[name].is_some()))
    }

    /// Changes the nearest variable of this name, or declares one.
    pub(super) fn assign(&mut self, name: NameId, value: Value) -> Result<()> {
        match self.find(name)? {
            Some(index) => self.locals[index].value = value,
            None if self.globals[name].is_some() => self.globals[name] = Some(value),
            None => self.declare(name, value)?,
        }
        Ok(())
    }

    /// Adds a variable to the current scope, which hides any outer one of this name.
    pub(super) fn declare(&mut self, name: NameId, value: Value) -> Result<()> {
        let Some(scope) = self.current else {
            self.globals[name] = Some(value);
            return Ok(());
        };
        if self.locals.len() == self.locals.capacity() {
            heap::spend(self.locals.len() * size_of::<Local>())?;
        }
        let older = self.scopes[scope].newest.replace(self.locals.len());
        self.locals.push(Local { name, value, older });
        if scope < self.captured.scopes {
            self.captured.locals = self.locals.len();
        }
        Ok(())
    }

    fn heights(&self) -> Heights {
        Heights { scopes: self.scopes.len(), locals: self.locals.len() }
    }

    #[inline]
    fn find(&self, name: NameId) -> Result<Option<usize>> {
        let (mut scope, mut passed) = (self.current, 0_usize);
        while let Some(Scope { parent, newest }) = scope.map(|index| &self.scopes[index]) {
            let mut next = *newest;
            while let Some(index) = next {
                if self.locals[index].name == name {
                    return Ok(next);
                }
                passed += 1;
                if passed.is_multiple_of(16) {
                    budget::steps(1)?;
                }
                next = self.locals[index].older;
            }
            scope = *parent;
        }
        Ok(None)
    }
}
