//! The compiled regular expressions of one policy. Compiling takes far longer than all else that a policy does, and
//! policies put patterns together as they run, so they are kept by their text.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotext::budget;
use gotext::regexp::Pattern;
use parking_lot::RwLock;

use crate::error::{Fault, Result, fail};
use crate::limits::PATTERN_NESTING;

/// The cache starts again when its programs would take more memory than this. That is a few hundred usual patterns.
const BYTES_MAX: usize = 8 << 20;

#[derive(Debug, Default)]
pub(crate) struct Patterns(RwLock<Compiled>);

#[derive(Debug, Default)]
struct Compiled {
    by_text: BTreeMap<Box<[u8]>, Arc<Pattern>>,
    bytes: usize,
}

impl Patterns {
    pub(crate) fn is_match(&self, pattern: &[u8], text: &[u8], may_compile: bool) -> Result<bool> {
        budget::steps(pattern.len() / 64)?;
        let known = self.0.read().by_text.get(pattern).cloned();
        let compiled = match known {
            Some(known) => known,
            None if may_compile => self.compile(pattern)?,
            None => fail!("the regular expression is not compiled yet"),
        };
        Ok(compiled.is_match(&String::from_utf8_lossy(text))?)
    }

    pub(crate) fn bytes(&self) -> usize {
        self.0.read().bytes
    }

    fn compile(&self, pattern: &[u8]) -> Result<Arc<Pattern>> {
        if nesting(pattern) > PATTERN_NESTING {
            fail!("the groups of a regular expression nest more than {PATTERN_NESTING} levels deep");
        }
        let compiled = Pattern::new(&String::from_utf8_lossy(pattern));
        budget::check()?;
        let invalid = |why| Fault::new(format_args!("invalid regular expression: {why:.200}"));
        let compiled = Arc::new(compiled.map_err(invalid)?);
        let bytes = compiled.bytes() + pattern.len();
        let mut cache = self.0.write();
        if cache.bytes + bytes > BYTES_MAX {
            *cache = Compiled::default();
        }
        cache.bytes += bytes;
        cache.by_text.insert(pattern.into(), compiled.clone());
        Ok(compiled)
    }
}

/// How deep a pattern's groups nest. The library compiles by recursion, and its own limit assumes an empty stack.
fn nesting(mut rest: &[u8]) -> usize {
    let after = |text: &[u8], end: &[u8]| {
        text.windows(2).position(|pair| pair == end).map_or(text.len(), |at| at + 2)
    };
    let (mut depth, mut deepest, mut in_class) = (0_usize, 0, false);
    while let Some(first) = rest.first() {
        let length = match (rest, in_class) {
            ([b'\\', b'Q', ..], false) => after(rest, b"\\E"),
            ([b'[', b':', name @ ..], true) => {
                let letters =
                    name.iter().take_while(|byte| byte.is_ascii_lowercase() || **byte == b'^').count();
                if name[letters..].starts_with(b":]") { letters + 4 } else { 1 }
            }
            ([b'[', b'^', b']', ..], false) => 3,
            ([b'[', b']', ..], false) | ([b'\\', _, ..], _) => 2,
            _ => 1,
        };
        match (first, in_class) {
            (b'[', false) | (b']', true) => in_class = !in_class,
            (b'(', false) => depth += 1,
            (b')', false) => depth = depth.saturating_sub(1),
            _ => {}
        }
        deepest = deepest.max(depth);
        rest = &rest[length..];
    }
    deepest
}
