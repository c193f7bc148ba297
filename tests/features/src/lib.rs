//! Has no code. Its dependencies turn on every feature that any build of the workspace turns on.
//!
//! Cargo chooses the features of a library from the packages that a command names, and compiles the library again for
//! each choice. A command that also names this package gets the choice of the quick build. Cargo compiles none of these
//! dependencies for it, because this package has neither a binary nor a test.
