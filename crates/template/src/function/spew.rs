//! The `spew_*` debugging functions.

use super::Kind::{Any, Text};
use super::{Function, text, variadic};
use crate::format;
use crate::value::Value;

pub(super) const TABLE: &[Function] = &[
    variadic("spew_sprintf", &[Text], Any, |given, _| format::printf(&text(given, 0), &given[1..])),
    // These two print into the agent's own output, and nothing into the text.
    variadic("spew_printf", &[Text], Any, |_, _| Ok(Value::text(""))),
    variadic("spew_dump", &[], Any, |_, _| Ok(Value::text(""))),
];
