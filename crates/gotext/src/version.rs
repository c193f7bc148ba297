//! Versions as constraints compare them: the loose form of `version`, and the strict form of `semver`.
//!
//! Registration and the scheduler both parse with this, so a constraint that is accepted can also match.

use std::cmp::Ordering;
use std::fmt;

use crate::strconv;

/// How versions are read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Flavour {
    /// `version`: any number of parts, an optional `v`, `~>`; a prerelease matches only its own kind.
    Loose,
    /// `semver`: three parts; prereleases are ordered as any other version, `~>` is no operator.
    Strict,
}

/// A version: `1.2.3-beta.1+meta`, with any number of parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    /// The numbers, at least three of them.
    pub parts: Vec<i64>,
    /// How many numbers were written, before padding.
    pub written: usize,
    /// What follows a hyphen, or a letter in the loose form; empty without.
    pub prerelease: String,
    /// What follows `+`; it takes no part in comparisons.
    pub metadata: String,
}

/// A list of comparisons that must all hold, such as `>= 1.2, < 2`.
#[derive(Debug, Clone)]
pub struct Constraints {
    flavour: Flavour,
    all: Vec<(Comparison, Version)>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Comparison {
    Equal,
    NotEqual,
    Greater,
    GreaterOrEqual,
    Less,
    LessOrEqual,
    Pessimistic,
}

/// Why a list of constraints is invalid. It prints as Nomad's message for its flavour.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Invalid {
    /// This constraint of the list is no operator with a version.
    Malformed(Flavour, String),
    /// A number does not fit 64 bits.
    TooLarge(strconv::Error),
}

impl fmt::Display for Invalid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Invalid::Malformed(Flavour::Loose, one) => write!(f, "malformed constraint: {one}"),
            Invalid::Malformed(Flavour::Strict, one) => write!(f, "Malformed constraint: {one}"),
            Invalid::TooLarge(error) => write!(f, "error parsing version: {error}"),
        }
    }
}

impl std::error::Error for Invalid {}

impl Constraints {
    /// Parses a list.
    pub fn parse(text: &str, flavour: Flavour) -> Result<Self, Invalid> {
        let all = text.split(',').map(|one| parse_one(one, flavour)).collect::<Result<_, _>>()?;
        Ok(Constraints { flavour, all })
    }

    /// True when the version can be read and satisfies all of them.
    pub fn accept(&self, version: &str) -> bool {
        // The node's version is always parsed loosely, even for `semver`.
        let Ok(version) = Version::parse(version, Flavour::Loose) else {
            return false;
        };
        self.all.iter().all(|(comparison, wanted)| self.accepts(&version, *comparison, wanted))
    }

    fn accepts(&self, version: &Version, comparison: Comparison, wanted: &Version) -> bool {
        let order = version.order(wanted);
        let ordered = comparison != Comparison::Equal && comparison != Comparison::NotEqual;
        if self.flavour == Flavour::Loose && ordered && !prerelease_allowed(version, comparison, wanted) {
            return false;
        }
        match comparison {
            Comparison::Equal => order.is_eq(),
            Comparison::NotEqual => order.is_ne(),
            Comparison::Greater => order.is_gt(),
            Comparison::GreaterOrEqual => order.is_ge(),
            Comparison::Less => order.is_lt(),
            Comparison::LessOrEqual => order.is_le(),
            Comparison::Pessimistic => order.is_ge() && same_branch(version, wanted),
        }
    }
}

/// A prerelease satisfies an ordered constraint only where that names a prerelease of the same base.
fn prerelease_allowed(version: &Version, comparison: Comparison, wanted: &Version) -> bool {
    match (version.prerelease.is_empty(), wanted.prerelease.is_empty()) {
        (true, true) => true,
        (false, true) => false,
        (false, false) => version.parts == wanted.parts,
        (true, false) => comparison != Comparison::Pessimistic,
    }
}

/// `~> 1.2.3` allows only the last written part to grow.
fn same_branch(version: &Version, wanted: &Version) -> bool {
    let fixed = wanted.written.saturating_sub(1);
    version.parts.len() >= wanted.parts.len()
        && (0..fixed).all(|at| version.part(at) == wanted.part(at))
        && version.part(fixed) >= wanted.part(fixed)
}

fn parse_one(written: &str, flavour: Flavour) -> Result<(Comparison, Version), Invalid> {
    let (text, malformed) = (written.trim(), || Invalid::Malformed(flavour, written.to_owned()));
    let operators = [
        ("~>", Comparison::Pessimistic),
        (">=", Comparison::GreaterOrEqual),
        ("<=", Comparison::LessOrEqual),
        ("!=", Comparison::NotEqual),
        (">", Comparison::Greater),
        ("<", Comparison::Less),
        ("=", Comparison::Equal),
    ];
    let found = operators.iter().find_map(|(sign, comparison)| Some((*comparison, text.strip_prefix(sign)?)));
    let (comparison, rest) = found.unwrap_or((Comparison::Equal, text));
    if comparison == Comparison::Pessimistic && flavour == Flavour::Strict {
        return Err(malformed());
    }
    match Version::parse(rest.trim(), flavour) {
        Ok(version) => Ok((comparison, version)),
        Err(Invalid::Malformed(..)) => Err(malformed()),
        Err(too_large) => Err(too_large),
    }
}

impl Version {
    /// Parses a version.
    pub fn parse(given: &str, flavour: Flavour) -> Result<Self, Invalid> {
        let malformed = || Invalid::Malformed(flavour, given.to_owned());
        let text = given.strip_prefix('v').unwrap_or(given);
        let end = text.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(text.len());
        let (numbers, rest) = text.split_at(end);
        let (rest, metadata) = match rest.split_once('+') {
            Some((rest, metadata)) => (rest, Some(metadata)),
            None => (rest, None),
        };
        if metadata.is_some_and(|metadata| !dotted(metadata)) || numbers.split('.').any(str::is_empty) {
            return Err(malformed());
        }
        let prerelease = match rest.strip_prefix('-').filter(|after| dotted(after)) {
            Some(after) => after,
            None if rest.is_empty() => "",
            None if flavour == Flavour::Loose && dotted(rest) => rest,
            None => return Err(malformed()),
        };
        let parts: Result<Vec<i64>, _> = numbers.split('.').map(strconv::parse_int).collect();
        let mut parts = parts.map_err(Invalid::TooLarge)?;
        let written = parts.len();
        parts.resize(written.max(3), 0);
        let (prerelease, metadata) = (prerelease.to_owned(), metadata.unwrap_or_default().to_owned());
        Ok(Version { parts, written, prerelease, metadata })
    }

    fn part(&self, at: usize) -> i64 {
        self.parts.get(at).copied().unwrap_or(0)
    }

    /// Compares versions; a prerelease precedes its release. If the numbers of parts differ, Nomad ignores the
    /// prerelease.
    pub fn order(&self, other: &Version) -> Ordering {
        let length = self.parts.len().max(other.parts.len());
        let parts = (0..length).map(|at| self.part(at).cmp(&other.part(at)));
        match parts.fold(Ordering::Equal, Ordering::then) {
            Ordering::Equal if self.parts.len() == other.parts.len() => {
                order_prereleases(&self.prerelease, &other.prerelease)
            }
            decided => decided,
        }
    }
}

/// Identifiers of letters, digits, hyphens and tildes with dots between them.
fn dotted(text: &str) -> bool {
    let identifier = |part: &str| {
        !part.is_empty() && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '~')
    };
    text.split('.').all(identifier)
}

fn order_prereleases(left: &str, right: &str) -> Ordering {
    match (left.is_empty(), right.is_empty()) {
        (true, true) => return Ordering::Equal,
        (true, false) => return Ordering::Greater,
        (false, true) => return Ordering::Less,
        (false, false) => {}
    }
    let (mut left, mut right) = (left.split('.'), right.split('.'));
    loop {
        match (left.next(), right.next()) {
            (None, None) => return Ordering::Equal,
            // The shorter prerelease sorts before a numeric identifier but after a textual one.
            (None, Some(more)) => return order_end(more),
            (Some(more), None) => return order_end(more).reverse(),
            (Some(left), Some(right)) if left != right => return order_identifiers(left, right),
            _ => {}
        }
    }
}

fn order_end(more: &str) -> Ordering {
    if number(more).is_some() { Ordering::Less } else { Ordering::Greater }
}

/// Numeric identifiers sort first, by value. As in Nomad, two spellings of one number are each less than the other, so
/// do not sort with this.
fn order_identifiers(left: &str, right: &str) -> Ordering {
    match (number(left), number(right)) {
        (Some(left), Some(right)) if left > right => Ordering::Greater,
        (Some(_), _) => Ordering::Less,
        (None, Some(_)) => Ordering::Greater,
        (None, None) => left.cmp(right),
    }
}

fn number(identifier: &str) -> Option<i64> {
    identifier.parse().ok()
}
