//! Interpolates variables that name each other, each once and in the order of their references. Pure.

use std::collections::BTreeMap;

use mistakes::references::named;
use sorting::SliceOrder;

use crate::task::interpolate::Variables;

/// A value that still needs interpolation, and the variables that will hold it.
pub(super) struct Waiting<'a> {
    pub(super) names: Vec<String>,
    pub(super) text: &'a str,
}

/// A variable that is not final yet.
#[derive(Default)]
struct Open {
    /// How many values will still be assigned to it.
    assignments: usize,
    /// The position of a value, once for each of its references to the variable.
    readers: Vec<usize>,
}

/// Interpolates each value once, after the variables that it references. References in a cycle stay literal.
pub(super) fn settle(env: &mut BTreeMap<String, String>, waiting: Vec<Waiting<'_>>, outside: Variables<'_>) {
    let mut open: BTreeMap<&str, Open> = BTreeMap::new();
    for name in waiting.iter().flat_map(|one| &one.names) {
        open.entry(name).or_default().assignments += 1;
    }
    let mut awaited = vec![0_usize; waiting.len()];
    for (at, one) in waiting.iter().enumerate() {
        // A self-reference means the previous value, as in `PATH = "${PATH}:/opt/bin"`.
        for name in named(one.text).filter(|name| !one.names.iter().any(|defined| defined == name)) {
            if let Some(variable) = open.get_mut(name) {
                variable.readers.push(at);
                awaited[at] += 1;
            }
        }
    }
    let mut assign = |round: &[usize]| {
        let variables = outside.with_env(env);
        let values: Vec<String> = round.iter().map(|at| variables.text(waiting[*at].text)).collect();
        for (at, value) in round.iter().zip(values) {
            env.extend(waiting[*at].names.iter().map(|name| (name.clone(), value.clone())));
        }
    };
    let mut ready: Vec<usize> = (0..waiting.len()).filter(|at| awaited[*at] == 0).collect();
    while !ready.is_empty() {
        assign(&ready);
        for name in std::mem::take(&mut ready).into_iter().flat_map(|at| &waiting[at].names) {
            let variable = open.entry(name).or_default();
            variable.assignments -= 1;
            let freed = if variable.assignments == 0 { variable.readers.as_slice() } else { &[] };
            for &reader in freed {
                awaited[reader] -= 1;
                ready.extend((awaited[reader] == 0).then_some(reader));
            }
        }
        ready.order();
    }
    assign(&(0..waiting.len()).filter(|at| awaited[*at] > 0).collect::<Vec<_>>());
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::task::interpolate::Budget;
    use model::Node;

    #[test]
    fn variables_may_reference_each_other() {
        let mut env = BTreeMap::from([("PATH".to_owned(), "/bin".to_owned())]);
        let given = [
            ("A", "<${B}>"),
            ("B", "${C}/b"),
            ("C", "${node.datacenter}"),
            ("PATH", "${PATH}:/opt"),
            ("ONE", "${OTHER}"),
            ("OTHER", "${ONE}"),
        ];
        let waiting = given.map(|(name, text)| Waiting { names: vec![name.to_owned()], text });
        let node = Node { datacenter: "dc9".into(), ..Node::default() };
        settle(&mut env, waiting.into(), Variables::of_node(&node, "global", &Budget::default()));
        let values = ["A", "B", "C", "PATH", "ONE", "OTHER"].map(|name| env[name].as_str());
        assert_eq!(values, ["<dc9/b>", "dc9/b", "dc9", "/bin:/opt", "${OTHER}", "${ONE}"]);
    }

    /// Settles `A0 = "xxxxxxxx"` and `count` more variables, each of which repeats the one before it.
    fn chain(count: usize, repeats: usize) -> (BTreeMap<String, String>, Budget) {
        let links = (0..count).map(|before| format!("${{A{before}}}").repeat(repeats));
        let texts: Vec<String> = std::iter::once("x".repeat(8)).chain(links).collect();
        let waiting =
            texts.iter().enumerate().map(|(at, text)| Waiting { names: vec![format!("A{at}")], text });
        let (mut env, budget) = (BTreeMap::new(), Budget::default());
        settle(&mut env, waiting.collect(), Variables::of_node(&Node::default(), "global", &budget));
        (env, budget)
    }

    /// A pass over all values for each link would take more than a billion steps here.
    #[test]
    fn a_long_chain_is_settled() {
        let (env, budget) = chain(50_000, 1);
        assert_eq!((env["A50000"].as_str(), budget.check()), ("xxxxxxxx", Ok(())));
    }

    #[test]
    fn doubling_ends_at_the_budget() {
        let (env, budget) = chain(64, 2);
        assert!(budget.check().is_err());
        assert!(env.values().map(String::len).sum::<usize>() < 5 << 20);
    }
}
