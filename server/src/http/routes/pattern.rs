//! Matches paths against route patterns.

/// Path parameters by name.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Args(Vec<(&'static str, String)>);

impl Args {
    /// The value of the last path parameter, which names the object that a rule is about.
    pub(in crate::http) fn last(&self) -> &str {
        self.0.last().map_or("", |(_, value)| value)
    }

    /// For the parameters of a path that was matched before it was decoded.
    pub(super) fn decoded(mut self) -> Args {
        self.0.iter_mut().for_each(|(_, value)| *value = api::query::percent_decode(value, false));
        self
    }

    /// The value of a path parameter, or "" if the pattern has none of that name.
    pub fn get(&self, name: &str) -> &str {
        self.0.iter().find(|(known, _)| *known == name).map_or("", |(_, value)| value)
    }
}

/// Matches a path against a pattern and returns its parameters.
pub fn fit(pattern: &'static str, path: &str) -> Option<Args> {
    if !may_fit(pattern.as_bytes(), path.as_bytes()) {
        return None;
    }
    let mut args = Args::default();
    let Some((before, after)) = pattern.split_once('*') else {
        return segments(pattern, path, &mut args).then_some(args);
    };
    let (name, suffix) = after.split_once('/').map_or((after, ""), |(name, _)| (name, &after[name.len()..]));
    let rest = path.strip_prefix(before)?;
    // Remove as many trailing segments as the suffix has. The rest is the wildcard's value.
    let cut = match suffix.matches('/').count() {
        0 => rest.len(),
        count => rest.rmatch_indices('/').nth(count - 1)?.0,
    };
    let (value, tail) = rest.split_at(cut);
    args.0.push((name, value.to_owned()));
    segments(suffix, tail, &mut args).then_some(args)
}

/// Compares what stands before the first parameter and after the last one, which rules out most patterns at once.
fn may_fit(pattern: &[u8], path: &[u8]) -> bool {
    let begins_parameter = |byte: &u8| matches!(byte, b':' | b'*');
    let mut fixed = pattern.iter().take_while(|byte| !begins_parameter(byte)).zip(path);
    fixed.all(|(wanted, given)| wanted == given) && {
        let last = pattern.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        last.iter().any(begins_parameter) || path.ends_with(last)
    }
}

fn segments(pattern: &'static str, path: &str, args: &mut Args) -> bool {
    let mut given = path.split('/');
    for wanted in pattern.split('/') {
        let Some(segment) = given.next() else { return false };
        match wanted.strip_prefix(':') {
            Some(name) => args.0.push((name, segment.to_owned())),
            None if wanted == segment => {}
            None => return false,
        }
    }
    given.next().is_none()
}
