//! Blocks with arbitrary keys and string values, such as `meta`, `env` and `header`.

use std::rc::Rc;

use gotext::budget;
use serde_json::{Map, Value as Json};

use crate::body::{self, Block, Body, Form};
use crate::eval::scope::Scope;
use crate::eval::{Env, Out};
use crate::output;
use crate::schema::{Attribute as Known, Kind, attribute};
use crate::syntax::tree::Attribute;

const TEXT: Known = attribute("", "", Kind::Text);
const TEXTS: Known = attribute("", "", Kind::Texts);
const MAP: Known = attribute("", "", Kind::TextMap).null();

impl Env<'_> {
    /// Decodes a body into a map of strings or of string lists.
    pub(super) fn decode_map(&self, body: &Body, lists: bool, out: &mut Out) -> Option<Json> {
        let known = if lists { &TEXTS } else { &TEXT };
        budget::bytes(output::OBJECT_BYTES).ok()?;
        let mut map = Map::new();
        let attributes = match &body.form {
            Form::Native(native) => body::admit(native).ok().map(|()| native.attributes.clone())?,
            Form::Json(_) => self.just_attributes(body, out),
        };
        for attribute in attributes {
            if let Some(value) = self.decode_attribute(&attribute, known, &body.scope, out) {
                output::entry(&attribute.name).ok()?;
                map.insert(attribute.name, value);
            }
        }
        if let Form::Native(native) = &body.form {
            for block in &native.blocks {
                let wanted = if lists { "list of string" } else { "string" };
                let detail = format!("Unsuitable value: {wanted} required, but have tuple");
                self.report(out, block.open, super::attribute::SUMMARY, &detail);
            }
        }
        Some(Json::Object(map))
    }

    /// Decodes such a map when it is written as an attribute.
    pub(super) fn decode_map_attribute(
        &self,
        attribute: &Attribute,
        blocks: &[&Block],
        scope: &Rc<Scope>,
        out: &mut Out,
    ) -> Option<Json> {
        if let Some(block) = blocks.first() {
            let (kind, place) = (&block.kind, self.subject(attribute.range));
            let detail = format!(
                "{kind} may not be defined more than once. Another definition is defined at {place}."
            );
            self.report(out, block.header, &format!("Duplicate {kind} block"), &detail);
            return None;
        }
        self.decode_attribute(attribute, &MAP, scope, out)
    }
}
