//! Resource limits for templates: far above normal use, and low enough to protect the host.

/// The longest template, in bytes.
pub(crate) const SOURCE_MAX: usize = 16 * 1024 * 1024;
/// The longest text that a template or one of its functions makes, in bytes.
pub(crate) const TEXT_MAX: usize = 64 * 1024 * 1024;
/// Limit on actions and `range` iterations per render, which amounts to a few seconds.
pub(crate) const STEPS_MAX: usize = 10_000_000;
/// How many steps the compiling of a pattern counts for.
pub(crate) const PATTERN_STEPS: usize = 10_000;
/// The most compiled patterns that are kept while a template is rendered.
pub(crate) const PATTERNS_MAX: usize = 100;
/// Nesting limit for actions in the source.
pub(crate) const NESTING_MAX: usize = 100;
/// Nesting limit at run time, including template calls.
pub(crate) const DEPTH_MAX: usize = 250;
/// Nesting limit for lists and maps.
pub(crate) const VALUE_DEPTH_MAX: usize = 100;
/// The most items that a function puts into a new list.
pub(crate) const ITEMS_MAX: usize = 1_000_000;

/// An output buffer limited to [`TEXT_MAX`].
#[derive(Default)]
pub(crate) struct Buffer {
    bytes: Vec<u8>,
}

impl Buffer {
    pub(crate) fn push(&mut self, bytes: impl AsRef<[u8]>) -> Result<(), String> {
        let bytes = bytes.as_ref();
        if self.bytes.len() + bytes.len() > TEXT_MAX {
            return Err(format!("the text is longer than {} MiB", TEXT_MAX / 1024 / 1024));
        }
        self.bytes.extend_from_slice(bytes);
        Ok(())
    }

    pub(crate) fn repeat(&mut self, bytes: &[u8], times: usize) -> Result<(), String> {
        if bytes.is_empty() {
            return Ok(());
        }
        for _ in 0..times {
            self.push(bytes)?;
        }
        Ok(())
    }

    pub(crate) fn len(&self) -> usize {
        self.bytes.len()
    }

    pub(crate) fn take(self) -> Vec<u8> {
        self.bytes
    }
}

/// Checks the list length limit.
pub(crate) fn items(count: usize) -> Result<(), String> {
    if count > ITEMS_MAX {
        return Err(format!("a list of {count} items is too long: the limit is {ITEMS_MAX}"));
    }
    Ok(())
}

/// Checks the value nesting limit.
pub(crate) fn depth(depth: usize) -> Result<(), String> {
    if depth > VALUE_DEPTH_MAX {
        return Err(format!("the value is more than {VALUE_DEPTH_MAX} levels deep"));
    }
    Ok(())
}
