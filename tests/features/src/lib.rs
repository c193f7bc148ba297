//! Has no code. Its dependencies are those libraries of the tests that turn on features of the program's libraries.
//!
//! Cargo counts the features of `dev-dependencies` only while it builds tests, but those of this package in every build
//! of the workspace. So the tests reuse the quick build whole. Cargo compiles none of these for the program itself.
