//! Tests of the parts of pages. The suite `ui` of the package `tests` tests whole pages.

mod changes;
mod chart;
mod counts;
mod order;
mod terminal;
mod url;
