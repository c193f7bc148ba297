//! The compiled regular expressions of one policy. Compiling takes far longer than all else that a policy does, and
//! policies put patterns together as they run, so they are kept by their text.

use std::collections::BTreeMap;
use std::sync::Arc;

use gotext::budget;
use gotext::regexp::Pattern;
use parking_lot::RwLock;

use crate::error::{Fault, Result};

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
    pub(crate) fn is_match(&self, pattern: &[u8], text: &[u8]) -> Result<bool> {
        budget::steps(pattern.len() / 64)?;
        let known = self.0.read().by_text.get(pattern).cloned();
        let compiled = known.map_or_else(|| self.compile(pattern), Ok)?;
        Ok(compiled.is_match(&String::from_utf8_lossy(text))?)
    }

    fn compile(&self, pattern: &[u8]) -> Result<Arc<Pattern>> {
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
