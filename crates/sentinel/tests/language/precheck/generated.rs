//! Compares the precheck with the evaluation on a whole subject. The policies are far below the precheck's budget, so
//! the two must agree in both directions.

use std::collections::BTreeMap;

use sentinel::Policy;
use serde::Serialize;

use super::{prechecked, whole};
use crate::{IMPORTS, NOW_NS};

/// The objects that a policy looks at. In this table and the next, `@` stands for another of them.
#[rustfmt::skip]
const OBJECTS: &[&str] = &[
    "it", "it", "it", "it.parts[0]", "it.parts[-1]", "@.inner", r#"@["inner"]"#, r#"@["in" + "ner"]"#, "(@.absent else @)",
    "[@][0]", "it.parts", "it.meta", "@.meta.Part",
];
#[rustfmt::skip]
const USES: &[&str] = &[
    "@.name", "@.size_mb", "@.SizeMB", "@.constraints", "@.note", "@.absent", r#"@["size" + "_mb"]"#, "@[0]", "@.name()",
    "@ is null", "@ is defined", "@ is empty", "@ is @", "@ is {}", "@ in [@]", r#""na" + "me" in @"#, r#"@ contains "name""#,
    "length(@)", "keys(@)", "values(@)", "types.type_of(@)", "json.marshal(@)", "print(@)", "@",
    "map @ as key { key }", "filter @ as key, value { value is not null }", "any @ as key, value { value is 1 }",
    r#"maps.get(@, "inner.name")"#, r#"maps.has(@, "inner.size_mb")"#, r#"maps.set(@, "inner.name", 1)"#,
    r#"collection.matches([@], {"name": "a"})"#, "collection.matches([@], @)",
];
/// What a policy does before it looks.
const CHANGES: &[&str] =
    &["", "", "", "", r#"delete(it, "name")"#, r#"it["size" + "_mb"] = 7"#, "append(it.parts, it.inner)"];

#[derive(Serialize)]
#[serde(rename_all = "PascalCase")]
struct Part {
    name: &'static str,
    #[serde(rename = "SizeMB")]
    size_mb: usize,
    inner: Option<Box<Part>>,
    parts: Vec<Part>,
    meta: BTreeMap<&'static str, Part>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    constraints: Vec<usize>,
    #[serde(skip_serializing_if = "Option::is_none")]
    note: Option<bool>,
}

struct Generator(u64);

impl Generator {
    fn below(&mut self, count: usize) -> usize {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) as usize % count
    }

    fn part(&mut self, depth: usize) -> Part {
        Part {
            name: ["", "a", "b"][self.below(3)],
            size_mb: self.below(3),
            inner: (self.below(depth + 1) > 0).then(|| Box::new(self.part(depth - 1))),
            parts: (0..self.below(depth + 1)).map(|_| self.part(depth - 1)).collect(),
            meta: (0..self.below(depth + 1)).map(|_| ("Part", self.part(0))).collect(),
            constraints: (0..self.below(2)).collect(),
            note: [None, Some(true)][self.below(2)],
        }
    }

    fn text(&mut self, table: &[&str]) -> String {
        let mut text = table[self.below(table.len())].to_owned();
        while text.contains('@') {
            text = text.replacen('@', &self.text(OBJECTS), 1);
        }
        text
    }
}

#[test]
fn it_agrees_with_the_evaluation_on_the_whole_subject() {
    // By the verdict, and by whether the partial subject was enough.
    let mut counts = BTreeMap::new();
    for seed in 0..3_000 {
        let mut generator = Generator(seed);
        let it = generator.part(2);
        let sources: Vec<_> = (0..=generator.below(2)).map(|_| source(&mut generator, &it)).collect();
        let policies: Vec<_> = sources.iter().map(|source| Policy::parse(source).unwrap()).collect();
        let wanted = policies.iter().all(|policy| policy.evaluate(&mut whole(&it), NOW_NS).is_ok());
        let (passed, conversions) = prechecked(&policies.iter().collect::<Vec<_>>(), &it);
        assert_eq!(passed, wanted, "seed {seed}: {sources:#?}");
        *counts.entry((passed, conversions)).or_insert(0) += 1;
    }
    assert!(counts.len() == 4 && counts.values().all(|count| *count > 100), "{counts:?}");
}

/// A policy that compares a value with what it is on the whole subject, so that any difference changes its verdict.
fn source(generator: &mut Generator, it: &Part) -> String {
    let start = format!(
        "import \"collection\"; import \"collection/maps\"; {IMPORTS}\n{}\nfound = [{}]\n",
        generator.text(CHANGES),
        generator.text(USES)
    );
    let printing = Policy::parse(&format!("{start}print(json.marshal(found)); main = false")).unwrap();
    let report = printing.evaluate(&mut whole(it), NOW_NS).unwrap_err().report("p", true);
    let json = report.lines().find(|line| line.starts_with('[')).unwrap_or_default();
    format!("{start}main = json.marshal(found) {} {json:?}", ["is", "is", "is not"][generator.below(3)])
}
