//! Reads and checks the rules of a policy. As in Nomad, unknown keys inside a block are no error.

mod review;
mod syntax;

use hcl1::Position;
use model::name_rules::check_name;

use crate::error::Written;
use crate::{Capability, PolicyError, Scope};
use review::Review;
use syntax::Body;

/// The valid rules of one policy.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Policy {
    /// In the order of the text.
    pub blocks: Vec<Block>,
}

/// One block, such as `namespace "team-*" { policy = "read" }`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Block {
    pub scope: Scope,
    /// The label, which may hold `*`; empty for blocks that take none.
    pub name: String,
    /// The value of `policy`, or empty.
    pub level: String,
    /// Those listed, then those that the level stands for.
    pub capabilities: Vec<Capability>,
    /// Those of them that the block lists by name.
    pub listed: Vec<Capability>,
    /// The variable paths of a namespace.
    pub paths: Vec<Block>,
}

impl Policy {
    /// Parses rules in HCL version 1 or JSON. The empty text grants nothing.
    ///
    /// # Errors
    /// The first mistake, with its place.
    pub fn parse(text: &str) -> Result<Policy, PolicyError> {
        Policy::read(text, &mut Review::default())
    }

    /// Checks rules that are submitted, and returns a warning for each of the first parts that have no effect, or
    /// for the lack of any.
    ///
    /// # Errors
    /// Those of [`Policy::parse`], and an unknown capability in `sentinel`.
    pub fn review(text: &str) -> Result<Vec<String>, PolicyError> {
        let mut review = Review { is_submitted: true, ..Review::default() };
        if text.is_empty() {
            review
                .warnings
                .push("the policy has no rules, so it neither grants nor denies anything".to_owned());
        }
        Policy::read(text, &mut review).map(|_| review.warnings)
    }

    fn read(text: &str, review: &mut Review) -> Result<Policy, PolicyError> {
        let json = text.trim_start_matches('\u{feff}').trim_start().starts_with('{');
        let items = if json { hcl1::parse_json(text)? } else { hcl1::parse(text)? };
        let (mut blocks, mut extra, mut single) = (Vec::new(), Vec::new(), Vec::new());
        for item in &items {
            let scope = Scope::TOP_LEVEL.into_iter().find(|scope| item.key.eq_ignore_ascii_case(scope.key()));
            let Some(scope) = scope.filter(|scope| !single.contains(scope)) else {
                extra.push(item);
                continue;
            };
            single.extend(Some(scope).filter(|scope| !scope.is_labelled()));
            for body in syntax::bodies(item, scope.is_labelled())? {
                blocks.push(block(scope, &body, "", review)?);
            }
        }
        let fault = if blocks.is_empty() && !text.is_empty() {
            format!("Invalid policy: {text}")
        } else if extra.is_empty() {
            return Ok(Policy { blocks });
        } else {
            let keys: Vec<_> = extra.iter().map(|item| item.key.as_str()).collect();
            format!("Invalid or duplicate policy keys: {}", keys.join(", "))
        };
        let at = extra.first().map_or(Position { line: 1, column: 1 }, |item| item.at);
        let known = Scope::TOP_LEVEL.map(Scope::key).join(", ");
        Err(PolicyError::new(
            fault,
            at,
            &format!("expected one of {known}; only the first three may be repeated"),
        ))
    }
}

fn block(scope: Scope, body: &Body<'_>, namespace: &str, review: &mut Review) -> Result<Block, PolicyError> {
    let level = if scope == Scope::Variable { None } else { body.text("policy")? };
    let (level_at, level) = level.unwrap_or((body.at, String::new()));
    let words = match scope {
        // Release 0.2 stored whatever stood here.
        Scope::Sentinel if !review.is_submitted => {
            let mut words = body.texts("capabilities").unwrap_or_default();
            words.retain(|(_, word)| scope.capabilities().iter().any(|known| known.name() == word));
            words
        }
        _ if scope.capabilities().is_empty() => Vec::new(),
        _ => body.texts("capabilities")?,
    };
    let block = Block {
        scope,
        name: body.label.to_owned(),
        level,
        capabilities: Vec::new(),
        listed: Vec::new(),
        paths: Vec::new(),
    };
    let written = Written { block: &block, capabilities: &words, namespace };
    if !is_valid_label(scope, body.label) {
        return Err(written.bad_name(body.at));
    }
    let of_level = scope.level(&block.level).ok_or_else(|| written.bad_level(level_at))?;
    let mut capabilities = Vec::new();
    for (at, word) in &words {
        let known = scope.capabilities().iter().find(|known| known.name() == word);
        capabilities.push(*known.ok_or_else(|| written.bad_capability(*at, word))?);
    }
    let listed = capabilities.clone();
    capabilities.extend(of_level);
    scope.add_implied(&mut capabilities);
    review.block(&block, body, &words);
    let paths = if scope == Scope::Namespace { paths(body, review)? } else { Vec::new() };
    Ok(Block { capabilities, listed, paths, ..block })
}

fn is_valid_label(scope: Scope, label: &str) -> bool {
    match scope {
        Scope::Variable => !label.is_empty() && !label.starts_with('/'),
        _ => !scope.is_labelled() || check_name(&label.replace('*', "-"), scope != Scope::Namespace).is_ok(),
    }
}

fn paths(namespace: &Body<'_>, review: &mut Review) -> Result<Vec<Block>, PolicyError> {
    let mut paths = Vec::new();
    for variables in namespace.blocks("variables", false)? {
        review.keys("variables", &variables, &["path"]);
        for path in variables.blocks("path", true)? {
            paths.push(block(Scope::Variable, &path, namespace.label, review)?);
        }
        if paths.is_empty() {
            let text = format!("Invalid variable policy: no variable paths in namespace {}", namespace.label);
            return Err(PolicyError::new(text, variables.at, "variables needs at least one path block"));
        }
    }
    Ok(paths)
}
